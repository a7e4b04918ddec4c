/* SPDX-License-Identifier: MPL-2.0 */
/* Tests that the store spares a slow disk. It commits small chunks without allocating
 * blocks, groups large ones, and delays checkpoints and the scrub while it is in use.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "common/kv.h"
#include "common/units.h"
#include "t/lib/storetest.h"
#include "worker/store/disk/store_private.h"

enum { READ_MS = 5 };

/* The hooks update these. Each test has one volume. */
static struct {
    atomic_uint_fast64_t written_end, synced_end, written_bytes;
    atomic_uint allocating_syncs; /* of blocks that had never been written */
    atomic_uint checkpoints;
    atomic_uint sync_delay_us;
    atomic_uint_fast64_t sync_began;
    _Atomic (store_chunk_t *) read_by_client; /* during each read of the disk */
    atomic_uint slow_reads;
} seen;

static int before_io (enum io_op op, int fd, const char *path, const char *path2,
                      uint64_t offset, uint64_t len, const struct iovec *iov, int n,
                      void *arg)
{
    (void)fd, (void)path, (void)path2, (void)iov, (void)n, (void)arg;
    if (op == IO_PWRITE) {
        seen.written_bytes += len;
        if (offset + len > seen.written_end)
            seen.written_end = offset + len;
    } else if (op == IO_FDATASYNC) {
        seen.sync_began = clock_mono ();
        seen.allocating_syncs += seen.written_end > seen.synced_end;
        seen.synced_end = seen.written_end;
        usleep (seen.sync_delay_us);
    } else if (op == IO_PREAD && seen.read_by_client) {
        usleep (READ_MS * 1000);
        seen.slow_reads++;
        store_mark_read (seen.read_by_client);
    }
    return 0;
}

static int count_checkpoint (void *arg)
{
    (void)arg;
    seen.checkpoints++;
    return 0;
}

static int setup (void **state)
{
    storetest_t *t = *state = calloc (1, sizeof *t);

    io_set_hook (&(io_hook_t){.before = before_io});
    kv_set_hook (count_checkpoint, NULL);
    storetest_init (t, 1);
    storetest_open (t);
    seen.written_end = seen.synced_end = seen.written_bytes = 0;
    seen.allocating_syncs = seen.checkpoints = seen.sync_delay_us = 0;
    return 0;
}

static int teardown (void **state)
{
    storetest_end (*state);
    free (*state);
    return 0;
}

static void test_small_commits_overwrite_zeros (void **state)
{
    storetest_t *t = *state;
    char path[512];
    struct stat st;

    for (uint64_t i = 0; i < 200; i++)
        assert_int_equal (storetest_put_wait (t, i, 8192, 1), 0);
    assert_in_range (seen.allocating_syncs, 1, 10);

    const uint64_t used = storetest_used (t);
    volume_path (t->store->disks[0], 1, path, sizeof path);
    storetest_close (t);
    assert_int_equal (stat (path, &st), 0);
    assert_int_equal (st.st_size, used);
    storetest_open (t);
    for (uint64_t i = 0; i < 200; i++)
        assert_int_equal (storetest_check (t, i, 8192), 0);
}

/* The large chunks overwrite the zeros with direct writes. */
static void test_few_zeros_are_wasted_between_large_chunks (void **state)
{
    storetest_t *t = *state;
    const size_t sizes[] = {8192, 8192, MIB};

    for (uint64_t i = 0; i < 30; i++)
        assert_int_equal (storetest_put_wait (t, i, sizes[i % 3], 1), 0);
    assert_in_range (seen.written_bytes, 10 * MIB, 11 * MIB);
    storetest_close (t);
    storetest_open (t);
    for (uint64_t i = 0; i < 30; i++)
        assert_int_equal (storetest_check (t, i, sizes[i % 3]), 0);
}

static void test_large_chunk_waits_for_the_next_on_a_slow_disk (void **state)
{
    storetest_t *t = *state;
    store_new_t next = {.true_len = 2 * MIB, .stored_len = 2 * MIB, .birth = 1};
    store_new_t first = next;
    uint32_t *crcs;
    void *data = storetest_chunk (2, 2 * MIB, &first.key, &crcs);

    seen.sync_delay_us = 50000;
    assert_int_equal (storetest_put_wait (t, 1, 8192, 1), 0);
    const int64_t cookie = storetest_cookie (t);
    store_append_t *sealed = store_begin (t->store, &first, (uint64_t)cookie, NULL);
    store_append_t *arriving = store_begin (t->store, &next, 0, NULL);
    assert_true (sealed && arriving);
    assert_int_equal (store_write (sealed, 0, data, 2 * MIB, crcs, NULL), 0);
    const uint64_t sealed_at = clock_mono ();
    store_seal (&sealed);
    assert_int_equal (storetest_wait (t, cookie), 0);
    store_abort (&arriving);
    assert_true (seen.sync_began >= sealed_at + 100 * MS);
    free (data);
    free (crcs);
}

/* On a slow machine, each pause between two commits may allow a checkpoint. */
static void test_checkpoints_wait_for_a_pause (void **state)
{
    storetest_t *t = *state;
    const uint64_t start = clock_mono ();
    unsigned pauses = 0;

    for (uint64_t i = 0, last = start; last < start + 4 * SEC; i++) {
        assert_int_equal (storetest_put_wait (t, i, 100, 1), 0);
        usleep (20000);
        pauses += (unsigned)((clock_mono () - last) / (400 * MS));
        last = clock_mono ();
    }
    assert_in_range (seen.checkpoints, 0, pauses);
    while (seen.checkpoints == 0)
        usleep (10000);
}

/* The pass uses the disk for less than a third of the time. */
static void test_scrub_yields_to_readers (void **state)
{
    storetest_t *t = *state;
    store_scrub_t scrub = {0};
    copykey_t key;

    for (uint64_t i = 0; i < 16; i++)
        assert_int_equal (storetest_put_wait (t, i, MIB, 1), 0);
    free (storetest_chunk (0, MIB, &key, NULL));
    store_chunk_t *chunk = store_open_chunk (t->store, &key, NULL);
    store_mark_read (chunk);
    seen.read_by_client = chunk;
    const uint64_t start = clock_mono ();
    store_scrub_pass (t->store);
    while (scrub.passed == 0) {
        usleep (10000);
        store_scrub_state (t->store, &scrub);
    }
    const uint64_t elapsed = clock_mono () - start;
    seen.read_by_client = NULL;
    store_close_chunk (&chunk);
    assert_int_equal (scrub.bytes, 16 * MIB);
    assert_true (elapsed >= 3 * MS * READ_MS * seen.slow_reads);
}

#define CASE(name) cmocka_unit_test_setup_teardown (name, setup, teardown)

int main (void)
{
    const struct CMUnitTest tests[] = {
        CASE (test_small_commits_overwrite_zeros),
        CASE (test_few_zeros_are_wasted_between_large_chunks),
        CASE (test_large_chunk_waits_for_the_next_on_a_slow_disk),
        CASE (test_checkpoints_wait_for_a_pause),
        CASE (test_scrub_yields_to_readers),
    };

    storetest_quiet ();
    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("store_flushes", tests, NULL, NULL);
}
