/* SPDX-License-Identifier: MPL-2.0 */
/* Implements OpErase, which deletes the history at and below a path before its
 * retention period ends, even if a snapshot retains that history. The operation creates
 * a job, and the leader advances the job. Both run on the storage thread.
 *
 * An erasure never deletes a current record or a locked one (history/lock.h). */
#ifndef BROKER_NAMESPACE_RETENTION_ERASE_H
#define BROKER_NAMESPACE_RETENTION_ERASE_H

#include "broker/namespace/db/state.h"

int op_erase (op_t *op, const Dfs__OpErase *request, dfs_error_t *err);
/* Runs one step of the JOB_ERASE with this ID. Returns 1 when the job is complete, 0 if
 * work remains, or a negative code. */
int erase_step (op_t *op, uint64_t id, Dfs__RecJob *job, dfs_error_t *err);

#endif
