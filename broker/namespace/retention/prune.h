/* SPDX-License-Identifier: MPL-2.0 */
/* Deletes history records and releases the content that they refer to. OpPrune deletes
 * the records whose retention period has ended, unless a snapshot needs them. The erase
 * job and the removal of a snapshot delete their records through past_drop, too. All
 * functions run on the storage thread.
 *
 * From format level 2 on, each policy has its own expiry queue in the table `due`
 * (prune.c). Level 1 queues all records in the single table `past_log`, whatever their
 * policy (prune_level1.c). After the upgrade, OpPrune moves those rows to `due` before
 * it prunes any queue.
 *
 * Each history record has one row in `past_log`, `due` or `kept`, and the record and
 * its row are deleted by the same log entry. OpPrune fails with DFS_EAGAIN while a
 * restore job is running, because the restore reads the history. */
#ifndef BROKER_NAMESPACE_RETENTION_PRUNE_H
#define BROKER_NAMESPACE_RETENTION_PRUNE_H

#include "broker/namespace/db/state.h"
#include "broker/namespace/history/heir_table.h"
#include "broker/namespace/history/past_record.h"

/* Applies OpPrune at level 1. Deletes the expired records from the position PRUNE->from
 * on, until the entry is full. */
int prune_level1 (op_t *op, const Dfs__OpPrune *prune, dfs_error_t *err);
/* Returns true if `past_log` has a record at or after *AT that has expired at log time
 * NOW. The search is bounded, and *AT becomes the position at which to continue. */
bool prune_level1_due (namespace_t *ns, uint64_t now, namespace_place_t *at);
/* Returns the log time at which the oldest record in `past_log` was replaced, or
 * UINT64_MAX if the table is empty. */
uint64_t prune_level1_oldest (namespace_t *ns);
/* Moves rows from `past_log` to the expiry queues of their policies, from level 2 on.
 * Returns 1 if the entry is full, 0 if no rows remain, or a negative code. */
int prune_level1_migrate (op_t *op, dfs_error_t *err);

/* Applies OpPrune: deletes history records whose retention period has ended. */
int op_prune (op_t *op, const Dfs__OpPrune *prune, dfs_error_t *err);
/* The age at which a record expires. From FEATURE_LOCK_DELAY on, no locked record does.
 */
enum prune_age { AGE_ANY, AGE_MINIMUM, AGE_MAXIMUM };
/* Takes RECORD out of its queue or its snapshot. If it has not reached AGE under one of
 * its policies, it moves to the queue of that policy. Otherwise a snapshot retains it,
 * or it is deleted. Returns 1 if it was deleted, else 0 or a negative code. The caller
 * then updates `whole` for RECORD->queue. */
int prune_record (op_t *op, const past_record_t *record, enum prune_age age,
                  dfs_error_t *err);
/* Deletes the history record ROW, and releases its extent pages. Deleting the last
 * record of a deleted directory also releases the directory's settings. The caller
 * removes the record's row from `past_log`, `due` or `kept`. */
int past_drop (op_t *op, const past_row_t *row, dfs_error_t *err);

/* past_drop calls the next two functions after it has deleted a record, from
 * FEATURE_KEPT_HEIRS on. They reset the arena ns->leaf. */

/* REC is the version of inode ID that ended at log index END. */
int prune_heirs_inode (op_t *op, uint64_t id, Dfs__RecInode *rec, uint64_t end,
                       dfs_error_t *err);
int prune_heirs_name (op_t *op, const past_row_t *name, const Dfs__RecDentry *dentry,
                      dfs_error_t *err);
/* Records that DIR has lost a name which may have protected an old version. */
int prune_heirs_gap (op_t *op, uint64_t dir, uint64_t gap, dfs_error_t *err);

#endif
