/* SPDX-License-Identifier: MPL-2.0 */
/* Tests placement by disk class and the moves between an SSD and an HDD. The test plays
 * the leader by acknowledging changes. */
#include <unistd.h>

#include "common/io.h"
#include "t/unit/worker/store/tier_fixture.h"
#include "worker/store/maintenance/move.h"

/* Fills the SSD to 81 % with the chunks 1 to 20, and copies 1 and 2 to the HDD. */
static void begin_two_moves (storetest_t *t)
{
    dfs_error_t err;

    prepare (t, 2470 * KIB);
    storetest_open (t);
    put_range (t, 1, 20, LARGE);
    assert_int_equal (store_move (t->store, &err), 2);
    assert_int_equal (holders (t, 1, LARGE), ON_BOTH);
    assert_int_equal (holders (t, 2, LARGE), ON_BOTH);
}

/* --- placement --- */

static void replicas_prefer_ssds_and_shards_hdds (void **state)
{
    storetest_t t;

    (void)state;
    prepare (&t, 500 * KIB);
    storetest_open (&t);
    put_range (&t, 1, 1, SMALL);
    copykey_t small = put_shard (&t, 10, SMALL), large = put_shard (&t, 11, LARGE);
    put_range (&t, 2, 6, LARGE);
    assert_int_equal (holders_of (&t, &small), ON_HDD);
    assert_int_equal (holders_of (&t, &large), ON_HDD);
    assert_int_equal (holders (&t, 1, SMALL), ON_SSD);
    assert_int_equal (holders (&t, 5, LARGE), ON_SSD);
    assert_int_equal (holders (&t, 6, LARGE), ON_HDD); /* the SSD is full */
    capacity[HDD] = RESERVE + 1;
    resize_ssd (&t, 10 * MIB);
    large = put_shard (&t, 12, LARGE);
    assert_int_equal (holders_of (&t, &large), ON_SSD); /* the HDD is full */
    storetest_end (&t);
}

static atomic_bool delays_open;

/* Delays one creation of a volume for longer than the store waits for one attempt. */
static int delay_open (enum io_op op, int fd, const char *path, const char *path2,
                       uint64_t offset, uint64_t len, const struct iovec *iov,
                       int iovcnt, void *arg)
{
    (void)fd, (void)path, (void)path2, (void)offset, (void)len;
    (void)iov, (void)iovcnt, (void)arg;
    if (op == IO_OPEN && atomic_exchange (&delays_open, false))
        usleep (600000);
    return 0;
}

static void a_briefly_busy_ssd_still_gets_the_replica (void **state)
{
    static const io_hook_t hook = {.before = delay_open};
    storetest_t t;

    (void)state;
    io_set_hook (&hook);
    prepare (&t, 10 * MIB);
    storetest_open (&t);
    delays_open = true;
    put_range (&t, 1, 1, LARGE);
    assert_false (delays_open);
    assert_int_equal (holders (&t, 1, LARGE), ON_SSD);
    storetest_end (&t);
    io_set_hook (NULL);
}

static void one_class_spreads_and_never_moves (void **state)
{
    (void)state;
    for (uint8_t same = DISK_AUTO; same <= DISK_HDD; same++) {
        const uint8_t both[] = {same, same};
        store_disk_t disks[2];
        storetest_t t;

        prepare (&t, 1200 * KIB);
        capacity[HDD] = capacity[SSD];
        t.config.classes = both;
        storetest_open (&t);
        put_range (&t, 1, 19, LARGE);
        put_shard (&t, 20, LARGE);
        assert_int_equal (settle (&t), 0);
        store_disks (t.store, disks, 2);
        assert_int_not_equal (disks[0].disk_class, DISK_AUTO);
        assert_int_equal (disks[0].chunks, 10);
        assert_int_equal (t.n_changes, 20);
        storetest_end (&t);
    }
}

/* --- choosing --- */

static void the_coldest_chunks_move_down (void **state)
{
    store_disk_t disks[2];
    dfs_error_t err;
    storetest_t t;

    (void)state;
    prepare (&t, 2600 * KIB);
    storetest_open (&t);
    put_range (&t, 1, 1, SMALL);
    put_range (&t, 2, 21, LARGE);
    read_daily (&t, key_of (2, LARGE), 1);
    assert_int_equal (store_move (t.store, &err), 0); /* 78 % */
    put_range (&t, 22, 22, LARGE);
    store_disks (t.store, disks, 2);
    uint64_t used = disks[SSD].used;
    assert_int_equal (settle (&t), 0);
    assert_int_equal (holders (&t, 1, SMALL), ON_SSD);
    for (uint64_t seed = 2; seed <= 22; seed++) {
        assert_int_equal (holders (&t, seed, LARGE),
                          seed == 3 || seed == 4 ? ON_HDD : ON_SSD);
        assert_int_equal (storetest_check (&t, seed, LARGE), 0);
        assert_int_equal (info_of (&t, seed, LARGE).birth, seed);
    }
    store_disks (t.store, disks, 2);
    assert_int_equal (disks[SSD].moved_down, 2 * LARGE);
    assert_int_equal (disks[SSD].usage[FORM_PLAIN].stored_bytes, 19 * LARGE + SMALL);
    assert_int_equal (disks[HDD].usage[FORM_PLAIN].copies, 2);
    /* The old copies get no grace period: even a cutoff in 1970 frees them. */
    assert_int_equal (store_reclaim (t.store, SEC, &err), 0);
    store_disks (t.store, disks, 2);
    assert_true (disks[SSD].used < used - LARGE);
    resize_ssd (&t, 100 * KIB);
    assert_int_equal (settle (&t), 0);
    assert_int_equal (holders (&t, 1, SMALL), ON_SSD);
    assert_int_equal (info_of (&t, 2, LARGE).disk, HDD);
    assert_int_equal (info_of (&t, 2, LARGE).read_day, DAY_ONE + 1);
    resize_ssd (&t, 30 * KIB);
    assert_int_equal (settle (&t), 0);
    assert_int_equal (holders (&t, 1, SMALL), ON_HDD);
    assert_int_equal (storetest_check (&t, 1, SMALL), 0);
    storetest_end (&t);
}

/* The third shard has no HDD of its own, so it stays on the SSD. */
static void moves_keep_the_shards_of_a_stripe_apart (void **state)
{
    static const uint8_t classes[] = {DISK_HDD, DISK_SSD, DISK_HDD};
    uint64_t sizes[] = {RESERVE + 1, 4 * MIB, RESERVE + 1};
    copykey_t shards[3];
    storetest_t t;
    int disks = 0;

    (void)state;
    storetest_init (&t, 3);
    t.config.classes = classes;
    t.config.capacity = sizes;
    t.config.reserve = RESERVE;
    t.config.no_mover = true;
    storetest_open (&t);
    for (unsigned i = 0; i < 3; i++) {
        shards[i] = put_shard_at (&t, 1, LARGE, i);
        assert_int_equal (holders_of (&t, &shards[i]), ON_SSD);
    }
    storetest_close (&t);
    sizes[0] = 512 * MIB;
    sizes[1] = RESERVE + LARGE;
    sizes[2] = MIB;
    storetest_open (&t);
    assert_int_equal (settle (&t), 0);
    for (unsigned i = 0; i < 3; i++)
        disks += holders_of (&t, &shards[i]);
    assert_int_equal (disks, 1 + 2 + 4);
    storetest_end (&t);
}

static void hot_replicas_move_up_and_stay (void **state)
{
    store_disk_t disks[2];
    storetest_t t;

    (void)state;
    prepare (&t, 1);
    storetest_open (&t);
    put_range (&t, 1, 20, LARGE);
    copykey_t shard = put_shard (&t, 30, LARGE);
    resize_ssd (&t, 1100 * KIB);
    read_daily (&t, shard, 3);
    read_daily (&t, key_of (1, LARGE), 2);
    assert_int_equal (settle (&t), 0);
    assert_int_equal (holders (&t, 1, LARGE), ON_HDD);
    assert_int_equal (holders_of (&t, &shard), ON_HDD);
    read_daily (&t, key_of (1, LARGE), 1);
    assert_int_equal (settle (&t), 0);
    assert_int_equal (holders (&t, 1, LARGE), ON_SSD);
    assert_int_equal (info_of (&t, 1, LARGE).read_days, 7);
    /* More chunks are hot than the SSD can hold. */
    for (uint64_t seed = 2; seed <= 20; seed++) {
        day -= 3;
        read_daily (&t, key_of (seed, LARGE), 3);
    }
    for (int round = 0; round < 3; round++)
        assert_int_equal (settle (&t), 0);
    store_disks (t.store, disks, 2);
    assert_int_equal (disks[HDD].moved_up, 9 * LARGE);
    assert_int_equal (disks[SSD].moved_down, 0);
    storetest_end (&t);
}

/* --- the steps of a move --- */

static void the_old_copy_waits_for_the_leader (void **state)
{
    dfs_error_t err;
    storetest_t t;

    (void)state;
    begin_two_moves (&t);
    store_acknowledge (t.store, SSD, 1000);
    assert_int_equal (store_move (t.store, &err), 2);
    assert_int_equal (storetest_count (&t, GONE), 0);
    assert_true (info_of (&t, 1, LARGE).verified_at > 0);
    store_acknowledge (t.store, HDD, 1);
    assert_int_equal (store_move (t.store, &err), 1);
    assert_int_equal (holders (&t, 1, LARGE), ON_HDD);
    assert_int_equal (holders (&t, 2, LARGE), ON_BOTH);
    /* A restart finds the duplicate, although the SSD is no longer full. */
    resize_ssd (&t, 64 * MIB);
    assert_int_equal (store_move (t.store, &err), 1);
    assert_int_equal (settle (&t), 0);
    assert_int_equal (holders (&t, 2, LARGE), ON_HDD);
    assert_int_equal (storetest_count (&t, STORED), 22);
    storetest_end (&t);
}

static void a_renewed_birth_follows_the_chunk (void **state)
{
    copykey_t key = key_of (1, LARGE);
    dfs_error_t err;
    storetest_t t;
    entry_t entry;

    (void)state;
    begin_two_moves (&t);
    disk_t *ssd = t.store->disks[SSD];
    pthread_mutex_lock (&ssd->lock);
    assert_int_equal (disk_find (ssd, &key, &entry, &err), 1);
    assert_int_equal (
        commit_note (ssd, RECORD_RENEWED, &key, &entry, 77, 0, NULL, &err), 0);
    pthread_mutex_unlock (&ssd->lock);
    acknowledge (&t);
    assert_int_equal (store_move (t.store, &err), 1);
    assert_int_equal (holders (&t, 1, LARGE), ON_BOTH);
    assert_int_equal (settle (&t), 0);
    assert_int_equal (holders (&t, 1, LARGE), ON_HDD);
    assert_int_equal (info_of (&t, 1, LARGE).birth, 77);
    storetest_end (&t);
}

static void a_drop_reaches_both_disks (void **state)
{
    copykey_t one = key_of (1, LARGE), two = key_of (2, LARGE);
    dfs_error_t err;
    storetest_t t;

    (void)state;
    begin_two_moves (&t);
    assert_int_equal (store_drop (t.store, &one, 100, &err), DFS_EAGAIN);
    assert_int_equal (holders (&t, 1, LARGE), ON_BOTH);
    acknowledge (&t);
    assert_int_equal (store_drop (t.store, &one, 100, &err), 0);
    assert_int_equal (store_drop (t.store, &two, 2, &err), DFS_ECONFLICT);
    assert_int_equal (settle (&t), 0);
    storetest_wait_changes (&t, GONE, 3);
    assert_int_equal (holders (&t, 1, LARGE), 0);
    assert_int_equal (holders (&t, 2, LARGE), ON_HDD);
    storetest_end (&t);
}

static void a_drop_cancels_a_planned_move (void **state)
{
    copykey_t key = key_of (1, LARGE);
    dfs_error_t err;
    storetest_t t;

    (void)state;
    prepare (&t, 64 * MIB);
    storetest_open (&t);
    put_range (&t, 1, 1, LARGE);
    moves_plan (t.store->moves, &key, LARGE, t.store->disks[SSD], t.store->disks[HDD]);
    /* The source stays readable, as it does for a copy that has already opened it. */
    assert_int_equal (store_drop (t.store, &key, 1, &err), DFS_ECONFLICT);
    assert_int_equal (moves_copy (t.store->moves, &err), 0);
    assert_int_equal (moves_count (t.store->moves), 0);
    assert_int_equal (holders (&t, 1, LARGE), ON_SSD);
    assert_true (storetest_used (&t) < LARGE);
    storetest_end (&t);
}

/* Flips one bit of the first extent on DISK. */
static void damage_first_extent (storetest_t *t, int disk)
{
    char path[300];

    snprintf (path, sizeof path, "%s/volumes/00000001.vol", t->dirs[disk]);
    FILE *file = fopen (path, "r+");
    assert_non_null (file);
    fseek (file, VOLUME_HEAD_LEN + EXTENT_DATA + 10, SEEK_SET);
    int byte = fgetc (file);
    fseek (file, -1, SEEK_CUR);
    fputc (byte ^ 1, file);
    fclose (file);
}

static void damage_never_replaces_a_good_copy (void **state)
{
    storetest_t t;

    (void)state;
    begin_two_moves (&t);
    damage_first_extent (&t, HDD);
    resize_ssd (&t, 64 * MIB);
    assert_int_equal (settle (&t), DFS_EDAMAGED);
    assert_int_equal (settle (&t), 0);
    assert_int_equal (holders (&t, 1, LARGE), ON_SSD);
    assert_int_equal (storetest_check (&t, 1, LARGE), 0);
    /* A damaged source is reported and not copied. */
    damage_first_extent (&t, SSD);
    resize_ssd (&t, 2000 * KIB);
    assert_int_equal (settle (&t), DFS_EDAMAGED);
    storetest_wait_changes (&t, DAMAGED, 2);
    assert_int_equal (holders (&t, 1, LARGE), 0);
    storetest_end (&t);
}

static void the_mover_runs_during_reads_and_drops (void **state)
{
    store_disk_t disks[2];
    storetest_t t;

    (void)state;
    prepare (&t, 64 * MIB);
    t.config.no_mover = false;
    storetest_open (&t);
    put_range (&t, 1, 60, LARGE);
    resize_ssd (&t, 1000);
    store_acknowledge (t.store, HDD, UINT64_MAX);
    for (uint64_t seed = 2; seed <= 60; seed += 2)
        storetest_drop (&t, seed, LARGE);
    do {
        for (uint64_t seed = 1; seed <= 60; seed++)
            assert_int_equal (storetest_check (&t, seed, LARGE),
                              seed % 2 ? DFS_OK : DFS_ENOENT);
        store_disks (t.store, disks, 2);
    } while (disks[SSD].chunks > 0);
    storetest_close (&t);
    storetest_open (&t);
    for (uint64_t seed = 1; seed <= 60; seed++)
        assert_int_equal (holders (&t, seed, LARGE), seed % 2 ? ON_HDD : 0);
    storetest_end (&t);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (replicas_prefer_ssds_and_shards_hdds),
        cmocka_unit_test (a_briefly_busy_ssd_still_gets_the_replica),
        cmocka_unit_test (moves_keep_the_shards_of_a_stripe_apart),
        cmocka_unit_test (one_class_spreads_and_never_moves),
        cmocka_unit_test (the_coldest_chunks_move_down),
        cmocka_unit_test (hot_replicas_move_up_and_stay),
        cmocka_unit_test (the_old_copy_waits_for_the_leader),
        cmocka_unit_test (a_renewed_birth_follows_the_chunk),
        cmocka_unit_test (a_drop_reaches_both_disks),
        cmocka_unit_test (a_drop_cancels_a_planned_move),
        cmocka_unit_test (damage_never_replaces_a_good_copy),
        cmocka_unit_test (the_mover_runs_during_reads_and_drops),
    };
    storetest_quiet ();
    if (!getenv ("TMPDIR") && access ("/dev/shm", W_OK) == 0)
        setenv ("TMPDIR", "/dev/shm", 1);
    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("store_tiers", tests, NULL, NULL);
}
