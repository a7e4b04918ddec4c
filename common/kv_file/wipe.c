/* SPDX-License-Identifier: MPL-2.0 */
/* A page keeps the role that it had at the start of the pass, until a commit writes it.
 * The pass changes no byte that a transaction or a checksum covers, so it needs no lock
 * and no recovery. */
#include "common/kv_file/wipe.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "common/io.h"
#include "common/kv_private.h"
#include "common/memory.h"

enum role { REWRITTEN, IN_TABLE, IN_FREE_LIST, FREE };

int kv_wipe_begin (kv_t *kv, dfs_error_t *err)
{
    kv_txn_t *txn = kv_begin (kv, false, err);
    uint64_t size = 0;
    int rc = txn ? io_size (kv->fd, &size, err) : err->code;

    if (rc == DFS_OK && kv_run (txn, kv_mark_free, NULL) != 0)
        rc = kv_damage (kv, err);
    if (rc == DFS_OK) {
        kv_wipe_t *self = kv->wipe =
            memory_zalloc (sizeof *self + size / kv->page_size);

        self->txn = txn->meta.txn;
        self->end = size / kv->page_size;
        /* A commit that has failed can leave pages behind the last one. */
        for (size_t i = DB_META_PAGES; i < self->end; i++)
            self->roles[i] = i > txn->meta.last_page             ? FREE
                             : txn->kept[i / 64] >> i % 64 & 1   ? IN_FREE_LIST
                             : txn->marked[i / 64] >> i % 64 & 1 ? FREE
                                                                 : IN_TABLE;
    }
    kv_abort (&txn);
    return rc;
}

void kv_wipe_read (kv_t *kv)
{
    kv_wipe_t *self = kv->wipe;

    self->n = MIN (sizeof self->block / kv->page_size, self->end - self->next);
    self->unread = io_pread (kv->fd, self->block, self->n * kv->page_size,
                             self->next * kv->page_size, NULL) < 0;
}

/* A bad sector is harmless in a free page, which then gets its zeros unseen. */
static int read_page (kv_t *kv, size_t number, void *page, dfs_error_t *err)
{
    const enum role role = kv->wipe->roles[number];
    const int rc =
        role == FREE || role == REWRITTEN
            ? DFS_OK
            : io_pread (kv->fd, page, kv->page_size, number * kv->page_size, err);

    if (role == FREE)
        memset (page, 0xff, kv->page_size);
    if (rc != DFS_EIO)
        return rc;
    kv_condemn (kv, "a page is unreadable");
    return kv_damage (kv, err);
}

/* The later pages of a large value have no header, and can look like any page. */
static int wipe_page (kv_t *kv, size_t number, const db_page_t *page, dfs_error_t *err)
{
    static const uint8_t zeros[DB_PAGE_MAX];
    kv_wipe_t *self = kv->wipe;
    const enum role role = self->roles[number];
    const bool is_value = page->number == number && page->flags & DB_PAGE_OVERFLOW;
    size_t at = 0, len = kv->page_size;

    if (role == IN_TABLE && is_value)
        self->value_end = MAX (self->value_end, number + page->n_pages);
    if (role == REWRITTEN || (role == IN_TABLE && number < self->value_end))
        return DFS_OK;
    if (role != FREE)
        len = db_slack (page, number, kv->page_size, role == IN_TABLE, &at);
    return memcmp ((const uint8_t *)page + at, zeros, len) == 0
               ? DFS_OK
               : io_pwrite (kv->fd, zeros, len, number * kv->page_size + at, err);
}

static int refuse_older_reader (const char *line, void *txn)
{
    size_t id; // NOLINTNEXTLINE(cert-err34-c): LMDB has printed the numbers
    return sscanf (line, "%*d %*x %zu", &id) == 1 && id < *(size_t *)txn ? -1 : 0;
}

/* The pass waits in three cases. A start can read the pages that the last commit has
 * freed, a huge transaction writes pages before its commit, and a tool can be reading
 * an older state. */
int kv_wipe_step (kv_t *kv, const kv_txn_t *txn, dfs_error_t *err)
{
    kv_wipe_t *self = kv->wipe;

    if (kv->stamp.meta.txn == self->txn || (txn && txn->written >= KV_SPILL_PAGES) ||
        mdb_reader_list (kv->env, refuse_older_reader, &self->txn) < 0)
        return 1;
    for (size_t i = 0; i < self->n; i++) {
        void *page = self->block + i * kv->page_size;

        if ((self->unread && read_page (kv, self->next + i, page, err) < 0) ||
            wipe_page (kv, self->next + i, page, err) < 0)
            return err->code;
    }
    io_writeback (kv->fd, self->next * kv->page_size, sizeof self->block);
    self->next += self->n;
    return self->next < self->end ? 1 : io_fdatasync (kv->fd, err);
}
