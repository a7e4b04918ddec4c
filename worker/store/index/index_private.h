/* SPDX-License-Identifier: MPL-2.0 */
/* The index for the files that implement index.h. */
#ifndef WORKER_STORE_INDEX_INDEX_PRIVATE_H
#define WORKER_STORE_INDEX_INDEX_PRIVATE_H

#include "worker/store/index/changes.h"
#include "common/guard.h"
#include "worker/store/index/index.h"

#include <stdatomic.h>

#define INDEX_FORMAT 1
#define STATE_PACKED 60                /* the checkpoint's own record, in table meta */
#define ROW_LEN      (8 + COPYKEY_LEN) /* quarantine and hot: when, then the key */

struct index {
    kv_t *kv;
    kv_txn_t *reader;    /* reset between uses */
    kv_cursor_t *cursor; /* of a walk that is under way */
    uint8_t disk_id[16];
    position_t position; /* of the checkpoint */
    atomic_bool broken;  /* its file cannot be read any more: LMDB is not touched */
    atomic_bool damaged; /* a key or an entry has failed its check */

    entry_table_t *hot; /* newer than the frozen one */
    change_log_t hot_log;
    entry_table_t *cold; /* frozen: being written */
    change_log_t cold_log;
    bool frozen;
    position_t cold_position;
    volume_stat_t *cold_stats;
    size_t n_cold_stats;
    volume_stat_t *stats; /* of the checkpoint */
    size_t n_stats;
    upkeep_t upkeep, cold_upkeep;

    uint64_t chunks; /* live */
    uint64_t cold_chunks;
    form_usage_t usage[FORMS];
    form_usage_t cold_usage[FORMS];
    uint64_t digest, cold_digest;
    bool unsaved;       /* something other than an entry needs a checkpoint */
    uint64_t first_seq; /* of the changes that are kept */
    uint64_t cold_first_seq;
    uint64_t quarantined_from; /* no stored quarantine began earlier; 0: not known */
};

/* Adds ENTRY to the usage counters (SIGN 1) or removes it (SIGN -1), if it is live.
 * ENTRY may be NULL. */
void index_usage_count (index_t *self, const copykey_t *key, const entry_t *entry,
                        int sign);
/* Loads the counters of the checkpoint, or counts its entries. */
int index_usage_load (index_t *self, kv_txn_t *txn, dfs_error_t *err);
/* Saves the frozen counters. */
int index_usage_write (index_t *self, kv_txn_t *txn, dfs_error_t *err);

/* Load and save the volume stats and the upkeep record. */
int index_upkeep_load (index_t *self, kv_txn_t *txn, dfs_error_t *err);
int index_upkeep_write (index_t *self, kv_txn_t *txn, dfs_error_t *err);

/* Keeps the handles of a broken index reachable, because freeing them would fault. */
void index_leave_wreck (kv_t *kv, kv_txn_t *reader, kv_cursor_t *cursor);
/* Ends the guard of a call that met a fault; DFS_EIO. */
int index_fault (index_t *self, const guard_t *guard, dfs_error_t *err);
/* Returns RC, or an error if the database has found damage. */
int index_result (index_t *self, int rc, dfs_error_t *err);

/* Everything that touches LMDB: CALL gives an int, negative when the file is gone. */
#define INDEX_GUARDED(self, err, call)                                                 \
    do {                                                                               \
        guard_t guard_;                                                                \
        if (sigsetjmp (*guard_begin (&guard_), 0) || atomic_load (&(self)->broken))    \
            return index_fault (self, &guard_, err);                                   \
        int result_ = call;                                                            \
        guard_end (&guard_);                                                           \
        return index_result (self, result_, err);                                      \
    } while (0)

static inline bool entry_quarantined (const entry_t *entry)
{
    return entry->state == ENTRY_DROPPED || entry->state == ENTRY_DAMAGED;
}

#endif
