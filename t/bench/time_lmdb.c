/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the LMDB baseline of t/bench/time with plain cursors on the namespace's
 * tables. */
#include "t/bench/time_lmdb.h"

#include <inttypes.h>
#include <lmdb.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "broker/namespace/db/tables.h"

enum {
    ROWS = 90000,    /* rows to prune in total */
    PER_TXN = 20000, /* rows, as when pruning between commits */
    TOGETHER = 1650, /* chunks freed by one log entry */
    VERSION_KEY = 21 /* key length in the queue: policy, index, table, inode */
};
enum which { DUE, PAST_INODE, PAGE, PAGE_REFS, CHUNK, FREE, USED };

typedef struct bare {
    MDB_env *env;
    MDB_txn *txn;
    MDB_cursor *cursors[USED];
    uint8_t chunks[TOGETHER][COPYKEY_LEN];
    size_t n_chunks;
    uint64_t done;
} bare_t;

static void check (int rc)
{
    if (rc == 0)
        return;
    fprintf (stderr, "time: %s\n", mdb_strerror (rc));
    exit (1);
}

static double now (void)
{
    struct timespec at;
    clock_gettime (CLOCK_THREAD_CPUTIME_ID, &at);
    return (double)at.tv_sec + (double)at.tv_nsec / 1e9;
}

static void begin (bare_t *self)
{
    static const enum table tables[] = {T_DUE,       T_PAST_INODE, T_PAGE,
                                        T_PAGE_REFS, T_CHUNK,      T_FREE};
    check (mdb_txn_begin (self->env, NULL, 0, &self->txn));
    for (int i = 0; i < USED; i++) {
        MDB_dbi dbi;
        check (mdb_dbi_open (self->txn, table_names[tables[i]], 0, &dbi));
        check (mdb_cursor_open (self->txn, dbi, &self->cursors[i]));
    }
}

static void end (bare_t *self)
{
    for (int i = 0; i < USED; i++)
        mdb_cursor_close (self->cursors[i]);
    check (mdb_txn_commit (self->txn));
}

static int by_key (const void *a, const void *b)
{
    return memcmp (a, b, COPYKEY_LEN);
}

static void free_chunks (bare_t *self)
{
    uint8_t row[8 + COPYKEY_LEN], copy[512];
    qsort (self->chunks, self->n_chunks, COPYKEY_LEN, by_key);
    put64 (row, UINT64_MAX / 2 + self->done);
    for (size_t i = 0; i < self->n_chunks; i++) {
        MDB_val k = {COPYKEY_LEN, self->chunks[i]}, v;
        check (mdb_cursor_get (self->cursors[CHUNK], &k, &v, MDB_SET));
        v.mv_size = v.mv_size < sizeof copy ? v.mv_size : sizeof copy;
        memcpy (copy, v.mv_data, v.mv_size);
        v.mv_data = copy;
        check (mdb_cursor_put (self->cursors[CHUNK], &k, &v, MDB_CURRENT));
        memcpy (row + 8, self->chunks[i], COPYKEY_LEN);
        k = (MDB_val){sizeof row, row};
        v.mv_size = 10; /* the size of a timestamp */
        check (mdb_cursor_put (self->cursors[FREE], &k, &v, MDB_NOOVERWRITE));
    }
    self->n_chunks = 0;
}

static void drop_page (bare_t *self, uint64_t id)
{
    uint8_t key[8];
    put64 (key, id);
    MDB_val k = {sizeof key, key}, v;
    if (id == 0)
        return;
    if (mdb_cursor_get (self->cursors[PAGE_REFS], &k, &v, MDB_SET) == 0) {
        check (mdb_cursor_del (self->cursors[PAGE_REFS], 0)); /* the page is shared */
        return;
    }
    k = (MDB_val){sizeof key, key};
    check (mdb_cursor_get (self->cursors[PAGE], &k, &v, MDB_SET));
    Dfs__RecPage *page = dfs__rec_page__unpack (NULL, v.mv_size, v.mv_data);
    if (page && page->n_extents > 0) {
        copykey_t chunk = {.domain = page->extents[0]->domain};
        memcpy (chunk.digest, page->extents[0]->digest.data, sizeof chunk.digest);
        copykey_pack (&chunk, self->chunks[self->n_chunks++]);
    }
    dfs__rec_page__free_unpacked (page, NULL);
    check (mdb_cursor_del (self->cursors[PAGE], 0));
}

/* Prunes the next file version. Returns false if there is none. */
static bool prune_one (bare_t *self)
{
    MDB_val k, v;
    uint8_t past[16];
    if (mdb_cursor_get (self->cursors[DUE], &k, &v, MDB_FIRST) != 0 ||
        k.mv_size != VERSION_KEY)
        return false;
    const uint8_t *row = k.mv_data;
    memcpy (past, row + 13, 8);
    put64 (past + 8, ~get_be64 (row + 4));
    check (mdb_cursor_del (self->cursors[DUE], 0));
    k = (MDB_val){sizeof past, past};
    check (mdb_cursor_get (self->cursors[PAST_INODE], &k, &v, MDB_SET));
    Dfs__RecInode *rec = dfs__rec_inode__unpack (NULL, v.mv_size, v.mv_data);
    uint64_t root = rec ? rec->root : 0;
    dfs__rec_inode__free_unpacked (rec, NULL);
    check (mdb_cursor_del (self->cursors[PAST_INODE], 0));
    drop_page (self, root);
    if (self->n_chunks == TOGETHER)
        free_chunks (self);
    self->done++;
    return true;
}

static MDB_env *open_file (const char *file)
{
    MDB_env *env;
    check (mdb_env_create (&env));
    check (mdb_env_set_maxdbs (env, T_COUNT));
    check (mdb_env_set_mapsize (env, 1ULL << 40));
    check (mdb_env_open (env, file, MDB_NOSUBDIR | MDB_NOSYNC, 0600));
    return env;
}

double lmdb_prune (const char *file)
{
    bare_t *self = calloc (1, sizeof *self);
    double spent = 0;
    bool more = true;
    if (!self)
        exit (1);
    self->env = open_file (file);
    while (more && self->done < ROWS) {
        uint64_t until = self->done + PER_TXN;
        begin (self);
        double begun = now ();
        while (more && self->done < until)
            more = prune_one (self);
        free_chunks (self);
        spent += now () - begun;
        end (self);
    }
    double rate = (double)self->done / spent;
    mdb_env_close (self->env);
    free (self);
    return rate;
}

/* --- sizes --- */

/* Returns the bytes of all keys and values, including LMDB's overhead for each. */
static uint64_t used (MDB_txn *txn, MDB_dbi dbi)
{
    enum { NODE = 10 };
    MDB_cursor *cursor;
    MDB_val k, v;
    uint64_t sum = 0;
    check (mdb_cursor_open (txn, dbi, &cursor));
    while (mdb_cursor_get (cursor, &k, &v, MDB_NEXT) == 0)
        sum += k.mv_size + v.mv_size + NODE;
    mdb_cursor_close (cursor);
    return sum;
}

void lmdb_sizes (const char *file, uint64_t versions)
{
    MDB_env *env = open_file (file);
    MDB_txn *txn;
    uint64_t all = 0;
    check (mdb_txn_begin (env, NULL, MDB_RDONLY, &txn));
    for (int i = 0; i < T_COUNT; i++) {
        MDB_dbi dbi;
        MDB_stat st;
        if (mdb_dbi_open (txn, table_names[i], 0, &dbi) != 0)
            continue;
        check (mdb_stat (txn, dbi, &st));
        uint64_t bytes =
            (st.ms_leaf_pages + st.ms_branch_pages + st.ms_overflow_pages) *
            st.ms_psize;
        all += bytes;
        if (bytes > 0 && st.ms_entries >= versions / 100)
            printf ("  %-11s %11zu rows of %4.0f bytes, pages %3.0f %% full\n",
                    table_names[i], st.ms_entries,
                    (double)bytes / (double)st.ms_entries,
                    100 * (double)used (txn, dbi) / (double)bytes);
    }
    printf ("  %-11s %11" PRIu64 " versions of %.0f bytes\n", "all", versions,
            (double)all / (double)versions);
    mdb_txn_abort (txn);
    mdb_env_close (env);
}
