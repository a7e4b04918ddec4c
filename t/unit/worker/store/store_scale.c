/* SPDX-License-Identifier: MPL-2.0 */
/* Counts what a store reads at a start and during background work. A page of the index
 * counts if it is in the page cache after the test has evicted the file. */
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "common/io.h"
#include "t/lib/skip.h"
#include "t/unit/worker/store/tier_fixture.h"
#include "worker/store/disk/store_private.h"

enum { TINY = 100, MANY = 20000, FEW_PAGES = 60, PAGE_BYTES = 4096 };

static atomic_uint volume_opens, reads, reads_backward;
static atomic_uint_fast64_t last_offset;

static int count_io (enum io_op op, int fd, const char *path, const char *path2,
                     uint64_t offset, uint64_t len, const struct iovec *iov, int n,
                     void *arg)
{
    (void)fd, (void)path2, (void)len, (void)iov, (void)n, (void)arg;
    volume_opens += op == IO_OPEN && strstr (path, ".vol");
    if (op == IO_PREAD) {
        reads++;
        reads_backward += atomic_exchange (&last_offset, offset) > offset;
    }
    return 0;
}

static void reset_counts (void)
{
    volume_opens = reads = reads_backward = 0;
    last_offset = 0;
}

static size_t cached_pages (const storetest_t *t, int disk, bool evict_first)
{
    static unsigned char cached[16384];
    size_t count = 0;
    char path[300];

    snprintf (path, sizeof path, "%s/index/data.mdb", t->dirs[disk]);
    int fd = open (path, O_RDONLY);
    const size_t size = (size_t)lseek (fd, 0, SEEK_END);
    assert_in_range (size / PAGE_BYTES, 10 * FEW_PAGES, sizeof cached);
    if (evict_first)
        posix_fadvise (fd, 0, 0, POSIX_FADV_DONTNEED);
    void *map = mmap (NULL, size, PROT_READ, MAP_SHARED, fd, 0);
    assert_int_equal (mincore (map, size, cached), 0);
    for (size_t i = 0; i < size / PAGE_BYTES; i++)
        count += cached[i] & 1;
    munmap (map, size);
    close (fd);
    return count;
}

static void close_cold (storetest_t *t)
{
    storetest_close (t);
    for (size_t i = 0; i < t->config.n_dirs; i++)
        if (cached_pages (t, (int)i, true) > 0) {
            storetest_end (t);
            skip_because ("the file system keeps its files in memory");
        }
}

static void reopen_cold (storetest_t *t)
{
    close_cold (t);
    reset_counts ();
    storetest_open (t);
}

static void put_many (storetest_t *t, uint64_t first)
{
    t->more = true;
    for (uint64_t seed = first; seed < first + MANY; seed++) {
        assert_true (storetest_put (t, seed, TINY, 1) >= 0);
        if (seed % 500 == 0)
            storetest_wait_all (t);
    }
    storetest_wait_all (t);
    t->more = false;
}

static store_scrub_t scrub_of (storetest_t *t)
{
    store_scrub_t scrub;

    store_scrub_state (t->store, &scrub);
    return scrub;
}

/* Scrubs the volumes that have never been verified. */
static int scrub_new (storetest_t *t, uint64_t budget)
{
    return store_scrub (t->store, budget, 1, &(dfs_error_t){0});
}

static void a_start_with_nothing_to_scrub_reads_almost_nothing (void **state)
{
    storetest_t t;

    (void)state;
    storetest_init (&t, 1);
    t.config.volume_size = 128 * KIB;
    storetest_open (&t);
    put_many (&t, 1);
    assert_int_equal (scrub_new (&t, UINT64_MAX), 1);
    assert_true (t.store->disks[0]->n_volumes > 20);
    t.config.scrub_rate = GIB;
    reopen_cold (&t);
    while (scrub_of (&t).rounds == 0)
        usleep (10000);
    assert_int_equal (scrub_of (&t).chunks, 0);
    assert_in_range (cached_pages (&t, 0, false), 1, FEW_PAGES);
    assert_in_range (volume_opens, 1, 2);
    assert_int_equal (storetest_check (&t, 1, TINY), 0);
    assert_true (info_of (&t, 1, TINY).verified_at > 0);
    storetest_end (&t);
}

static uint64_t live_count (disk_t *disk, uint32_t volume)
{
    pthread_mutex_lock (&disk->lock);
    const volume_t *vol = volume_find (disk, volume);
    const uint64_t count = vol ? vol->live_count : 0;
    pthread_mutex_unlock (&disk->lock);
    return count;
}

/* The keeper writes no checkpoint during its own step, so all chunks that a step moves
 * have their entries in memory. */
static void a_step_of_compaction_moves_few_chunks (void **state)
{
    const uint64_t all = 4 * MANY;
    storetest_t t;

    (void)state;
    storetest_init (&t, 1);
    t.config.compact_rate = 1;
    t.config.volume_size = 14 * MIB;
    storetest_open (&t);
    for (uint64_t first = 1; first < all; first += MANY)
        put_many (&t, first);
    disk_t *disk = t.store->disks[0];
    const uint32_t volume = disk->volumes[0]->number;
    assert_in_range (live_count (disk, volume), 2 * MANY, all - 1);
    assert_int_equal (disk_checkpoint (disk, &(dfs_error_t){0}), DFS_OK);
    for (uint64_t left = live_count (disk, volume), now; left > 0; left = now) {
        assert_int_equal (
            disk_compact (disk, UINT64_MAX, 101, volume + 1, &(dfs_error_t){0}), 1);
        now = live_count (disk, volume);
        assert_in_range (left - now, 1, 32768);
    }
    assert_int_equal (storetest_check (&t, 1, TINY), 0);
    assert_int_equal (storetest_check (&t, all, TINY), 0);
    storetest_end (&t);
}

static void the_scrub_reads_forward_and_resumes (void **state)
{
    storetest_t t;

    (void)state;
    storetest_init (&t, 1);
    storetest_open (&t);
    put_many (&t, 1);
    assert_int_equal (scrub_new (&t, MIB), 0);
    const uint64_t before = scrub_of (&t).chunks;
    assert_in_range (before, 1, MANY / 2);
    assert_true (info_of (&t, 1, TINY).verified_at > 0);
    assert_int_equal (info_of (&t, MANY, TINY).verified_at, 0);
    reopen_cold (&t);
    reset_counts ();
    assert_int_equal (scrub_new (&t, UINT64_MAX), 1);
    assert_int_equal (scrub_of (&t).chunks, MANY - before);
    assert_int_equal (reads_backward, 0);
    assert_in_range (cached_pages (&t, 0, false), 1, FEW_PAGES);
    /* A new replica costs the header and the content of its batch. */
    put_range (&t, MANY + 1, MANY + 1, TINY);
    reset_counts ();
    assert_int_equal (scrub_new (&t, UINT64_MAX), 1);
    assert_int_equal (scrub_of (&t).chunks, MANY - before + 1);
    assert_int_equal (reads, 2);
    storetest_end (&t);
}

/* Only the index still knows of the chunk, whose batch the damage has made unreadable.
 */
static void the_scrub_finds_the_replicas_of_an_unreadable_batch (void **state)
{
    static const uint8_t zeros[PAGE_BYTES];
    storetest_t t;
    char path[300];

    (void)state;
    storetest_init (&t, 1);
    storetest_open (&t);
    put_range (&t, 1, 3, TINY);
    snprintf (path, sizeof path, "%s/volumes/00000001.vol", t.dirs[0]);
    int fd = open (path, O_WRONLY);
    assert_int_equal (io_pwrite (fd, zeros, sizeof zeros, 2 * sizeof zeros, NULL), 0);
    close (fd);
    assert_int_equal (scrub_new (&t, UINT64_MAX), 1);
    assert_int_equal (scrub_of (&t).damaged, 1);
    storetest_wait_changes (&t, DAMAGED, 1);
    assert_int_equal (storetest_check (&t, 2, TINY), DFS_EDAMAGED);
    assert_true (info_of (&t, 3, TINY).verified_at > 0);
    storetest_end (&t);
}

static void the_mover_reads_only_what_has_changed (void **state)
{
    storetest_t t;

    (void)state;
    prepare (&t, 1);
    storetest_open (&t);
    put_many (&t, 1);
    resize_ssd (&t, 64 * MIB);
    put_many (&t, 1 + MANY);
    assert_int_equal (settle (&t), 0);
    assert_int_equal (settle (&t), 0);
    read_daily (&t, key_of (7, TINY), 3);
    reopen_cold (&t);
    assert_int_equal (settle (&t), 0);
    assert_int_equal (holders (&t, 7, TINY), ON_SSD);
    assert_in_range (cached_pages (&t, HDD, false), 1, 2 * FEW_PAGES);
    assert_in_range (cached_pages (&t, SSD, false), 1, 2 * FEW_PAGES);
    storetest_end (&t);
}

/* The SSD has more replicas than one sample. Only every 100th of them is large. */
static void a_large_ssd_is_sampled (void **state)
{
    enum { REPLICAS = 8 * MANY, EVERY = 100 };
    store_disk_t disks[2];
    storetest_t t;

    (void)state;
    if (!getenv ("DFS_LONG"))
        skip_because ("these run only in make check-long");
    prepare (&t, GIB);
    storetest_open (&t);
    for (uint64_t first = 1; first < REPLICAS; first += MANY)
        put_many (&t, first);
    put_range (&t, 1, REPLICAS / EVERY, LARGE);
    resize_ssd (&t, 230 * MIB);
    assert_int_equal (settle (&t), 0);
    store_disks (t.store, disks, 2);
    assert_in_range (disks[HDD].chunks, 100, 300);
    assert_int_equal (disks[SSD].moved_down, disks[HDD].chunks * LARGE);
    storetest_end (&t);
}

static void listing_the_quarantine_reads_only_its_replicas (void **state)
{
    char *text = NULL;
    size_t len, lines = 0;
    storetest_t t;

    (void)state;
    storetest_init (&t, 1);
    storetest_open (&t);
    put_many (&t, 1);
    for (uint64_t seed = 1; seed <= 3; seed++)
        storetest_drop (&t, seed, TINY);
    close_cold (&t);
    FILE *out = open_memstream (&text, &len);
    assert_int_equal (store_quarantine (t.dirs[0], NULL, out, &(dfs_error_t){0}), 0);
    fclose (out);
    for (size_t i = 0; i < len; i++)
        lines += text[i] == '\n';
    assert_int_equal (lines, 3);
    assert_in_range (cached_pages (&t, 0, false), 1, FEW_PAGES);
    free (text);
    storetest_end (&t);
}

static atomic_uint opening;

/* Returns only after both disks have begun to open. */
static int wait_for_both (enum io_op op, int fd, const char *path, const char *path2,
                          uint64_t offset, uint64_t len, const struct iovec *iov, int n,
                          void *arg)
{
    (void)fd, (void)path, (void)path2, (void)offset, (void)len, (void)iov, (void)n,
        (void)arg;
    opening += op == IO_MKDIR;
    while (op == IO_MKDIR && opening < 2)
        usleep (1000);
    return 0;
}

static void disks_open_in_parallel (void **state)
{
    static const io_hook_t hook = {.before = wait_for_both};
    storetest_t t;

    (void)state;
    storetest_init (&t, 2);
    io_set_hook (&hook);
    storetest_open (&t);
    assert_true (opening >= 2);
    storetest_end (&t);
}

int main (void)
{
    static const io_hook_t hook = {.before = count_io};
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (a_start_with_nothing_to_scrub_reads_almost_nothing),
        cmocka_unit_test (a_step_of_compaction_moves_few_chunks),
        cmocka_unit_test (the_scrub_reads_forward_and_resumes),
        cmocka_unit_test (the_scrub_finds_the_replicas_of_an_unreadable_batch),
        cmocka_unit_test (the_mover_reads_only_what_has_changed),
        cmocka_unit_test (a_large_ssd_is_sampled),
        cmocka_unit_test (listing_the_quarantine_reads_only_its_replicas),
        cmocka_unit_test (
            disks_open_in_parallel), /* last, because it replaces the hook */
    };
    storetest_quiet ();
    io_set_hook (&hook);
    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("store_scale", tests, NULL, NULL);
}
