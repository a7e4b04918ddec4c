/* SPDX-License-Identifier: MPL-2.0 */
/* Marks the free pages in a bitmap, and then copies all other pages in file order. The
 * new number of a page is its old number less the free pages before it, so each page
 * can be rewritten on its own. A read transaction keeps the writer from reusing the
 * pages. Each page is verified as it comes from the disk. */
#include "common/kv_file/copy.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/statvfs.h>

#include "common/io.h"
#include "common/kv_private.h"
#include "common/memory.h"
#include "common/page_cache.h"
#include "common/units.h"

#define BLOCK     (512 * KIB) /* a larger read would delay the lookups behind it */
#define ALIGNMENT 4096        /* of buffers for O_DIRECT */
#define CANCEL_AT (8 * MIB)   /* a small copy always runs to its end */

typedef struct copy {
    int in, out;
    size_t page_size, n_pages;
    kv_txn_t *txn;
    const uint64_t *free; /* one bit for each page */
    size_t *free_before;  /* one count for each word of FREE */
    size_t overflow;      /* pages that remain of the current overflow value */
    uint64_t written;
} copy_t;

static int damaged (size_t page, dfs_error_t *err)
{
    return fail (err, DFS_EDAMAGED, "page %zu has failed its check", page);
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
    return page >= DB_META_PAGES && page < self->n_pages && !is_free (self, page);
}

static int find_free_pages (copy_t *self, dfs_error_t *err)
{
    if (kv_run (self->txn, kv_mark_free, NULL) != 0)
        return kv_damage (self->txn->kv, err);
    self->n_pages = self->txn->meta.last_page + 1;
    const size_t words = self->n_pages / 64 + 1;
    self->free = self->txn->marked;
    self->free_before = memory_zalloc (words * sizeof *self->free_before);
    for (size_t i = 1; i < words; i++)
        self->free_before[i] =
            self->free_before[i - 1] + (size_t)__builtin_popcountll (self->free[i - 1]);
    return DFS_OK;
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
    size_t number = db_load_number (at);

    if (!is_used (self, number))
        return false;
    number = new_number (self, number);
    memcpy (at, &number, sizeof number);
    return true;
}

static bool renumber_root (const copy_t *self, uint8_t *tree)
{
    uint8_t *root = tree + offsetof (db_tree_t, root);

    return db_load_number (root) == DB_NO_PAGE || renumber_at (self, root);
}

static bool renumber_node (const copy_t *self, const db_page_t *page, db_node_t *node)
{
    uint8_t *value = node->key + node->key_len;

    if (page->flags & DB_PAGE_BRANCH) {
        if (!is_used (self, db_child_of (node)))
            return false;
        const uint64_t child = new_number (self, db_child_of (node));
        node->low = (uint16_t)child;
        node->high = (uint16_t)(child >> 16);
        node->flags = (uint16_t)(child >> 32);
        return true;
    }
    if (node->flags & DB_NODE_OVERFLOW)
        return renumber_at (self, value);
    return !(node->flags & DB_NODE_TREE) ||
           (db_value_len (node) == sizeof (db_tree_t) && renumber_root (self, value));
}

static bool renumber_page (copy_t *self, db_page_t *page, size_t number)
{
    if (self->overflow > 0) { /* only the first page of a value has a header */
        self->overflow--;
        return true;
    }
    if (page->number == number && page->flags & DB_PAGE_OVERFLOW && page->n_pages > 0)
        self->overflow = page->n_pages - 1;
    else if (db_is_tree_page (page, number, self->page_size)) {
        for (size_t i = 0; i < db_count_nodes (page); i++) {
            db_node_t *node = db_find_node (page, i, self->page_size);
            if (!node || !renumber_node (self, page, node))
                return false;
        }
        /* The gap can hold deleted records. */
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

static int write_metas (copy_t *self, uint8_t *block, dfs_error_t *err)
{
    db_meta_t meta = self->txn->meta;
    const db_tree_t list = meta.trees[DB_TREE_FREE];

    meta.trees[DB_TREE_FREE] = (db_tree_t){list.pad, list.flags, .root = DB_NO_PAGE};
    meta.last_page = new_number (self, self->n_pages) - 1;
    if (!renumber_root (self, (uint8_t *)&meta.trees[DB_TREE_MAIN]))
        return damaged (0, err);
    memset (block, 0, DB_META_PAGES * self->page_size);
    for (meta.txn = 0; meta.txn < DB_META_PAGES; meta.txn++) {
        db_page_t *page = (void *)(block + meta.txn * self->page_size);

        page->number = meta.txn;
        page->flags = DB_PAGE_META;
        memcpy (page + 1, &meta, sizeof meta);
    }
    return append (self, block, DB_META_PAGES * self->page_size, err);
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
        if (is_free (self, number) || !kv_page_matches (self->txn, number, page) ||
            !renumber_page (self, (void *)page, number))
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

    for (size_t first = DB_META_PAGES; rc == DFS_OK && first < self->n_pages;) {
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
    copy_t self = {.in = kv->fd, .out = fd, .page_size = kv->page_size};
    uint8_t *block = new_buffer (BLOCK);
    dfs_error_t local;

    err = err ? err : &local;
    const int direct = reopen_direct (&self);
    self.txn = kv_begin (kv, false, err);
    int rc = self.txn ? find_free_pages (&self, err) : err->code;
    if (rc == DFS_OK)
        rc = check_space (&self, err);
    if (direct >= 0)
        self.in = direct;
    if (rc == DFS_OK)
        rc = copy_pages (&self, block, cancel, err);
    if (rc == DFS_EDAMAGED)
        kv_fail_write (kv, err, kv_condemn (kv, err->text), "copy the database");
    kv_abort (&self.txn);
    if (direct >= 0)
        io_close (direct);
    free (self.free_before);
    free (block);
    return rc;
}
