/* SPDX-License-Identifier: MPL-2.0 */
/* Snapshots: log indexes whose state is kept. What history lets go stays in `kept`,
 * under the newest snapshot that sees it. */
#ifndef BROKER_NAMESPACE_RETENTION_SNAPSHOT_H
#define BROKER_NAMESPACE_RETENTION_SNAPSHOT_H

#include "broker/namespace/db/state.h"
#include "broker/namespace/history/past.h"

int op_snapshot (op_t *op, const Dfs__OpSnapshot *request, dfs_error_t *err);
int op_snapshot_remove (op_t *op, const Dfs__OpSnapshotRemove *request,
                        dfs_error_t *err);
/* Goes on with what a removed snapshot kept. 1: that is all. */
int snapshot_step (op_t *op, Dfs__RecJob *job, dfs_error_t *err);

/* The past record ROW, which POLICY and REC->other have let go, is kept by a snapshot:
 * 1; 0 when none sees it. */
int snapshot_retain (op_t *op, const past_row_t *row, uint32_t policy,
                     const Dfs__RecPast *rec, dfs_error_t *err);
/* 1: a locked snapshot sees the past record ROW, which POLICY and REC->other keep. */
int snapshot_locks_record (op_t *op, const past_row_t *row, uint32_t policy,
                           const Dfs__RecPast *rec, dfs_error_t *err);
/* Takes the past record ROW from the snapshot that keeps it. 1: done; 0: a locked one
 * sees it, or none keeps it. */
int snapshot_release_record (op_t *op, const past_row_t *row, dfs_error_t *err);
/* A job that began with entry SINCE (0: it begins now) erases the past: what locked
 * snapshots see stays, and they are told. */
int snapshot_exempt_from_erase (op_t *op, uint64_t since, dfs_error_t *err);

#endif
