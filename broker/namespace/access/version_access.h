/* SPDX-License-Identifier: MPL-2.0 */
/* Decides who may use object versions. A version has
 * the permissions of the deepest existing directory of its key. Public grants cover
 * only current files. The functions change nothing, and run on the thread that owns the
 * view. */
#ifndef BROKER_NAMESPACE_ACCESS_VERSION_ACCESS_H
#define BROKER_NAMESPACE_ACCESS_VERSION_ACCESS_H

#include "broker/namespace/versions/version_key.h"

/* Sets *RIGHT to the permission of USER on the versions of KEY. */
int version_permission (view_t *view, arena_t *arena, uint32_t user,
                        const version_key_t *key, int *right, dfs_error_t *err);
/* Checks that the user of OP may change or, with DELETES, delete the version ID of the
 * object WHERE. */
int version_check_change (op_t *op, const where_t *where, const ProtobufCBinaryData *id,
                          bool deletes, dfs_error_t *err);
/* Checks that USER may put the directory DIR, or a copy with its permissions, below
 * PARENT in a versioned bucket. These permissions would apply to the versions of the
 * keys that were deleted there, so the user must be allowed to share them. */
int version_check_arrival (view_t *view, arena_t *arena, uint32_t user, uint64_t dir,
                           uint64_t parent, dfs_error_t *err);
/* Checks a request from a gateway that predates versions, and would misreport them.
 * Returns DFS_EVERSION if USER is an access key and WHERE is in a versioned bucket. */
int version_check_old_gateway (view_t *view, arena_t *arena, uint32_t user,
                               const where_t *where, dfs_error_t *err);
/* Refuses WHERE if it is a current or former inode of a version tree. */
int version_refuse_hidden (view_t *view, arena_t *arena, const where_t *where,
                           dfs_error_t *err);

#endif
