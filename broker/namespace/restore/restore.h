/* SPDX-License-Identifier: MPL-2.0 */
/* OpRestore: rolls a file or a tree back to a point in the history.
 * doc/design/0046-restore.md explains the passes of a restore. */
#ifndef BROKER_NAMESPACE_RESTORE_RESTORE_H
#define BROKER_NAMESPACE_RESTORE_RESTORE_H

#include "broker/namespace/db/state.h"

int op_restore (op_t *op, const Dfs__OpRestore *request, dfs_error_t *err);
/* Returns true if the leader is to step JOB, which is a restore of either kind. */
bool restore_needs_leader (const Dfs__RecJob *job, uint64_t now);
/* The leader's step of a JOB_ROLLBACK. Returns 1 at the job's end, 0 or a negative
 * code. */
int restore_step (op_t *op, Dfs__RecJob *job, dfs_error_t *err);

/* --- the restore of format level 2, which every broker of that level must apply alike
 * --- */

int restore_level2 (op_t *op, const Dfs__OpRestore *request, dfs_error_t *err);
/* Turns a JOB_RESTORE into a job that removes the unfinished tree. */
int restore_level2_abandon (op_t *op, Dfs__RecJob *job, dfs_error_t *err);

#endif
