/* SPDX-License-Identifier: MPL-2.0 */
/* Protects concurrent changes while a plan is applied to a tree that is in use. A
 * target that has changed since the plan was made is left alone. PLANNED reads the
 * tree's cluster at the time of the plan, and CURRENT reads it live. Any thread may
 * call these functions. */
#ifndef CLIENT_LINK_PRECONDITION_H
#define CLIENT_LINK_PRECONDITION_H

#include "client/lib/internal.h"
#include "client/link/compare.h"

/* Returns 1 if PATH is unchanged, so that it may receive the attributes of CHANGE. The
 * entries of a directory are not considered. Returns 0 if PATH does not exist, and
 * DFS_ECONFLICT if it has been modified, replaced or created since the plan. */
int precondition_check_attributes (dfs_t *planned, dfs_t *current,
                                   const link_change_t *change, const char *path,
                                   dfs_error_t *err);
/* Removes PATH if it is unchanged, including everything below it, and otherwise returns
 * DFS_ECONFLICT. A directory is removed only if DIRECTORY is true. */
int precondition_remove (dfs_t *planned, dfs_t *current, const char *path,
                         bool directory, dfs_error_t *err);
/* Sets conditions on the N uploads ITEMS, so that each can replace only the file
 * version that existed at the time of the plan. */
int precondition_guard_uploads (dfs_t *planned, remote_copy_item_t *items, size_t n,
                                dfs_error_t *err);

#endif
