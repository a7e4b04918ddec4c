/* SPDX-License-Identifier: MPL-2.0 */
/* Looks up one version of an object for a user. */
#ifndef BROKER_NAMESPACE_QUERY_VERSION_LOOKUP_H
#define BROKER_NAMESPACE_QUERY_VERSION_LOOKUP_H

#include "broker/namespace/db/state.h"
#include "broker/namespace/versions/version_key.h"

/* Finds the inode of the version ID of the object WHERE, if USER may read it. An empty
 * ID selects the newest version or marker. Returns DFS_ENOTDIR if the directory of an
 * object path is missing, and DFS_ENOENT if the version is missing. */
int version_lookup (view_t *view, arena_t *arena, uint32_t user, const where_t *where,
                    const ProtobufCBinaryData *id, uint64_t *inode, dfs_error_t *err);

/* Returns 1 if USER may read the versions of KEY, else 0 or a negative code. */
int version_lookup_may_read (view_t *view, arena_t *arena, uint32_t user,
                             const version_key_t *key, dfs_error_t *err);

#endif
