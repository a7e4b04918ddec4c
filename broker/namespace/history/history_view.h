/* SPDX-License-Identifier: MPL-2.0 */
/* Creates views of the namespace at a point in time, and tracks from which log index on
 * the history of each policy is complete. That index only grows. A read that may have
 * missed a pruned record must fail with DFS_EPRUNED instead of reporting a missing
 * file. The functions run on the thread that owns the view. */
#ifndef BROKER_NAMESPACE_HISTORY_HISTORY_VIEW_H
#define BROKER_NAMESPACE_HISTORY_HISTORY_VIEW_H

#include "broker/namespace/db/state.h"

/* Makes OUT a view of the state after log index AT, which must not exceed APPLIED. A
 * missing or damaged record that is found through OUT does not break NOW. */
int history_view (const view_t *now, uint64_t at, uint64_t applied, view_t *out,
                  dfs_error_t *err);
/* Records that the history of POLICY is complete only from INDEX on. Policy 0 stands
 * for all policies. A lower index than the recorded one changes nothing. */
int history_set_complete_from (op_t *op, uint32_t policy, uint64_t index,
                               dfs_error_t *err);
/* Returns true if the history or a snapshot retains all records of POLICY at the view's
 * point in time. */
bool history_is_complete (view_t *view, arena_t *arena, uint32_t policy);
/* Returns DFS_EPRUNED for a pruned record of POLICY (0: any policy). The error names
 * the oldest complete version and the nearest snapshot, if there are any. */
int history_refuse_pruned (view_t *view, uint32_t policy, dfs_error_t *err);
/* Returns the log index after which no record of POLICY has expired. */
uint64_t history_complete_from (view_t *view, uint32_t policy);

#endif
