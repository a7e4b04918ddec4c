/* SPDX-License-Identifier: MPL-2.0 */
/* Protects concurrent changes while a merge is applied to a tree that is in use. */
#ifndef CLIENT_LINK_PRECONDITION_H
#define CLIENT_LINK_PRECONDITION_H

#include "client/lib/tree/plan.h"

/* Serves as tree_options_t.before for the tree CURRENT, whose cluster PLANNED reads at
 * the time of the plan. Returns DFS_ECONFLICT if the target of STEP has changed since
 * then. The function carries out deletions itself. The engine guards regular files. */
int precondition_check (dfs_t *planned, const tree_root_t *current,
                        const tree_step_t *step, dfs_error_t *err);

#endif
