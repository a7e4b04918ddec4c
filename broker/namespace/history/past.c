/* SPDX-License-Identifier: MPL-2.0 */
#include "broker/namespace/history/past.h"

#include <assert.h>
#include <string.h>

#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/history/heir_table.h"
#include "msgs/features.h"

#define DEFAULT_POLICY 1

/* Names have no NUL, so a NUL between name and index keeps the order of names. */
size_t past_prefix (enum table table, const void *key, size_t key_len,
                    uint8_t out[KEY_MAX])
{
    assert (key_len <= 8 + 255);
    memcpy (out, key, key_len);
    if (table == T_PAST_DENTRY)
        out[key_len++] = 0;
    return key_len;
}

uint32_t past_policy (const catalog_t *catalog, uint32_t policy)
{
    return policy ? catalog_base (catalog, policy) : DEFAULT_POLICY;
}

static const Dfs__Policy *find_policy (const catalog_t *catalog, uint32_t policy)
{
    const Dfs__Policy *found = catalog_policy (catalog, catalog_base (catalog, policy));
    if (!found)
        found = catalog_policy (catalog, DEFAULT_POLICY);
    return found;
}

uint64_t past_history (const catalog_t *catalog, uint32_t policy)
{
    const Dfs__Policy *found = find_policy (catalog, policy);
    return found ? found->history_ns : UINT64_MAX;
}

uint64_t past_history_max (const catalog_t *catalog, uint32_t policy)
{
    const Dfs__Policy *found = find_policy (catalog, policy);
    uint64_t history = found ? found->history_ns : UINT64_MAX;
    return found && found->history_max_ns > history ? found->history_max_ns : history;
}

int past_keep (op_t *op, const past_row_t *row, uint32_t policy,
               const Dfs__RecPast *rec, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    memcpy (put32 (key, policy), row->key, row->len);
    op->ns->counters[C_HISTORY_BYTES] += rec->bytes;
    return table_write (op, T_DUE, key, 4 + row->len, &rec->base, PUT_NEW, err);
}

int past_leave (op_t *op, enum table table, const void *key, size_t len,
                const Dfs__RecPast *rec, dfs_error_t *err)
{
    op->ns->counters[table == T_DUE ? C_HISTORY_BYTES : C_KEPT_BYTES] -= rec->bytes;
    return table_del (op, table, key, len, err);
}

/* At level 1 all are in one log, whatever keeps them. */
static int keep (op_t *op, const past_row_t *row, uint32_t a, uint32_t b,
                 uint64_t bytes, dfs_error_t *err)
{
    Dfs__RecPast rec = DFS__REC_PAST__INIT;
    const catalog_t *catalog = &op->ns->catalog;
    rec.time_ns = op->time;
    if (namespace_level (op->ns) < FEATURE_HISTORY_QUEUES)
        return table_write (op, T_PAST_LOG, row->key, row->len, &rec.base, PUT_NEW,
                            err);
    a = past_policy (catalog, a);
    b = past_policy (catalog, b);
    bool swap = past_history_max (catalog, b) > past_history_max (catalog, a);
    set_field (&rec, running_ns, op->ns->counters[C_RUNNING]);
    rec.has_bytes = bytes > 0;
    rec.bytes = bytes;
    rec.has_other = a != b;
    rec.other = a == b ? 0 : swap ? a : b;
    return past_keep (op, row, swap ? b : a, &rec, err);
}

int past_put (op_t *op, enum table table, const void *key, size_t key_len,
              const void *value, size_t len, uint32_t a, uint32_t b, uint64_t bytes,
              dfs_error_t *err)
{
    past_row_t row = {.len = 9 + key_len};
    uint8_t past[KEY_MAX];
    size_t n = past_prefix (table, key, key_len, past);
    put64 (past + n, ~op->index);
    put64 (row.key, op->index);
    row.key[8] = (uint8_t)table;
    memcpy (row.key + 9, key, key_len);
    void *copy = arena_dup (op->scratch, value, len);
    if (!copy)
        return broken (op->view, err, DFS_ENOMEM, "out of memory for a history record",
                       op->index);
    int rc = table_store (op, table, past, n + 8, copy, len, PUT_NEW, err);
    if (rc < 0)
        return rc;
    op->ns->counters[C_PAST]++;
    return keep (op, &row, a, b, bytes, err);
}

static int find_after (view_t *view, enum table table, const void *key, size_t key_len,
                       uint64_t at, MDB_val *v, uint64_t *end, dfs_error_t *err)
{
    uint8_t past[KEY_MAX];
    size_t n = past_prefix (table, key, key_len, past);
    put64 (past + n, ~at);
    MDB_val k;
    int rc = table_before (view, table, past, n + 8, &k, v, err);
    if (rc <= 0)
        return rc;
    if (k.mv_size != n + 8 || memcmp (k.mv_data, past, n) != 0)
        return 0;
    *end = ~get_be64 ((const uint8_t *)k.mv_data + n);
    return 1;
}

int past_find (view_t *view, enum table table, const void *key, size_t key_len,
               uint64_t at, const void **value, size_t *len, dfs_error_t *err)
{
    MDB_val v = {0};
    uint64_t end;
    int rc = find_after (view, table, key, key_len, at, &v, &end, err);
    if (rc > 0) {
        *value = v.mv_data;
        *len = v.mv_size;
    }
    return rc;
}

int past_end (view_t *view, enum table table, const void *key, size_t key_len,
              uint64_t at, uint64_t *end, dfs_error_t *err)
{
    MDB_val v;
    return find_after (view, table, key, key_len, at, &v, end, err);
}

int past_last (const view_t *view, enum table table, const void *key, size_t key_len,
               uint64_t until, const void **value, size_t *len, uint64_t *end,
               dfs_error_t *err)
{
    view_t now = *view; /* what is asked for does not depend on its moment */
    uint8_t past[KEY_MAX];
    size_t n = past_prefix (table, key, key_len, past);
    put64 (past + n, ~until);
    MDB_val k, v;
    int rc = table_seek (&now, table, past, n + 8, &k, &v, err);
    if (rc <= 0 || k.mv_size != n + 8 || memcmp (k.mv_data, past, n) != 0)
        return rc < 0 ? rc : 0;
    *end = ~get_be64 ((const uint8_t *)k.mv_data + n);
    *value = v.mv_data;
    *len = v.mv_size;
    return 1;
}

int past_inode_has_records (view_t *view, uint64_t id, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    size_t len = key_id (key, id), n;
    const void *value;
    uint64_t end;
    int rc = table_fetch (view, T_INODE, key, len, &value, &n, err);

    if (rc == 0)
        rc = heir_table_get (view, HEIR_ROW (id, .kind = HEIR_RECORD), err);
    return rc != 0 ? rc
                   : past_last (view, T_PAST_INODE, key, len, UINT64_MAX, &value, &n,
                                &end, err);
}

int past_has_names (view_t *view, uint64_t dir, dfs_error_t *err)
{
    static const enum table tables[] = {T_DENTRY, T_PAST_DENTRY};
    uint8_t key[KEY_MAX];

    for (size_t i = 0; i < sizeof tables / sizeof *tables; i++) {
        MDB_val k, v;
        int rc = table_seek (view, tables[i], key, key_id (key, dir), &k, &v, err);
        if (rc < 0 || (rc > 0 && get_be64 (k.mv_data) == dir))
            return rc;
    }
    return 0;
}

bool past_row (const void *key, size_t len, past_row_t *out)
{
    const uint8_t *bytes = key;
    if (len < 9 + 8 || len > KEY_MAX - 16 ||
        (bytes[8] != T_PAST_INODE && bytes[8] != T_PAST_DENTRY))
        return false;
    memcpy (out->key, key, len);
    out->len = len;
    return true;
}

void past_alter (op_t *op)
{
    op->ns->altered = op->index;
}
