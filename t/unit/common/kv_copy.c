/* SPDX-License-Identifier: MPL-2.0 */
/* Tests the sequential copy of an LMDB environment against LMDB's own compacting copy,
 * and the pass that wipes deleted records. */
#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/bytes.h"
#include "common/io.h"
#include "common/kv_file/copy.h"
#include "common/kv_file/wipe.h"
#include "common/kv_private.h"
#include "common/memory.h"
#include "common/rng.h"
#include "common/units.h"
#include "t/lib/remove_tree.h"
#include "t/lib/seeds.h"
#include "t/lib/skip.h"

#include <cmocka.h> /* last: it has a macro fail */

#define KEYS      6000
#define VALUE_MAX 20000

enum { TABLE_A, TABLE_B, TABLE_EMPTY, TABLES };
static const char *const tables[] = {"a", "b", "empty"};
static const char secret[] = "a record that was deleted";

static char root[32];
static kv_t *kv;
static rng_t rng;
static uint8_t value[VALUE_MAX];

static const char *path_of (const char *name)
{
    static char path[100];

    snprintf (path, sizeof path, "%s/%s", root, name);
    return path;
}

static int setup (void **state)
{
    (void)state;
    strcpy (root, "kv_copy.XXXXXX");
    assert_non_null (mkdtemp (root));
    assert_int_equal (mkdir (path_of ("copy"), 0700), 0);
    kv = kv_open (path_of ("live"), tables, TABLES, GIB, KV_NOSYNC, NULL);
    rng_seed (&rng, seeds_single (1));
    return kv == NULL;
}

static int teardown (void **state)
{
    (void)state;
    io_set_hook (NULL);
    kv_close (&kv);
    remove_tree (root);
    return 0;
}

/* Writes or deletes N random keys in one transaction, the same in tables A and B. */
static void change (unsigned n)
{
    kv_txn_t *txn = kv_begin (kv, true, NULL);

    while (n--) {
        const size_t len = rng_below (&rng, rng_below (&rng, 5) ? 300 : VALUE_MAX);
        const bool deletes = rng_below (&rng, 4) == 0;
        uint8_t key[8];

        put_be64 (key, rng_below (&rng, KEYS));
        memset (value, (int)rng_below (&rng, 256), len);
        for (size_t table = TABLE_A; table <= TABLE_B; table++)
            assert_true (
                (deletes ? kv_del (kv, txn, table, key, 8, NULL)
                         : kv_put (kv, txn, table, key, 8, value, len, NULL)) >= 0);
    }
    assert_int_equal (kv_commit (kv, &txn, NULL), DFS_OK);
}

static int copy (const atomic_int *cancel)
{
    const int fd = open (path_of ("copy/data.mdb"), O_WRONLY | O_CREAT | O_TRUNC, 0600);
    const int rc = kv_copy (kv, fd, cancel, NULL);

    close (fd);
    return rc;
}

static uint64_t size_of (const char *name)
{
    struct stat st;

    assert_int_equal (stat (path_of (name), &st), 0);
    return (uint64_t)st.st_size;
}

/* Compares table A of FIRST with table B of SECOND. */
static void expect_same (kv_t *first, kv_t *second)
{
    kv_txn_t *a = kv_begin (first, false, NULL), *b = kv_begin (second, false, NULL);

    for (uint64_t i = 0; i < KEYS; i++) {
        const void *x = NULL, *y = NULL;
        size_t x_len = 0, y_len = 0;
        uint8_t key[8];

        put_be64 (key, i);
        const int found = kv_get (first, a, TABLE_A, key, 8, &x, &x_len, NULL);
        assert_in_range (found, 0, 1);
        assert_int_equal (kv_get (second, b, TABLE_B, key, 8, &y, &y_len, NULL), found);
        assert_true (x_len == y_len && (x_len == 0 || memcmp (x, y, x_len) == 0));
    }
    kv_abort (&a);
    kv_abort (&b);
}

static void expect_exact_copy (void)
{
    assert_int_equal (copy (NULL), DFS_OK);
    const int fd = open (path_of ("reference"), O_WRONLY | O_CREAT | O_TRUNC, 0600);
    assert_int_equal (mdb_env_copyfd2 (kv_env (kv), fd, MDB_CP_COMPACT), 0);
    close (fd);
    assert_int_equal (size_of ("copy/data.mdb"), size_of ("reference"));
    kv_t *copied = kv_open (path_of ("copy"), tables, TABLES, GIB, KV_NOSYNC, NULL);
    assert_non_null (copied);
    expect_same (kv, copied);
    expect_same (copied, kv);
    kv_close (&copied);
    kv_close (&kv);
    /* The next round changes and copies the copy. */
    char *live = memory_strdup (path_of ("live/data.mdb"));
    assert_int_equal (rename (path_of ("copy/data.mdb"), live), 0);
    free (live);
    assert_int_equal (kv_forget (path_of ("live"), NULL), DFS_OK);
    assert_int_equal (kv_forget (path_of ("copy"), NULL), DFS_OK);
    kv = kv_open (path_of ("live"), tables, TABLES, GIB, KV_NOSYNC, NULL);
}

/* A reader makes the free list a tree of several levels, with overflow values. */
static void copy_is_complete_and_compact (void **state)
{
    (void)state;
    expect_exact_copy ();
    for (unsigned round = 0; round < 4; round++) {
        kv_txn_t *reader = round % 2 ? kv_begin (kv, false, NULL) : NULL;

        change (3000);
        for (int i = 0; i < 100; i++)
            change (3);
        change (1000);
        kv_abort (&reader);
        expect_exact_copy ();
    }
}

static void copy_lacks_deleted_records (void **state)
{
    kv_txn_t *txn = kv_begin (kv, true, NULL);
    size_t len;
    void *data;

    (void)state;
    assert_int_equal (kv_put (kv, txn, TABLE_A, "k", 1, "stays", 5, NULL), 0);
    assert_int_equal (kv_put (kv, txn, TABLE_A, "s", 1, secret, sizeof secret, NULL),
                      0);
    memcpy (value + 3000, secret, sizeof secret);
    for (uint8_t key = 0; key < 20; key++)
        assert_int_equal (kv_put (kv, txn, TABLE_A, &key, 1, value, 4000, NULL), 0);
    assert_int_equal (kv_commit (kv, &txn, NULL), 0);
    txn = kv_begin (kv, true, NULL);
    /* These values get LMDB's buffers of the previous ones, and fill half of each. */
    for (uint8_t key = 0; key < 20; key++)
        assert_int_equal (kv_put (kv, txn, TABLE_A, &key, 1, value, 2100, NULL), 0);
    assert_int_equal (kv_del (kv, txn, TABLE_A, "s", 1, NULL), 1);
    assert_int_equal (kv_commit (kv, &txn, NULL), 0);
    assert_int_equal (copy (NULL), DFS_OK);
    assert_int_equal (io_slurp (path_of ("copy/data.mdb"), MIB, &data, &len, NULL), 0);
    assert_non_null (memmem (data, len, "stays", 5));
    assert_null (memmem (data, len, secret, sizeof secret));
    free (data);
}

static unsigned n_reads, n_seeks;

/* Counts the reads, and commits a transaction before each large one. */
static int on_io (enum io_op op, int fd, const char *path, const char *path2,
                  uint64_t offset, uint64_t len, const struct iovec *iov, int n,
                  void *arg)
{
    static uint64_t next;

    (void)fd, (void)path, (void)path2, (void)iov, (void)n, (void)arg;
    if (op != IO_PREAD)
        return 0;
    n_reads++;
    n_seeks += offset < next;
    next = offset + len;
    if (len > 64 * KIB)
        change (20);
    return 0;
}

static void copy_is_sequential_and_ignores_later_commits (void **state)
{
    const io_hook_t hook = {.before = on_io};

    (void)state;
    change (6000);
    change (100);
    const uint64_t size = kv_size (kv);
    assert_int_equal (mkdir (path_of ("before"), 0700), 0);
    assert_int_equal (mdb_env_copy (kv_env (kv), path_of ("before")), 0);
    io_set_hook (&hook);
    assert_int_equal (copy (NULL), DFS_OK);
    io_set_hook (NULL);
    assert_in_range (n_reads, 10, 10 + size / (512 * KIB));
    assert_in_range (n_seeks, 0, 5);
    kv_t *before = kv_open (path_of ("before"), tables, TABLES, GIB, 0, NULL);
    kv_t *copied = kv_open (path_of ("copy"), tables, TABLES, GIB, 0, NULL);
    expect_same (before, copied);
    expect_same (copied, before);
    kv_close (&before);
    kv_close (&copied);
}

static uint64_t cached_bytes (const char *name)
{
    const size_t size = size_of (name), page = (size_t)getpagesize ();
    const int fd = open (path_of (name), O_RDONLY);
    void *map = mmap (NULL, size, PROT_READ, MAP_SHARED, fd, 0);
    uint8_t *resident = memory_zalloc (size / page + 1);
    uint64_t bytes = 0;

    assert_int_equal (mincore (map, size, resident), 0);
    for (size_t i = 0; i < size / page; i++)
        bytes += (resident[i] & 1) * page;
    free (resident);
    munmap (map, size);
    close (fd);
    return bytes;
}

static void copy_bypasses_the_page_cache (void **state)
{
    int fd;

    (void)state;
    change (12000);
    assert_true (kv_size (kv) > 14 * MIB);
    kv_close (&kv);
    kv = kv_open (path_of ("live"), tables, TABLES, GIB, 0, NULL);
    mdb_env_get_fd (kv_env (kv), &fd);
    assert_int_equal (fdatasync (fd), 0);
    posix_fadvise (fd, 0, 0, POSIX_FADV_DONTNEED);
    const uint64_t before = cached_bytes ("live/data.mdb");
    if (before > 4 * MIB)
        skip_because ("this file system keeps its files in memory");
    assert_int_equal (copy (NULL), DFS_OK);
    assert_in_range (cached_bytes ("live/data.mdb"), 0, before + MIB);
    assert_in_range (cached_bytes ("copy/data.mdb"), 0, 5 * MIB);
}

static void long_copy_can_be_canceled (void **state)
{
    const atomic_int cancel = 1;

    (void)state;
    change (12000);
    assert_int_equal (copy (&cancel), DFS_ECANCELED);
}

static void damaged_page_fails_the_copy (void **state)
{
    static const uint8_t zeros[4096];
    int fd;

    (void)state;
    change (3000);
    mdb_env_get_fd (kv_env (kv), &fd);
    for (uint64_t at = MIB; at < MIB + 64 * KIB; at += sizeof zeros)
        assert_int_equal (io_pwrite (fd, zeros, sizeof zeros, at, NULL), DFS_OK);
    assert_int_equal (copy (NULL), DFS_EDAMAGED);
}

static bool has_secret (void)
{
    size_t len;
    void *data;

    assert_int_equal (io_slurp (path_of ("live/data.mdb"), GIB, &data, &len, NULL), 0);
    const bool found = memmem (data, len, secret, sizeof secret);
    free (data);
    return found;
}

static void reopen (void)
{
    kv_close (&kv);
    kv = kv_open (path_of ("live"), tables, TABLES, GIB, KV_NOSYNC, NULL);
    assert_true (kv && !kv_adopted (kv));
}

/* Stores N secrets among the other keys, or deletes them. */
static void change_secrets (unsigned n, bool deletes)
{
    kv_txn_t *txn = kv_begin (kv, true, NULL);

    for (size_t at = 0; at + sizeof secret <= VALUE_MAX; at += sizeof secret)
        memcpy (value + at, secret, sizeof secret);
    for (uint64_t i = 0; i < n; i++) {
        const size_t len = rng_below (&rng, i % 4 ? 4000 : VALUE_MAX);
        uint8_t key[9] = {0};

        put_be64 (key, i * 7);
        assert_true ((deletes
                          ? kv_del (kv, txn, TABLE_A, key, 9, NULL)
                          : kv_put (kv, txn, TABLE_A, key, 9, value, len, NULL)) >= 0);
    }
    assert_int_equal (kv_commit (kv, &txn, NULL), DFS_OK);
}

/* Commits between the read and the step, so that the step has outdated pages. */
static void wipe (unsigned changes)
{
    dfs_error_t err;
    int rc;

    reopen ();
    assert_int_equal (kv_wipe_begin (kv, &err), DFS_OK);
    do {
        kv_wipe_read (kv);
        change (changes);
    } while ((rc = kv_wipe_step (kv, NULL, &err)) > 0);
    assert_int_equal (rc, DFS_OK);
}

/* The small commits copy the secrets from LMDB's buffers into pages that stay in use,
 * which include those of the free list. */
static void wipe_leaves_no_deleted_record (void **state)
{
    (void)state;
    change (1000);
    for (unsigned round = 0; round < 8; round++) {
        change_secrets (100 + 50 * round, false);
        change (20);
        change_secrets (100 + 50 * round, true);
        change ((unsigned)rng_below (&rng, 3) + 1);
        assert_true (has_secret ());
        wipe (round % 2 ? 30 : 4);
        assert_false (has_secret ());
        reopen ();
        kv_txn_t *txn = kv_begin (kv, false, NULL);
        assert_int_equal (kv_check (txn, NULL), DFS_OK);
        kv_abort (&txn);
        expect_same (kv, kv);
    }
}

/* The second page of each value claims to be a leaf. The claimed numbers rise by one
 * and the true ones by two, so one claim is right. */
static void wipe_spares_values_that_look_like_pages (void **state)
{
    const size_t size = (size_t)sysconf (_SC_PAGESIZE),
                 len = 2 * size - sizeof (db_page_t);
    uint8_t *data = memset (memory_zalloc (len), 'x', len);
    db_page_t *fake = (void *)(data + size - sizeof *fake);
    const uint64_t first = kv_size (kv) / size;
    kv_txn_t *txn = kv_begin (kv, true, NULL);

    (void)state;
    for (uint8_t i = 0; i < 20; i++) {
        *fake = (db_page_t){first + 10 + i, .flags = DB_PAGE_LEAF, .lower = 64,
                            .upper = 128};
        assert_int_equal (kv_put (kv, txn, TABLE_EMPTY, &i, 1, data, len, NULL), 0);
    }
    assert_int_equal (kv_commit (kv, &txn, NULL), DFS_OK);
    wipe (4);
    txn = kv_begin (kv, false, NULL);
    for (uint8_t i = 0; i < 20; i++) {
        const void *found;
        size_t n;

        fake->number = first + 10 + i;
        assert_int_equal (kv_get (kv, txn, TABLE_EMPTY, &i, 1, &found, &n, NULL), 1);
        assert_memory_equal (found, data, len);
    }
    kv_abort (&txn);
    free (data);
}

/* A value that begins with zeros looks like an empty record of the free list. */
static void checksum_covers_a_value_that_looks_like_a_list (void **state)
{
    const uint8_t data[3000] = {[2000] = 1};
    const void *found;
    size_t n;
    kv_txn_t *txn = kv_begin (kv, true, NULL);

    (void)state;
    assert_int_equal (kv_put (kv, txn, TABLE_A, "k", 1, data, sizeof data, NULL), 0);
    assert_int_equal (kv_commit (kv, &txn, NULL), DFS_OK);
    txn = kv_begin (kv, false, NULL);
    assert_int_equal (kv_get (kv, txn, TABLE_A, "k", 1, &found, &n, NULL), 1);
    const size_t at = (size_t)((const uint8_t *)found - kv->map) + 2000;
    assert_int_equal (io_pwrite (kv_fd (kv), "x", 1, at, NULL), DFS_OK);
    assert_int_equal (kv_check (txn, NULL), DFS_EDAMAGED);
    kv_abort (&txn);
}

static uint64_t bad_sector;

static int refuse_bad_sector (enum io_op op, int fd, const char *path,
                              const char *path2, uint64_t offset, uint64_t len,
                              const struct iovec *iov, int iovcnt, void *arg)
{
    (void)path, (void)path2, (void)iov, (void)iovcnt, (void)arg;
    return op == IO_PREAD && fd == kv_fd (kv) && bad_sector - offset < len ? EIO : 0;
}

/* Returns the result of a pass that cannot read the page of the key "k". */
static int wipe_with_bad_sector (bool in_use)
{
    static const io_hook_t hook = {.before = refuse_bad_sector};
    const void *found;
    dfs_error_t err;
    size_t n;
    int rc;
    kv_txn_t *txn = kv_begin (kv, true, NULL);

    memcpy (value + 2000, secret, sizeof secret);
    assert_int_equal (kv_put (kv, txn, TABLE_A, "k", 1, value, 3000, NULL), 0);
    assert_int_equal (kv_commit (kv, &txn, NULL), DFS_OK);
    txn = kv_begin (kv, true, NULL);
    assert_int_equal (kv_get (kv, txn, TABLE_A, "k", 1, &found, &n, NULL), 1);
    bad_sector = (uint64_t)((const uint8_t *)found - kv->map);
    assert_true (in_use || kv_del (kv, txn, TABLE_A, "k", 1, NULL) == 1);
    assert_int_equal (kv_commit (kv, &txn, NULL), DFS_OK);
    reopen ();
    assert_int_equal (kv_wipe_begin (kv, &err), DFS_OK);
    txn = kv_begin (kv, true, NULL);
    assert_int_equal (kv_put (kv, txn, TABLE_EMPTY, "k", 1, "v", 1, NULL), 0);
    assert_int_equal (kv_commit (kv, &txn, NULL), DFS_OK);
    io_set_hook (&hook);
    do
        kv_wipe_read (kv);
    while ((rc = kv_wipe_step (kv, NULL, &err)) > 0);
    io_set_hook (NULL);
    return rc;
}

/* Only damage makes a broker fetch the database again. Any other failure would recur at
 * each start. */
static void wipe_tells_bad_free_pages_from_damage (void **state)
{
    (void)state;
    assert_int_equal (wipe_with_bad_sector (false), DFS_OK);
    assert_false (has_secret ());
    assert_int_equal (wipe_with_bad_sector (true), DFS_EDAMAGED);
    assert_int_equal (kv_damage (kv, NULL), DFS_EDAMAGED);
}

#define TEST(name) cmocka_unit_test_setup_teardown (name, setup, teardown)

int main (void)
{
    const struct CMUnitTest tests[] = {
        TEST (copy_is_complete_and_compact),
        TEST (copy_lacks_deleted_records),
        TEST (copy_is_sequential_and_ignores_later_commits),
        TEST (copy_bypasses_the_page_cache),
        TEST (long_copy_can_be_canceled),
        TEST (damaged_page_fails_the_copy),
        TEST (wipe_leaves_no_deleted_record),
        TEST (wipe_spares_values_that_look_like_pages),
        TEST (wipe_tells_bad_free_pages_from_damage),
        TEST (checksum_covers_a_value_that_looks_like_a_list),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("kv_copy", tests, NULL, NULL);
}
