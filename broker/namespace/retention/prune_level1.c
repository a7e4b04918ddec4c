/* SPDX-License-Identifier: MPL-2.0 */
/* Prunes and migrates the table `past_log` of format level 1. Its rows are sorted by
 * log index and name no policy, so a scan looks up the policy of each row and skips the
 * rows that have not expired. */
#include "broker/namespace/retention/prune.h"

#include <string.h>

#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/history/past.h"

enum {
    SCAN_MAX = 2048,  /* rows examined in one search for an expired record */
    MOVE_RECORDS = 2, /* records written to migrate one row */
};

/* Sets *OUT to the policy of the file that the history record ROW belongs to, or to 0
 * if the policy is no longer known. */
static int policy_of (view_t *view, arena_t *arena, const past_row_t *row,
                      uint32_t *out, dfs_error_t *err)
{
    uint64_t index = get_be64 (row->key);
    enum table table = (enum table)row->key[8];
    uint8_t key[KEY_MAX];
    size_t n = row->len - 9;
    const void *value;
    size_t len;
    memcpy (key, row->key + 9, n);
    int rc = past_find (view, table, key, n, index - 1, &value, &len, err);
    if (rc > 0 && table == T_PAST_DENTRY) {
        Dfs__RecDentry *dentry =
            dfs__rec_dentry__unpack (arena_allocator (arena), len, value);
        if (!dentry)
            return broken (view, err, DFS_EDAMAGED,
                           "cannot decode a directory entry in the history", index);
        n = key_id (key, dentry->inode);
        rc = table_fetch (view, T_INODE, key, n, &value, &len, err);
        if (rc == 0)
            rc = past_find (view, T_PAST_INODE, key, n, index - 1, &value, &len, err);
    }
    *out = 0;
    if (rc <= 0)
        return rc;
    Dfs__RecInode *rec = dfs__rec_inode__unpack (arena_allocator (arena), len, value);
    if (!rec)
        return broken (view, err, DFS_EDAMAGED, "cannot decode an inode in the history",
                       index);
    *out = rec->policy;
    return 0;
}

/* Reads the first row at or after AT, and the log time at which its record was
 * replaced. Returns 1, 0 at the end of the table, or a negative code. */
static int next_row (view_t *view, arena_t *arena, const namespace_place_t *at,
                     past_row_t *row, uint64_t *time, dfs_error_t *err)
{
    MDB_val k, v;
    int rc =
        table_seek (view, T_PAST_LOG, at->len ? at->key : NULL, at->len, &k, &v, err);
    if (rc <= 0)
        return rc;
    arena_reset (arena);
    Dfs__RecPast *rec =
        dfs__rec_past__unpack (arena_allocator (arena), v.mv_size, v.mv_data);
    if (!rec || !past_row (k.mv_data, k.mv_size, row))
        return broken (view, err, DFS_EDAMAGED,
                       "a record of the history log is malformed", 0);
    *time = rec->time_ns;
    return 1;
}

/* Returns 1 if the record ROW, which was replaced at TIME, has expired at NOW.
 * Otherwise returns 0 or a negative code. */
static int is_due (view_t *view, const catalog_t *catalog, arena_t *arena,
                   const past_row_t *row, uint64_t time, uint64_t now, dfs_error_t *err)
{
    uint32_t policy;
    int rc = policy_of (view, arena, row, &policy, err);
    uint64_t history = past_history (catalog, policy);
    return rc < 0 ? rc : now > history && time < now - history;
}

static uint64_t shortest_retention (const catalog_t *catalog)
{
    uint64_t shortest = UINT64_MAX;
    for (size_t i = 0; i < catalog->n_policies; i++)
        if (catalog->policies[i]->history_ns < shortest)
            shortest = catalog->policies[i]->history_ns;
    return shortest;
}

static void skip_row (namespace_place_t *at, const past_row_t *row)
{
    memcpy (at->key, row->key, row->len);
    at->key[row->len] = 0;
    at->len = row->len + 1;
}

uint64_t prune_level1_oldest (namespace_t *ns)
{
    namespace_place_t begin = {.len = 0};
    past_row_t row;
    uint64_t time;
    return next_row (&ns->view, ns->leaf, &begin, &row, &time, NULL) > 0 ? time
                                                                         : UINT64_MAX;
}

bool prune_level1_due (namespace_t *ns, uint64_t now, namespace_place_t *at)
{
    uint64_t shortest = shortest_retention (&ns->catalog);
    for (int i = 0; i < SCAN_MAX; i++) {
        past_row_t row;
        uint64_t time;
        int rc = next_row (&ns->view, ns->leaf, at, &row, &time, NULL);
        if (rc <= 0 || now <= shortest || time >= now - shortest) {
            at->len = 0;
            return false;
        }
        rc = is_due (&ns->view, &ns->catalog, ns->leaf, &row, time, now, NULL);
        if (rc != 0)
            return rc > 0;
        skip_row (at, &row);
    }
    return false;
}

int prune_level1 (op_t *op, const Dfs__OpPrune *prune, dfs_error_t *err)
{
    namespace_place_t at = {.len = prune->has_from ? prune->from.len : 0};
    if (at.len > 0)
        memcpy (at.key, prune->from.data, at.len);
    while (op->records + 3 <= op->limit) {
        past_row_t row;
        uint64_t time;
        int rc = next_row (op->view, op->ns->leaf, &at, &row, &time, err);
        if (rc <= 0 || time > prune->up_to_time_ns)
            return rc < 0 ? rc : 0;
        if (prune->has_now_ns) {
            rc = is_due (op->view, &op->ns->catalog, op->ns->leaf, &row, time,
                         prune->now_ns, err);
            if (rc < 0)
                return rc;
            if (rc == 0) { /* a skipped row counts too, to bound the entry */
                op->records++;
                skip_row (&at, &row);
                continue;
            }
        }
        rc = past_drop (op, &row, err);
        if (rc == 0)
            rc = table_del (op, T_PAST_LOG, row.key, row.len, err);
        if (rc < 0)
            return rc;
    }
    return 0;
}

int prune_level1_migrate (op_t *op, dfs_error_t *err)
{
    namespace_place_t begin = {.len = 0};
    while (op->records + MOVE_RECORDS <= op->limit) {
        Dfs__RecPast rec = DFS__REC_PAST__INIT;
        past_row_t row;
        uint32_t policy;
        int rc = next_row (op->view, op->ns->leaf, &begin, &row, &rec.time_ns, err);
        if (rc <= 0)
            return rc;
        rc = policy_of (op->view, op->ns->leaf, &row, &policy, err);
        if (rc == 0) /* the record's retention restarts at the upgrade */
            rc = past_keep (op, &row, policy ? policy : 1, &rec, err);
        if (rc == 0)
            rc = table_del (op, T_PAST_LOG, row.key, row.len, err);
        if (rc < 0)
            return rc;
    }
    return 1;
}
