/* SPDX-License-Identifier: MPL-2.0 */
/* Tests the page checksums against a model. After random transactions and one fault,
 * every answer must be right or DFS_EDAMAGED. No crash may look like damage. */
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "common/hash/digest.h"
#include "common/io.h"
#include "common/kv_file/copy.h"
#include "common/kv_private.h"
#include "common/rng.h"
#include "common/units.h"
#include "t/lib/remove_tree.h"
#include "t/lib/seeds.h"

#include <cmocka.h> /* last: it has a macro fail */

enum { TABLES = 2, KEYS = 600, LONG_KEY = 400, VALUE_MAX = 9000, SECTOR = 512 };
enum fault { FLIP, ZERO, STALE, TRUNCATE, OLDER, DELETE, FAULTS };

typedef struct image {
    void *data;
    size_t len;
} image_t;

static const char *const tables[] = {"short", "long"}; /* long keys make a deep tree */
static char dir[32], data_path[64], sums_path[64];
static kv_t *kv;
static rng_t rng;
static uint32_t model[TABLES][KEYS]; /* the version of each record; 0: absent */
static unsigned wrong;

static unsigned rounds (unsigned n)
{
    return getenv ("DFS_LONG") ? 20 * n : n;
}

static bool reopen (int flags)
{
    dfs_error_t err;

    kv_close (&kv);
    kv = kv_open (dir, tables, TABLES, 256 * MIB, KV_NOSYNC | flags, &err);
    if (!kv)
        assert_int_equal (err.code, DFS_EDAMAGED);
    return kv;
}

static MDB_val key_of (size_t table, int i)
{
    static uint8_t key[LONG_KEY];

    put_be64 (key, (uint64_t)i);
    return (MDB_val){table ? LONG_KEY : 8, key};
}

static MDB_val value_of (uint32_t version)
{
    static uint8_t value[VALUE_MAX];
    const size_t len = version % (version % 31 ? 200 : VALUE_MAX);

    return (MDB_val){len, memset (value, (int)(version >> 16), len)};
}

/* Compares the result RC of a move from key I in DIRECTION with the model. Returns the
 * key that it should find. */
static int judge (size_t table, int i, int direction, int rc, MDB_val k, MDB_val v)
{
    while (direction && i >= 0 && i < KEYS && !model[table][i])
        i += direction;
    const uint32_t version = i >= 0 && i < KEYS ? model[table][i] : 0;
    const MDB_val key = key_of (table, i), value = value_of (version);
    if (rc != MDB_CORRUPTED)
        wrong += version ? rc || db_compare (&k, &key) || db_compare (&v, &value)
                         : rc != MDB_NOTFOUND;
    return i;
}

static void scan (kv_txn_t *txn, size_t table, MDB_cursor_op op, int i, int n)
{
    int direction = op == MDB_SET ? 0 : op == MDB_LAST ? -1 : 1;
    MDB_val k = key_of (table, i), v = {0};
    kv_cursor_t *cursor = NULL;

    for (int rc = kv_cursor_open (txn, table, &cursor); rc == 0 && n-- > 0;) {
        rc = kv_cursor_get (cursor, &k, &v, op);
        i = judge (table, i, direction, rc, k, v);
        direction = direction ? direction : -1;
        op = direction > 0 ? MDB_NEXT : MDB_PREV;
        i += direction;
    }
    kv_cursor_close (cursor);
}

static void set (kv_txn_t *txn, size_t table, int i, uint32_t version)
{
    const MDB_val k = key_of (table, i), v = value_of (version);
    const int rc = version ? kv_put (kv, txn, table, k.mv_data, k.mv_size, v.mv_data,
                                     v.mv_size, NULL)
                           : kv_del (kv, txn, table, k.mv_data, k.mv_size, NULL);

    wrong += rc != DFS_EDAMAGED && rc != (!version && model[table][i]);
    model[table][i] = version;
}

/* Writes or deletes N runs of keys, and reads near them. */
static void work (kv_txn_t *txn, int n)
{
    while (txn && n-- > 0) {
        const size_t table = rng_below (&rng, TABLES);
        const bool deletes = n > 0 && rng_below (&rng, 3) == 0;
        const int first = (int)rng_below (&rng, KEYS),
                  step = rng_below (&rng, 2) ? 1 : -1;
        int left = rng_below (&rng, 2) ? 1 : 1 + (int)rng_below (&rng, 100);

        for (int i = first; left-- > 0 && i >= 0 && i < KEYS; i += step)
            set (txn, table, i, deletes ? 0 : (uint32_t)rng_next (&rng) | 1);
        scan (txn, table, MDB_SET_RANGE, first, 3);
        scan (txn, table, MDB_SET, (int)rng_below (&rng, KEYS), 3);
    }
}

static bool change (int n)
{
    kv_txn_t *txn = kv_begin (kv, true, NULL);

    work (txn, n);
    return txn && kv_commit (kv, &txn, NULL) == DFS_OK;
}

static bool read_all (void)
{
    kv_txn_t *txn = kv_begin (kv, false, NULL);

    for (size_t table = 0; txn && table < TABLES; table++)
        if (rng_below (&rng, 2))
            scan (txn, table, MDB_FIRST, 0, KEYS + 1);
        else
            scan (txn, table, MDB_LAST, KEYS - 1, KEYS + 1);
    kv_abort (&txn);
    return kv_damage (kv, NULL) == DFS_OK;
}

static void create (uint64_t seed)
{
    kv_close (&kv);
    remove_tree (dir);
    memset (model, 0, sizeof model);
    wrong = 0;
    rng_seed (&rng, seed);
    assert_true (reopen (0) && change (50) && change (5) && change (5));
}

static image_t take (const char *path)
{
    image_t image;

    assert_int_equal (io_slurp (path, GIB, &image.data, &image.len, NULL), DFS_OK);
    return image;
}

static void overwrite (const char *path, const void *data, size_t len, size_t at)
{
    const int fd = open (path, O_WRONLY | O_CREAT, 0600);

    assert_int_equal (io_pwrite (fd, data, len, at, NULL), DFS_OK);
    close (fd);
}

/* Frees OLD, which is an earlier content of the file. */
static void inflict (const char *path, enum fault fault, image_t old)
{
    static const uint8_t zeros[DB_PAGE_MIN];
    const size_t unit = path == sums_path ? SECTOR : sizeof zeros;
    const image_t now = take (path);
    const uint8_t *bytes = now.data, *old_bytes = old.data;
    size_t at = unit * rng_below (&rng, rng_below (&rng, 8) ? old.len / unit : 2);

    while (fault == STALE && at > 0 && at + unit <= old.len &&
           memcmp (bytes + at, old_bytes + at, unit) == 0)
        at -= unit;
    if (fault == FLIP) { /* headers and offsets are at the start of a page */
        at = (at + rng_below (&rng, rng_below (&rng, 2) ? unit : 160)) % now.len;
        overwrite (path, &(uint8_t){(uint8_t)(bytes[at] ^ 1 << rng_below (&rng, 8))}, 1,
                   at);
    } else if (fault == ZERO || fault == STALE)
        overwrite (path, fault == ZERO ? zeros : old_bytes + at,
                   MIN (unit, old.len - at), at);
    else if (fault == OLDER)
        overwrite (path, old.data, old.len, 0);
    else
        assert_int_equal (fault == DELETE ? unlink (path) : truncate (path, (off_t)at),
                          0);
    free (now.data);
    free (old.data);
}

/* Returns true if no damage was reported. The fault meets a closed database, an idle
 * one or a transaction. PLANTED discards the checksums. */
static bool run_fault (uint64_t seed, const char *path, bool planted)
{
    const uint64_t when = seed / FAULTS % 3;

    create (seed);
    const image_t old = take (path);
    for (uint64_t n = 1 + rng_below (&rng, 4); n > 0; n--)
        assert_true (change (6));
    kv_txn_t *txn = when == 2 ? kv_begin (kv, true, NULL) : NULL;
    work (txn, 3);
    if (when == 0)
        kv_close (&kv);
    inflict (path, seed % FAULTS, old);
    if (planted)
        return kv_forget (dir, NULL) == DFS_OK && reopen (0) && read_all ();
    if (txn) {
        kv_expire (txn); /* the clock ticks */
        work (txn, 10);
        const int damage = kv_damage (kv, NULL), rc = kv_commit (kv, &txn, NULL);
        assert_true (rc == DFS_EDAMAGED || (rc == DFS_OK && damage == DFS_OK));
    }
    return (kv || reopen (0)) && (rng_below (&rng, 2) || change (20)) && read_all () &&
           change (10) && reopen (0) && read_all ();
}

static void damaged_pages_give_no_wrong_answer (void **state)
{
    unsigned found[FAULTS] = {0};

    (void)state;
    FOR_SEEDS_LONG (360, 7200)
    {
        const bool noticed = !run_fault (seed, data_path, false);

        assert_int_equal (wrong, 0);
        assert_true (noticed || (seed % FAULTS != OLDER && seed % FAULTS != DELETE));
        found[seed % FAULTS] += noticed;
    }
    for (int fault = 0; fault < FAULTS && seeds_are_default (); fault++)
        assert_true (found[fault] > 0);
}

static bool gives_wrong_answers (uint64_t seed)
{
    run_fault (seed * 3 * FAULTS, data_path, true);
    return wrong > 0;
}

static void the_model_notices_missing_checksums (void **state)
{
    (void)state;
    assert_revealed ("missing checksums", 3, 200, gives_wrong_answers (seed));
}

static void damaged_checksums_condemn_nothing (void **state)
{
    (void)state;
    FOR_SEEDS_LONG (36, 720)
    {
        assert_true (run_fault (seed, sums_path, false) && !wrong);
    }
}

/* LMDB syncs the pages and then the meta page. Of the checksums, a crash or a full disk
 * can leave any sectors, and several commits can be missing. */
static void a_crash_is_no_damage (void **state)
{
    uint32_t committed[TABLES][KEYS];

    (void)state;
    create (seeds_single (1));
    for (unsigned round = 0; round < rounds (90); round++) {
        const image_t data = take (data_path), sums = take (sums_path);
        const bool before_meta = round % 3 == 0, torn = round % 3 == 1;
        const size_t metas = DB_META_PAGES * kv->page_size;

        memcpy (committed, model, sizeof model);
        assert_true (change (8) && (before_meta || round % 2 || change (8)));
        kv_close (&kv);
        if (before_meta) {
            overwrite (data_path, data.data, metas, 0);
            memcpy (model, committed, sizeof model);
        }
        for (size_t at = 0; at < sums.len; at += SECTOR)
            if (!torn || rng_below (&rng, 2))
                overwrite (sums_path, (char *)sums.data + at,
                           MIN (SECTOR, sums.len - at), at);
        if (!torn)
            assert_int_equal (truncate (sums_path, (off_t)sums.len), 0);
        assert_true (reopen (KV_READONLY) && read_all () && reopen (0) && read_all ());
        assert_true (reopen (0) && !kv_adopted (kv) && !wrong);
        free (data.data);
        free (sums.data);
    }
}

/* Returns the position in the file of a new record with key 0. */
static size_t add_victim (kv_txn_t **txn)
{
    const void *value;
    size_t len;

    *txn = kv_begin (kv, true, NULL);
    set (*txn, 0, 0, 50);
    assert_int_equal (kv_commit (kv, txn, NULL), DFS_OK);
    *txn = kv_begin (kv, true, NULL);
    assert_int_equal (
        kv_get (kv, *txn, 0, key_of (0, 0).mv_data, 8, &value, &len, NULL), 1);
    return (size_t)((const uint8_t *)value - kv->map);
}

static int copy (const char *path)
{
    const int fd = open (path, O_WRONLY | O_CREAT, 0600),
              rc = kv_copy (kv, fd, NULL, NULL);

    close (fd);
    return rc;
}

static void damage_after_a_check_is_found (void **state)
{
    MDB_val k = key_of (0, 0);
    kv_txn_t *txn;

    (void)state;
    create (1);
    overwrite (data_path, "x", 1, add_victim (&txn));
    assert_int_equal (kv_confirm (txn, NULL), DFS_EDAMAGED);
    kv_abort (&txn);
    assert_true (reopen (0));
    assert_int_equal (copy ("/dev/null"), DFS_EDAMAGED);
    assert_int_equal (kv_damage (kv, NULL), DFS_EDAMAGED);
    /* A damaged page that LMDB copies without a check gets no checksum. */
    assert_true (reopen (0));
    txn = kv_begin (kv, true, NULL);
    k.mv_size++;
    assert_int_equal (mdb_put (txn->mdb, kv_dbi (kv, 0), &k, &k, 0), 0);
    txn->written++;
    assert_int_equal (kv_commit (kv, &txn, NULL), DFS_EDAMAGED);
    assert_false (reopen (0));
}

/* An earlier release replaces data.mdb, and leaves the checksums of the old file. */
static void large_databases_gain_checksums (void **state)
{
    char path[64];
    kv_txn_t *txn;

    (void)state;
    create (1);
    txn = kv_begin (kv, true, NULL);
    for (int i = 0; i < TABLES * KEYS; i++)
        set (txn, (size_t)i / KEYS, i % KEYS, 31 * 290);
    assert_int_equal (kv_commit (kv, &txn, NULL), DFS_OK);
    snprintf (path, sizeof path, "%s/copy", dir);
    assert_int_equal (copy (path), DFS_OK);
    assert_int_equal (rename (path, data_path), 0);
    assert_true (reopen (0) && kv_adopted (kv) && kv_size (kv) > KV_SMALL);
    for (size_t page = DB_META_PAGES; page <= kv->stamp.meta.last_page; page++)
        assert_int_not_equal (kv_sums_get (kv->sums, page), KV_SUM_UNKNOWN);
    const size_t at = add_victim (&txn);
    kv_abort (&txn);
    assert_true (kv_forget (dir, NULL) == DFS_OK && reopen (0));
    assert_int_equal (kv_sums_get (kv->sums, at / kv->page_size), KV_SUM_UNKNOWN);
    assert_true (read_all () && reopen (0) && !kv_adopted (kv));
    overwrite (data_path, "x", 1, at);
    assert_false (read_all () || wrong);
}

static void records_with_their_own_crc_change_the_checksum (void **state)
{
    uint8_t pages[2][DB_PAGE_MIN] = {{1}, {2}};

    (void)state;
    for (int i = 0; i < 2; i++)
        put_le32 (pages[i] + 8, digest_crc32c (0, pages[i], 8));
    assert_int_not_equal (kv_sum (pages[0], 2, DB_PAGE_MIN, true),
                          kv_sum (pages[1], 2, DB_PAGE_MIN, true));
}

static void an_outdated_lock_file_does_not_block_the_writer (void **state)
{
    char path[64];

    (void)state;
    snprintf (path, sizeof path, "%s/lock.mdb", dir);
    create (1);
    kv_txn_t *txn = kv_begin (kv, true, NULL);
    const image_t locked = take (path);
    kv_abort (&txn);
    assert_true (change (1));
    inflict (path, OLDER, locked);
    assert_false (change (1));
    assert_true (reopen (0) && change (1) && read_all () && !wrong);
}

static void *check_until_stopped (void *stop)
{
    while (!atomic_load ((atomic_bool *)stop)) {
        kv_txn_t *txn = kv_begin (kv, false, NULL);

        if (txn)
            kv_check (txn, NULL);
        kv_abort (&txn);
    }
    return NULL;
}

static void readers_see_no_damage_during_commits (void **state)
{
    atomic_bool stop = false;
    pthread_t thread;

    (void)state;
    create (1);
    assert_int_equal (pthread_create (&thread, NULL, check_until_stopped, &stop), 0);
    for (unsigned i = 0; i < rounds (1000) && kv_size (kv) < 64 * MIB; i++)
        change (2);
    stop = true;
    pthread_join (thread, NULL);
    assert_true (read_all () && !wrong);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (damaged_pages_give_no_wrong_answer),
        cmocka_unit_test (the_model_notices_missing_checksums),
        cmocka_unit_test (damaged_checksums_condemn_nothing),
        cmocka_unit_test (a_crash_is_no_damage),
        cmocka_unit_test (damage_after_a_check_is_found),
        cmocka_unit_test (large_databases_gain_checksums),
        cmocka_unit_test (records_with_their_own_crc_change_the_checksum),
        cmocka_unit_test (an_outdated_lock_file_does_not_block_the_writer),
        cmocka_unit_test (readers_see_no_damage_during_commits),
    };

    if (!mkdtemp (strcpy (dir, "kv_damage.XXXXXX")))
        return 1;
    snprintf (data_path, sizeof data_path, "%s/data.mdb", dir);
    snprintf (sums_path, sizeof sums_path, "%s/sums.mdb", dir);
    cmocka_set_message_output (CM_OUTPUT_TAP);
    const int failed = cmocka_run_group_tests_name ("kv_damage", tests, NULL, NULL);
    kv_close (&kv);
    remove_tree (dir);
    return failed;
}
