/* SPDX-License-Identifier: MPL-2.0 */
/* Isolates a restore that takes several log entries. Changes to its tree must wait from
 * its first entry on, and reads must wait while it modifies the tree. A request that
 * has to wait gets DFS_EAGAIN, and the client repeats the request. The checks change no
 * records, and run on the thread that owns the view. */
#ifndef BROKER_NAMESPACE_ACCESS_RESTORE_GATE_H
#define BROKER_NAMESPACE_ACCESS_RESTORE_GATE_H

#include "broker/namespace/db/state.h"

/* Returns true if VIEW has to pass the checks below. */
static inline bool restore_gate_closed (const view_t *view)
{
    if (view->at)
        return view->restore_index && view->at >= view->restore_index;
    return view->restore_root && (view->changing || view->restore_index);
}

/* Returns DFS_EAGAIN. */
int restore_gate_refuse (dfs_error_t *err);
/* Refuses an inode that is in the tree, or that the restore may be about to revive. */
int restore_gate_inode (view_t *view, arena_t *arena, uint64_t id, dfs_error_t *err);
/* Refuses a directory that contains the tree. */
int restore_gate_above (view_t *view, arena_t *arena, uint64_t dir, dfs_error_t *err);
/* Refuses to delete history while any restore is running. */
int restore_gate_history (const op_t *op, dfs_error_t *err);

/* Returns true if REQUEST continues a restore that needs no more permission checks. */
bool restore_gate_is_decided (const op_t *op, const Dfs__OpRestore *request);

#endif
