/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the scan of all records, in the order of tables and keys. */
#include "broker/namespace/db/record_scan.h"

#include <string.h>

#include "broker/namespace/db/state_hash.h"

#define RECORD_OVERHEAD 16 /* what LMDB stores in addition to a key and its value */

record_scan_t *record_scan_of (namespace_t *ns)
{
    return &ns->scan;
}

static bool is_behind (const record_scan_t *self, uint32_t table, const void *key,
                       size_t len)
{
    if (table != self->table)
        return table < self->table;
    const int order =
        memcmp (key, self->key, len < self->key_len ? len : self->key_len);
    return order ? order < 0 : len <= self->key_len;
}

void record_scan_adjust (record_scan_t *self, uint32_t table, const void *key,
                         size_t key_len, unsigned __int128 delta)
{
    if (is_behind (self, table, key, key_len))
        self->sum += delta;
}

/* Advances through the current table until *BUDGET is used up. Returns LMDB's code,
 * which is MDB_NOTFOUND at the end of the table. */
static int read_table (record_scan_t *self, kv_cursor_t *cursor, size_t *budget)
{
    MDB_val k = {self->key_len, self->key}, v;
    int rc = kv_cursor_get (cursor, &k, &v, self->key_len ? MDB_SET_RANGE : MDB_FIRST);

    if (rc == 0 && is_behind (self, self->table, k.mv_data, k.mv_size))
        rc = kv_cursor_get (cursor, &k, &v, MDB_NEXT);
    for (; rc == 0; rc = kv_cursor_get (cursor, &k, &v, MDB_NEXT)) {
        const size_t size = k.mv_size + v.mv_size + RECORD_OVERHEAD;

        if (k.mv_size == 0 || k.mv_size > sizeof self->key)
            return MDB_CORRUPTED;
        self->sum += state_hash_stored ((enum table)self->table, &k, &v);
        *budget -= size < *budget ? size : *budget;
        if (*budget == 0) {
            self->key_len = (uint32_t)k.mv_size;
            memcpy (self->key, k.mv_data, k.mv_size);
            break;
        }
    }
    return rc;
}

static int advance (record_scan_t *self, kv_t *kv, kv_txn_t *txn, dfs_error_t *err)
{
    size_t budget = RECORD_SCAN_STEP;

    while (budget > 0 && self->table < T_COUNT) {
        kv_cursor_t *cursor;
        int rc = kv_cursor_open (txn, self->table, &cursor);

        if (rc == 0) {
            rc = read_table (self, cursor, &budget);
            kv_cursor_close (cursor);
        }
        if (rc == MDB_NOTFOUND) {
            self->table++;
            self->key_len = 0;
        } else if (rc != 0)
            return kv_fail_write (kv, err, rc, table_names[self->table]);
    }
    return DFS_OK;
}

int record_scan_step (namespace_t *ns, dfs_error_t *err)
{
    record_scan_t *self = &ns->scan;
    int rc = state_begin (ns, err);

    if (rc >= 0)
        rc = advance (self, ns->view.kv, ns->view.txn, err);
    if (rc >= 0 && self->table < T_COUNT)
        return SCAN_CONTINUES;
    if (rc >= 0)
        rc = self->sum == ns->sum ? SCAN_INTACT : SCAN_ALTERED;
    memset (self, 0, sizeof *self);
    return rc;
}

int record_scan_prefetch (namespace_t *ns, const record_scan_t *from, dfs_error_t *err)
{
    record_scan_t copy = *from;
    kv_txn_t *txn = kv_begin (ns->view.kv, false, err);

    if (!txn)
        return err->code;
    const int rc = advance (&copy, ns->view.kv, txn, err);
    kv_abort (&txn);
    return rc;
}
