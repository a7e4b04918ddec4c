/* SPDX-License-Identifier: MPL-2.0 */
/* A seeded search that applies one fault to one file of a running or closed store. The
 * files come from a listing. The disk must return to service, list only replicas that
 * it has, report each loss, and keep all that it acknowledges afterwards. */
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "common/memory.h"
#include "common/rng.h"
#include "common/units.h"
#include "msgs/node.h"
#include "t/lib/seeds.h"
#include "t/lib/storetest.h"
#include "worker/store/disk/store_private.h"

enum { CHUNKS = 24, EXTRA = 3, PAGE = 4096, STORED = 1 };
enum fault { FLIP, ZERO, LOST_WRITE, TRUNCATE, DELETE, OLDER, RENAMED, ERRORS, FAULTS };

typedef struct file {
    char *path;
    uint8_t *data;
    size_t len;
} file_t;

static atomic_bool planted, failing, unreadable;

/* NOLINTBEGIN(*-reserved-identifier) */
__typeof__ (volume_check) __real_volume_check, __wrap_volume_check;

int __wrap_volume_check (disk_t *self, volume_t *vol, bool thorough, dfs_error_t *err)
{
    return planted ? DFS_OK : __real_volume_check (self, vol, thorough, err);
}
/* NOLINTEND(*-reserved-identifier) */

static int fail_io (enum io_op op, int fd, const char *path, const char *path2,
                    uint64_t offset, uint64_t len, const struct iovec *iov, int n,
                    void *arg)
{
    struct stat st;

    (void)path, (void)path2, (void)offset, (void)len, (void)iov, (void)n;
    (void)arg;
    if (unreadable && op == IO_PREAD && fstat (fd, &st) == 0 && st.st_size > PAGE)
        return EIO; /* the label is smaller, and stays readable */
    return failing && (op == IO_FDATASYNC || op == IO_FSYNC) ? EIO : 0;
}

static size_t size_of (uint64_t chunk)
{
    return chunk % 3 ? 3000 + chunk : 70000;
}

static void put_range (storetest_t *t, uint64_t from, uint64_t to)
{
    for (; from < to; from++)
        assert_int_equal (storetest_put_wait (t, from, size_of (from), 1), 0);
}

static file_t read_file (const char *path)
{
    file_t file = {.path = memory_strdup (path)};

    assert_int_equal (io_slurp (path, GIB, (void **)&file.data, &file.len, NULL), 0);
    return file;
}

/* The label is the identity of the disk, which is not repaired. */
static file_t draw_file (const storetest_t *t, rng_t *rng)
{
    char *pattern = memory_printf ("%s/{*,*/*,volumes/*,volumes/*}", t->dirs[0]);
    const char *path;
    glob_t found;

    assert_int_equal (glob (pattern, GLOB_BRACE | GLOB_MARK, NULL, &found), 0);
    do
        path = found.gl_pathv[rng_below (rng, found.gl_pathc)];
    while (path[strlen (path) - 1] == '/' || strstr (path, "dfs-mark"));
    const file_t file = read_file (path);
    globfree (&found);
    free (pattern);
    return file;
}

static void damage (const file_t *old, enum fault fault, rng_t *rng)
{
    uint8_t page[PAGE] = {0};
    uint64_t size;

    if (fault == DELETE || fault == RENAMED)
        assert_int_equal (unlink (old->path), 0);
    if (fault == DELETE)
        return;
    const int fd = io_open (old->path, O_RDWR | O_CREAT, 0600, NULL);
    assert_int_equal (io_size (fd, &size, NULL), 0);
    const uint64_t at = size ? rng_below (rng, size) : 0, start = at / PAGE * PAGE;
    const size_t len = MIN (PAGE, size - start);

    if (fault == FLIP && io_pread (fd, page, len, start, NULL) == 0)
        page[at - start] ^= (uint8_t)(1 << rng_below (rng, 8));
    if (fault == LOST_WRITE && start < old->len)
        memcpy (page, old->data + start, MIN (len, old->len - start));
    if (fault < TRUNCATE)
        io_pwrite (fd, page, len, start, NULL);
    else
        io_ftruncate (fd, fault == TRUNCATE ? at : old->len, NULL);
    if (fault > TRUNCATE)
        io_pwrite (fd, old->data, old->len, 0, NULL);
    io_close (fd);
}

/* Runs the checks of the keeper, instead of waiting for its turn. */
static void check_files (disk_t *disk)
{
    pthread_mutex_lock (&disk->lock);
    for (size_t i = 0; disk->usable && i < disk->n_volumes; i++)
        volume_check (disk, disk->volumes[i], false, NULL);
    pthread_mutex_unlock (&disk->lock);
}

static store_disk_t wait_for_health (storetest_t *t)
{
    store_disk_t disk;

    for (int tries = 0;; tries++) {
        assert_true (tries < 60000);
        check_files (t->store->disks[0]);
        store_heal (t->store);
        store_disks (t->store, &disk, 1);
        if (disk.usable && disk.condition == CONDITION_OK && !disk.fault)
            return disk;
        usleep (5000);
    }
}

/* Repeats a refused request, as a client does. */
static void put_again (storetest_t *t, uint64_t chunk)
{
    for (int tries = 0, rc;
         (rc = storetest_put_wait (t, chunk, size_of (chunk), 2)) < 0 &&
         rc != DFS_EEXIST;
         tries++) {
        assert_true (tries < 10);
        wait_for_health (t);
    }
}

/* Returns 1 if CHUNK is intact, 0 if it is not listed, and -1 if it is only listed. */
static int examine (storetest_t *t, uint64_t chunk)
{
    store_info_t info;
    copykey_t key;

    free (storetest_chunk (chunk, size_of (chunk), &key, NULL));
    for (int tries = 0;; tries++) {
        assert_true (tries < 10);
        const int found = store_find (t->store, &key, &info, NULL);
        const int rc = storetest_check (t, chunk, size_of (chunk));

        assert_int_not_equal (rc, DFS_EINTERNAL); /* wrong bytes */
        if (found >= 0 && rc != DFS_EUNAVAIL)
            return rc == DFS_OK ? 1 : -found;
        wait_for_health (t);
    }
}

/* Returns the promise that the store has broken, or NULL. */
static const char *judge (storetest_t *t, uint64_t incarnation, bool in_volume,
                          enum fault fault)
{
    size_t lost = 0;

    for (uint64_t i = 0; i < CHUNKS; i++) {
        const int state = examine (t, i);

        if (state < 0 && fault >= TRUNCATE)
            return "a healthy disk lists a replica that it has lost";
        lost += state < 1;
    }
    if (lost && !in_volume)
        return "a replica in an intact volume is lost";
    const bool renewed = wait_for_health (t).incarnation != incarnation;
    storetest_close (t);
    if (!renewed && t->n_changes - storetest_count (t, STORED) < lost)
        return "a loss was not reported";
    storetest_open (t);
    for (uint64_t i = CHUNKS; i < CHUNKS + EXTRA; i++)
        if (examine (t, i) < 1)
            return "a replica that was acknowledged after the fault is lost";
    return NULL;
}

static const char *run (uint64_t seed)
{
    storetest_t t;
    rng_t rng;

    rng_seed (&rng, seed);
    const enum fault fault = (enum fault) (seed % FAULTS);
    const bool running = fault == ERRORS || rng_below (&rng, 2);
    const uint64_t copied_at = 1 + rng_below (&rng, CHUNKS - 1);

    storetest_init (&t, 1);
    t.config.volume_size = (300 + 700 * rng_below (&rng, 2)) * KIB;
    storetest_open (&t);
    put_range (&t, 0, copied_at);
    disk_checkpoint (t.store->disks[0], NULL);
    const file_t old = draw_file (&t, &rng);
    put_range (&t, copied_at, CHUNKS);
    if (rng_below (&rng, 2))
        disk_checkpoint (t.store->disks[0], NULL);
    const uint64_t incarnation = wait_for_health (&t).incarnation;

    if (!planted)
        print_message ("# seed %" PRIu64 ": fault %d, running %d, %s\n", seed, fault,
                       running, old.path + strlen (t.dirs[0]));
    if (!running)
        storetest_close (&t);
    failing = fault == ERRORS;
    if (failing)
        assert_int_equal (storetest_put_wait (&t, CHUNKS, size_of (CHUNKS), 1),
                          DFS_EIO);
    else
        damage (&old, fault, &rng);
    failing = false;
    if (!running)
        storetest_open (&t);
    for (uint64_t i = CHUNKS; i < CHUNKS + EXTRA; i++)
        put_again (&t, i);
    wait_for_health (&t);
    const char *broken =
        judge (&t, incarnation, fault != ERRORS && strstr (old.path, ".vol"), fault);
    storetest_end (&t);
    free (old.path);
    free (old.data);
    return broken;
}

static void every_fault_heals (void **state)
{
    (void)state;
    FOR_SEEDS_LONG (120, 2000)
    {
        const char *broken = run (seed);

        if (broken)
            assert_string_equal (broken, "");
    }
}

static void the_search_finds_unchecked_volumes (void **state)
{
    (void)state;
    planted = true;
    assert_revealed ("unchecked volumes", 27, 100 * FAULTS,
                     seed % FAULTS == TRUNCATE && run (seed));
    planted = false;
}

/* The mover runs too, and the lost change number is used again for another chunk. */
static void other_disks_serve_and_the_cache_forgets (void **state)
{
    static const uint8_t classes[] = {DISK_SSD, DISK_HDD};
    storetest_t t;

    (void)state;
    storetest_init (&t, 2);
    t.config.classes = classes;
    t.config.cache_size = MIB;
    storetest_open (&t);
    assert_int_equal (storetest_put_wait (&t, 1, PAGE, 1), 0);
    for (int i = 0; i < 3; i++)
        assert_int_equal (storetest_check (&t, 1, PAGE), 0);
    char *path = memory_printf ("%s/volumes/00000001.vol", t.dirs[0]);
    assert_int_equal (unlink (path), 0);
    free (path);
    check_files (t.store->disks[0]);
    store_heal (t.store);
    assert_int_equal (storetest_put_wait (&t, 2, PAGE, 1), 0);
    assert_int_equal (wait_for_health (&t).incidents, 1);
    assert_int_equal (storetest_put_wait (&t, 3, PAGE, 1), 0);
    assert_int_equal (storetest_check (&t, 1, PAGE), DFS_ENOENT);
    assert_int_equal (storetest_check (&t, 2, PAGE), 0);
    assert_int_equal (storetest_check (&t, 3, PAGE), 0);
    storetest_end (&t);
}

static void a_disk_fails_while_it_is_unreadable (void **state)
{
    (void)state;
    for (int by_scrub = 0; by_scrub < 2; by_scrub++) {
        store_disk_t disk;
        dfs_error_t err;
        storetest_t t;

        storetest_init (&t, 1);
        storetest_open (&t);
        put_range (&t, 0, 3);
        disk_checkpoint (t.store->disks[0], NULL);
        unreadable = true;
        if (by_scrub) /* it logs the error, and continues with the next volume */
            store_scrub (t.store, GIB, UINT64_MAX, &err);
        else
            assert_int_equal (storetest_check (&t, 1, size_of (1)), DFS_EIO);
        for (int tries = 0; t.store->healers[0].retry_at == 0; tries++) {
            assert_true (tries < 60000);
            store_heal (t.store);
            usleep (1000);
        }
        store_disks (t.store, &disk, 1);
        assert_int_equal (disk.condition, CONDITION_FAILING);
        assert_true (t.store->disks[0]->usable);
        unreadable = false;
        assert_int_equal (wait_for_health (&t).chunks, 3);
        storetest_end (&t);
    }
}

static void a_disk_stays_readable_while_its_syncs_fail (void **)
{
    storetest_t t;

    storetest_init (&t, 1);
    storetest_open (&t);
    put_range (&t, 0, 3);
    failing = true;
    assert_int_not_equal (storetest_put_wait (&t, 3, size_of (3), 1), 0);
    for (int tries = 0; t.store->healers[0].retry_at == 0; tries++) {
        assert_true (tries < 60000);
        store_heal (t.store);
        usleep (1000);
    }
    const int rc = storetest_check (&t, 1, size_of (1));
    failing = false;
    assert_int_equal (rc, 0);
    wait_for_health (&t);
    storetest_end (&t);
}

int main (void)
{
    static const io_hook_t hook = {.before = fail_io};
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (other_disks_serve_and_the_cache_forgets),
        cmocka_unit_test (a_disk_fails_while_it_is_unreadable),
        cmocka_unit_test (a_disk_stays_readable_while_its_syncs_fail),
        cmocka_unit_test (every_fault_heals),
        cmocka_unit_test (the_search_finds_unchecked_volumes),
    };

    io_set_hook (&hook);
    storetest_quiet ();
    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("store_heal", tests, NULL, NULL);
}
