/* SPDX-License-Identifier: MPL-2.0 */
/* Begins and ends transactions, and turns faults in the mapped files into damage. A
 * transaction begins only on a commit whose checksums are complete. */
#include <errno.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "common/guard.h"
#include "common/kv_private.h"
#include "common/memory.h"
#include "common/units.h"

#define OTHER_STATE (MDB_KEYEXIST - 1) /* LMDB has no such code */
#define BEGIN_TRIES 8

static int (*commit_hook) (void *arg);
static void *commit_hook_arg;

void kv_set_hook (int (*before_commit) (void *arg), void *arg)
{
    commit_hook = before_commit;
    commit_hook_arg = arg;
}

/* --- steps --- */

static int run_guarded (kv_txn_t *txn, kv_step_f *step, void *arg)
{
    guard_t guard;

    if (sigsetjmp (*guard_begin (&guard), 0)) {
        guard_end (&guard);
        if (!txn->kv->damaged)
            txn->kv->faulted = true;
        if (txn->fragile)
            txn->kv->wrecked = true;
        return kv_condemn (txn->kv, "a page is missing, unreadable or malformed");
    }
    const int rc = step (txn, arg);
    guard_end (&guard);
    txn->fragile = false;
    if (rc == MDB_CORRUPTED || rc == MDB_PAGE_NOTFOUND || rc == MDB_CURSOR_FULL ||
        rc == MDB_PAGE_FULL || rc == MDB_INCOMPATIBLE || rc == MDB_BAD_RSLOT)
        return kv_condemn (txn->kv, mdb_strerror (rc));
    return rc;
}

int kv_run (kv_txn_t *txn, kv_step_f *step, void *arg)
{
    struct timespec now;

    if (txn->kv->damaged)
        return MDB_CORRUPTED;
    clock_gettime (CLOCK_MONOTONIC_COARSE, &now);
    const uint64_t tick = (uint64_t)now.tv_sec * SEC + (uint64_t)now.tv_nsec;
    if (tick != txn->tick)
        kv_expire (txn);
    txn->tick = tick;
    return run_guarded (txn, step, arg);
}

int kv_damage (const kv_t *self, dfs_error_t *err)
{
    return self->damaged ? fail_from (err, DFS_EDAMAGED, &self->damage) : DFS_OK;
}

static int step_confirm (kv_txn_t *txn, void *unused)
{
    (void)unused;
    kv_verify_used (txn);
    return 0;
}

int kv_confirm (kv_txn_t *txn, dfs_error_t *err)
{
    if (txn->n_used > 0)
        kv_run (txn, step_confirm, NULL);
    return kv_damage (txn->kv, err);
}

bool kv_faulted (const kv_t *self)
{
    return self->faulted;
}

int kv_check (kv_txn_t *txn, dfs_error_t *err)
{
    kv_run (txn, kv_verify_all, NULL);
    return kv_damage (txn->kv, err);
}

/* --- beginning --- */

static int read_at (const kv_t *self, void *out, size_t len, size_t page, size_t offset)
{
    const size_t at = page * self->page_size + offset;

    if (self->map) {
        memcpy (out, self->map + at, len);
        return 0;
    }
    const ssize_t n = at < self->map_size ? pread (self->fd, out, len, (off_t)at) : 0;
    return n < 0 ? errno : (size_t)n < len ? MDB_CORRUPTED : 0;
}

static int read_meta (kv_txn_t *txn, size_t id)
{
    return read_at (txn->kv, &txn->meta, sizeof txn->meta, id % DB_META_PAGES,
                    sizeof (db_page_t));
}

/* Finds the position of the first table's name in the file. */
static int find_first_key (const kv_txn_t *txn, size_t *at)
{
    const kv_t *self = txn->kv;
    db_page_t *page = memory_zalloc (self->page_size);
    size_t number = txn->meta.trees[DB_TREE_MAIN].root;
    int rc = 0;

    *at = 0;
    for (size_t depth = 0; rc == 0 && !*at; depth++) {
        rc = read_at (self, page, self->page_size, number, 0);
        const db_node_t *node = db_find_node (page, 0, self->page_size);
        if (!node || depth == DB_DEPTH_MAX ||
            !db_is_tree_page (page, number, self->page_size))
            rc = rc ? rc : MDB_CORRUPTED;
        else if (page->flags & DB_PAGE_BRANCH)
            number = db_child_of (node);
        else
            *at = number * self->page_size + page->offsets[0] + sizeof *node;
    }
    free (page);
    return rc;
}

/* LMDB does not reveal the address of its map, and a second map would double the page
 * faults and the address space. The address follows from that of a known key. */
static int find_map (kv_txn_t *txn)
{
    MDB_cursor *cursor;
    MDB_dbi catalog;
    MDB_val key;
    size_t at;

    if (txn->kv->map || txn->meta.trees[DB_TREE_MAIN].root == DB_NO_PAGE)
        return 0;
    int rc = find_first_key (txn, &at);
    if (rc == 0 && !txn->mdb)
        rc = mdb_txn_begin (txn->kv->env, NULL, MDB_RDONLY, &txn->mdb);
    if (rc == 0)
        rc = mdb_dbi_open (txn->mdb, NULL, 0, &catalog);
    if (rc == 0)
        rc = mdb_cursor_open (txn->mdb, catalog, &cursor);
    if (rc != 0)
        return rc;
    rc = mdb_cursor_get (cursor, &key, NULL, MDB_FIRST);
    mdb_cursor_close (cursor);
    if (rc == 0)
        txn->kv->map = (const uint8_t *)key.mv_data - at;
    return rc;
}

/* An outdated lock file may hide readers from the writer, or hold the writer's lock
 * forever. A reader shows which commit that file takes for the last one. */
static int check_lock_file (kv_t *self)
{
    MDB_txn *reader;

    if (mdb_txn_begin (self->env, NULL, MDB_RDONLY, &reader) != 0)
        return 0;
    const bool current = mdb_txn_id (reader) == self->stamp.meta.txn;
    mdb_txn_abort (reader);
    return current ? 0 : kv_condemn (self, "lock.mdb is not at the last commit");
}

static int step_begin (kv_txn_t *txn, void *unused)
{
    kv_t *self = txn->kv;

    (void)unused;
    read_meta (txn, 1); /* a truncated file faults here instead of inside LMDB */
    txn->fragile = true;
    if (txn->write && check_lock_file (self) != 0)
        return MDB_CORRUPTED;
    /* A process that was killed while it read would prevent the reuse of pages. */
    if (txn->write)
        mdb_reader_check (self->env, NULL);
    int rc = txn->mdb ? mdb_txn_renew (txn->mdb)
                      : mdb_txn_begin (self->env, NULL, txn->write ? 0 : MDB_RDONLY,
                                       &txn->mdb);
    txn->fragile = false;
    if (rc != 0)
        return rc == MDB_MAP_RESIZED && !(self->flags & KV_READONLY) ? OTHER_STATE : rc;
    const size_t id = mdb_txn_id (txn->mdb) - txn->write;
    rc = read_meta (txn, id);
    if (rc != 0)
        return rc;
    pthread_mutex_lock (&self->lock);
    const db_meta_t known = self->stamp.meta;
    pthread_mutex_unlock (&self->lock);
    txn->unchecked = self->flags & KV_READONLY && id > known.txn;
    if (txn->meta.txn == id && (txn->unchecked || db_same_meta (&txn->meta, &known)))
        return find_map (txn);
    mdb_txn_reset (txn->mdb);
    return OTHER_STATE;
}

/* A reader that meets a commit in progress waits for its checksums. */
int kv_renew (kv_txn_t *txn)
{
    kv_t *self = txn->kv;

    txn->n_used = 0;
    kv_expire (txn);
    int rc = kv_run (txn, step_begin, NULL);
    for (int i = 0; rc == OTHER_STATE && !txn->write && i < BEGIN_TRIES; i++) {
        pthread_mutex_lock (&self->committing);
        rc = kv_run (txn, step_begin, NULL);
        pthread_mutex_unlock (&self->committing);
    }
    return rc == OTHER_STATE ? kv_condemn (self, "it is not at its last commit") : rc;
}

kv_txn_t *kv_begin (kv_t *self, bool write, dfs_error_t *err)
{
    kv_txn_t *txn = memory_zalloc (sizeof *txn);

    txn->kv = self;
    txn->write = write;
    list_init (&txn->cursors);
    const int rc = kv_renew (txn);
    if (rc != 0) {
        kv_fail_write (self, err, rc, "begin database transaction");
        kv_abort (&txn);
    }
    return txn;
}

/* --- ending --- */

/* LMDB cannot free its handles after a fault in a write, because they still point to
 * cursors on the abandoned stack. This list keeps them reachable. */
static void abandon (void *handle)
{
    static _Atomic (void **) abandoned;
    void **link = memory_zalloc (2 * sizeof *link);

    link[0] = handle;
    link[1] = atomic_exchange (&abandoned, link);
}

static int step_end (kv_txn_t *txn, void *keep)
{
    txn->fragile = true;
    if (keep)
        mdb_txn_reset (txn->mdb);
    else
        mdb_txn_abort (txn->mdb);
    return 0;
}

void kv_reset (kv_txn_t *txn)
{
    kv_release_tables (txn);
    if (!txn->fragile)
        run_guarded (txn, step_end, txn);
}

void kv_abort (kv_txn_t **txn_p)
{
    kv_txn_t *txn = *txn_p;

    if (!txn)
        return;
    kv_release_tables (txn);
    if (txn->mdb && (txn->fragile || run_guarded (txn, step_end, NULL) != 0))
        abandon (txn->mdb);
    free (txn->marked);
    free (txn->kept);
    free (txn);
    *txn_p = NULL;
}

static int step_commit (kv_txn_t *txn, void *unused)
{
    kv_t *self = txn->kv;
    const db_meta_t before = txn->meta;

    (void)unused;
    kv_verify_catalog (txn);
    if (txn->written)
        kv_verify_free_list (txn);
    kv_verify_used (txn);
    txn->fragile = true;
    if (txn->write && check_lock_file (self) != 0)
        return MDB_CORRUPTED;
    int rc = mdb_txn_commit (txn->mdb);
    txn->fragile = false;
    txn->mdb = NULL;
    if (rc != 0 || !txn->written)
        return rc;
    if (read_meta (txn, before.txn + 1) != 0 || txn->meta.magic != before.magic ||
        txn->meta.version != before.version || txn->meta.txn != before.txn + 1 ||
        txn->meta.last_page >= self->map_size / self->page_size)
        kv_bad_page (txn, (before.txn + 1) % DB_META_PAGES);
    rc = find_map (txn);
    if (rc != 0)
        return rc;
    kv_follow (txn, &before);
    pthread_mutex_lock (&self->lock);
    self->stamp.meta = txn->meta;
    pthread_mutex_unlock (&self->lock);
    self->size = (txn->meta.last_page + 1) * self->page_size;
    return 0;
}

int kv_commit (kv_t *self, kv_txn_t **txn_p, dfs_error_t *err)
{
    int rc = commit_hook && self->opened ? commit_hook (commit_hook_arg) : 0;
    unsigned flags = 0;

    kv_release_tables (*txn_p);
    pthread_mutex_lock (&self->committing);
    if (rc == 0)
        rc = kv_run (*txn_p, step_commit, NULL);
    pthread_mutex_unlock (&self->committing);
    kv_abort (txn_p);
    mdb_env_get_flags (self->env, &flags);
    if (rc == 0 && !(flags & MDB_RDONLY))
        kv_sums_save (self->sums, &self->stamp, !(flags & MDB_NOSYNC));
    if (self->dirty_bytes)
        memset (self->dirty_pages, 0, sizeof self->dirty_pages);
    self->dirty_bytes = 0;
    return rc ? kv_fail_write (self, err, rc, "commit database transaction") : DFS_OK;
}

static int step_close (kv_txn_t *txn, void *unused)
{
    (void)unused;
    mdb_env_close (txn->kv->env);
    return 0;
}

void kv_close_environment (kv_t *self)
{
    if (self->wrecked || run_guarded (&(kv_txn_t){.kv = self}, step_close, NULL) != 0)
        abandon (self->env);
}
