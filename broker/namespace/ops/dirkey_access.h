/* SPDX-License-Identifier: MPL-2.0 */
/* Finds the directory key of a path for a user. This runs on the storage thread. */
#ifndef BROKER_NAMESPACE_OPS_DIRKEY_ACCESS_H
#define BROKER_NAMESPACE_OPS_DIRKEY_ACCESS_H

#include "broker/namespace/records/dentry.h"

/* Reads the record of the inode at WHERE, or of its nearest existing ancestor. FLAGS
 * are enum walk_flags. USER needs read permission on that inode itself, so a user who
 * may only list the way to a shared directory gets DFS_EPERM. */
int dirkey_access (view_t *view, arena_t *arena, uint32_t user, const where_t *where,
                   unsigned flags, Dfs__RecInode **out, dfs_error_t *err);

#endif
