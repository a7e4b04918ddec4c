/* SPDX-License-Identifier: MPL-2.0 */
/* Describes one history record for the decision whether it may be deleted: when it was
 * current, and which policies and snapshots need it. The functions run on the storage
 * thread, and reset the arena ns->leaf.
 *
 * A version of an inode belongs to the policy that it had. A name belongs to the
 * policies of its inode and of its directory. From FEATURE_PATH_RETENTION on, this
 * includes their earlier policies, and the names and versions of a directory also
 * belong to the policies below it (policies_below.h). */
#ifndef BROKER_NAMESPACE_HISTORY_PAST_RECORD_H
#define BROKER_NAMESPACE_HISTORY_PAST_RECORD_H

#include "broker/namespace/history/past.h"
#include "broker/namespace/history/policies_below.h"
#include "broker/namespace/history/snapshot_table.h"

typedef struct past_record {
    past_row_t row;
    Dfs__RecPast rec;
    uint64_t since, end; /* it was current from the log index SINCE until before END */
    uint64_t inode;      /* of which it is a version or a name */
    bool is_directory;
    bool moved;             /* it is a name that ended with a rename */
    policy_list_t policies; /* begins with QUEUE */
    uint32_t queue;         /* the policy under which it waits, or waited last */
    enum table table;       /* T_DUE or T_KEPT, and the key of its row there: */
    uint8_t key[KEY_MAX];
    size_t key_len;
} past_record_t;

/* Describes the record whose row in TABLE, T_DUE or T_KEPT, has key K and value V. */
int past_record_read (op_t *op, enum table table, const MDB_val *k, const MDB_val *v,
                      past_record_t *out, dfs_error_t *err);
/* Describes the record of KEY in the history table TABLE that log index END replaced.
 * Returns 1, 0 if it has no row in `due` or `kept` yet, or a negative code. */
int past_record_find (op_t *op, enum table table, const uint8_t *key, size_t len,
                      uint64_t end, past_record_t *out, dfs_error_t *err);
/* Returns 1 if other history may be reached through RECORD, 0 if not, or a negative
 * code. */
int past_record_is_path (op_t *op, const past_record_t *record, dfs_error_t *err);
/* Finds the newest snapshot that sees RECORD. With LOCKED, only locked snapshots
 * qualify. Returns 1, 0 or a negative code. */
int past_record_snapshot (op_t *op, const past_record_t *record, bool locked,
                          snapshot_row_t *out, dfs_error_t *err);
/* Deletes the row of RECORD in `due` or `kept`. */
int past_record_dequeue (op_t *op, const past_record_t *record, dfs_error_t *err);

#endif
