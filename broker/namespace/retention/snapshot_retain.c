/* SPDX-License-Identifier: MPL-2.0 */
/* Maintains the table `kept`, which lists the expired history records that snapshots
 * retain, and protects the records of locked snapshots from an erase. The functions run
 * on the storage thread. */
#include <string.h>

#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/history/history_view.h"
#include "broker/namespace/history/planted.h"
#include "broker/namespace/history/snapshot_table.h"
#include "broker/namespace/retention/prune.h"
#include "broker/namespace/retention/snapshot.h"

/* records written for one history record, apart from its pages */
enum { KEEP_RECORDS = 4 };

/* Finds the newest snapshot that sees a record of POLICY or OTHER that was current from
 * log index SINCE until just before END. With LOCKED, only locked snapshots qualify.
 * Returns 1 and sets *INDEX, or returns 0 or a negative code. */
static int find_covering (op_t *op, uint64_t since, uint64_t end, uint32_t policy,
                          uint32_t other, bool locked, uint64_t *index,
                          dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    size_t n = key_id (key, end);
    for (;;) {
        MDB_val k, v;
        snapshot_row_t row;
        int rc = table_before (op->view, T_SNAPSHOT, key, n, &k, &v, err);
        if (rc <= 0 || get_be64 (k.mv_data) < since)
            return rc < 0 ? rc : 0;
        arena_reset (op->ns->leaf);
        rc = snapshot_unpack (op->view, op->ns->leaf, &k, &v, &row, err);
        if (rc < 0)
            return rc;
        *index = row.index;
        if ((snapshot_has_policy (row.rec, policy) ||
             snapshot_has_policy (row.rec, other)) &&
            (!locked || row.rec->locked > op->ns->counters[C_RUNNING]))
            return 1;
        op->records++; /* a skipped snapshot counts too, to bound the entry */
        n = snapshot_key (key, row.index, row.name);
    }
}

/* Sets *SINCE to the log index at which the history record ROW became current. */
static int record_since (op_t *op, const past_row_t *row, uint64_t *since,
                         dfs_error_t *err)
{
    enum table table = (enum table)row->key[8];
    uint64_t end;
    const void *value;
    size_t len;
    arena_t *leaf = op->ns->leaf;
    int rc = past_last (op->view, table, row->key + 9, row->len - 9,
                        get_be64 (row->key), &value, &len, &end, err);
    arena_reset (leaf);
    if (rc > 0 && end == get_be64 (row->key)) {
        Dfs__RecInode *inode = NULL;
        Dfs__RecDentry *dentry = NULL;
        if (table == T_PAST_INODE)
            inode = dfs__rec_inode__unpack (arena_allocator (leaf), len, value);
        else
            dentry = dfs__rec_dentry__unpack (arena_allocator (leaf), len, value);
        *since = inode ? inode->since : dentry ? dentry->since : 0;
        if (inode || dentry)
            return 0;
    }
    return rc < 0 ? rc
                  : broken (op->view, err, DFS_EDAMAGED, "a history record is missing",
                            get_be64 (row->key));
}

int snapshot_retain (op_t *op, const past_row_t *row, uint32_t policy,
                     const Dfs__RecPast *rec, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    uint64_t since = 0, index = 0;
    Dfs__RecPast kept = *rec;
    if (table_size (op->view, T_SNAPSHOT) == 0 ||
        PLANTED_HISTORY (HISTORY_BUG_RETAINS_TOO_FEW))
        return 0;
    int rc = record_since (op, row, &since, err);
    if (rc == 0)
        rc = find_covering (op, since, get_be64 (row->key), policy,
                            rec->has_other ? rec->other : policy, false, &index, err);
    if (rc <= 0)
        return rc;
    set_field (&kept, policy, policy);
    memcpy (put64 (key, index), row->key, row->len);
    op->ns->counters[C_KEPT_BYTES] += kept.bytes;
    rc = table_write (op, T_KEPT, key, 8 + row->len, &kept.base, PUT_ANY, err);
    return rc < 0 ? rc : 1;
}

int snapshot_step (op_t *op, Dfs__RecJob *job, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    while (op->records + KEEP_RECORDS < op->limit) {
        size_t n = job->after.len < KEY_MAX ? job->after.len : 0;
        MDB_val k, v;
        past_row_t row;
        memcpy (key, job->after.data, n);
        int rc = table_seek (op->view, T_KEPT, key, n, &k, &v, err);
        if (rc <= 0 || get_be64 (k.mv_data) != job->at)
            return rc < 0 ? rc : 1;
        arena_reset (op->ns->item);
        Dfs__RecPast *rec = dfs__rec_past__unpack (arena_allocator (op->ns->item),
                                                   v.mv_size, v.mv_data);
        if (!rec || !past_row ((const uint8_t *)k.mv_data + 8, k.mv_size - 8, &row))
            return broken (op->view, err, DFS_EDAMAGED,
                           "a record retained by a snapshot is malformed", job->at);
        n = k.mv_size;
        memcpy (key, k.mv_data, n);
        uint32_t policy = rec->policy, other = rec->has_other ? rec->other : policy;
        rc = past_leave (op, T_KEPT, key, n, rec, err);
        if (rc == 0)
            rc = snapshot_retain (op, &row, policy, rec, err);
        if (rc == 0) {
            rc = past_drop (op, &row, err);
            if (rc == 0)
                rc = history_set_complete_from (op, policy, get_be64 (row.key), err);
            if (rc == 0 && other != policy)
                rc = history_set_complete_from (op, other, get_be64 (row.key), err);
        }
        if (rc < 0)
            return rc;
        /* Continue after this key, because another snapshot of the same index may have
         * put the row back. */
        key[n++] = 0;
        job->after.data = arena_dup (op->scratch, key, n);
        job->after.len = n;
        job->has_after = 1;
    }
    return 0;
}

int snapshot_locks_record (op_t *op, const past_row_t *row, uint32_t policy,
                           const Dfs__RecPast *rec, dfs_error_t *err)
{
    uint64_t since = 0, index;
    if (table_size (op->view, T_SNAPSHOT) == 0)
        return 0;
    int rc = record_since (op, row, &since, err);
    return rc < 0 ? rc
                  : find_covering (op, since, get_be64 (row->key), policy,
                                   rec->has_other ? rec->other : policy, true, &index,
                                   err);
}

int snapshot_release_record (op_t *op, const past_row_t *row, dfs_error_t *err)
{
    snapshot_row_t at = {.index = 0};
    uint8_t key[KEY_MAX];
    for (;;) {
        Dfs__RecPast *found;
        arena_reset (op->ns->leaf);
        int rc = snapshot_next (op->view, op->ns->leaf, at.index, at.name, &at, err);
        if (rc <= 0 || at.index >= get_be64 (row->key))
            return rc < 0 ? rc : 0;
        memcpy (put64 (key, at.index), row->key, row->len);
        rc = table_read (op->view, T_KEPT, key, 8 + row->len,
                         &dfs__rec_past__descriptor, op->ns->leaf, &found, err);
        if (rc == 0)
            continue;
        Dfs__RecPast rec = rc > 0 ? *found : (Dfs__RecPast)DFS__REC_PAST__INIT;
        if (rc > 0)
            rc = snapshot_locks_record (op, row, rec.policy, &rec, err);
        if (rc != 0)
            return rc < 0 ? rc : 0;
        rc = past_leave (op, T_KEPT, key, 8 + row->len, &rec, err);
        return rc < 0 ? rc : 1;
    }
}

int snapshot_exempt_from_erase (op_t *op, uint64_t since, dfs_error_t *err)
{
    snapshot_row_t row = {.index = 0};
    uint8_t key[KEY_MAX];
    while (table_size (op->view, T_SNAPSHOT) > 0) {
        arena_reset (op->ns->leaf);
        int rc = snapshot_next (op->view, op->ns->leaf, row.index, row.name, &row, err);
        if (rc <= 0)
            return rc;
        bool spared =
            row.rec->locked > op->ns->counters[C_RUNNING] && row.rec->spared >= since;
        uint64_t index = spared ? op->index : 0;
        if (row.rec->spared == index)
            continue;
        row.rec->has_spared = spared;
        row.rec->spared = index;
        rc = table_write (op, T_SNAPSHOT, key, snapshot_key (key, row.index, row.name),
                          &row.rec->base, PUT_ANY, err);
        if (rc < 0)
            return rc;
    }
    return 0;
}
