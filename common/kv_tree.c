/* SPDX-License-Identifier: MPL-2.0 */
/* Reads and verifies the committed trees of a transaction without LMDB's help. A page
 * that has no checksum yet gets one if it is well formed. */
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "common/guard.h"
#include "common/kv_private.h"
#include "common/memory.h"

#define FREE_LIST_PAGES 32 /* they list enough free pages for a commit of 64 MiB */

static const MDB_val no_key;

int kv_condemn (kv_t *self, const char *what)
{
    pthread_mutex_lock (&self->lock);
    if (!self->damaged)
        fail (&self->damage, DFS_EDAMAGED, "%s is damaged: %s", self->path, what);
    self->damaged = true;
    pthread_mutex_unlock (&self->lock);
    return MDB_CORRUPTED;
}

void kv_bad_page (kv_txn_t *txn, size_t number)
{
    char what[64];

    snprintf (what, sizeof what, "page %zu has failed its check", number);
    kv_condemn (txn->kv, what);
    guard_escape ();
    abort ();
}

/* --- pages --- */

static const db_page_t *page_at (kv_txn_t *txn, size_t number)
{
    if (number < DB_META_PAGES || number > txn->meta.last_page)
        kv_bad_page (txn, number);
    return (const void *)(txn->kv->map + number * txn->kv->page_size);
}

static size_t number_of (const kv_txn_t *txn, const void *address)
{
    return (size_t)((const uint8_t *)address - txn->kv->map) / txn->kv->page_size;
}

static const db_page_t *tree_page_at (kv_txn_t *txn, size_t number, size_t depth)
{
    const db_page_t *page = page_at (txn, number);

    if (depth >= DB_DEPTH_MAX || !db_is_tree_page (page, number, txn->kv->page_size) ||
        db_count_nodes (page) == 0)
        kv_bad_page (txn, number);
    return page;
}

const db_node_t *kv_node (kv_txn_t *txn, const db_page_t *page, size_t i)
{
    const db_node_t *node = db_find_node (page, i, txn->kv->page_size);

    if (!node)
        kv_bad_page (txn, number_of (txn, page));
    return node;
}

bool kv_page_matches (const kv_txn_t *txn, size_t number, const void *data)
{
    const uint32_t sum = kv_sums_get (txn->kv->sums, number);

    return txn->unchecked || sum == KV_SUM_UNKNOWN ||
           sum == kv_sum (data, number, txn->kv->page_size, true) ||
           sum == kv_sum (data, number, txn->kv->page_size, false);
}

static void store_sum (kv_txn_t *txn, size_t number)
{
    kv_sums_set (
        txn->kv->sums, number,
        kv_sum (page_at (txn, number), number, txn->kv->page_size, txn->in_table));
}

static void verify (kv_txn_t *txn, size_t number)
{
    if (!kv_page_matches (txn, number, page_at (txn, number)))
        kv_bad_page (txn, number);
    if (!txn->unchecked && kv_sums_get (txn->kv->sums, number) == KV_SUM_UNKNOWN)
        store_sum (txn, number);
}

void kv_expire (kv_txn_t *txn)
{
    txn->first_round_of_tick = ++txn->round;
}

void kv_verify_used (kv_txn_t *txn)
{
    while (txn->n_used > 0)
        verify (txn, txn->used[--txn->n_used]);
    txn->round++;
}

static bool use (kv_txn_t *txn, size_t number)
{
    typeof (&txn->recent[0]) recent = &txn->recent[number % KV_RECENT];

    if (recent->page == number && recent->round == txn->round)
        return true;
    if (recent->page != number || recent->round < txn->first_round_of_tick)
        verify (txn, number);
    if (txn->n_used == KV_USED)
        kv_verify_used (txn);
    txn->used[txn->n_used++] = recent->page = number;
    recent->round = txn->round;
    return true;
}

static const db_page_t *use_tree_page (kv_txn_t *txn, size_t number, size_t depth)
{
    const db_page_t *page = tree_page_at (txn, number, depth);

    if (kv_sums_get (txn->kv->sums, number) == KV_SUM_UNKNOWN)
        for (size_t i = 0; i < db_count_nodes (page); i++)
            kv_node (txn, page, i);
    use (txn, number);
    return page;
}

/* Returns whether a walk continues with the pages that depend on page NUMBER. */
typedef bool (visit_f) (kv_txn_t *txn, size_t number);

/* Visits the overflow pages of NODE, if it has any, and returns its value. */
static const uint8_t *visit_value (kv_txn_t *txn, const db_node_t *node, visit_f *visit)
{
    if (!(node->flags & DB_NODE_OVERFLOW))
        return node->key + node->key_len;
    const size_t first = db_load_number (node->key + node->key_len);
    const db_page_t *page = page_at (txn, first);
    if (!visit (txn, first))
        return NULL;
    if (page->number != first || !(page->flags & DB_PAGE_OVERFLOW) ||
        page->n_pages * txn->kv->page_size < sizeof *page + db_value_len (node))
        kv_bad_page (txn, first);
    for (size_t i = 1; i < page->n_pages; i++)
        visit (txn, first + i);
    return (const uint8_t *)(page + 1);
}

/* --- paths --- */

/* Returns the last node whose key is at most KEY, or else the first one. */
static size_t search (kv_txn_t *txn, const db_page_t *page, const MDB_val *key)
{
    size_t low = 0, high = db_count_nodes (page);

    while (low + 1 < high) {
        const size_t middle = (low + high) / 2;
        const MDB_val found = db_key (kv_node (txn, page, middle));

        if (db_compare (&found, key) <= 0)
            low = middle;
        else
            high = middle;
    }
    return low;
}

static void extend (kv_txn_t *txn, size_t number, const MDB_val *key, int direction,
                    kv_path_t *path)
{
    const db_page_t *page = use_tree_page (txn, number, path->depth);

    while (page->flags & DB_PAGE_BRANCH) {
        const size_t last = db_count_nodes (page) - 1, edge = direction < 0 ? last : 0;
        const size_t turn = key->mv_size ? search (txn, page, key) : edge;
        const db_node_t *node = kv_node (txn, page, turn);

        if (turn > 0)
            path->low = db_key (node);
        if (turn < last)
            path->high = db_key (kv_node (txn, page, turn + 1));
        path->branches[path->depth] = page;
        path->turns[path->depth++] = (uint16_t)turn;
        page = use_tree_page (txn, db_child_of (node), path->depth);
    }
    path->leaf = page;
}

void kv_descend (kv_txn_t *txn, size_t root, const MDB_val *key, int direction,
                 kv_path_t *path)
{
    path->leaf = NULL;
    path->low = path->high = no_key;
    path->depth = 0;
    if (root != DB_NO_PAGE)
        extend (txn, root, key, direction, path);
}

bool kv_sidestep (kv_txn_t *txn, kv_path_t *path, size_t depth, int direction)
{
    for (; depth > 0; depth--) {
        const db_page_t *parent = path->branches[depth - 1];
        const int turn = path->turns[depth - 1] + direction;

        if (turn < 0 || (size_t)turn >= db_count_nodes (parent))
            continue;
        path->turns[depth - 1] = (uint16_t)turn;
        path->depth = depth;
        extend (txn, db_child_of (kv_node (txn, parent, (size_t)turn)), &no_key,
                direction, path);
        return true;
    }
    return false;
}

const void *kv_value (kv_txn_t *txn, const db_page_t *leaf, const MDB_val *key)
{
    if (!leaf)
        return NULL;
    const db_node_t *node = kv_node (txn, leaf, search (txn, leaf, key));
    const MDB_val found = db_key (node);
    return db_compare (&found, key) == 0 ? visit_value (txn, node, use) : NULL;
}

/* --- walks --- */

typedef void (record_f) (kv_txn_t *txn, const uint8_t *value, size_t len);

/* Visits the tree below page NUMBER, and the tables that it lists. RECORD may be NULL.
 */
// NOLINTNEXTLINE(misc-no-recursion): DB_DEPTH_MAX bounds it
static void walk (kv_txn_t *txn, size_t number, size_t depth, visit_f *visit,
                  record_f *record)
{
    if (number == DB_NO_PAGE || !visit (txn, number))
        return;
    const db_page_t *page = tree_page_at (txn, number, depth);
    for (size_t i = 0, n = db_count_nodes (page); i < n; i++) {
        const db_node_t *node = kv_node (txn, page, i);

        if (page->flags & DB_PAGE_BRANCH)
            walk (txn, db_child_of (node), depth + 1, visit, record);
        else if (node->flags & DB_NODE_TREE)
            walk (
                txn,
                db_load_number (node->key + node->key_len + offsetof (db_tree_t, root)),
                depth + 1, visit, record);
        else if (record)
            record (txn, visit_value (txn, node, visit), db_value_len (node));
        else if (node->flags & DB_NODE_OVERFLOW)
            visit_value (txn, node, visit);
    }
}

static void walk_tables (kv_txn_t *txn, visit_f *visit)
{
    txn->in_table = true;
    walk (txn, txn->meta.trees[DB_TREE_MAIN].root, 0, visit, NULL);
    txn->in_table = false;
}

static bool use_within_budget (kv_txn_t *txn, size_t number)
{
    if (txn->budget == 0)
        return false;
    txn->budget--;
    return use (txn, number);
}

void kv_verify_free_list (kv_txn_t *txn)
{
    const size_t root = txn->meta.trees[DB_TREE_FREE].root;
    kv_path_t path;

    if (txn->free_list_round >= txn->first_round_of_tick)
        return;
    txn->budget = FREE_LIST_PAGES;
    walk (txn, root, 0, use_within_budget, NULL);
    kv_descend (txn, root, &no_key, -1, &path);
    txn->free_list_round = txn->round;
}

void kv_verify_catalog (kv_txn_t *txn)
{
    kv_path_t path;

    kv_descend (txn, txn->meta.trees[DB_TREE_MAIN].root, &no_key, 1, &path);
    while (kv_sidestep (txn, &path, path.depth, 1))
        continue;
}

static void reset_bitmap (const kv_txn_t *txn, uint64_t **bits)
{
    free (*bits);
    *bits = memory_zalloc (((txn->meta.last_page + 1) / 64 + 1) * sizeof **bits);
}

static bool has_bit (kv_txn_t *txn, const uint64_t *bits, size_t number)
{
    page_at (txn, number);
    return bits[number / 64] >> number % 64 & 1;
}

static void set_once (kv_txn_t *txn, uint64_t *bits, size_t number)
{
    if (has_bit (txn, bits, number))
        kv_bad_page (txn, number);
    bits[number / 64] |= 1ULL << number % 64;
}

static bool verify_and_mark (kv_txn_t *txn, size_t number)
{
    verify (txn, number);
    set_once (txn, txn->marked, number);
    set_once (txn, txn->kept, number);
    return true;
}

/* A value of the free list is a count, followed by that many page numbers. */
static void mark_list (kv_txn_t *txn, const uint8_t *value, size_t len)
{
    if (len < sizeof (size_t) || db_load_number (value) >= len / sizeof (size_t))
        kv_bad_page (txn, number_of (txn, value));
    for (size_t i = db_load_number (value); i > 0; i--)
        set_once (txn, txn->marked, db_load_number (value + i * sizeof (size_t)));
}

int kv_mark_free (kv_txn_t *txn, void *unused)
{
    (void)unused;
    reset_bitmap (txn, &txn->marked);
    reset_bitmap (txn, &txn->kept);
    walk (txn, txn->meta.trees[DB_TREE_FREE].root, 0, verify_and_mark, mark_list);
    return 0;
}

int kv_verify_all (kv_txn_t *txn, void *unused)
{
    kv_mark_free (txn, unused);
    walk_tables (txn, verify_and_mark);
    return 0;
}

/* --- commits --- */

/* The last record of the free list has the pages that the last commit has replaced. */
static void mark_replaced (kv_txn_t *txn)
{
    kv_path_t path;

    txn->unchecked = true;
    kv_descend (txn, txn->meta.trees[DB_TREE_FREE].root, &no_key, -1, &path);
    const db_node_t *last =
        path.leaf ? kv_node (txn, path.leaf, db_count_nodes (path.leaf) - 1) : NULL;
    if (!last || db_load_number (last->key) != txn->meta.txn)
        kv_bad_page (txn, txn->meta.txn % DB_META_PAGES);
    mark_list (txn, visit_value (txn, last, use), db_value_len (last));
    txn->unchecked = false;
}

static bool visit_old (kv_txn_t *txn, size_t number)
{
    const bool replaced = has_bit (txn, txn->marked, number);

    if (replaced)
        verify (txn, number);
    else
        set_once (txn, txn->kept, number);
    return replaced;
}

static bool visit_new (kv_txn_t *txn, size_t number)
{
    if (has_bit (txn, txn->kept, number))
        return false;
    set_once (txn, txn->marked, number);
    store_sum (txn, number);
    if (txn->kv->wipe && number < txn->kv->wipe->end)
        txn->kv->wipe->roles[number] = 0;
    return true;
}

/* The replaced pages are still in the file. They are verified first, because the new
 * pages were copied from them. Their other children are the roots of the subtrees that
 * both states share, and every page above those in the new state has been written. */
void kv_follow (kv_txn_t *txn, const db_meta_t *before)
{
    reset_bitmap (txn, &txn->marked);
    reset_bitmap (txn, &txn->kept);
    if (before->trees[DB_TREE_MAIN].root != DB_NO_PAGE)
        mark_replaced (txn);
    for (int tree = DB_TREE_FREE; tree <= DB_TREE_MAIN; tree++)
        walk (txn, before->trees[tree].root, 0, visit_old, NULL);
    walk (txn, txn->meta.trees[DB_TREE_FREE].root, 0, visit_new, NULL);
    walk_tables (txn, visit_new);
}
