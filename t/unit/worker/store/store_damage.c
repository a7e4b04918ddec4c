/* SPDX-License-Identifier: MPL-2.0 */
/* What happens to a store whose files were changed behind its back, whose process was
 * killed. DFS_LONG=1 runs many more rounds. */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <stdint.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#include <cmocka.h>

#include "common/io.h"
#include "common/kv.h"
#include "common/rng.h"
#include "msgs/node.h"
#include "t/lib/seeds.h"
#include "t/lib/storetest.h"
#include "worker/store/index/entry.h"

#define KIB 1024
#define MIB (1024 * 1024)
enum { STORED = 1, GONE = 2, DAMAGED = 3, RENEWED = 4 };

static uint64_t rounds (uint64_t few, uint64_t many)
{
    return getenv ("DFS_LONG") ? many : few;
}

static size_t size_of (uint64_t i)
{
    return i % 5 == 0 ? 80 * KIB : 500 + 37 * i;
}

static void flip_in (const char *path, uint64_t from, rng_t *rng)
{
    int fd = open (path, O_RDWR);
    assert_true (fd >= 0);
    off_t size = lseek (fd, 0, SEEK_END);
    off_t at = (off_t)(from + rng_below (rng, (uint64_t)size - from));
    uint8_t b;
    assert_int_equal (pread (fd, &b, 1, at), 1);
    b ^= (uint8_t)(1 << rng_below (rng, 8));
    assert_int_equal (pwrite (fd, &b, 1, at), 1);
    close (fd);
}

enum { N = 60 };

/* Every chunk is whole, or is known to be bad or away; and when any is not whole, the
 * brokers hear of it: by a change or by a new incarnation. */
static void check_damage (storetest_t *t, uint64_t incarnation, size_t told,
                          size_t *hurt)
{
    dfs_error_t err;
    assert_true (store_scrub (t->store, UINT64_MAX, UINT64_MAX, &err) >= 0);
    size_t bad = 0;
    for (uint64_t i = 0; i < N; i++) {
        int rc = storetest_check (t, i, size_of (i));
        if (rc != DFS_OK)
            assert_true (rc == DFS_EDAMAGED || rc == DFS_ENOENT);
        bad += rc != DFS_OK;
    }
    store_disk_t disk;
    store_disks (t->store, &disk, 1);
    if (bad && disk.incarnation == incarnation)
        storetest_wait_changes (t, DAMAGED, told + bad);
    *hurt += bad;
}

static void flipped_bits_in_volumes_are_found (void **state)
{
    (void)state;
    rng_t rng;
    rng_seed (&rng, seeds_single (11));
    size_t hurt = 0;
    for (uint64_t r = 0; r < rounds (12, 500); r++) {
        storetest_t t;
        storetest_init (&t, 1);
        storetest_open (&t);
        for (uint64_t i = 0; i < N; i++)
            storetest_put (&t, i, size_of (i), 1);
        storetest_wait_all (&t);
        store_disk_t disk;
        store_disks (t.store, &disk, 1);
        storetest_close (&t);
        char path[512];
        snprintf (path, sizeof path, "%s/volumes/00000001.vol", t.dirs[0]);
        for (int i = 0; i < 3; i++)
            flip_in (path, 0, &rng);
        if (r % 2) { /* without the index, too */
            snprintf (path, sizeof path, "%s/index/data.mdb", t.dirs[0]);
            unlink (path);
        }
        storetest_open (&t);
        check_damage (&t, disk.incarnation, 0, &hurt);
        /* Sent again, everything is whole. */
        for (uint64_t i = 0; i < N; i++)
            storetest_put (&t, i, size_of (i), 2);
        storetest_wait_all (&t);
        for (uint64_t i = 0; i < N; i++)
            assert_int_equal (storetest_check (&t, i, size_of (i)), 0);
        storetest_end (&t);
    }
    if (seeds_are_default ())
        assert_true (hurt >= rounds (12, 500));
}

enum index_part { IN_VALUE, IN_KEY, IN_BRANCH };

/* Returns true if the key at offset AT of the index MAP is in an LMDB branch page. */
static bool is_in_branch (const uint8_t *map, off_t at)
{
    return map[at - at % sysconf (_SC_PAGESIZE) + 10] == 1; /* the page's flags */
}

/* Damages PART of each index entry of chunk VICTIM. Returns the number of places. */
static size_t damage_entry (storetest_t *t, uint64_t victim, enum index_part part,
                            rng_t *rng)
{
    static uint8_t map[4 * MIB];
    char path[512];
    copykey_t key;
    uint8_t packed[COPYKEY_LEN], highest[COPYKEY_LEN];
    entry_t entry;
    size_t hits = 0;

    snprintf (path, sizeof path, "%s/index/data.mdb", t->dirs[0]);
    int fd = open (path, O_RDWR);
    ssize_t len = pread (fd, map, sizeof map - ENTRY_PACKED, 0);
    assert_true (len > 0);
    free (storetest_chunk (victim, size_of (victim), &key, NULL));
    copykey_pack (&key, packed);
    memset (highest, 0xff, sizeof highest);
    for (off_t at = 0; at + COPYKEY_LEN <= len; at++) {
        const uint8_t *value = map + at + COPYKEY_LEN;

        if (memcmp (map + at, packed, sizeof packed) != 0)
            continue;
        if (part == IN_BRANCH && is_in_branch (map, at)) {
            assert_int_equal (pwrite (fd, highest, COPYKEY_LEN, at), COPYKEY_LEN);
            hits++;
        }
        if (part == IN_BRANCH || entry_unpack (value, ENTRY_PACKED, packed, &entry) < 0)
            continue;
        off_t in = part == IN_KEY ? (off_t)rng_below (rng, COPYKEY_LEN)
                                  : COPYKEY_LEN + (off_t)rng_below (rng, ENTRY_PACKED);
        uint8_t b = (uint8_t)(map[at + in] ^ 16);
        assert_int_equal (pwrite (fd, &b, 1, at + in), 1);
        hits++;
    }
    close (fd);
    return hits;
}

/* Stores N chunks, and damages PART of the index entry of one of them while the store
 * is closed. Returns the number of that chunk. */
static uint64_t open_with_damaged_index (storetest_t *t, enum index_part part,
                                         rng_t *rng)
{
    uint64_t victim = part == IN_BRANCH ? 0 : rng_below (rng, N);

    storetest_init (t, 1);
    storetest_open (t);
    for (uint64_t i = 0; i < N; i++)
        storetest_put (t, i, size_of (i), 1);
    storetest_wait_all (t);
    storetest_close (t);
    while (damage_entry (t, victim, part, rng) == 0)
        assert_true (part == IN_BRANCH && ++victim < N); /* few keys are in a branch */
    storetest_open (t);
    return victim;
}

static void expect_all_after_restart (storetest_t *t)
{
    storetest_close (t);
    storetest_open (t);
    for (uint64_t i = 0; i < N; i++)
        assert_int_equal (storetest_check (t, i, size_of (i)), 0);
    storetest_end (t);
}

/* Values of the index carry a CRC; a bad one is never taken for a place, and the next
 * start makes the index anew. */
static void flipped_bits_in_the_index_are_found (void **state)
{
    (void)state;
    rng_t rng;
    rng_seed (&rng, seeds_single (12));
    for (uint64_t r = 0; r < rounds (6, 200); r++) {
        storetest_t t;
        uint64_t victim = open_with_damaged_index (&t, IN_VALUE, &rng);
        int rc = storetest_check (&t, victim, size_of (victim));
        assert_true (rc == DFS_OK || rc == DFS_EUNAVAIL);
        expect_all_after_restart (&t);
    }
}

/* A read cannot tell a damaged key from an absent chunk, so the scrubber must. */
static void the_scrubber_finds_damaged_index_keys (void **state)
{
    (void)state;
    rng_t rng;
    rng_seed (&rng, seeds_single (13));
    for (uint64_t r = 0; r < rounds (6, 200); r++) {
        storetest_t t;
        store_disk_t disk;
        dfs_error_t err;
        open_with_damaged_index (&t, r == 0 ? IN_BRANCH : IN_KEY, &rng);
        assert_int_equal (store_scrub (t.store, UINT64_MAX, UINT64_MAX, &err),
                          DFS_EDAMAGED);
        store_disks (t.store, &disk, 1);
        assert_non_null (strstr (disk.trouble, "the index is damaged"));
        expect_all_after_restart (&t);
    }
}

static void a_torn_tail_is_cut_and_the_rest_kept (void **state)
{
    (void)state;
    storetest_t t;
    storetest_init (&t, 1);
    storetest_open (&t);
    for (uint64_t i = 0; i < 20; i++)
        assert_int_equal (storetest_put_wait (&t, i, 9000, 1), 0);
    storetest_close (&t);
    char path[512];
    char index[512];
    snprintf (path, sizeof path, "%s/volumes/00000001.vol", t.dirs[0]);
    snprintf (index, sizeof index, "%s/index/data.mdb", t.dirs[0]);
    struct stat st;
    assert_int_equal (stat (path, &st), 0);
    assert_int_equal (truncate (path, st.st_size - 5000), 0);
    unlink (index);
    storetest_open (&t);
    for (uint64_t i = 0; i < 19; i++)
        assert_int_equal (storetest_check (&t, i, 9000), 0);
    assert_int_equal (storetest_check (&t, 19, 9000), DFS_ENOENT);
    store_disk_t disk;
    store_disks (t.store, &disk, 1);
    assert_int_equal (disk.last_seq, 19);
    assert_int_equal (storetest_put_wait (&t, 19, 9000, 1), 0);
    storetest_close (&t);
    storetest_open (&t);
    assert_int_equal (storetest_check (&t, 19, 9000), 0);
    storetest_end (&t);
}

/* A child writes and tells which chunks were acknowledged; it is killed at a random
 * moment; the parent opens the store and looks. */
static void child (storetest_t *t, int fd, uint64_t from)
{
    storetest_open (t);
    for (uint64_t i = from;; i++) {
        int64_t cookies[8];
        for (uint64_t j = 0; j < 8; j++)
            cookies[j] = storetest_put (t, 8 * i + j, size_of ((8 * i + j) % N), 1);
        for (uint64_t j = 0; j < 8; j++) {
            uint64_t seed = 8 * i + j;
            if (storetest_wait (t, cookies[j]) == 0 &&
                write (fd, &seed, sizeof seed) != sizeof seed)
                _exit (1);
        }
        dfs_error_t err;
        copykey_t key;
        free (storetest_chunk (8 * i + 3, size_of ((8 * i + 3) % N), &key, NULL));
        uint64_t mark = 1ULL << 63 | (8 * i + 3);
        if (write (fd, &mark, sizeof mark) != sizeof mark)
            _exit (1);
        store_drop (t->store, &key, 9, &err);
        if (i % 16 == 9) {
            store_reclaim (t->store, UINT64_MAX, &err);
            store_compact (t->store, 70, &err);
        }
    }
}

static void kills_lose_nothing (void **state)
{
    (void)state;
    rng_t rng;
    rng_seed (&rng, seeds_single (14));
    storetest_t t;
    storetest_init (&t, 1);
    t.config.volume_size = MIB;
    enum { MAX = 1 << 20 };
    uint8_t *acked = calloc (MAX, 1);
    uint64_t top = 0;
    uint64_t kills = rounds (6, 200);
    for (uint64_t r = 0; r < kills; r++) {
        int fds[2];
        assert_int_equal (pipe (fds), 0);
        pid_t pid = fork ();
        if (pid == 0) {
            close (fds[0]);
            child (&t, fds[1], top / 8 + 1);
            _exit (0);
        }
        close (fds[1]);
        /* Now and then it has stored something for sure, however busy the machine is.
         */
        uint64_t seed;
        bool told = r % 2 == 0 && read (fds[0], &seed, sizeof seed) == sizeof seed;
        struct timespec ts = {.tv_nsec = (long)(5000000 + rng_below (&rng, 60000000))};
        nanosleep (&ts, NULL);
        kill (pid, SIGKILL);
        while (told || read (fds[0], &seed, sizeof seed) == sizeof seed) {
            bool dropped = seed >> 63;
            told = false;
            seed &= MAX - 1;
            acked[seed] = dropped ? 2 : 1;
            top = seed > top ? seed : top;
        }
        close (fds[0]);
        assert_int_equal (waitpid (pid, NULL, 0), pid);
        storetest_open (&t);
        /* All of the newest, a sample of the old. */
        for (uint64_t i = 0; i <= top; i++)
            if (acked[i] == 1 && (i + 400 > top || i % 17 == r % 17))
                assert_int_equal (storetest_check (&t, i, size_of (i % N)), 0);
        storetest_close (&t);
    }
    print_message ("# %llu kills, %llu chunks\n", (unsigned long long)kills,
                   (unsigned long long)top);
    assert_true (top > 0);
    free (acked);
    storetest_end (&t);
}

/* A volume that is gone is not passed over: its chunks are reported, and the disk says
 * so to a person. */
static void a_volume_that_is_gone_is_told (void **state)
{
    (void)state;
    storetest_t t;
    store_disk_t disk;
    char path[512];
    storetest_init (&t, 1);
    t.config.volume_size = 3 * MIB;
    storetest_open (&t);
    for (uint64_t i = 0; i < 9; i++)
        assert_int_equal (storetest_put_wait (&t, i, MIB, 1), 0);
    unsigned last = 1;
    for (;; last++) {
        snprintf (path, sizeof path, "%s/volumes/%08x.vol", t.dirs[0], last + 1);
        if (access (path, F_OK) < 0)
            break;
    }
    assert_true (last > 2);
    for (size_t i = 0; i < 2; i++) {
        storetest_close (&t);
        snprintf (path, sizeof path, "%s/volumes/%08x.vol", t.dirs[0], i ? last : 1);
        assert_int_equal (unlink (path), 0);
        snprintf (path, sizeof path, "%s/last-damage", t.dirs[0]);
        assert_int_equal (unlink (path), i ? 0 : -1);
        storetest_open (&t);
        for (int tries = 0; store_disks (t.store, &disk, 1) && !disk.damaged_at; tries++) {
            assert_true (tries < 6000);
            usleep (10000);
        }
        assert_int_equal (disk.condition, CONDITION_OK);
    }
    storetest_end (&t);
}

/* --- bad sectors --- */

static uint64_t bad_page; /* of the first volume */

static int cannot_be_read (enum io_op op, int fd, const char *path, const char *path2,
                           uint64_t offset, uint64_t len, const struct iovec *iov,
                           int n, void *arg)
{
    (void)path, (void)path2, (void)iov, (void)n, (void)arg;
    if (op != IO_PREAD || offset >= bad_page + 4096 || offset + len <= bad_page)
        return 0;
    char link[64], name[PATH_MAX] = "";
    snprintf (link, sizeof link, "/proc/self/fd/%d", fd);
    return readlink (link, name, sizeof name - 1) > 0 && strstr (name, "/00000001.vol")
               ? EIO
               : 0;
}

/* At the most one chunk is not there, and the disk takes more. */
static void expect_the_others (storetest_t *t, uint64_t step)
{
    size_t good = 0;
    for (uint64_t i = 0; i < N; i += step)
        good += storetest_check (t, i, size_of (i)) == 0;
    assert_true (good + 1 >= N / step);
    store_disk_t disk;
    store_disks (t->store, &disk, 1);
    assert_int_equal (disk.condition, CONDITION_OK);
}

/* A disk has thousands of millions of them. One that is bad may be any: also the head
 * of a volume, of a batch, of a large chunk. */
static void a_bad_sector_takes_only_its_own (void **state)
{
    (void)state;
    static const io_hook_t hook = {.before = cannot_be_read};
    for (uint64_t r = 0; r < rounds (24, 600); r++) {
        storetest_t t;
        storetest_init (&t, 1);
        storetest_open (&t);
        for (uint64_t i = 0; i < N; i++)
            assert_int_equal (storetest_put_wait (&t, i, size_of (i), 1), 0);
        storetest_close (&t);
        char path[512];
        struct stat st;
        snprintf (path, sizeof path, "%s/volumes/00000001.vol", t.dirs[0]);
        assert_int_equal (stat (path, &st), 0);
        uint64_t pages = (uint64_t)st.st_size / 4096;
        bad_page = (r / 2 < 6 ? r / 2 : r * 7919 % pages) * 4096;
        snprintf (path, sizeof path, "%s/index/data.mdb", t.dirs[0]);
        if (r % 2)
            assert_int_equal (unlink (path), 0);
        io_set_hook (&hook);
        storetest_open (&t);
        expect_the_others (&t, 1);
        dfs_error_t err;
        copykey_t key;
        for (uint64_t i = 0; i < N; i++) {
            free (storetest_chunk (i, size_of (i), &key, NULL));
            if (i % 3) /* but for the one that is damaged */
                store_drop (t.store, &key, 9, &err);
        }
        assert_int_equal (store_reclaim (t.store, UINT64_MAX, &err), 0);
        int rc = store_compact (t.store, 90, &err);
        if (rc == DFS_EIO) /* it met the chunk, which is known for damaged now */
            rc = store_compact (t.store, 90, &err);
        assert_int_equal (rc, 0);
        expect_the_others (&t, 3);
        storetest_close (&t);
        io_set_hook (NULL);
        storetest_end (&t);
    }
}

/* --- faults that only one check can find --- */

/* The read skips the CRCs, so only its length shows that the volume was truncated. */
static void a_short_read_is_an_error (void **state)
{
    static uint8_t data[128 * KIB];
    storetest_t t;
    copykey_t key;
    dfs_error_t err;
    char path[512];

    (void)state;
    storetest_init (&t, 1);
    storetest_open (&t);
    assert_int_equal (storetest_put_wait (&t, 1, sizeof data, 1), 0);
    free (storetest_chunk (1, sizeof data, &key, NULL));
    store_chunk_t *chunk = store_open_chunk (t.store, &key, &err);
    assert_non_null (chunk);
    snprintf (path, sizeof path, "%s/volumes/00000001.vol", t.dirs[0]);
    assert_int_equal (truncate (path, 64 * KIB), 0);
    int rc = store_read (chunk, 0, data, sizeof data, NULL, false, &err);
    store_close_chunk (&chunk);
    /* The background check may have taken the disk out of use first. */
    assert_true (rc == DFS_EDAMAGED || rc == DFS_EUNAVAIL);
    storetest_end (&t);
}

static void wrong_content_with_correct_crcs_is_found (void **state)
{
    store_new_t what = {.true_len = 3000, .stored_len = 3000, .birth = 1};
    storetest_t t;
    uint32_t *crcs;
    dfs_error_t err;

    (void)state;
    storetest_init (&t, 1);
    storetest_open (&t);
    void *data = storetest_chunk (1, what.true_len, &what.key, &crcs);
    what.key.digest[0] ^= 1;
    const int64_t cookie = storetest_cookie (&t);
    int rc;
    do /* a busy machine can make the disk seem to hang */
        rc = store_put (t.store, &what, data, crcs, (uint64_t)cookie, &err);
    while (rc == DFS_ETIMEOUT);
    free (data);
    free (crcs);
    assert_int_equal (rc, DFS_OK);
    assert_int_equal (storetest_wait (&t, cookie), DFS_OK);
    assert_int_equal (store_verify (t.store, &what.key, NULL, &err), DFS_EDAMAGED);
    storetest_wait_changes (&t, DAMAGED, 1);
    storetest_end (&t);
}

/* Opens the store, stores three chunks from the seed FIRST on, and closes it. */
static void store_three (storetest_t *t, uint64_t first)
{
    storetest_open (t);
    for (uint64_t i = first; i < first + 3; i++)
        assert_int_equal (storetest_put_wait (t, i, 3000, 1), 0);
    storetest_close (t);
}

/* Both disks have the same layout, so every position in the index is plausible. */
static void the_index_of_another_disk_is_rebuilt (void **state)
{
    storetest_t t;
    char index[512], saved[512];

    (void)state;
    storetest_init (&t, 1);
    snprintf (index, sizeof index, "%s/index", t.dirs[0]);
    snprintf (saved, sizeof saved, "%s/saved", t.root);
    store_three (&t, 0);
    assert_int_equal (rename (index, saved), 0);
    assert_int_equal (store_format (t.dirs[0], t.config.cluster_id, "w1", true, NULL),
                      0);
    store_three (&t, 3);
    storetest_remove_tree (index);
    assert_int_equal (rename (saved, index), 0);
    storetest_open (&t);
    for (uint64_t i = 0; i < 6; i++)
        assert_int_equal (storetest_check (&t, i, 3000), i < 3 ? DFS_ENOENT : DFS_OK);
    storetest_end (&t);
}

/* The page of the record has a correct checksum. A broker would enter the wrong birth
 * in its location table. */
static void a_damaged_change_record_is_not_reported (void **state)
{
    static const char *const tables[] = {"changes"};
    static const uint8_t second[8] = {[7] = 2};
    storetest_t t;
    store_change_t changes[3];
    dfs_error_t err;
    char path[512];
    uint8_t record[128];
    const void *value;
    size_t len;

    (void)state;
    storetest_init (&t, 1);
    store_three (&t, 0);
    snprintf (path, sizeof path, "%s/index", t.dirs[0]);
    kv_t *kv = kv_open (path, tables, 1, 64 * MIB, 0, &err);
    assert_non_null (kv);
    kv_txn_t *txn = kv_begin (kv, true, &err);
    assert_int_equal (kv_get (kv, txn, 0, second, sizeof second, &value, &len, &err),
                      1);
    assert_in_range (len, 2 + COPYKEY_LEN, sizeof record);
    memcpy (record, value, len);
    record[1 + COPYKEY_LEN] ^= 2;
    assert_int_equal (kv_put (kv, txn, 0, second, sizeof second, record, len, &err), 0);
    assert_int_equal (kv_commit (kv, &txn, &err), 0);
    kv_close (&kv);
    storetest_open (&t);
    const int n = store_changes (t.store, 0, 1, changes, 3, &err);
    for (int i = 0; i < n; i++) /* a rebuild may already have replaced the record */
        assert_int_equal (changes[i].birth, 1);
    storetest_end (&t);
}

/* The disk returns an index from before a compaction. The records that the index lacks
 * were in a volume that no longer exists. */
static void an_index_from_before_a_compaction_is_rebuilt (void **state)
{
    enum { CHUNKS = 40, SIZE = 60 * KIB };
    storetest_t t;
    dfs_error_t err;
    char index[512], volume[512];
    void *old;
    size_t len;

    (void)state;
    storetest_init (&t, 1);
    t.config.volume_size = MIB;
    snprintf (index, sizeof index, "%s/index/data.mdb", t.dirs[0]);
    snprintf (volume, sizeof volume, "%s/volumes/00000002.vol", t.dirs[0]);
    store_three (&t, CHUNKS);
    assert_int_equal (io_slurp (index, 64 * MIB, &old, &len, &err), 0);
    storetest_open (&t);
    uint64_t first = 0; /* the first chunk in the second volume */
    for (uint64_t i = 0; i < CHUNKS; i++) {
        assert_int_equal (storetest_put_wait (&t, i, SIZE, 1), 0);
        if (!first && access (volume, F_OK) == 0)
            first = i;
    }
    for (uint64_t i = first + 3; i < CHUNKS; i++)
        storetest_drop (&t, i, SIZE);
    assert_int_equal (store_reclaim (t.store, UINT64_MAX, &err), 0);
    assert_int_equal (store_compact (t.store, 50, &err), 0);
    storetest_close (&t);
    assert_int_equal (access (volume, F_OK), -1);
    assert_int_equal (io_replace (index, old, len, 0600, &err), 0);
    free (old);
    storetest_open (&t);
    for (uint64_t i = 0; i < first + 3; i++)
        assert_int_equal (storetest_check (&t, i, SIZE), 0);
    storetest_end (&t);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (kills_lose_nothing), /* first: it forks */
        cmocka_unit_test (flipped_bits_in_volumes_are_found),
        cmocka_unit_test (flipped_bits_in_the_index_are_found),
        cmocka_unit_test (the_scrubber_finds_damaged_index_keys),
        cmocka_unit_test (a_torn_tail_is_cut_and_the_rest_kept),
        cmocka_unit_test (a_volume_that_is_gone_is_told),
        cmocka_unit_test (a_bad_sector_takes_only_its_own),
        cmocka_unit_test (a_short_read_is_an_error),
        cmocka_unit_test (wrong_content_with_correct_crcs_is_found),
        cmocka_unit_test (the_index_of_another_disk_is_rebuilt),
        cmocka_unit_test (a_damaged_change_record_is_not_reported),
        cmocka_unit_test (an_index_from_before_a_compaction_is_rebuilt),
    };
    storetest_quiet ();
    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("store_damage", tests, NULL, NULL);
}
