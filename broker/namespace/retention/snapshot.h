/* SPDX-License-Identifier: MPL-2.0 */
/* Implements snapshots. A snapshot keeps the state after one log index readable beyond
 * the retention period. The functions run on the storage thread.
 *
 * A snapshot "sees" a history record if the record was current at the snapshot's index
 * and belongs to one of the snapshot's policies. When such a record expires, its row
 * moves to the table `kept`, under the newest snapshot that sees the record. A locked
 * snapshot cannot be removed, and an erase spares the records that it sees. */
#ifndef BROKER_NAMESPACE_RETENTION_SNAPSHOT_H
#define BROKER_NAMESPACE_RETENTION_SNAPSHOT_H

#include "broker/namespace/db/state.h"
#include "broker/namespace/history/past.h"

int op_snapshot (op_t *op, const Dfs__OpSnapshot *request, dfs_error_t *err);
int op_snapshot_remove (op_t *op, const Dfs__OpSnapshotRemove *request,
                        dfs_error_t *err);
/* Runs one step of a JOB_SNAPSHOT, which passes each record of a removed snapshot to
 * another snapshot or deletes the record. Returns 1 when the job is complete, 0 if work
 * remains, or a negative code. */
int snapshot_step (op_t *op, Dfs__RecJob *job, dfs_error_t *err);

/* Adds the history record ROW to `kept` if a snapshot sees it. The record has expired
 * under POLICY and REC->other. Returns 1 if a snapshot retains the record, 0 if no
 * snapshot sees it, or a negative code. */
int snapshot_retain (op_t *op, const past_row_t *row, uint32_t policy,
                     const Dfs__RecPast *rec, dfs_error_t *err);
/* Returns 1 if a locked snapshot sees the history record ROW, which belongs to POLICY
 * and REC->other. Otherwise returns 0 or a negative code. */
int snapshot_locks_record (op_t *op, const past_row_t *row, uint32_t policy,
                           const Dfs__RecPast *rec, dfs_error_t *err);
/* Removes the row of the history record ROW from `kept`. Returns 1 if the row was
 * removed, 0 if a locked snapshot sees the record or no snapshot retains it, or a
 * negative code. */
int snapshot_release_record (op_t *op, const past_row_t *row, dfs_error_t *err);
/* Records in each locked snapshot that erasing has spared its records up to the current
 * log index. SINCE is the log index at which the erase job began, or 0 if the job
 * begins now. A snapshot that has not been locked since that index loses its
 * exemption. */
int snapshot_exempt_from_erase (op_t *op, uint64_t since, dfs_error_t *err);

int snapshot_check_name (const char *name, dfs_error_t *err);

#endif
