/* SPDX-License-Identifier: MPL-2.0 */
/* Reads the trees one level at a time, and each level in file order. The leaves are
 * nearly all of the file, and bypass the page cache. The branches stay in it, because
 * each leaf is compared with the keys above it. The memory is eight bytes for each
 * page.
 */
#include "common/kv_file/verify.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/io.h"
#include "common/kv_page.h"
#include "common/memory.h"
#include "common/units.h"

#define WINDOW    (512 * KIB)
#define LARGE_MAX (256 * KIB) /* values that wait for one pass over overflow pages */

enum { TREES_MAX = 256, LEAF = 1, OVERFLOW = UINT8_MAX };

/* The place of a page. HEIGHT is 0 until a reference to the page is found. */
typedef struct place {
    uint32_t parent; /* 0 for a root */
    uint16_t slot;
    uint8_t tree, height;
} place_t;

/* A record whose value is in overflow pages. It owns its key. */
typedef struct large {
    size_t page, len, table;
    MDB_val key;
} large_t;

typedef struct verify {
    const kv_visitor_t *visitor;
    dfs_error_t *err;
    int fd, direct;
    size_t page_size, n_pages, depth;
    place_t *places;
    struct {
        size_t table, n_entries; /* the entries that were not found yet */
    } trees[TREES_MAX];          /* the first one lists the others */
    size_t n_trees;
    uint8_t *window; /* holds the pages from FIRST to before END */
    size_t first, end;
    db_page_t *branch;
    large_t *large;
    size_t n_large, cap_large;
} verify_t;

static int damaged (const verify_t *self, size_t page)
{
    return fail (self->err, DFS_EDAMAGED, "page %zu of the database is damaged", page);
}

static int read_pages (const verify_t *self, int fd, size_t first, size_t n, void *out)
{
    const kv_visitor_t *visitor = self->visitor;
    const size_t len = n * self->page_size;

    if (visitor->progress && !visitor->progress (len, visitor->progress_arg))
        return fail (self->err, DFS_ECANCELED,
                     "the check of the database was canceled");
    return io_pread (fd, out, len, (uint64_t)first * self->page_size, self->err);
}

static db_page_t *read_branch (const verify_t *self, size_t number)
{
    return read_pages (self, self->fd, number, 1, self->branch) < 0 ? NULL
                                                                    : self->branch;
}

/* Returns the page NUMBER in the window, or NULL. Some file systems lack direct reads.
 */
static db_page_t *read_ahead (verify_t *self, size_t number)
{
    if (number < self->first || number >= self->end) {
        const size_t n = MIN (WINDOW / self->page_size, self->n_pages - number);
        if ((self->direct < 0 ||
             read_pages (self, self->direct, number, n, self->window) < 0) &&
            read_pages (self, self->fd, number, n, self->window) < 0)
            return NULL;
        self->first = number;
        self->end = number + n;
    }
    return (void *)(self->window + (number - self->first) * self->page_size);
}

/* Returns false if the page NUMBER does not exist, or has a place already. */
static bool claim (const verify_t *self, size_t number, place_t place)
{
    if (number < DB_META_PAGES || number >= self->n_pages ||
        self->places[number].height)
        return false;
    self->places[number] = place;
    return true;
}

static bool add_tree (verify_t *self, const db_tree_t *tree, size_t table)
{
    const place_t root = {.tree = (uint8_t)self->n_trees,
                          .height = (uint8_t)tree->depth};

    if (self->n_trees == TREES_MAX || tree->flags || tree->depth > DB_DEPTH_MAX)
        return false;
    self->trees[self->n_trees].table = table;
    self->trees[self->n_trees++].n_entries = tree->n_entries;
    self->depth = MAX (self->depth, tree->depth);
    return tree->depth ? claim (self, tree->root, root) : tree->root == DB_NO_PAGE;
}

/* --- values in overflow pages --- */

static int visit_large (verify_t *self, const large_t *large)
{
    const size_t n = howmany (sizeof (db_page_t) + large->len, self->page_size);
    const db_page_t *page = read_ahead (self, large->page);

    if (!page)
        return self->err->code;
    if (page->number != large->page || page->flags != DB_PAGE_OVERFLOW ||
        page->n_pages < n)
        return damaged (self, large->page);
    for (size_t i = 1; i < page->n_pages; i++)
        if (!claim (self, large->page + i, (place_t){.height = OVERFLOW}))
            return damaged (self, large->page);
    uint8_t *data = memory_zalloc (n * self->page_size);
    for (size_t i = 0; i < n && (page = read_ahead (self, large->page + i)); i++)
        memcpy (data + i * self->page_size, page, self->page_size);
    if (page)
        self->visitor->record (large->table, &large->key,
                               &(MDB_val){large->len, data + sizeof *page},
                               self->visitor->arg);
    free (data);
    return page ? DFS_OK : self->err->code;
}

static int compare_large (const void *a, const void *b)
{
    const large_t *x = a, *y = b;

    return (x->page > y->page) - (x->page < y->page);
}

/* Empties the list of waiting values, and visits them unless RC is an error. */
static int flush_large (verify_t *self, int rc)
{
    if (self->n_large)
        qsort (self->large, self->n_large, sizeof *self->large, compare_large);
    for (size_t i = 0; i < self->n_large; i++) {
        rc = rc < 0 ? rc : visit_large (self, &self->large[i]);
        free (self->large[i].key.mv_data);
    }
    self->n_large = 0;
    return rc;
}

/* --- branches and leaves --- */

static bool precedes (const db_node_t *a, const db_node_t *b)
{
    const MDB_val x = db_key (a), y = db_key (b);

    return db_compare (&x, &y) < 0;
}

/* Checks that the branches lead to the leaf AT for its FIRST and its LAST key. */
static int check_path (const verify_t *self, place_t at, const db_node_t *first,
                       const db_node_t *last)
{
    for (; at.parent && (first || last); at = self->places[at.parent]) {
        db_page_t *page = read_branch (self, at.parent);
        if (!page)
            return self->err->code;
        if (first && at.slot > 0) {
            const db_node_t *low = db_find_node (page, at.slot, self->page_size);
            if (!low || precedes (first, low))
                return damaged (self, at.parent);
            first = NULL;
        }
        if (last && at.slot + 1U < db_count_nodes (page)) {
            const db_node_t *high = db_find_node (page, at.slot + 1U, self->page_size);
            if (!high || !precedes (last, high))
                return damaged (self, at.parent);
            last = NULL;
        }
    }
    return DFS_OK;
}

static bool visit_table (verify_t *self, const db_node_t *node)
{
    const kv_visitor_t *visitor = self->visitor;
    size_t table = 0;
    db_tree_t tree;

    if (node->flags != DB_NODE_TREE || db_value_len (node) != sizeof tree)
        return false;
    memcpy (&tree, node->key + node->key_len, sizeof tree);
    while (table < visitor->n_tables &&
           (strlen (visitor->tables[table]) != node->key_len ||
            memcmp (visitor->tables[table], node->key, node->key_len) != 0))
        table++;
    return add_tree (self, &tree, table);
}

static bool visit_record (verify_t *self, size_t tree, db_node_t *node)
{
    const MDB_val value = {db_value_len (node), node->key + node->key_len};
    const size_t table = self->trees[tree].table;
    MDB_val key = {node->key_len, node->key};

    self->trees[tree].n_entries--;
    if (tree == 0)
        return visit_table (self, node);
    if (node->flags == 0) {
        self->visitor->record (table, &key, &value, self->visitor->arg);
        return true;
    }
    const size_t page =
        node->flags == DB_NODE_OVERFLOW ? db_load_number (value.mv_data) : 0;
    if (!claim (self, page, (place_t){.height = OVERFLOW}))
        return false;
    key.mv_data = memcpy (memory_zalloc (key.mv_size + 1), node->key, key.mv_size);
    ARRAY_GROW (self->large, self->cap_large, self->n_large);
    self->large[self->n_large++] = (large_t){page, value.mv_size, table, key};
    return true;
}

static int visit_page (verify_t *self, size_t number)
{
    const place_t at = self->places[number];
    const bool leaf = at.height == LEAF;
    db_page_t *page = leaf ? read_ahead (self, number) : read_branch (self, number);
    const db_node_t *last = NULL;

    if (!page)
        return self->err->code;
    if (!db_is_tree_page (page, number, self->page_size) ||
        page->flags != (leaf ? DB_PAGE_LEAF : DB_PAGE_BRANCH) ||
        db_count_nodes (page) == 0)
        return damaged (self, number);
    for (size_t i = 0; i < db_count_nodes (page); i++) {
        const place_t child = {(uint32_t)number, (uint16_t)i, at.tree,
                               (uint8_t)(at.height - 1)};
        db_node_t *node = db_find_node (page, i, self->page_size);
        if (!node || (leaf && last && !precedes (last, node)) ||
            !(leaf ? visit_record (self, at.tree, node)
                   : claim (self, db_child_of (node), child)))
            return damaged (self, number);
        last = node;
    }
    const int rc =
        leaf ? check_path (self, at, db_find_node (page, 0, self->page_size), last)
             : DFS_OK;
    return self->n_large < LARGE_MAX ? rc : flush_large (self, rc);
}

/* Visits the tree that lists the tables, or else all TABLES. */
static int visit_trees (verify_t *self, bool tables)
{
    int rc = DFS_OK;

    for (size_t height = self->depth; height >= LEAF; height--)
        for (size_t i = DB_META_PAGES; rc == DFS_OK && i < self->n_pages; i++)
            if (self->places[i].height == height &&
                (self->places[i].tree > 0) == tables)
                rc = visit_page (self, i);
    return flush_large (self, rc);
}

/* A compact copy has no free pages, and its second meta page is the newer one. */
static int read_metas (verify_t *self)
{
    const db_meta_t *meta = (void *)(self->branch + 1);
    uint64_t size;

    if (io_size (self->fd, &size, self->err) < 0)
        return self->err->code;
    for (size_t i = 0; i < DB_META_PAGES; i++) {
        if (!read_branch (self, i))
            return self->err->code;
        const size_t len = meta->trees[DB_TREE_FREE].pad;
        if (self->branch->flags != DB_PAGE_META || meta->magic != DB_META_MAGIC ||
            meta->version != DB_VERSION || meta->txn != i || len < self->page_size ||
            len > (i ? self->page_size : DB_PAGE_MAX) || !powerof2 (len))
            return damaged (self, i);
        self->page_size = len;
    }
    if (meta->last_page >= MIN (size / self->page_size, UINT32_MAX))
        return fail (self->err, DFS_EDAMAGED, "the database is truncated");
    self->n_pages = meta->last_page + 1;
    self->places = memory_zalloc (self->n_pages * sizeof *self->places);
    return meta->trees[DB_TREE_FREE].root == DB_NO_PAGE &&
                   add_tree (self, &meta->trees[DB_TREE_MAIN], 0)
               ? DFS_OK
               : damaged (self, 1);
}

int kv_verify (const char *path, const kv_visitor_t *visitor, dfs_error_t *err)
{
    verify_t self = {.visitor = visitor, .err = err, .page_size = DB_PAGE_MIN};

    self.fd = io_open (path, O_RDONLY, 0, err);
    if (self.fd < 0)
        return self.fd;
    self.direct = io_open (path, O_RDONLY | O_DIRECT, 0, NULL);
    self.window = aligned_alloc (DB_PAGE_MIN, WINDOW);
    if (!self.window)
        abort ();
    self.branch = memory_zalloc (DB_PAGE_MAX);
    posix_fadvise (self.fd, 0, 0, POSIX_FADV_RANDOM);
    posix_fadvise (self.fd, 0, 0, POSIX_FADV_DONTNEED);
    int rc = read_metas (&self);
    if (rc == DFS_OK)
        rc = visit_trees (&self, false);
    if (rc == DFS_OK)
        rc = visit_trees (&self, true);
    for (size_t i = 0; rc == DFS_OK && i < self.n_trees; i++)
        if (self.trees[i].n_entries)
            rc = fail (err, DFS_EDAMAGED, "a table has the wrong number of records");
    posix_fadvise (self.fd, 0, 0, POSIX_FADV_DONTNEED);
    if (self.direct >= 0)
        io_close (self.direct);
    io_close (self.fd);
    free (self.window);
    free (self.branch);
    free (self.places);
    free (self.large);
    return rc;
}
