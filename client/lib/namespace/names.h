/* SPDX-License-Identifier: MPL-2.0 */
/* Requests that remove or move names. Any thread may call these functions. */
#ifndef CLIENT_LIB_NAMESPACE_NAMES_H
#define CLIENT_LIB_NAMESPACE_NAMES_H

#include "client/lib/dfs_bucket.h"
#include "client/lib/dfs.h"
#include "common/arena.h"
#include "msgs/entry.pb-c.h"

/* Fills OP for WHAT, which removes a file, a directory or an object. OP borrows from
 * WHAT's path and from ARENA. */
void names_build_remove (const dfs_change_t *what, arena_t *arena, Dfs__Op *op);
/* Sends N RENAMES from DIR into its TWIN. After the result 0, each has its own result.
 */
int names_move_to_twin (dfs_t *dfs, uint64_t dir, uint64_t twin, dfs_change_t *renames,
                        size_t n, dfs_error_t *err);
/* Implements dfs_version_stat for the current state. */
int xattr_query_version (dfs_t *dfs, const char *path, const char *id,
                         dfs_xattr_t *xattrs, size_t n, dfs_attr_t *attr,
                         dfs_version_info_t *info, dfs_error_t *err);

#endif
