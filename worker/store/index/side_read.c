/* SPDX-License-Identifier: MPL-2.0 */
/* Reads the last checkpoint without the disk's lock, each time in a short transaction
 * of its own. Background work does so before it takes the lock, because a page fault is
 * a seek during which every reader and writer of the disk would wait. Any thread may
 * call these functions. */
#include "common/bytes.h"
#include "worker/store/index/index_private.h"

typedef struct side_read {
    enum index_table table;
    uint8_t from[ROW_LEN + 1]; /* the lowest key to read */
    size_t from_len;           /* 0: start at the first row */
    size_t max;
    index_row_t *rows; /* NULL for a prefetch */
    kv_txn_t *txn;
    kv_cursor_t *cursor;
} side_read_t;

static void prefetch_entry (index_t *self, kv_txn_t *txn, const uint8_t *packed_key)
{
    const void *value;
    size_t len;

    kv_get (self->kv, txn, INDEX_CHUNKS, packed_key, COPYKEY_LEN, &value, &len, NULL);
}

static int read_rows (index_t *self, side_read_t *read, dfs_error_t *err)
{
    MDB_val k = {.mv_size = read->from_len, .mv_data = read->from}, v;
    MDB_cursor_op op = read->from_len ? MDB_SET_RANGE : MDB_FIRST;
    size_t n = 0;

    if (!(read->txn = kv_begin (self->kv, false, err)))
        return err->code;
    int rc = kv_cursor_open (read->txn, read->table, &read->cursor);
    while (rc == 0 && n < read->max &&
           (rc = kv_cursor_get (read->cursor, &k, &v, op)) == 0) {
        const uint8_t *key = k.mv_data;

        op = MDB_NEXT;
        if (read->table == INDEX_QUARANTINE && k.mv_size == ROW_LEN)
            prefetch_entry (self, read->txn, key + 8);
        if (read->rows && k.mv_size != ROW_LEN)
            continue;
        if (read->rows) {
            read->rows[n].at = get_be64 (key);
            copykey_unpack (key + 8, &read->rows[n].key);
        }
        n++;
    }
    if (read->cursor)
        kv_cursor_close (read->cursor);
    read->cursor = NULL;
    kv_abort (&read->txn);
    return rc == 0 || rc == MDB_NOTFOUND ? (int)n : kv_fail (err, rc, "read the index");
}

static int read_guarded (index_t *self, side_read_t *read, dfs_error_t *err)
{
    INDEX_GUARDED (self, err, read_rows (self, read, err));
}

static int run (index_t *self, side_read_t *read, dfs_error_t *err)
{
    dfs_error_t why = {0};
    int rc = read_guarded (self, read, &why);

    if (read->txn)
        index_leave_wreck (self->kv, read->txn, read->cursor);
    return rc < 0 ? fail (err, rc, "%s", why.text) : rc;
}

void index_prefetch_get (index_t *self, const copykey_t *key)
{
    index_prefetch_walk (self, key, 0);
}

/* The locked calls move their cursor one row beyond the last one that they return. */
void index_prefetch_walk (index_t *self, const copykey_t *after, size_t max)
{
    side_read_t read = {.table = INDEX_CHUNKS, .max = max ? max + 2 : 1};

    if (after) {
        copykey_pack (after, read.from);
        read.from_len = COPYKEY_LEN;
    }
    run (self, &read, NULL);
}

void index_prefetch_changes (index_t *self, uint64_t first, size_t max)
{
    side_read_t read = {.table = INDEX_CHANGES, .from_len = 8, .max = max + 1};

    put_be64 (read.from, first);
    run (self, &read, NULL);
}

void index_prefetch_expired (index_t *self, size_t max)
{
    run (self, &(side_read_t){.table = INDEX_QUARANTINE, .max = max}, NULL);
}

static int read_after (index_t *self, enum index_table table, const index_row_t *after,
                       index_row_t *rows, size_t max, dfs_error_t *err)
{
    /* The extra zero byte makes the key sort directly after that of AFTER. */
    side_read_t read = {
        .table = table, .from_len = ROW_LEN + 1, .max = max, .rows = rows};

    put_be64 (read.from, after->at);
    copykey_pack (&after->key, read.from + 8);
    return run (self, &read, err);
}

int index_quarantined (index_t *self, const index_row_t *after, index_row_t *rows,
                       size_t max, dfs_error_t *err)
{
    return read_after (self, INDEX_QUARANTINE, after, rows, max, err);
}

int index_hot (index_t *self, const index_row_t *after, index_row_t *rows, size_t max,
               dfs_error_t *err)
{
    return read_after (self, INDEX_HOT, after, rows, max, err);
}
