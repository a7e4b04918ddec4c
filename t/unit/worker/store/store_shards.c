/* SPDX-License-Identifier: MPL-2.0 */
/* Shards in the store: their labels survive every way in which a copy is rewritten, a
 * newer stripe replaces an older one atomically, and siblings use different disks. */
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "common/hash/digest.h"
#include "t/lib/iofault.h"
#include "t/lib/seeds.h"
#include "t/unit/worker/store/tier_fixture.h"
#include "worker/store/disk/store_private.h"

/* With 12 data shards, shard 0 is packed into a batch, and shard 2 has an extent. */
enum { K = 12, FORM = 1024 * 1024 + 5, TRUE_LEN = 3000001, PACKED = 0, EXTENT = 2 };
static const stripe_t stripe = {K, FORM};

static copykey_t shard_key (unsigned index)
{
    copykey_t key = key_of (1, 100);

    key.part = stripe_part (K, index);
    return key;
}

/* The content of a shard depends on its stripe ID. Returns the open append or NULL. */
static store_append_t *begin (storetest_t *t, unsigned index, uint64_t id,
                              uint64_t birth, int64_t cookie, dfs_error_t *err)
{
    const store_new_t shard = {.key = shard_key (index),
                               .true_len = TRUE_LEN,
                               .stored_len = stripe_shard_length (&stripe, index),
                               .birth = birth,
                               .stripe = {id, FORM},
                               .encoding = 1};
    store_append_t *append = store_begin (t->store, &shard, (uint64_t)cookie, err);
    copykey_t unused;
    uint32_t *crcs;
    void *data = storetest_chunk (id, shard.stored_len, &unused, &crcs);

    if (append && store_write (append, 0, data, shard.stored_len, crcs, err) < 0)
        store_abort (&append);
    free (data);
    free (crcs);
    return append;
}

static int put (storetest_t *t, unsigned index, uint64_t id, uint64_t birth)
{
    dfs_error_t err = {0};
    int64_t cookie = storetest_cookie (t);
    store_append_t *append = begin (t, index, id, birth, cookie, &err);

    if (append)
        store_seal (&append);
    else if (err.code != DFS_EAGAIN)
        return (int)storetest_void (t, (uint64_t)cookie, err.code);
    return storetest_wait (t, cookie);
}

static store_info_t find (storetest_t *t, unsigned index)
{
    copykey_t key = shard_key (index);
    store_info_t info;

    assert_int_equal (store_find (t->store, &key, &info, NULL), 1);
    return info;
}

static void expect (storetest_t *t, unsigned index, uint64_t id, uint64_t birth)
{
    store_info_t info = find (t, index);
    size_t len = stripe_shard_length (&stripe, index);
    copykey_t unused;
    uint8_t *want = storetest_chunk (id, len, &unused, NULL), *got = malloc (len);
    store_chunk_t *chunk = store_open_chunk (t->store, &info.key, NULL);

    assert_int_equal (info.stripe.id, id);
    assert_int_equal (info.stripe.length, FORM);
    assert_int_equal (info.encoding, 1);
    assert_int_equal (info.true_len, TRUE_LEN);
    assert_int_equal (info.stored_len, len);
    assert_int_equal (info.birth, birth);
    assert_int_equal (store_read (chunk, 0, got, len, NULL, true, NULL), 0);
    assert_memory_equal (got, want, len);
    store_close_chunk (&chunk);
    assert_int_equal (store_verify (t->store, &info.key, NULL, NULL), 0);
    free (want);
    free (got);
}

static void restart (storetest_t *t, bool rebuild)
{
    dfs_error_t err;

    storetest_close (t);
    for (size_t i = 0; rebuild && i < t->config.n_dirs; i++)
        assert_int_equal (store_rebuild_index (t->dirs[i], NULL, &err), 0);
    storetest_open (t);
}

static void start (storetest_t *t, size_t disks)
{
    static const uint8_t classes[STORETEST_DISKS] = {DISK_HDD, DISK_HDD, DISK_HDD,
                                                     DISK_HDD};

    storetest_init (t, disks);
    t->config.classes = classes;
    storetest_open (t);
}

static void labels_survive_maintenance (void **state)
{
    copykey_t key = shard_key (EXTENT);
    store_change_t changes[8];
    store_info_t listed[4];
    uint64_t seq;
    dfs_error_t err;
    storetest_t t;

    (void)state;
    start (&t, 1);
    assert_int_equal (put (&t, PACKED, 7, 10), 0);
    assert_int_equal (put (&t, EXTENT, 7, 10), 0);
    assert_int_equal (put (&t, PACKED, 7, 11), DFS_EEXIST);
    assert_int_equal (store_drop (t.store, &key, 11, &err), 0);
    storetest_wait_changes (&t, GONE, 1);
    assert_int_equal (store_restore (t.store, &key, &err), 0);
    restart (&t, false);
    assert_int_equal (store_changes (t.store, 0, 1, changes, 8, &err), 5);
    for (size_t i = 0; i < 5; i++) {
        assert_int_equal (changes[i].stripe.id, 7);
        assert_int_equal (changes[i].stripe.length, FORM);
        assert_int_equal (changes[i].encoding, 1);
        assert_int_equal (changes[i].length, TRUE_LEN);
        assert_int_equal (changes[i].stored_len,
                          stripe_shard_length (&stripe, changes[i].key.part % 256));
    }
    assert_int_equal (store_inventory (t.store, 0, NULL, listed, 4, &seq, &err), 2);
    assert_int_equal (listed[1].stripe.id, 7);
    assert_int_equal (storetest_put_wait (&t, 9, 2 * MIB, 1), 0);
    storetest_drop (&t, 9, 2 * MIB);
    storetest_close (&t);
    t.config.volume_size = MIB; /* the next record starts another volume */
    storetest_open (&t);
    assert_int_equal (storetest_put_wait (&t, 8, 100, 1), 0);
    assert_int_equal (store_reclaim (t.store, UINT64_MAX, &err), 0);
    assert_int_equal (store_compact (t.store, 100, &err), 0);
    char first_volume[300];
    snprintf (first_volume, sizeof first_volume, "%s/volumes/00000001.vol", t.dirs[0]);
    assert_int_equal (access (first_volume, F_OK), -1);
    for (int rebuild = 0; rebuild < 2; rebuild++) {
        restart (&t, rebuild);
        expect (&t, PACKED, 7, 11);
        expect (&t, EXTENT, 7, 10);
    }
    storetest_end (&t);
}

static void a_newer_stripe_replaces_an_older_one (void **state)
{
    storetest_t t;

    (void)state;
    start (&t, 3);
    for (unsigned index = PACKED; index <= EXTENT; index += EXTENT) {
        copykey_t key = shard_key (index);
        assert_int_equal (put (&t, index, 7, 10), 0);
        int disks = holders_of (&t, &key);
        restart (&t, false);
        assert_int_equal (put (&t, index, 8, 9), DFS_EEXIST);
        expect (&t, index, 7, 10);
        assert_int_equal (put (&t, index, 8, 11), 0);
        expect (&t, index, 8, 11);
        assert_int_equal (holders_of (&t, &key), disks);
        restart (&t, true);
        expect (&t, index, 8, 11);
    }
    storetest_end (&t);
}

static void an_older_stripe_that_ends_later_is_ignored (void **state)
{
    dfs_error_t err;
    storetest_t t;

    (void)state;
    start (&t, 2);
    int64_t first = storetest_cookie (&t), second = storetest_cookie (&t);
    store_append_t *older = begin (&t, EXTENT, 7, 10, first, &err);
    store_append_t *newer = begin (&t, EXTENT, 8, 11, second, &err);
    store_seal (&newer);
    assert_int_equal (storetest_wait (&t, second), 0);
    store_seal (&older);
    assert_int_equal (storetest_wait (&t, first), DFS_EEXIST);
    restart (&t, true);
    expect (&t, EXTENT, 8, 11);
    storetest_end (&t);
}

static void a_power_loss_leaves_one_of_the_stripes (void **state)
{
    bool fired = true;
    uint64_t k;

    (void)state;
    for (k = 1; fired; k++) {
        storetest_t t;

        storetest_init (&t, 1);
        iofault_start (t.root);
        storetest_open (&t);
        assert_int_equal (put (&t, EXTENT, 7, 10), 0);
        iofault_arm (k, EIO, true);
        int rc = put (&t, EXTENT, 8, 11);
        storetest_close (&t);
        fired = iofault_fired ();
        iofault_lose (seeds_single (0) + k);
        storetest_open (&t);
        bool replaced = rc == 0 || find (&t, EXTENT).stripe.id == 8;
        expect (&t, EXTENT, replaced ? 8 : 7, replaced ? 11 : 10);
        storetest_close (&t);
        iofault_stop ();
        storetest_end (&t);
    }
    assert_true (k > 4);
}

static void siblings_go_to_different_disks (void **state)
{
    store_append_t *appends[2];
    unsigned disks = 0;
    dfs_error_t err;
    storetest_t t;

    (void)state;
    start (&t, 3);
    /* Two disks are much fuller than the third one. */
    put_range (&t, 1, 2, 3 * MIB);
    for (unsigned i = 0; i < 2; i++)
        appends[i] = begin (&t, i, 7, 10, storetest_cookie (&t), &err);
    for (unsigned i = 0; i < 2; i++)
        store_seal (&appends[i]);
    storetest_wait_all (&t);
    restart (&t, false);
    assert_int_equal (put (&t, 2, 7, 10), 0);
    for (unsigned i = 0; i < 3; i++)
        disks |= 1U << find (&t, i).disk;
    assert_int_equal (disks, 7);
    storetest_end (&t);
}

static void a_stripe_counts_as_its_chunk (void **state)
{
    store_disk_t disk;
    storetest_t t;

    (void)state;
    start (&t, 1);
    for (unsigned i = 0; i < K + 2; i++)
        assert_int_equal (put (&t, i, 7, 10), 0);
    store_disks (t.store, &disk, 1);
    assert_int_equal (disk.usage[FORM_SHARD].copies, K + 2);
    assert_int_equal (disk.usage[FORM_SHARD].true_bytes, TRUE_LEN);
    assert_int_equal (disk.usage[FORM_SHARD].stored_bytes,
                      FORM + 2 * stripe_shard_length (&stripe, K));
    storetest_end (&t);
}

/* Stores a shard on the SSD, and then makes the SSD too small for it. */
static void start_with_shard_on_ssd (storetest_t *t)
{
    prepare (t, 64 * MIB);
    capacity[HDD] = RESERVE + 1;
    storetest_open (t);
    assert_int_equal (put (t, EXTENT, 7, 10), 0);
    assert_int_equal (find (t, EXTENT).disk, SSD);
    capacity[HDD] = 64 * MIB;
    resize_ssd (t, 150 * KIB);
}

static void a_move_keeps_the_label (void **state)
{
    storetest_t t;

    (void)state;
    start_with_shard_on_ssd (&t);
    assert_int_equal (settle (&t), 0);
    assert_int_equal (find (&t, EXTENT).disk, HDD);
    restart (&t, true);
    expect (&t, EXTENT, 7, 10);
    storetest_end (&t);
}

static void a_replacement_during_a_move_wins (void **state)
{
    copykey_t key = shard_key (EXTENT);
    dfs_error_t err;
    storetest_t t;

    (void)state;
    start_with_shard_on_ssd (&t);
    assert_int_equal (store_move (t.store, &err), 1);
    assert_int_equal (holders_of (&t, &key), ON_BOTH);
    assert_int_equal (put (&t, EXTENT, 8, 11), 0);
    acknowledge (&t);
    settle (&t); /* the first move ends with a conflict */
    restart (&t, false);
    assert_int_equal (settle (&t), 0);
    assert_int_equal (holders_of (&t, &key), ON_HDD);
    expect (&t, EXTENT, 8, 11);
    storetest_end (&t);
}

static void a_replaced_source_discards_its_move (void **state)
{
    copykey_t key = shard_key (EXTENT);
    dfs_error_t err;
    storetest_t t;

    (void)state;
    start_with_shard_on_ssd (&t);
    resize_ssd (&t, 64 * MIB);
    int64_t cookie = storetest_cookie (&t);
    store_append_t *newer = begin (&t, EXTENT, 8, 11, cookie, &err);
    assert_non_null (newer);
    disk_t *ssd = t.store->disks[SSD];
    pthread_mutex_lock (&ssd->lock);
    ssd->capacity = RESERVE + 150 * KIB;
    pthread_mutex_unlock (&ssd->lock);
    assert_int_equal (store_move (t.store, &err), 1);
    store_seal (&newer);
    assert_int_equal (storetest_wait (&t, cookie), 0);
    assert_int_equal (holders_of (&t, &key), ON_BOTH);
    acknowledge (&t);
    assert_int_equal (settle (&t), 0);
    assert_int_not_equal (holders_of (&t, &key), ON_BOTH);
    expect (&t, EXTENT, 8, 11);
    storetest_end (&t);
}

static void the_third_day_of_reads_makes_a_shard_hot (void **state)
{
    copykey_t key = shard_key (EXTENT);
    storetest_t t;

    (void)state;
    prepare (&t, 64 * MIB);
    storetest_open (&t);
    assert_int_equal (put (&t, EXTENT, 7, 10), 0);
    for (int i = 1; i <= 3; i++, day++) {
        store_chunk_t *chunk = store_open_chunk (t.store, &key, NULL);
        assert_int_equal (store_mark_read (chunk), i == 3);
        assert_false (store_mark_read (chunk));
        store_close_chunk (&chunk);
    }
    storetest_end (&t);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (labels_survive_maintenance),
        cmocka_unit_test (a_newer_stripe_replaces_an_older_one),
        cmocka_unit_test (an_older_stripe_that_ends_later_is_ignored),
        cmocka_unit_test (a_power_loss_leaves_one_of_the_stripes),
        cmocka_unit_test (siblings_go_to_different_disks),
        cmocka_unit_test (a_stripe_counts_as_its_chunk),
        cmocka_unit_test (a_move_keeps_the_label),
        cmocka_unit_test (a_replacement_during_a_move_wins),
        cmocka_unit_test (a_replaced_source_discards_its_move),
        cmocka_unit_test (the_third_day_of_reads_makes_a_shard_hot),
    };
    storetest_quiet ();
    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("store_shards", tests, NULL, NULL);
}
