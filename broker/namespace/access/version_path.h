/* SPDX-License-Identifier: MPL-2.0 */
/* Resolves the path of a request for an object version, on the thread that owns the
 * view. Inside a tracked bucket, the path is taken as the key and no symbolic link is
 * followed, so no later change of the directories can hide a version. */
#ifndef BROKER_NAMESPACE_ACCESS_VERSION_PATH_H
#define BROKER_NAMESPACE_ACCESS_VERSION_PATH_H

#include "broker/namespace/versions/version.h"

/* Finds the key of WHERE. Returns 1, 0 outside of tracked buckets, or a negative code.
 */
int version_path_resolve (view_t *view, arena_t *arena, const where_t *where,
                          version_key_t *out, dfs_error_t *err);
/* Finds the version of WHERE as version_find does. Outside of tracked buckets, the file
 * is the version "null", and key->bucket.dir is 0. Returns 0, DFS_ENOENT or another
 * negative code. */
int version_path_find (view_t *view, arena_t *arena, const where_t *where,
                       const void *id, size_t len, version_key_t *key, version_t *out,
                       dfs_error_t *err);
/* Returns DFS_EAGAIN if a restore has blocked the path of KEY, else 0. */
int version_path_check_open (view_t *view, arena_t *arena, const version_key_t *key,
                             dfs_error_t *err);

/* Checks a request from a gateway that predates versions, and would misreport them.
 * Returns DFS_EVERSION if USER is an access key and WHERE is in a versioned bucket. */
int version_check_old_gateway (view_t *view, arena_t *arena, uint32_t user,
                               const where_t *where, dfs_error_t *err);

#endif
