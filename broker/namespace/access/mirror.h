/* SPDX-License-Identifier: MPL-2.0 */
/* Keeps mirrors read-only. A mirror is a directory whose files come from another
 * cluster, its primary. Users make their changes on the primary, and only the user who
 * copies the files from there may change the mirror. The functions run on the storage
 * thread. */
#ifndef BROKER_NAMESPACE_ACCESS_MIRROR_H
#define BROKER_NAMESPACE_ACCESS_MIRROR_H

#include "broker/namespace/access/access.h"

/* Marks the directory of ACL as a mirror of the primary HOME, which only the user of OP
 * may change. From FEATURE_STRICT_MIRRORS on, that user must also be the one of
 * dfs-link. An empty HOME makes the directory writable again. The caller writes ACL.
 * Returns DFS_EPERM unless the user is an administrator. */
int mirror_set_primary (op_t *op, const char *home, Dfs__RecAcl *acl, dfs_error_t *err);
/* Records permanently that names may lead to other clusters. The brokers report this
 * flag to clients. */
int mirror_enable_remote_links (op_t *op, dfs_error_t *err);
/* Returns 1 if the directory DIR is or lies in a mirror, else 0 or a negative code. Any
 * thread may call this function with its own view. */
int mirror_contains (view_t *view, arena_t *arena, uint64_t dir, dfs_error_t *err);
/* Works likewise, but ignores the mirrors that USER copies. */
int mirror_refuses (view_t *view, arena_t *arena, uint64_t dir, uint32_t user,
                    dfs_error_t *err);
/* Returns DFS_EROFS if USE would change WHERE, and WHERE lies in a mirror that the user
 * of OP may not change. */
int mirror_check_writable (op_t *op, const where_t *where, unsigned flags,
                           enum access_action use, dfs_error_t *err);
/* Works likewise for a lock, but also admits the user who has marked the mirror. A
 * takeover uses a lock to wait for dfs-link. */
int mirror_check_lockable (op_t *op, const where_t *where, enum access_action use,
                           dfs_error_t *err);

#endif
