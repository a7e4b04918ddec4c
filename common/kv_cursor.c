/* SPDX-License-Identifier: MPL-2.0 */
/* Reads and writes records through LMDB, and verifies the committed pages on which each
 * result depends. A write is verified before LMDB copies any page. A read is verified
 * afterwards, because a record that the transaction has copied needs no second check.
 */
#include <stdlib.h>

#include "common/kv_private.h"
#include "common/memory.h"

#define KEY_MAX         511
#define PAGE            4096
#define PAGES_PER_WRITE 4

typedef struct kv_table {
    MDB_dbi dbi;
    db_tree_t tree; /* as it was committed */
    kv_path_t path; /* of the last access, which was in ROUND */
    uint64_t round;
    bool surrounded;     /* the neighbors of PATH are verified too */
    size_t merges;       /* of leaves, in this transaction */
    kv_cursor_t *cursor; /* for the calls that have none */
} kv_table_t;

struct kv_cursor {
    list_t node;
    kv_txn_t *txn;
    kv_table_t *table;
    MDB_cursor *mdb;
    uint64_t round; /* of its last search */
    bool copied;    /* its record is in a dirty page */
    MDB_val key;    /* its position; empty if it has none */
    uint8_t key_bytes[KEY_MAX];
};

typedef struct call {
    kv_cursor_t *cursor;
    MDB_val *key, *value;
    unsigned how; /* LMDB's operation or flags */
} call_t;

/* LMDB does not write through the pointers that it is given. */
static MDB_val borrow (const void *data, size_t len)
{
    return (MDB_val){.mv_size = len, .mv_data = (void *)(uintptr_t)data};
}

/* --- tables and cursors --- */

static int step_load_table (kv_txn_t *txn, void *arg)
{
    const size_t i = *(size_t *)arg;
    const MDB_val name = borrow (txn->kv->names[i], strlen (txn->kv->names[i]));
    kv_table_t *table = txn->tables[i] = memory_zalloc (sizeof *table);
    MDB_stat stat;

    table->dbi = kv_dbi (txn->kv, i);
    kv_descend (txn, txn->meta.trees[DB_TREE_MAIN].root, &name, 1, &table->path);
    const void *tree = kv_value (txn, table->path.leaf, &name);
    if (!tree)
        return MDB_CORRUPTED;
    memcpy (&table->tree, tree, sizeof table->tree);
    return mdb_stat (txn->mdb, table->dbi, &stat); /* LMDB now takes its own copy */
}

static int load_table (kv_txn_t *txn, size_t table)
{
    return txn->tables[table] && !txn->kv->damaged
               ? 0
               : kv_run (txn, step_load_table, &table);
}

int kv_stat (kv_txn_t *txn, size_t table, MDB_stat *out)
{
    const int rc = load_table (txn, table);

    return rc ? rc : mdb_stat (txn->mdb, txn->tables[table]->dbi, out);
}

int kv_cursor_open (kv_txn_t *txn, size_t table, kv_cursor_t **out)
{
    MDB_cursor *mdb;
    int rc = load_table (txn, table);

    if (rc == 0)
        rc = mdb_cursor_open (txn->mdb, txn->tables[table]->dbi, &mdb);
    if (rc != 0)
        return rc;
    kv_cursor_t *self = *out = memory_zalloc (sizeof *self);
    self->txn = txn;
    self->table = txn->tables[table];
    self->mdb = mdb;
    self->round = txn->round;
    self->key.mv_data = self->key_bytes;
    list_push (&txn->cursors, &self->node);
    return 0;
}

void kv_cursor_close (kv_cursor_t *self)
{
    if (!self)
        return;
    if (!self->txn->fragile)
        mdb_cursor_close (self->mdb);
    list_remove (&self->node);
    free (self);
}

void kv_release_tables (kv_txn_t *txn)
{
    LIST_EACH (kv_cursor_t, cursor, &txn->cursors, node)
        kv_cursor_close (cursor);
    for (size_t i = 0; i < txn->kv->n; i++) {
        free (txn->tables[i]);
        txn->tables[i] = NULL;
    }
}

/* LMDB begins a search in the page of the cursor's last position. If the check of that
 * page has expired, a new cursor is cheaper than another check. */
static int prepare_search (kv_cursor_t *self)
{
    MDB_cursor *old = self->mdb;

    if (self->round == self->txn->round)
        return 0;
    const int rc = mdb_cursor_open (self->txn->mdb, self->table->dbi, &self->mdb);
    if (rc == 0) {
        mdb_cursor_close (old);
        self->round = self->txn->round;
    }
    return rc;
}

static void set_position (kv_cursor_t *self, const MDB_val *key)
{
    self->key.mv_size = key->mv_size <= KEY_MAX ? key->mv_size : 0;
    if (self->key.mv_size)
        memcpy (self->key_bytes, key->mv_data, key->mv_size);
}

/* --- verification --- */

static bool is_mapped (const kv_txn_t *txn, const MDB_val *data)
{
    return (uintptr_t)data->mv_data - (uintptr_t)txn->kv->map < txn->kv->map_size;
}

static bool is_within (const kv_txn_t *txn, const db_page_t *page, const MDB_val *data)
{
    const size_t offset = (uintptr_t)data->mv_data - (uintptr_t)page;

    return offset <= txn->kv->page_size && offset + data->mv_size <= txn->kv->page_size;
}

/* Verifies the committed path to KEY, as kv_descend does, and returns its leaf. */
static const db_page_t *locate (kv_cursor_t *self, const MDB_val *key, int direction)
{
    kv_table_t *table = self->table;
    kv_path_t *path = &table->path;

    if (table->round != self->txn->round || !key->mv_size ||
        (path->low.mv_size && db_compare (key, &path->low) < 0) ||
        (path->high.mv_size && db_compare (key, &path->high) >= 0)) {
        table->round = self->txn->round;
        table->surrounded = false;
        kv_descend (self->txn, table->tree.root, key, direction, path);
    }
    return path->leaf;
}

/* Returns true if LEAF has no key beyond the cursor's position in DIRECTION. */
static bool is_at_edge (kv_cursor_t *self, const db_page_t *leaf, int direction)
{
    const MDB_val edge = db_key (
        kv_node (self->txn, leaf, direction > 0 ? db_count_nodes (leaf) - 1 : 0));
    const int order = db_compare (&self->key, &edge);

    return direction > 0 ? order >= 0 : order <= 0;
}

static void verify_neighbors (kv_cursor_t *self, int direction, int n)
{
    kv_path_t path = self->table->path;

    while (n-- > 0 && kv_sidestep (self->txn, &path, path.depth, direction))
        continue;
}

/* Verifies a move in DIRECTION from the cursor's position to the record with KEY, or
 * to none if KEY is NULL. A record in the map must be at its place in the tree. */
static bool verify_move (kv_cursor_t *self, int direction, const MDB_val *key,
                         const MDB_val *value)
{
    kv_txn_t *txn = self->txn;
    const db_page_t *leaf = locate (self, &self->key, direction);
    bool in_place = true;

    if (!key || !is_within (txn, leaf, key)) {
        if (direction && leaf && self->key.mv_size &&
            is_at_edge (self, leaf, direction))
            verify_neighbors (self, direction, 1);
        if (!key)
            return true;
        leaf = locate (self, key, direction);
        in_place = !is_mapped (txn, key) || is_within (txn, leaf, key);
    }
    if (is_mapped (txn, value) && !is_within (txn, leaf, value))
        in_place &= kv_value (txn, leaf, key) == value->mv_data;
    return in_place || txn->written >= KV_SPILL_PAGES;
}

static void verify_write (kv_cursor_t *self)
{
    const db_page_t *leaf = locate (self, &self->key, 1);

    if (self->table->tree.n_overflows)
        kv_value (self->txn, leaf, &self->key);
}

/* LMDB refills a leaf from a sibling when less than a quarter of it is used. The leaf
 * may already have absorbed a neighbor in this transaction. A branch is refilled when
 * it has one child left, and that also reads the lowest keys below both branches. */
static void verify_siblings (kv_cursor_t *self)
{
    kv_table_t *table = self->table;
    const MDB_val first = {0};
    kv_path_t path, lowest;

    verify_neighbors (self, -1, 2);
    verify_neighbors (self, 1, 2);
    for (size_t depth = table->path.depth; depth-- > 1;) {
        if (db_count_nodes (table->path.branches[depth]) > 2 * (table->merges + 2))
            break;
        for (int direction = -1; direction <= 1; direction++) {
            path = table->path;
            if (kv_sidestep (self->txn, &path, depth, direction))
                kv_descend (self->txn, path.branches[depth]->number, &first, 1,
                            &lowest);
        }
    }
    table->surrounded = true;
}

/* Returns true if the deletion of a record certainly involves no other leaf. */
static bool stays_in_leaf (kv_cursor_t *self, const MDB_val *key, const MDB_val *value)
{
    const db_page_t *leaf = self->table->path.leaf;

    return is_within (self->txn, leaf, key) && !is_at_edge (self, leaf, 1) &&
           !is_at_edge (self, leaf, -1) &&
           (size_t)(leaf->upper - leaf->lower) + key->mv_size +
                   (is_within (self->txn, leaf, value) ? value->mv_size : 0) <
               self->txn->kv->page_size * 7 / 10;
}

/* --- operations --- */

static int step_get (kv_txn_t *txn, void *arg)
{
    const call_t *call = arg;
    kv_cursor_t *self = call->cursor;
    const MDB_cursor_op op = call->how == MDB_SET ? MDB_SET_KEY : call->how;
    const bool exact = op == MDB_SET_KEY;
    const int direction = exact ? 0 : op == MDB_PREV || op == MDB_LAST ? -1 : 1;
    MDB_val key = exact || op == MDB_SET_RANGE ? *call->key : (MDB_val){0}, value;
    int rc = 0;

    if (op != MDB_NEXT && op != MDB_PREV) {
        set_position (self, &key);
        rc = prepare_search (self);
    }
    if (rc == 0)
        rc = mdb_cursor_get (self->mdb, &key, &value, op);
    self->copied = rc == 0 && txn->written && !is_mapped (txn, &value);
    if (!(exact && self->copied) &&
        !verify_move (self, direction, rc == 0 ? &key : NULL, &value))
        return MDB_CORRUPTED;
    if (rc != 0)
        return rc;
    if (!exact) {
        set_position (self, &key);
        *call->key = key;
    }
    *call->value = value;
    return 0;
}

int kv_cursor_get (kv_cursor_t *self, MDB_val *key, MDB_val *value, MDB_cursor_op op)
{
    return kv_run (self->txn, step_get, &(call_t){self, key, value, op});
}

/* LMDB does not report its dirty pages. Each of them is a separate allocation, so the
 * address of a changed record identifies its page. LMDB also reuses those
 * allocations, so the rest of a value's own pages can hold deleted records. */
static void note_write (kv_cursor_t *self, size_t len)
{
    kv_t *kv = self->txn->kv;
    MDB_val key, value;

    self->txn->written += PAGES_PER_WRITE + len / PAGE;
    if (len > PAGE / 2) /* the value has its own pages */
        kv->dirty_bytes += len;
    if (mdb_cursor_get (self->mdb, &key, len ? &value : NULL, MDB_GET_CURRENT) != 0)
        return;
    if (len && !is_mapped (self->txn, &value) &&
        value.mv_data != (uint8_t *)key.mv_data + key.mv_size) {
        const db_page_t *first = (db_page_t *)value.mv_data - 1;
        memset ((uint8_t *)value.mv_data + value.mv_size, 0,
                first->n_pages * kv->page_size - sizeof *first - value.mv_size);
    }
    const size_t bit = (uintptr_t)key.mv_data / PAGE % KV_PAGE_BITS;
    if (kv->dirty_pages[bit / 8] & 1 << bit % 8)
        return;
    kv->dirty_pages[bit / 8] |= (uint8_t)(1 << bit % 8);
    kv->dirty_bytes += PAGE;
}

static int step_put (kv_txn_t *txn, void *arg)
{
    const call_t *call = arg;
    kv_cursor_t *self = call->cursor;
    int rc = 0;

    kv_verify_free_list (txn);
    if (!(call->how & MDB_CURRENT)) {
        set_position (self, call->key);
        self->copied = false;
        rc = prepare_search (self);
    }
    if (!self->copied)
        verify_write (self);
    txn->fragile = true;
    if (rc == 0)
        rc = mdb_cursor_put (self->mdb, call->key, call->value, call->how);
    if (rc == 0)
        note_write (self, call->value->mv_size);
    return rc;
}

int kv_cursor_put (kv_cursor_t *self, MDB_val *key, MDB_val *value, unsigned flags)
{
    return kv_run (self->txn, step_put, &(call_t){self, key, value, flags});
}

static int step_delete (kv_txn_t *txn, void *arg)
{
    kv_cursor_t *self = arg;
    kv_table_t *table = self->table;
    MDB_stat before = {0}, after = {0};
    MDB_val key, value;

    kv_verify_free_list (txn);
    verify_write (self);
    int rc = mdb_cursor_get (self->mdb, &key, &value, MDB_GET_CURRENT);
    if (rc != 0)
        return rc;
    if (table->path.depth && !table->surrounded && !stays_in_leaf (self, &key, &value))
        verify_siblings (self);
    mdb_stat (txn->mdb, table->dbi, &before);
    txn->fragile = true;
    rc = mdb_cursor_del (self->mdb, 0);
    if (rc != 0)
        return rc;
    mdb_stat (txn->mdb, table->dbi, &after);
    table->merges += after.ms_leaf_pages < before.ms_leaf_pages;
    self->copied = false;
    note_write (self, 0);
    return 0;
}

int kv_cursor_del (kv_cursor_t *self)
{
    return kv_run (self->txn, step_delete, self);
}

static int run_on_table (kv_txn_t *txn, size_t table, kv_step_f *step, call_t *call)
{
    int rc = load_table (txn, table);

    if (rc == 0 && !txn->tables[table]->cursor)
        rc = kv_cursor_open (txn, table, &txn->tables[table]->cursor);
    if (rc != 0)
        return rc;
    call->cursor = txn->tables[table]->cursor;
    return kv_run (txn, step, call);
}

int kv_get (kv_t *self, kv_txn_t *txn, size_t table, const void *key, size_t key_len,
            const void **value, size_t *len, dfs_error_t *err)
{
    MDB_val k = borrow (key, key_len), v;
    const int rc =
        run_on_table (txn, table, step_get, &(call_t){NULL, &k, &v, MDB_SET});

    if (rc != 0)
        return rc == MDB_NOTFOUND ? 0 : kv_fail_write (self, err, rc, "database read");
    *value = v.mv_data;
    *len = v.mv_size;
    return 1;
}

int kv_put (kv_t *self, kv_txn_t *txn, size_t table, const void *key, size_t key_len,
            const void *value, size_t len, dfs_error_t *err)
{
    MDB_val k = borrow (key, key_len), v = borrow (value, len);
    const int rc = run_on_table (txn, table, step_put, &(call_t){NULL, &k, &v, 0});

    return rc ? kv_fail_write (self, err, rc, "database write") : DFS_OK;
}

int kv_del (kv_t *self, kv_txn_t *txn, size_t table, const void *key, size_t key_len,
            dfs_error_t *err)
{
    const void *value;
    size_t len;
    int rc = kv_get (self, txn, table, key, key_len, &value, &len, err);

    if (rc <= 0)
        return rc;
    rc = kv_cursor_del (txn->tables[table]->cursor);
    return rc ? kv_fail_write (self, err, rc, "database delete") : 1;
}
