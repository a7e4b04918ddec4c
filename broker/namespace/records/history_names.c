/* SPDX-License-Identifier: MPL-2.0 */
/* Merges the keys of the tables `dentry` and `past_dentry`, with one seek in each table
 * for every step. */
#include <string.h>

#include "broker/namespace/db/tables.h"
#include "broker/namespace/history/history_view.h"
#include "broker/namespace/history/snapshot_table.h"
#include "broker/namespace/records/dentry.h"
#include "broker/namespace/records/history_names.h"
#include "broker/namespace/records/inode.h"
#include "msgs/path.h"

/* A key of `past_dentry` has a zero byte and ~index after the name. */
enum { PAST_TAIL = 9 };

/* Finds the first row of TABLE at or after the position of NAMES. *LEN gets the length
 * of the directory and the name in its key. Returns 1, 0 at the end of the directory,
 * or a negative code. */
static int seek_name (view_t *view, enum table table, const history_names_t *names,
                      MDB_val *k, size_t *len, dfs_error_t *err)
{
    MDB_val v;
    size_t tail = table == T_PAST_DENTRY ? PAST_TAIL : 0;
    int rc = table_seek (view, table, names->key, names->len, k, &v, err);
    if (rc <= 0)
        return rc;
    if (k->mv_size <= 8 + tail || k->mv_size - tail > 8 + NAME_MAX_LEN ||
        memcmp (k->mv_data, names->key, 8) != 0)
        return 0;
    *len = k->mv_size - tail;
    return 1;
}

static bool is_before (const MDB_val *a, size_t a_len, const MDB_val *b, size_t b_len)
{
    int order = memcmp (a->mv_data, b->mv_data, a_len < b_len ? a_len : b_len);
    return order < 0 || (order == 0 && a_len < b_len);
}

/* Moves the position past the current name and all its history records. */
static void skip_name (history_names_t *names)
{
    memset (names->key + names->len, 0, 1);
    memset (names->key + names->len + 1, 0xff, PAST_TAIL);
    names->len += 1 + PAST_TAIL;
}

void history_names_init (history_names_t *names, uint64_t dir, const void *after,
                         size_t len)
{
    names->len = key_dentry (names->key, dir, after, len);
}

int history_names_step (view_t *view, history_names_t *names, dfs_error_t *err)
{
    MDB_val now, past;
    size_t now_len = 0, past_len = 0;
    skip_name (names);
    int a = seek_name (view, T_DENTRY, names, &now, &now_len, err);
    int b = a < 0 ? a : seek_name (view, T_PAST_DENTRY, names, &past, &past_len, err);
    if (b < 0 || (a == 0 && b == 0))
        return b;
    bool first = a > 0 && (b == 0 || !is_before (&past, past_len, &now, now_len));
    names->len = first ? now_len : past_len;
    memcpy (names->key, first ? now.mv_data : past.mv_data, names->len);
    return 1;
}

int history_names_next (view_t *view, arena_t *arena, history_names_t *names,
                        size_t *max, const void **value, size_t *len,
                        Dfs__RecDentry **out, dfs_error_t *err)
{
    for (;;) {
        arena_reset (arena);
        int rc = history_names_step (view, names, err);
        if (rc > 0)
            rc =
                dentry_find (view, arena, names->key, names->len, value, len, out, err);
        else
            return rc;
        if (rc != 0)
            return rc;
        if (*max == 0)
            return HISTORY_NAMES_LIMIT;
        (*max)--;
    }
}

int history_names_check_complete (view_t *view, arena_t *arena, uint64_t dir,
                                  dfs_error_t *err)
{
    Dfs__RecInode *rec;
    if (view->at == 0)
        return 0;
    int rc = inode_must (view, arena, dir, &rec, err);
    if (rc < 0)
        return rc;
    uint32_t policy = rec->policy;
    if (!history_is_complete (view, arena, policy))
        return history_refuse_pruned (view, policy, err);
    view_t now = *view;
    now.at = 0;
    rc = inode_read (&now, arena, dir, &rec, err);
    if (rc <= 0 || rec->pruned <= view->at ||
        snapshot_was_exempt (&now, arena, view->at, policy, rec->pruned))
        return rc < 0 ? rc : 0;
    return history_refuse_pruned (view, policy, err);
}
