/* SPDX-License-Identifier: MPL-2.0 */
/* Encodes the rows of the table `heir`, and keeps both directions of a link in step. */
#include "broker/namespace/history/heir_table.h"

#include <string.h>

#include "broker/namespace/db/tables.h"
#include "msgs/unpack.h"

enum { HEAD = 9, WAITER_TAIL = 17, NAME_VALUE = 9 };

heir_row_t heir_table_name (uint64_t owner, uint64_t dir, const void *name, size_t len,
                            uint64_t after, unsigned flags)
{
    heir_row_t row = {owner, dir, after, HEIR_NAME, (uint8_t)flags, .len = len};

    if (len)
        memcpy (row.name, name, len);
    return row;
}

static size_t encode (const heir_row_t *row, uint8_t key[KEY_MAX])
{
    uint8_t *end = put64 (key, row->owner);

    *end++ = row->kind;
    if (row->kind != HEIR_WAITER)
        return (size_t)((uint8_t *)mempcpy (put64 (end, row->id), row->name, row->len) -
                        key);
    end = mempcpy (end, row->name, row->len);
    *end++ = 0;
    return (size_t)(put64 (put64 (end, row->after), row->id) - key);
}

static int decode (view_t *view, MDB_val k, MDB_val v, heir_row_t *row,
                   dfs_error_t *err)
{
    const uint8_t *key = k.mv_data, *value = v.mv_data;
    const bool waiter = key[8] == HEIR_WAITER, named = waiter || key[8] == HEIR_NAME;

    row->kind = key[8];
    row->len = k.mv_size - HEAD - (waiter ? WAITER_TAIL : 8);
    if (row->len > NAME_MAX_LEN || (named && v.mv_size != NAME_VALUE))
        return broken (view, err, DFS_EDAMAGED, "a record of table heir is malformed",
                       row->owner);
    row->id = get_be64 (key + (waiter ? k.mv_size - 8 : HEAD));
    memcpy (row->name, key + (waiter ? HEAD : HEAD + 8), row->len);
    row->after = named ? get_be64 (value) : 0;
    row->flags = named ? value[8] : 0;
    row->record = named ? (MDB_val){0} : v;
    return 1;
}

/* --- lookups --- */

int heir_table_get (view_t *view, heir_row_t *row, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    const size_t len = encode (row, key);
    const void *value;
    size_t n;
    const int rc = table_fetch (view, T_HEIR, key, len, &value, &n, err);

    return rc <= 0 ? rc
                   : decode (view, (MDB_val){len, key},
                             (MDB_val){n, (void *)(uintptr_t)value}, row, err);
}

int heir_table_next (view_t *view, heir_row_t *row, enum heir_kind last,
                     dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    const size_t len = encode (row, key);
    MDB_val k, v;

    key[len] = 0;
    const int rc = table_seek (view, T_HEIR, key, len + 1, &k, &v, err);
    if (rc <= 0 || k.mv_size < HEAD || get_be64 (k.mv_data) != row->owner ||
        ((const uint8_t *)k.mv_data)[8] > last)
        return rc < 0 ? rc : 0;
    return decode (view, k, v, row, err);
}

int heir_table_previous (view_t *view, heir_row_t *row, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    const size_t len = encode (row, key);
    MDB_val k, v;
    const int rc = table_before (view, T_HEIR, key, len, &k, &v, err);

    if (rc <= 0 || k.mv_size != len || memcmp (k.mv_data, key, len - 16) != 0)
        return rc < 0 ? rc : 0;
    return decode (view, k, v, row, err);
}

int heir_table_unpack (view_t *view, arena_t *arena, const heir_row_t *row,
                       Dfs__RecInode **out, dfs_error_t *err)
{
    *out = unpack_record (&dfs__rec_inode__descriptor, arena, row->record.mv_data,
                          row->record.mv_size);
    return *out
               ? 1
               : broken (view, err, DFS_EDAMAGED, "cannot decode an inode", row->owner);
}

int heir_table_record (view_t *view, arena_t *arena, uint64_t id, Dfs__RecInode **out,
                       dfs_error_t *err)
{
    heir_row_t row = {.owner = id, .kind = HEIR_RECORD};
    const int rc = heir_table_get (view, &row, err);

    return rc <= 0 ? rc : heir_table_unpack (view, arena, &row, out, err);
}

/* --- changes --- */

static int change (op_t *op, heir_row_t row, bool put, dfs_error_t *err)
{
    uint8_t key[KEY_MAX], value[NAME_VALUE] = {[8] = row.flags};
    const size_t len = encode (&row, key);
    const uint64_t owner = row.owner;

    put64 (value, row.after);
    if (!row.record.mv_size)
        row.record = (MDB_val){
            row.kind == HEIR_NAME || row.kind == HEIR_WAITER ? sizeof value : 0, value};
    const int rc = put ? table_store (op, T_HEIR, key, len, row.record.mv_data,
                                      row.record.mv_size, PUT_ANY, err)
                       : table_del (op, T_HEIR, key, len, err);
    if (rc < 0 || row.kind > HEIR_INODE)
        return rc;
    row.kind = row.kind == HEIR_NAME ? HEIR_WAITER : HEIR_OF;
    row.owner = row.id;
    row.id = owner;
    row.record.mv_size = 0;
    return change (op, row, put, err);
}

int heir_table_put (op_t *op, const heir_row_t *row, dfs_error_t *err)
{
    return change (op, *row, true, err);
}

int heir_table_delete (op_t *op, const heir_row_t *row, dfs_error_t *err)
{
    return change (op, *row, false, err);
}

/* Returns 1 if OWNER has the highest number of rows of the kinds FIRST to LAST. */
static int is_full (view_t *view, uint64_t owner, uint8_t first, uint8_t last,
                    dfs_error_t *err)
{
    heir_row_t row = {.owner = owner, .kind = first};
    int rc = 1;

    for (int n = 0; rc > 0 && n < HEIR_ROWS_MAX; n++)
        rc = heir_table_next (view, &row, last, err);
    return rc;
}

/* An inode waits for a name only once. A new deletion replaces the previous one, and
 * otherwise the earlier log index counts. */
static int merge_name (op_t *op, heir_row_t old, heir_row_t new, dfs_error_t *err)
{
    const bool replaces = old.flags & new.flags &HEIR_OWN;
    const uint8_t copy = (old.flags | new.flags) & HEIR_COPY;

    if (!replaces && old.after <= new.after)
        new = old;
    new.flags |= copy;
    new.flags &= replaces ? 0xff : (uint8_t) ~(HEIR_OWN | HEIR_BACKUP);
    const int rc = heir_table_delete (op, &old, err);
    return rc < 0 ? rc : heir_table_put (op, &new, err);
}

int heir_table_protect (op_t *op, heir_row_t row, dfs_error_t *err)
{
    const size_t size = row.record.mv_size;
    heir_row_t old = row;

    if (row.kind == HEIR_INODE && row.id == row.owner)
        return 0;
    int rc = heir_table_get (op->view, &old, err);
    if (rc > 0 && row.kind == HEIR_NAME)
        return merge_name (op, old, row, err);
    /* The ID of a guard is a hash, which can collide. */
    if (rc > 0 && old.record.mv_size == size &&
        (!size || memcmp (old.record.mv_data, row.record.mv_data, size) == 0))
        return 0;
    if (rc == 0)
        rc = is_full (op->view, row.owner, HEIR_NAME, HEIR_LOST, err);
    if (rc == 0 && row.kind == HEIR_INODE)
        rc = is_full (op->view, row.id, HEIR_OF, HEIR_OF, err);
    return rc < 0 ? rc
                  : heir_table_put (
                        op, rc ? HEIR_ROW (row.owner, .kind = HEIR_LOST) : &row, err);
}
