/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the table `moment`. Each entry that adds a row also thins out a few old
 * rows, so the table needs no job. */
#include "broker/namespace/history/time_index.h"

#include "broker/namespace/db/tables.h"
#include "common/units.h"

enum {
    MINUTE = 60, /* in seconds, like the keys */
    WEEK = 7 * 24 * 3600,
    THIN_BATCH = 4, /* old rows examined for each new row */
};

/* Finds the first row at or after SECOND. Returns 1, 0 or a negative code. */
static int row_from (view_t *view, uint64_t second, uint64_t *found, uint64_t *index,
                     dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    MDB_val k, v;
    int rc = table_seek (view, T_MOMENT, key, key_id (key, second), &k, &v, err);
    if (rc <= 0)
        return rc;
    if (k.mv_size != 8 || v.mv_size != 8)
        return broken (view, err, DFS_EDAMAGED,
                       "a record of the time index is malformed", second);
    *found = get_be64 (k.mv_data);
    *index = get_be64 (v.mv_data);
    return 1;
}

/* Finds the last row before SECOND. Returns 1, 0 or a negative code. */
static int row_before (view_t *view, uint64_t second, uint64_t *found, uint64_t *index,
                       dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    MDB_val k, v;
    int rc = table_before (view, T_MOMENT, key, key_id (key, second), &k, &v, err);
    if (rc <= 0)
        return rc;
    *found = get_be64 (k.mv_data);
    *index = get_be64 (v.mv_data);
    return 1;
}

/* Deletes rows that are more than a week old, except for the first row of each minute.
 * The counter C_THINNED holds the second at which the next call continues. */
static int thin (op_t *op, uint64_t second, dfs_error_t *err)
{
    uint64_t *at = &op->ns->counters[C_THINNED];
    for (int i = 0; i < THIN_BATCH; i++) {
        uint64_t found, index, before;
        uint8_t key[KEY_MAX];
        int rc = row_from (op->view, *at, &found, &index, err);
        if (rc <= 0 || found + WEEK >= second)
            return rc < 0 ? rc : 0;
        *at = found + 1;
        rc = row_before (op->view, found, &before, &index, err);
        if (rc > 0 && before / MINUTE == found / MINUTE)
            rc = table_del (op, T_MOMENT, key, key_id (key, found), err);
        if (rc < 0)
            return rc;
    }
    return 0;
}

int time_index_add (op_t *op, uint64_t before, dfs_error_t *err)
{
    uint64_t second = op->time / SEC;
    uint8_t key[KEY_MAX], value[8];
    if (second == before / SEC)
        return 0;
    put64 (value, op->index);
    int rc = table_store (op, T_MOMENT, key, key_id (key, second), value, sizeof value,
                          PUT_LAST, err);
    return rc < 0 ? rc : thin (op, second, err);
}

int time_index_find (view_t *view, uint64_t time_ns, uint64_t applied, uint64_t *index,
                     dfs_error_t *err)
{
    uint64_t second = time_ns / SEC, at, last, next, any;
    int rc = row_before (view, second + 1, &at, index, err);
    if (rc > 0)
        rc = row_before (view, UINT64_MAX, &last, &any, err);
    /* After a week, only the first row of each minute remains. The index of the row
     * itself is then the result, because it is never later than the requested time.
     * This also applies if the request names exactly the second of the row. */
    if (rc <= 0 || second + WEEK < last)
        return rc;
    rc = row_from (view, second + 1, &at, &next, err);
    if (rc >= 0)
        *index = rc > 0 ? next - 1 : applied;
    return rc < 0 ? rc : 1;
}

uint64_t time_index_time (view_t *view, uint64_t index)
{
    uint64_t low, high, second, first;
    if (row_from (view, 0, &low, &first, NULL) <= 0 || first > index ||
        row_before (view, UINT64_MAX, &high, &first, NULL) <= 0)
        return 0;
    while (low < high) { /* both the seconds and the indexes ascend */
        uint64_t mid = high - (high - low) / 2;
        if (row_before (view, mid + 1, &second, &first, NULL) <= 0)
            return 0;
        if (first <= index)
            low = mid;
        else
            high = second - 1;
    }
    return row_before (view, low + 1, &second, &first, NULL) > 0 ? second * SEC : 0;
}

uint64_t time_index_first (view_t *view, uint64_t *index)
{
    uint64_t second;
    return row_from (view, 0, &second, index, NULL) > 0 ? second * SEC : 0;
}
