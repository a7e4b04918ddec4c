/* SPDX-License-Identifier: MPL-2.0 */
/* Fails each disk operation of a move in turn, with an error, a kill or a power loss.
 * After a restart, every chunk must be intact and end on exactly one disk. DFS_LONG=1
 * repeats the power losses with more seeds. */
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "common/io.h"
#include "msgs/config/disk_guard.h"
#include "t/lib/iofault.h"
#include "t/lib/seeds.h"
#include "t/unit/worker/store/tier_fixture.h"
#include "worker/store/disk/store_private.h"

enum fault { FAULT_EIO, FAULT_ENOSPC, FAULT_KILL, FAULT_POWER };
enum cause { MOVE_DOWN, MOVE_UP, MOVE_DRAIN, CAUSES };
enum { FAULT_CHUNKS = 4 };

static size_t size_of (uint64_t seed)
{
    return seed % 2 ? LARGE : SMALL;
}

/* From the next opening on, both disks have one class, and the disk SSD drains. */
static void request_drain (storetest_t *t)
{
    static const uint8_t same[] = {DISK_HDD, DISK_HDD};
    char path[1024];

    snprintf (path, sizeof path, "%s/" DISK_DRAIN, t->dirs[SSD]);
    assert_int_equal (io_mkdir (path, 0700, NULL), 0);
    assert_int_equal (io_sync_dir (t->dirs[SSD], NULL), 0);
    t->config.classes = same;
}

/* The full SSD makes the store try the HDD, which has no label. */
static void a_missing_disk_does_not_block_the_stop (void **state)
{
    char path[1024];
    storetest_t t;
    uint64_t seed = 1;

    (void)state;
    prepare (&t, MIB);
    snprintf (path, sizeof path, "%s/dfs-mark", t.dirs[HDD]);
    assert_int_equal (unlink (path), 0);
    storetest_open (&t);
    while (storetest_put_wait (&t, seed, LARGE, seed) == 0)
        seed++;
    assert_true (seed > 1);
    assert_false (t.store->disks[HDD]->opener_runs);
    storetest_end (&t);
}

static void a_drain_without_space_keeps_its_replicas (void **state)
{
    dfs_error_t obstacle;
    storetest_t t;

    (void)state;
    prepare (&t, 64 * MIB);
    storetest_open (&t);
    put_range (&t, 1, 20, LARGE);
    request_drain (&t);
    capacity[HDD] = MIB;
    resize_ssd (&t, 64 * MIB);
    for (int pass = 0; pass < 5; pass++)
        settle (&t);
    assert_in_range (disk_drain_state (t.dirs[SSD], &obstacle), 1, 19);
    assert_non_null (strstr (obstacle.text, "lack space"));
    assert_int_equal (storetest_put_wait (&t, 21, 2 * LARGE, 21), DFS_ENOSPC);
    capacity[HDD] = 64 * MIB;
    resize_ssd (&t, 64 * MIB);
    assert_int_equal (settle (&t), 0);
    assert_int_equal (disk_drain_state (t.dirs[SSD], NULL), 0);
    for (uint64_t i = 1; i <= 20; i++)
        assert_int_equal (storetest_check (&t, i, LARGE), 0);
    storetest_close (&t);
    storetest_end (&t);
}

/* Moves a large and a small chunk in one direction, and hits the K-th operation.
 * Returns false if the moves need fewer operations. */
static bool run_round (enum fault fault, enum cause cause, uint64_t k, uint64_t seed)
{
    const bool up = cause == MOVE_UP;
    store_disk_t disks[2];
    dfs_error_t err;
    storetest_t t;

    prepare (&t, up ? 1 : 64 * MIB);
    iofault_start (t.root);
    storetest_open (&t);
    for (uint64_t i = 1; i <= FAULT_CHUNKS; i++) {
        put_range (&t, i, i, size_of (i));
        day = DAY_ONE;
        read_daily (&t, key_of (i, size_of (i)), up ? 3 : 0);
    }
    if (cause == MOVE_DRAIN)
        request_drain (&t);
    resize_ssd (&t, cause == MOVE_DOWN ? 1000 : 64 * MIB);
    iofault_arm (k, fault == FAULT_ENOSPC ? ENOSPC : EIO, fault >= FAULT_KILL);
    if (settle (&t) == DFS_OK)
        store_reclaim (t.store, SEC, &err);
    storetest_close (&t);
    bool fired = iofault_fired ();
    iofault_arm (0, 0, false);
    if (fault == FAULT_POWER)
        iofault_lose (seed);
    storetest_open (&t);
    for (uint64_t i = 1; i <= FAULT_CHUNKS; i++)
        assert_int_equal (storetest_check (&t, i, size_of (i)), 0);
    assert_int_equal (settle (&t), 0);
    for (uint64_t i = 1; i <= FAULT_CHUNKS; i++) {
        assert_int_equal (holders (&t, i, size_of (i)), up ? ON_SSD : ON_HDD);
        assert_int_equal (storetest_check (&t, i, size_of (i)), 0);
        assert_int_equal (info_of (&t, i, size_of (i)).birth, i);
    }
    assert_true (cause != MOVE_DRAIN || disk_drain_state (t.dirs[SSD], NULL) == 0);
    store_disks (t.store, disks, 2);
    assert_int_equal (disks[up ? HDD : SSD].usage[FORM_PLAIN].stored_bytes, 0);
    assert_int_equal (disks[up ? SSD : HDD].usage[FORM_PLAIN].stored_bytes,
                      FAULT_CHUNKS / 2 * (LARGE + SMALL));
    storetest_close (&t);
    iofault_stop ();
    storetest_end (&t);
    return fired;
}

static void fail_each_cause (enum fault fault, uint64_t seed)
{
    for (uint64_t cause = 0; cause < CAUSES; cause++) {
        uint64_t k = 1;

        while (run_round (fault, cause, k, 1000 * ((seed - 1) * CAUSES + cause) + k))
            k++;
        assert_true (k > 10);
    }
}

static void fail_each_operation (void **state)
{
    const enum fault fault = *(const enum fault *)*state;

    if (fault != FAULT_POWER) { /* only a power loss has a random outcome */
        fail_each_cause (fault, 1);
        return;
    }
    FOR_SEEDS (3)
    {
        fail_each_cause (fault, seed);
    }
}

int main (void)
{
    static enum fault faults[] = {FAULT_EIO, FAULT_ENOSPC, FAULT_KILL, FAULT_POWER};
    const struct CMUnitTest tests[] = {
        {"an_io_error_loses_nothing", fail_each_operation, NULL, NULL, &faults[0]},
        {"a_full_disk_loses_nothing", fail_each_operation, NULL, NULL, &faults[1]},
        {"a_kill_loses_nothing", fail_each_operation, NULL, NULL, &faults[2]},
        {"a_power_loss_loses_nothing", fail_each_operation, NULL, NULL, &faults[3]},
        cmocka_unit_test (a_missing_disk_does_not_block_the_stop),
        cmocka_unit_test (a_drain_without_space_keeps_its_replicas),
    };
    storetest_quiet ();
    if (!getenv ("TMPDIR") && access ("/dev/shm", W_OK) == 0)
        setenv ("TMPDIR", "/dev/shm", 1);
    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("store_tier_faults", tests, NULL, NULL);
}
