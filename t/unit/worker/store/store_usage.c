/* SPDX-License-Identifier: MPL-2.0 */
/* Tests the read history and the usage counters in the index of one disk, also with an
 * index that an older program has written. Each test has a private store. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "common/kv.h"
#include "common/units.h"
#include "t/lib/storetest.h"
#include "worker/store/index/changes.h"
#include "worker/store/index/read_history.h"

enum { GONE = 2, DAY_ONE = 20000, LARGE = 200000, SMALL = 3000 };

static atomic_uint day;

static uint16_t today (void)
{
    return (uint16_t)day;
}

static void start (storetest_t *t)
{
    storetest_init (t, 1);
    day = DAY_ONE;
    t->config.today = today;
    storetest_open (t);
}

static void restart (storetest_t *t)
{
    storetest_close (t);
    storetest_open (t);
}

static copykey_t key_of (uint64_t seed, size_t len)
{
    copykey_t key;

    free (storetest_chunk (seed, len, &key, NULL));
    return key;
}

static void client_read (storetest_t *t, uint64_t seed, size_t len)
{
    copykey_t key = key_of (seed, len);
    store_chunk_t *chunk = store_open_chunk (t->store, &key, NULL);

    assert_non_null (chunk);
    store_mark_read (chunk);
    store_close_chunk (&chunk);
}

static void expect_history (storetest_t *t, uint64_t seed, size_t len,
                            unsigned read_day, unsigned read_days)
{
    copykey_t key = key_of (seed, len);
    store_info_t info;

    assert_int_equal (store_find (t->store, &key, &info, NULL), 1);
    assert_int_equal (info.read_day, read_day);
    assert_int_equal (info.read_days, read_days);
}

static void history_covers_eight_days (void **state)
{
    read_history_t history = {.day = DAY_ONE};

    (void)state;
    assert_true (read_history_add (&history, DAY_ONE));
    assert_false (read_history_add (&history, DAY_ONE));
    assert_true (read_history_add (&history, DAY_ONE + 3));
    assert_false (read_history_is_hot (history, DAY_ONE + 3));
    assert_true (read_history_add (&history, DAY_ONE + 7));
    assert_int_equal (history.bits, 0x91);
    assert_true (read_history_is_hot (history, DAY_ONE + 7));
    assert_false (read_history_is_hot (history, DAY_ONE + 8));
    assert_int_equal (
        read_history_merge (history, (read_history_t){DAY_ONE + 8, 1}).bits, 0x23);
    assert_int_equal (
        read_history_merge (history, (read_history_t){DAY_ONE + 9, 0}).day,
        DAY_ONE + 7);
    /* The clock is set back, and then far ahead. */
    assert_true (read_history_add (&history, DAY_ONE + 4));
    assert_int_equal (history.bits, 0x13);
    assert_true (read_history_add (&history, DAY_ONE + 4000));
    assert_int_equal (history.bits, 1);
}

static void only_client_reads_count (void **state)
{
    storetest_t t;
    dfs_error_t err;
    copykey_t key = key_of (1, LARGE);

    (void)state;
    start (&t);
    assert_int_equal (storetest_put_wait (&t, 1, LARGE, 1), 0);
    assert_int_equal (storetest_put_wait (&t, 2, SMALL, 1), 0);
    assert_int_equal (storetest_put_wait (&t, 3, 2 * MIB, 1), 0);
    client_read (&t, 2, SMALL);
    day += 2;
    client_read (&t, 2, SMALL);
    client_read (&t, 2, SMALL);
    day += 1;
    assert_int_equal (storetest_check (&t, 1, LARGE), 0); /* as a repair reads */
    assert_int_equal (store_verify (t.store, &key, NULL, &err), 0);
    assert_int_equal (store_scrub (t.store, UINT64_MAX, UINT64_MAX, &err), 1);
    storetest_drop (&t, 3, 2 * MIB);
    assert_int_equal (store_reclaim (t.store, UINT64_MAX, &err), 0);
    assert_int_equal (store_compact (t.store, 100, &err), 0);
    assert_int_equal (storetest_put_wait (&t, 2, SMALL, 9), DFS_EEXIST);
    for (int round = 0; round < 2; round++) {
        expect_history (&t, 1, LARGE, 0, 0);
        expect_history (&t, 2, SMALL, DAY_ONE + 2, 5);
        restart (&t);
    }
    storetest_end (&t);
}

/* Stores LEN bytes that stand for twice as many if ENCODING is 1. */
static copykey_t put_form (storetest_t *t, uint64_t seed, size_t len, uint8_t encoding,
                           uint16_t part)
{
    store_new_t what = {.true_len = encoding ? 2 * len : len,
                        .stored_len = len,
                        .birth = 1,
                        .encoding = encoding};
    uint32_t *crcs;
    void *data = storetest_chunk (seed, len, &what.key, &crcs);
    int64_t cookie = storetest_cookie (t);

    what.key.part = part;
    if (part) { /* a quarter of its chunk */
        what.true_len = encoding ? 8 * MIB : 4 * MIB;
        what.stripe = (stripe_label_t){.id = seed, .length = 4 * MIB};
    }
    assert_int_equal (store_put (t->store, &what, data, crcs, (uint64_t)cookie, NULL),
                      0);
    assert_int_equal (storetest_wait (t, cookie), 0);
    free (data);
    free (crcs);
    return what.key;
}

static void expect_usage (storetest_t *t, const form_usage_t expected[FORMS])
{
    store_disk_t disk;

    store_disks (t->store, &disk, 1);
    assert_memory_equal (disk.usage, expected, sizeof disk.usage);
}

static void counters_survive_restart_and_rebuild (void **state)
{
    static const form_usage_t expected[FORMS] = {
        [FORM_PLAIN] = {2, LARGE + SMALL, LARGE + SMALL},
        [FORM_COMPRESSED] = {1, 2 * SMALL, SMALL},
        [FORM_SHARD] = {2, 3 * MIB, LARGE + SMALL}};
    storetest_t t;
    dfs_error_t err;

    (void)state;
    start (&t);
    put_form (&t, 1, LARGE, 0, 0);
    copykey_t restored = put_form (&t, 2, SMALL, 0, 0);
    put_form (&t, 3, SMALL, 1, 0);
    copykey_t dropped = put_form (&t, 4, 2 * MIB, 1, 0);
    put_form (&t, 5, LARGE, 0, 1025);
    put_form (&t, 6, SMALL, 1, 1026);
    assert_int_equal (store_drop (t.store, &dropped, 2, &err), 0);
    assert_int_equal (store_drop (t.store, &restored, 2, &err), 0);
    storetest_wait_changes (&t, GONE, 2);
    assert_int_equal (store_restore (t.store, &restored, &err), 0);
    assert_int_equal (storetest_put_wait (&t, 1, LARGE, 5), DFS_EEXIST);
    client_read (&t, 1, LARGE);
    expect_usage (&t, expected);
    restart (&t);
    expect_usage (&t, expected);
    assert_int_equal (store_reclaim (t.store, UINT64_MAX, &err), 0);
    assert_int_equal (store_compact (t.store, 100, &err), 0);
    expect_usage (&t, expected);
    storetest_close (&t);
    assert_int_equal (store_rebuild_index (t.dirs[0], NULL, &err), 0);
    storetest_open (&t);
    expect_usage (&t, expected);
    storetest_end (&t);
}

typedef struct usage_record {
    uint8_t bytes[256];
    size_t len; /* 0: the record is absent */
} usage_record_t;

/* Replaces the usage record of a closed store, unless WITH is NULL. Returns the record
 * that the index had before. */
static usage_record_t swap_record (storetest_t *t, const usage_record_t *with)
{
    static const char *const tables[] = {"chunks", "changes", "meta", "quarantine"};
    usage_record_t old = {0};
    const void *value;
    dfs_error_t err;
    char path[300];

    snprintf (path, sizeof path, "%s/index", t->dirs[0]);
    kv_t *kv = kv_open (path, tables, 4, GIB, 0, &err);
    assert_non_null (kv);
    kv_txn_t *txn = kv_begin (kv, true, &err);
    assert_int_equal (kv_get (kv, txn, INDEX_META, "usage", 5, &value, &old.len, &err),
                      1);
    memcpy (old.bytes, value, old.len);
    if (with && with->len)
        kv_put (kv, txn, INDEX_META, "usage", 5, with->bytes, with->len, &err);
    else if (with)
        kv_del (kv, txn, INDEX_META, "usage", 5, &err);
    assert_int_equal (kv_commit (kv, &txn, &err), 0);
    kv_close (&kv);
    return old;
}

/* An older program writes no usage record, and leaves an existing one unchanged. */
static void an_older_index_is_counted (void **state)
{
    static const form_usage_t expected[FORMS] = {{2, LARGE + SMALL, LARGE + SMALL}};
    usage_record_t records[3] = {0}; /* absent, outdated and damaged */
    store_disk_t before, after;
    storetest_t t;

    (void)state;
    start (&t);
    put_form (&t, 1, LARGE, 0, 0);
    storetest_close (&t);
    records[1] = swap_record (&t, NULL);
    storetest_open (&t);
    put_form (&t, 2, SMALL, 0, 0);
    store_disks (t.store, &before, 1);
    storetest_close (&t);
    usage_record_t good = records[2] = swap_record (&t, NULL);
    records[2].bytes[20] ^= 1;
    for (size_t i = 0; i < 3; i++) {
        swap_record (&t, &records[i]);
        storetest_open (&t);
        expect_usage (&t, expected);
        store_disks (t.store, &after, 1);
        assert_int_equal (after.incarnation, before.incarnation); /* no rebuild */
        storetest_close (&t);
        assert_memory_equal (swap_record (&t, NULL).bytes, good.bytes, good.len);
    }
    storetest_end (&t);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (history_covers_eight_days),
        cmocka_unit_test (only_client_reads_count),
        cmocka_unit_test (counters_survive_restart_and_rebuild),
        cmocka_unit_test (an_older_index_is_counted),
    };
    storetest_quiet ();
    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("store_usage", tests, NULL, NULL);
}
