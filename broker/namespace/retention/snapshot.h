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
#include "broker/namespace/history/past_record.h"

int op_snapshot (op_t *op, const Dfs__OpSnapshot *request, dfs_error_t *err);
int op_snapshot_remove (op_t *op, const Dfs__OpSnapshotRemove *request,
                        dfs_error_t *err);
/* Runs one step of a JOB_SNAPSHOT, which passes each record of a removed snapshot to
 * another snapshot or deletes the record. Returns 1 when the job is complete, 0 if work
 * remains, or a negative code. */
int snapshot_step (op_t *op, Dfs__RecJob *job, dfs_error_t *err);

/* Adds the expired RECORD to `kept` if a snapshot sees it. Returns 1 if a snapshot
 * retains the record, 0 if no snapshot sees it, or a negative code. */
int snapshot_retain (op_t *op, const past_record_t *record, dfs_error_t *err);
/* Records in each locked snapshot that erasing has spared its records up to the current
 * log index. SINCE is the log index at which the erase job began, or 0 if the job
 * begins now. A snapshot that has not been locked since that index loses its
 * exemption. From FEATURE_ERASE_REPORT on, the exemption holds until the first step
 * after the lock has ended. */
int snapshot_exempt_from_erase (op_t *op, uint64_t since, dfs_error_t *err);

int snapshot_check_name (const char *name, dfs_error_t *err);

#endif
