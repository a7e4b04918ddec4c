/* SPDX-License-Identifier: MPL-2.0 */
/* Maintains the table `kept`, which lists the expired history records that snapshots
 * retain. The functions run on the storage thread. */
#include <string.h>

#include "broker/namespace/db/tables.h"
#include "broker/namespace/history/history_view.h"
#include "broker/namespace/history/planted.h"
#include "broker/namespace/history/snapshot_table.h"
#include "broker/namespace/retention/prune.h"
#include "broker/namespace/retention/snapshot.h"
#include "msgs/features.h"

/* records written for one history record, apart from its pages */
enum { KEEP_RECORDS = 4 };

int snapshot_retain (op_t *op, const past_record_t *record, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    Dfs__RecPast kept = record->rec;
    snapshot_row_t snapshot;
    int rc = PLANTED_HISTORY (HISTORY_BUG_RETAINS_TOO_FEW)
                 ? 0
                 : past_record_snapshot (op, record, false, &snapshot, err);

    if (rc <= 0)
        return rc;
    if (!kept.has_policy)
        set_field (&kept, policy, record->queue);
    memcpy (put64 (key, snapshot.index), record->row.key, record->row.len);
    op->ns->counters[C_KEPT_BYTES] += kept.bytes;
    rc = table_write (op, T_KEPT, key, 8 + record->row.len, &kept.base, PUT_ANY, err);
    if (rc == 0 && record->moved)
        rc = heir_table_put (
            op, HEIR_ROW (record->inode, .kind = HEIR_MOVED, .id = record->end), err);
    return rc < 0 ? rc : 1;
}

int snapshot_step (op_t *op, Dfs__RecJob *job, dfs_error_t *err)
{
    while (op->records + KEEP_RECORDS < op->limit) {
        past_record_t record;
        MDB_val k, v;
        int rc =
            table_seek (op->view, T_KEPT, job->after.data,
                        job->after.len < KEY_MAX ? job->after.len : 0, &k, &v, err);
        if (rc <= 0 || get_be64 (k.mv_data) != job->at)
            return rc < 0 ? rc : 1;
        rc = past_record_read (op, T_KEPT, &k, &v, &record, err);
        if (rc == 0)
            rc = prune_record (op, &record,
                               namespace_level (op->ns) >= FEATURE_PATH_RETENTION
                                   ? AGE_MAXIMUM
                                   : AGE_ANY,
                               err);
        if (rc > 0)
            rc = history_set_complete_from (op, record.queue, record.end, err);
        if (rc < 0)
            return rc;
        /* Continue after this key, because another snapshot of the same index may have
         * put the row back. */
        record.key[record.key_len++] = 0;
        job->after.data = arena_dup (op->scratch, record.key, record.key_len);
        job->after.len = record.key_len;
        job->has_after = 1;
    }
    return 0;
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
        const bool once = namespace_level (op->ns) >= FEATURE_ERASE_REPORT;
        bool spared = row.rec->locked > op->ns->counters[C_RUNNING] &&
                      (once || row.rec->spared >= since);
        uint64_t index = !spared ? 0 : once ? UINT64_MAX : op->index;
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
