/* SPDX-License-Identifier: MPL-2.0 */
/* Marks the free pages in a bitmap, and then copies all other pages in file order. The
 * new number of a page is its old number less the free pages before it, so each page
 * can be rewritten on its own. A read transaction keeps the writer from reusing the
 * pages. The structures below are those of LMDB's data format 1. */
#include "common/kv_copy.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/statvfs.h>

#include "common/io.h"
#include "common/memory.h"
#include "common/page_cache.h"
#include "common/units.h"

#define BLOCK      (512 * KIB) /* a larger read would delay the lookups behind it */
#define ALIGNMENT  4096        /* of buffers for O_DIRECT */
#define CANCEL_AT  (8 * MIB)   /* a small copy always runs to its end */
#define DEPTH_MAX  32
#define META_PAGES 2
#define META_MAGIC 0xbeefc0de
#define NO_PAGE    SIZE_MAX

enum { PAGE_BRANCH = 1, PAGE_LEAF = 2, PAGE_OVERFLOW = 4, PAGE_KEYS_ONLY = 0x20 };
enum { NODE_OVERFLOW = 1, NODE_TREE = 2 };
enum { TREE_FREE, TREE_MAIN };

typedef struct db_page {
    size_t number;
    uint16_t pad, flags;
    union {
        struct {
            uint16_t lower, upper; /* the unused bytes */
        };
        uint32_t n_pages; /* of an overflow value */
    };
    uint16_t offsets[]; /* of the nodes */
} db_page_t;

/* LOW and HIGH are the length of the value in a leaf. In a branch, they and FLAGS are
 * the number of the child page. */
typedef struct node {
#if BYTE_ORDER == LITTLE_ENDIAN
    uint16_t low, high;
#else
    uint16_t high, low;
#endif
    uint16_t flags, key_len;
    uint8_t key[];
} node_t;

typedef struct tree {
    uint32_t pad;
    uint16_t flags, depth;
    size_t n_branches, n_leaves, n_overflows, n_entries, root;
} tree_t;

typedef struct meta {
    uint32_t magic, version;
    void *address;
    size_t map_size;
    tree_t trees[2];
    size_t last_page, txn;
} meta_t;

typedef struct copy {
    int in, out;
    size_t page_size, n_pages;
    meta_t meta;
    uint64_t *free;      /* one bit for each page */
    size_t *free_before; /* one count for each word of FREE */
    size_t overflow;     /* pages that remain of the current overflow value */
    uint64_t written;
} copy_t;

static int damaged (size_t page, dfs_error_t *err)
{
    return fail (err, DFS_EDAMAGED, "page %zu of the database is damaged", page);
}

static void *new_buffer (size_t len)
{
    void *buffer = aligned_alloc (ALIGNMENT, roundup (len, ALIGNMENT));

    if (!buffer)
        abort ();
    return buffer;
}

static int read_pages (const copy_t *self, size_t first, size_t n, void *out,
                       dfs_error_t *err)
{
    return io_pread (self->in, out, n * self->page_size,
                     (uint64_t)first * self->page_size, err);
}

/* --- pages and nodes --- */

static bool is_free (const copy_t *self, size_t page)
{
    return self->free[page / 64] >> page % 64 & 1;
}

static bool is_used (const copy_t *self, size_t page)
{
    return page >= META_PAGES && page < self->n_pages && !is_free (self, page);
}

static bool is_tree_page (const copy_t *self, const db_page_t *page, size_t number)
{
    return page->number == number && page->flags & (PAGE_BRANCH | PAGE_LEAF) &&
           page->lower >= sizeof *page && page->lower <= page->upper &&
           page->upper <= self->page_size;
}

static size_t count_nodes (const db_page_t *page)
{
    return page->flags & PAGE_KEYS_ONLY ? 0 : (page->lower - sizeof *page) / 2;
}

static size_t value_len (const node_t *node)
{
    return node->low | (size_t)node->high << 16;
}

static size_t child_of (const node_t *node)
{
    return (size_t)(value_len (node) | (uint64_t)node->flags << 32);
}

/* Returns node I of PAGE, or NULL if it does not lie within the page. */
static node_t *find_node (const copy_t *self, db_page_t *page, size_t i)
{
    const size_t offset = page->offsets[i];

    if (offset < page->upper || offset % 2 ||
        offset + sizeof (node_t) > self->page_size)
        return NULL;
    node_t *node = (void *)((uint8_t *)page + offset);
    const size_t len = page->flags & PAGE_BRANCH     ? 0
                       : node->flags & NODE_OVERFLOW ? sizeof (size_t)
                                                     : value_len (node);
    return offset + sizeof *node + node->key_len + len <= self->page_size ? node : NULL;
}

static size_t load_number (const uint8_t *at)
{
    size_t number;

    memcpy (&number, at, sizeof number);
    return number;
}

/* --- the free pages --- */

static int mark (copy_t *self, size_t page, dfs_error_t *err)
{
    if (!is_used (self, page))
        return fail (err, DFS_EDAMAGED,
                     "the database lists page %zu as free, which is invalid", page);
    self->free[page / 64] |= 1ULL << page % 64;
    return DFS_OK;
}

/* A value of the free list is a count, followed by that many page numbers. */
static int mark_list (copy_t *self, const uint8_t *value, size_t len, size_t page,
                      dfs_error_t *err)
{
    int rc = DFS_OK;

    if (len < sizeof (size_t) || load_number (value) >= len / sizeof (size_t))
        return damaged (page, err);
    for (size_t i = load_number (value); rc == DFS_OK && i > 0; i--)
        rc = mark (self, load_number (value + i * sizeof (size_t)), err);
    return rc;
}

static int mark_overflow (copy_t *self, size_t first, size_t len, dfs_error_t *err)
{
    const size_t n = howmany (sizeof (db_page_t) + len, self->page_size);

    if (first >= self->n_pages || n > self->n_pages - first)
        return damaged (first, err);
    db_page_t *page = new_buffer (n * self->page_size);
    int rc = read_pages (self, first, n, page, err);
    if (rc == DFS_OK && (page->number != first || !(page->flags & PAGE_OVERFLOW)))
        rc = damaged (first, err);
    for (size_t i = 0; rc == DFS_OK && i < page->n_pages; i++)
        rc = mark (self, first + i, err);
    if (rc == DFS_OK)
        rc = mark_list (self, (const uint8_t *)(page + 1), len, first, err);
    free (page);
    return rc;
}

/* Marks the pages of the free list below NUMBER, and the pages that they list. */
// NOLINTNEXTLINE(misc-no-recursion): DEPTH_MAX bounds it
static int mark_tree (copy_t *self, size_t number, int depth, dfs_error_t *err)
{
    db_page_t *page = new_buffer (self->page_size);
    int rc = mark (self, number, err);

    if (rc == DFS_OK)
        rc = read_pages (self, number, 1, page, err);
    if (rc == DFS_OK && (!is_tree_page (self, page, number) || depth > DEPTH_MAX))
        rc = damaged (number, err);
    for (size_t i = 0; rc == DFS_OK && i < count_nodes (page); i++) {
        const node_t *node = find_node (self, page, i);
        const uint8_t *value = node ? node->key + node->key_len : NULL;

        if (!node)
            rc = damaged (number, err);
        else if (page->flags & PAGE_BRANCH)
            rc = mark_tree (self, child_of (node), depth + 1, err);
        else if (node->flags & NODE_OVERFLOW)
            rc = mark_overflow (self, load_number (value), value_len (node), err);
        else
            rc = mark_list (self, value, value_len (node), number, err);
    }
    free (page);
    return rc;
}

static int find_free_pages (copy_t *self, dfs_error_t *err)
{
    const size_t words = self->n_pages / 64 + 1,
                 root = self->meta.trees[TREE_FREE].root;

    self->free = memory_zalloc (words * sizeof *self->free);
    self->free_before = memory_zalloc (words * sizeof *self->free_before);
    const int rc = root == NO_PAGE ? DFS_OK : mark_tree (self, root, 0, err);
    for (size_t i = 1; i < words; i++)
        self->free_before[i] =
            self->free_before[i - 1] + (size_t)__builtin_popcountll (self->free[i - 1]);
    return rc;
}

/* --- renumbering --- */

static size_t new_number (const copy_t *self, size_t page)
{
    const uint64_t below = self->free[page / 64] & ((1ULL << page % 64) - 1);

    return page - self->free_before[page / 64] - (size_t)__builtin_popcountll (below);
}

/* Rewrites the page number at AT. Returns false if that page is not in use. */
static bool renumber_at (const copy_t *self, uint8_t *at)
{
    size_t number = load_number (at);

    if (!is_used (self, number))
        return false;
    number = new_number (self, number);
    memcpy (at, &number, sizeof number);
    return true;
}

static bool renumber_root (const copy_t *self, uint8_t *tree)
{
    uint8_t *root = tree + offsetof (tree_t, root);

    return load_number (root) == NO_PAGE || renumber_at (self, root);
}

static bool renumber_node (const copy_t *self, const db_page_t *page, node_t *node)
{
    uint8_t *value = node->key + node->key_len;

    if (page->flags & PAGE_BRANCH) {
        if (!is_used (self, child_of (node)))
            return false;
        const uint64_t child = new_number (self, child_of (node));
        node->low = (uint16_t)child;
        node->high = (uint16_t)(child >> 16);
        node->flags = (uint16_t)(child >> 32);
        return true;
    }
    if (node->flags & NODE_OVERFLOW)
        return renumber_at (self, value);
    return !(node->flags & NODE_TREE) ||
           (value_len (node) == sizeof (tree_t) && renumber_root (self, value));
}

static bool renumber_page (copy_t *self, db_page_t *page, size_t number)
{
    if (self->overflow > 0) { /* only the first page of a value has a header */
        self->overflow--;
        return true;
    }
    if (page->number == number && page->flags & PAGE_OVERFLOW && page->n_pages > 0)
        self->overflow = page->n_pages - 1;
    else if (is_tree_page (self, page, number)) {
        for (size_t i = 0; i < count_nodes (page); i++) {
            node_t *node = find_node (self, page, i);
            if (!node || !renumber_node (self, page, node))
                return false;
        }
        if (!(page->flags & PAGE_KEYS_ONLY)) /* the gap can hold deleted records */
            memset ((uint8_t *)page + page->lower, 0, page->upper - page->lower);
    } else
        return false;
    page->number = new_number (self, number);
    return true;
}

/* --- the copy --- */

static int append (copy_t *self, const void *data, size_t len, dfs_error_t *err)
{
    const uint64_t at = self->written;
    const int rc = io_pwrite (self->out, data, len, at, err);

    self->written += len;
    return rc < 0 ? rc : page_cache_written (self->out, at, self->written, err);
}

/* BLOCK holds the two meta pages of the original. */
static int write_metas (copy_t *self, uint8_t *block, dfs_error_t *err)
{
    meta_t meta = self->meta;
    const tree_t list = meta.trees[TREE_FREE];

    meta.trees[TREE_FREE] = (tree_t){list.pad, list.flags, .root = NO_PAGE};
    meta.last_page = new_number (self, self->n_pages) - 1;
    if (!renumber_root (self, (uint8_t *)&meta.trees[TREE_MAIN]))
        return damaged (0, err);
    for (meta.txn = 0; meta.txn < META_PAGES; meta.txn++)
        memcpy (block + meta.txn * self->page_size + sizeof (db_page_t), &meta,
                sizeof meta);
    return append (self, block, META_PAGES * self->page_size, err);
}

/* Copies the used pages from FIRST, which is one of them, up to END. */
static int copy_block (copy_t *self, uint8_t *block, size_t first, size_t end,
                       dfs_error_t *err)
{
    size_t len = 0;

    while (is_free (self, end - 1)) /* the file can end before its last free page */
        end--;
    const int rc = read_pages (self, first, end - first, block, err);
    if (rc < 0)
        return rc;
    for (size_t number = first; number < end; number++) {
        uint8_t *page = block + (number - first) * self->page_size;
        if (is_free (self, number) && self->overflow == 0)
            continue;
        if (is_free (self, number) || !renumber_page (self, (void *)page, number))
            return damaged (number, err);
        memmove (block + len, page, self->page_size);
        len += self->page_size;
    }
    return append (self, block, len, err);
}

static int copy_pages (copy_t *self, uint8_t *block, const atomic_int *cancel,
                       dfs_error_t *err)
{
    int rc = write_metas (self, block, err);

    for (size_t first = META_PAGES; rc == DFS_OK && first < self->n_pages;) {
        const size_t end = MIN (first + BLOCK / self->page_size, self->n_pages);

        if (is_free (self, first)) {
            first++;
            continue;
        }
        if (cancel && self->written > CANCEL_AT && atomic_load (cancel))
            return fail (err, DFS_ECANCELED, "the copy of the database was canceled");
        rc = copy_block (self, block, first, end, err);
        first = end;
    }
    return rc == DFS_OK && self->overflow ? damaged (self->n_pages - 1, err) : rc;
}

static int check_space (const copy_t *self, dfs_error_t *err)
{
    const uint64_t size = (uint64_t)new_number (self, self->n_pages) * self->page_size;
    struct statvfs st;

    if (fstatvfs (self->out, &st) < 0 || st.f_blocks == 0 ||
        (uint64_t)st.f_bavail * st.f_frsize >= size)
        return DFS_OK;
    return fail (err, DFS_ENOSPC, "no space for a copy of the database, of %llu bytes",
                 (unsigned long long)size);
}

/* Begins *TXN, and reads the meta pages into BLOCK. Transaction N uses meta page N % 2,
 * which the writer leaves alone until it has committed transaction N + 1. The pages
 * come from the page cache, so that a busy writer cannot win the race every time. */
static int begin (copy_t *self, kv_t *kv, uint8_t *block, MDB_txn **txn,
                  dfs_error_t *err)
{
    MDB_envinfo info;

    do {
        kv_abort (txn);
        *txn = kv_begin (kv, false, err);
        if (!*txn || read_pages (self, 0, META_PAGES, block, err) < 0)
            return err->code;
        mdb_env_info (kv_env (kv), &info);
    } while (info.me_last_txnid != mdb_txn_id (*txn));
    memcpy (&self->meta,
            block + info.me_last_txnid % META_PAGES * self->page_size +
                sizeof (db_page_t),
            sizeof self->meta);
    self->n_pages = self->meta.last_page + 1;
    if (self->meta.magic != META_MAGIC || self->meta.version != 1 ||
        self->meta.txn != info.me_last_txnid)
        return fail (err, DFS_EVERSION, "the database has an unsupported LMDB format");
    return DFS_OK;
}

/* Returns a descriptor for direct reads of the same file, which may have been deleted,
 * or -1 if its file system does not support them. */
static int reopen_direct (const copy_t *self)
{
    char path[32];

    snprintf (path, sizeof path, "/proc/self/fd/%d", self->in);
    int fd = io_open (path, O_RDONLY | O_DIRECT, 0, NULL);
    void *page = new_buffer (self->page_size);
    if (fd >= 0 && io_pread (fd, page, self->page_size, 0, NULL) < 0) {
        io_close (fd);
        fd = -1;
    }
    free (page);
    return fd;
}

int kv_copy (kv_t *kv, int fd, const atomic_int *cancel, dfs_error_t *err)
{
    copy_t self = {.out = fd};
    uint8_t *block = new_buffer (BLOCK);
    MDB_txn *txn = NULL;
    dfs_error_t local;
    MDB_stat stat;

    err = err ? err : &local;
    mdb_env_get_fd (kv_env (kv), &self.in);
    mdb_env_stat (kv_env (kv), &stat);
    self.page_size = stat.ms_psize;
    const int direct = reopen_direct (&self);
    int rc = begin (&self, kv, block, &txn, err);
    if (rc == DFS_OK)
        rc = find_free_pages (&self, err);
    if (rc == DFS_OK)
        rc = check_space (&self, err);
    if (direct >= 0)
        self.in = direct;
    if (rc == DFS_OK)
        rc = copy_pages (&self, block, cancel, err);
    kv_abort (&txn);
    if (direct >= 0)
        io_close (direct);
    free (self.free);
    free (self.free_before);
    free (block);
    return rc;
}
