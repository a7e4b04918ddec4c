/* SPDX-License-Identifier: MPL-2.0 */
/* Implements OpRestore, which rolls a file or a tree back to a point in time. The
 * functions run on the storage thread. doc/design/history.md explains the passes.
 *
 * From format level 3 on, a restore changes the tree in place. It finds every reason
 * for a refusal before its first change to the tree, and all of its changes carry one
 * log index, so the restore appears atomic. */
#ifndef BROKER_NAMESPACE_RESTORE_RESTORE_H
#define BROKER_NAMESPACE_RESTORE_RESTORE_H

#include "broker/namespace/db/state.h"

int op_restore (op_t *op, const Dfs__OpRestore *request, dfs_error_t *err);
/* Visits the names that op_restore would check next, and changes nothing. Returns a
 * negative code if the leader must not propose REQUEST. */
int restore_preview (op_t *op, const Dfs__OpRestore *request, dfs_error_t *err);
/* Returns true if the leader must step JOB, a restore of either format level, at log
 * time NOW. This is the case if the restore is decided, or if its client has abandoned
 * it. */
bool restore_needs_leader (const Dfs__RecJob *job, uint64_t now);
/* Runs the leader's step of a JOB_ROLLBACK, which continues a decided restore and
 * cancels any other. Returns 1 at the job's end, 0 or a negative code. */
int restore_step (op_t *op, Dfs__RecJob *job, dfs_error_t *err);

/* --- the restore of format level 2, which all brokers must apply identically --- */

int restore_level2 (op_t *op, const Dfs__OpRestore *request, dfs_error_t *err);
/* Turns a JOB_RESTORE into a job that removes the unfinished tree. */
int restore_level2_abandon (op_t *op, Dfs__RecJob *job, dfs_error_t *err);

#endif
