/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the table `moment`. Each entry that adds a row also thins out a few old
 * rows, so the table needs no job.
 *
 * The keys always ascend. When log time goes back, no row changes. Instead, a list of
 * rewinds translates between keys and seconds. */
#include "broker/namespace/history/time_index.h"

#include <string.h>
#include <sys/param.h>

#include "broker/namespace/db/tables.h"
#include "common/units.h"

enum {
    MINUTE = 60, /* in seconds, like the keys */
    WEEK = 7 * 24 * 3600,
    THIN_BATCH = 4, /* old rows examined for each new row */
    REWINDS_MAX = 64,
    REWIND_LEN = 24,
};

/* Says that the seconds from FROM on were BY too late. */
typedef struct rewind {
    uint64_t from, by;
    uint64_t revocable; /* until this running time, because the clocks may be behind */
} rewind_t;

typedef struct rewinds {
    rewind_t all[REWINDS_MAX]; /* the oldest first */
    size_t n;
} rewinds_t;

static int read_rewinds (view_t *view, rewinds_t *out, dfs_error_t *err)
{
    const void *value;
    size_t len;
    const int rc = table_fetch (view, T_META, "rewind", 6, &value, &len, err);

    out->n = 0;
    if (rc <= 0)
        return rc;
    if (len % REWIND_LEN || len / REWIND_LEN > REWINDS_MAX)
        return broken (view, err, DFS_EDAMAGED, "the list of rewinds is malformed", 0);
    for (const uint8_t *p = value; out->n < len / REWIND_LEN; p += REWIND_LEN)
        out->all[out->n++] =
            (rewind_t){get_be64 (p), get_be64 (p + 8), get_be64 (p + 16)};
    return 0;
}

static int write_rewinds (op_t *op, const rewinds_t *list, dfs_error_t *err)
{
    uint8_t value[REWINDS_MAX * REWIND_LEN], *p = value;

    for (const rewind_t *r = list->all; r < list->all + list->n; r++)
        p = put64 (put64 (put64 (p, r->from), r->by), r->revocable);
    return table_store (op, T_META, "rewind", 6, value, list->n * REWIND_LEN, PUT_ANY,
                        err);
}

static uint64_t second_of (const rewinds_t *list, uint64_t key)
{
    for (const rewind_t *r = list->all; r < list->all + list->n; r++)
        if (key > r->from)
            key -= MIN (key - r->from, r->by);
    return key;
}

/* Returns the last key that stands for SECOND. */
static uint64_t key_of (const rewinds_t *list, uint64_t second)
{
    for (size_t i = list->n; i-- > 0;)
        if (second >= list->all[i].from)
            second += list->all[i].by;
    return second;
}

/* Returns the log time of KEY, or 0 after a failure. */
static uint64_t time_of (view_t *view, uint64_t key)
{
    rewinds_t list;

    return read_rewinds (view, &list, NULL) < 0 ? 0 : second_of (&list, key) * SEC;
}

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
static int thin (op_t *op, const rewinds_t *list, dfs_error_t *err)
{
    uint64_t *at = &op->ns->counters[C_THINNED];
    for (int i = 0; i < THIN_BATCH; i++) {
        uint64_t found, index, before;
        uint8_t key[KEY_MAX];
        int rc = row_from (op->view, *at, &found, &index, err);
        if (rc <= 0 || second_of (list, found) + WEEK >= op_confirmed (op) / SEC)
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
    uint8_t key[KEY_MAX], value[8];
    uint64_t found, index;
    rewinds_t list;

    if (op->time / SEC == before / SEC)
        return 0;
    int rc = read_rewinds (op->view, &list, err);
    const uint64_t second = key_of (&list, op->time / SEC);
    /* Leaps are rounded, so this second may have a row already. */
    if (rc < 0 || (rc = row_from (op->view, second, &found, &index, err)) != 0)
        return rc < 0 ? rc : 0;
    put64 (value, op->index);
    rc = table_store (op, T_MOMENT, key, key_id (key, second), value, sizeof value,
                      PUT_LAST, err);
    return rc < 0 ? rc : thin (op, &list, err);
}

/* Rounds up, so that no row stays in the future, but ignores the noise of a reading. */
static uint64_t seconds_in (uint64_t leap)
{
    return (leap + SEC - 10 * MS) / SEC;
}

int time_index_rewind (op_t *op, uint64_t by, bool revocable, uint64_t *from,
                       dfs_error_t *err)
{
    uint64_t key = 0, index;
    rewinds_t list;
    int rc = read_rewinds (op->view, &list, err);

    if (rc == 0)
        rc = row_before (op->view, key_of (&list, *from / SEC) + 1, &key, &index, err);
    if (rc < 0)
        return rc;
    const uint64_t first = rc ? MIN (second_of (&list, key) + 1, op->time / SEC) : 0;

    if (list.n == REWINDS_MAX) { /* the oldest two become one */
        list.all[1].from = MIN (list.all[0].from, list.all[1].from);
        list.all[1].by += list.all[0].by;
        memmove (list.all, list.all + 1, --list.n * sizeof *list.all);
    }
    list.all[list.n++] = (rewind_t){
        first, seconds_in (by),
        revocable || !first ? op->ns->counters[C_RUNNING] + LEAP_CONFIRM_NS : 0};
    *from = first * SEC;
    return write_rewinds (op, &list, err);
}

int64_t time_index_revoke (op_t *op, uint64_t leap, uint64_t *from, dfs_error_t *err)
{
    const uint64_t seconds = seconds_in (leap);
    rewinds_t list;
    int rc = read_rewinds (op->view, &list, err);

    if (rc < 0 || list.n == 0)
        return rc;
    rewind_t *last = &list.all[list.n - 1];
    const uint64_t by = MIN (seconds, last->by);

    if (last->revocable <= op->ns->counters[C_RUNNING] ||
        MAX (seconds, last->by) - by > by / 8)
        return 0;
    *from = last->from * SEC;
    last->by -= by;
    list.n -= last->by == 0;
    rc = write_rewinds (op, &list, err);
    return rc < 0 ? rc : (int64_t)(by * SEC);
}

int time_index_find (view_t *view, uint64_t time_ns, uint64_t applied, uint64_t *index,
                     dfs_error_t *err)
{
    uint64_t at, last, next, any;
    rewinds_t list;
    int rc = read_rewinds (view, &list, err);
    const uint64_t second = key_of (&list, time_ns / SEC);

    if (rc == 0)
        rc = row_before (view, second + 1, &at, index, err);
    if (rc > 0)
        rc = row_before (view, UINT64_MAX, &last, &any, err);
    /* After a week, only the first row of each minute remains. The index of the row
     * itself is then the result, because it is never later than the requested time.
     * This also applies if the request names exactly the second of the row. */
    if (rc <= 0 || time_ns / SEC + WEEK < second_of (&list, last))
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
    return row_before (view, low + 1, &second, &first, NULL) > 0
               ? time_of (view, second)
               : 0;
}

bool time_index_is_coarse (view_t *view, uint64_t time_ns)
{
    uint64_t last, index;

    return row_before (view, UINT64_MAX, &last, &index, NULL) > 0 &&
           time_ns / SEC + WEEK < time_of (view, last) / SEC;
}

uint64_t time_index_first (view_t *view, uint64_t *index)
{
    uint64_t second;
    return row_from (view, 0, &second, index, NULL) > 0 ? time_of (view, second) : 0;
}
