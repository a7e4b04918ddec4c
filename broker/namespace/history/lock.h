/* SPDX-License-Identifier: MPL-2.0 */
/* Decides whether a record may be deleted, and whether a lock may change. While a
 * record is locked, no log entry may make it unreadable at its path, whoever asks.
 * Pruning, erasure, shredding and changes of policies and snapshots all ask this
 * module. It includes the object versions of object_lock.h in its answers.
 *
 * A lock comes from a policy or from a snapshot. Its deadline is a running time, so a
 * jump of the clock cannot end it. From FEATURE_LOCK_DELAY on, no change lowers the
 * deadline of a record. The functions run on the storage thread. The checks return 0,
 * or DFS_EPERM with the reason. */
#ifndef BROKER_NAMESPACE_HISTORY_LOCK_H
#define BROKER_NAMESPACE_HISTORY_LOCK_H

#include "broker/namespace/history/past_record.h"

typedef struct lock {
    uint64_t deadline;
    uint32_t policy;                 /* that has the lock, or 0... */
    char snapshot[NAME_MAX_LEN + 1]; /* ...if this snapshot has it */
} lock_t;

/* Returns the running time at which a PERIOD ends that begins at START. */
uint64_t lock_end (const namespace_t *ns, uint64_t start, uint64_t period);
/* Returns the latest deadline of all records of the policy ID that were replaced by the
 * running time REPLACED. After a lock was shortened, an earlier record may have it. */
uint64_t lock_deadline (const namespace_t *ns, uint32_t id, uint64_t replaced);
/* Returns 1 and a lock that protects RECORD, 0 if there is none, or a negative code. */
int lock_find (op_t *op, const past_record_t *record, lock_t *out, dfs_error_t *err);
/* Returns true if running time must advance for a lock to end, although the cluster may
 * be idle. */
bool lock_needs_clock (namespace_t *ns);

/* Checks that an erasure may begin at an inode of POLICY. */
int lock_check_erase (const op_t *op, uint32_t policy, dfs_error_t *err);
int lock_check_shred (op_t *op, const Dfs__DirKey *key, dfs_error_t *err);
int lock_check_snapshot_remove (const op_t *op, const Dfs__RecSnapshot *snapshot,
                                dfs_error_t *err);
/* Checks that an inode may move from policy FROM to policy TO. */
int lock_check_reassign (const op_t *op, uint32_t from, uint32_t to, dfs_error_t *err);
/* Checks that the object version REC may get the existing policy TO. */
int lock_check_version_reassign (const op_t *op, const Dfs__RecInode *rec, uint32_t to,
                                 dfs_error_t *err);
/* Checks that UPDATED may replace the policy with its ID, and copies the lock to it. */
int lock_inherit (op_t *op, Dfs__Policy *updated, dfs_error_t *err);
/* Changes the lock of POLICY, a copy of a stored policy, to LOCK_NS. */
int lock_change (op_t *op, Dfs__Policy *policy, uint64_t lock_ns, dfs_error_t *err);

#endif
