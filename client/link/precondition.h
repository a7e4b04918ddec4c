/* SPDX-License-Identifier: MPL-2.0 */
/* A tree in which others work while it is changed by a plan: what is not any more as it
 * was when that was made stays. THEN is the cluster of the tree, read at that moment.
 * Any thread. */
#ifndef CLIENT_LINK_PRECONDITION_H
#define CLIENT_LINK_PRECONDITION_H

#include "client/lib/internal.h"
#include "client/link/compare.h"

/* 1: PATH may get the attributes of CHANGE, as it is as it was; a directory, whatever is in
 * it. 0: nothing is there. DFS_ECONFLICT: somebody has changed, moved or made it. */
int precondition_check_attributes (dfs_t *then, dfs_t *now, const link_change_t *change, const char *path,
                    dfs_error_t *err);
/* Removes PATH, a directory only if that is DIRECTORY, on the same terms. */
int precondition_remove (dfs_t *then, dfs_t *now, const char *path, bool directory,
                 dfs_error_t *err);
/* The N files ITEMS replace what was at their places, and nothing else. */
int precondition_guard_uploads (dfs_t *then, carry_item_t *items, size_t n, dfs_error_t *err);

#endif
