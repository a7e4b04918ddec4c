/* SPDX-License-Identifier: MPL-2.0 */
/* Tests the fill limit of background work, and the wait of uploads for the quarantine.
 * Each worker has a capacity of 100 GiB. */
#include "t/unit/broker/core/core_cluster.h"

#define ALL   0xfffffffeULL
#define W(id) (1ULL << (id))

/* Three workers have BYTES each, and one chunk is on the workers 1 and 3. */
static void make (cluster_core_t *c, uint32_t percent, uint64_t bytes)
{
    cluster_make (c, &(core_config_t){.seed = 1, .max_fill_percent = percent}, 3, 2, 2,
                  NULL);
    cluster_know (c, 1, 4 * MIB, 1, 2, W (1) | W (3));
    for (uint32_t id = 1; id <= 3; id++)
        c->bytes[id] = c->used[id] = bytes;
    cluster_pass (c, SEC, ALL);
}

static void test_repair_leaves_space (void **state)
{
    cluster_core_t c;

    (void)state;
    make (&c, 0, 90 * GIB - MIB);
    cluster_pass (&c, 8 * SEC, ALL & ~W (3));
    assert_int_equal (cluster_count (&c, ACTION_REPLICATE), 0);
    assert_int_equal (cluster_status (&c).waiting_room, 1);
    assert_int_equal (cluster_put (&c, 2, 4 * MIB)->code, DFS_OK);

    /* Quarantined replicas still use space, but do not count. */
    c.bytes[2] = 89 * GIB;
    cluster_pass (&c, 11 * SEC, ALL & ~W (3));
    assert_true (cluster_count (&c, ACTION_REPLICATE) > 0);
    cluster_free (&c);
}

/* Writes cannot use the space of the quarantine until the worker has freed it. */
static void test_quarantine_leaves_space (void **state)
{
    cluster_core_t c;

    (void)state;
    make (&c, 0, 50 * GIB);
    c.used[2] = 97 * GIB;
    cluster_pass (&c, 8 * SEC, ALL & ~W (3));
    assert_int_equal (cluster_count (&c, ACTION_REPLICATE), 0);
    c.used[2] = 95 * GIB;
    cluster_pass (&c, 11 * SEC, ALL & ~W (3));
    assert_true (cluster_count (&c, ACTION_REPLICATE) > 0);
    cluster_free (&c);
}

static void test_setting (void **state)
{
    cluster_core_t c;

    (void)state;
    make (&c, 100, 99 * GIB);
    cluster_pass (&c, 4 * SEC, ALL & ~W (3));
    assert_int_equal (cluster_count (&c, ACTION_REPLICATE), 1);
    cluster_free (&c);
}

static void test_drain (void **state)
{
    cluster_core_t c;

    (void)state;
    make (&c, 0, 91 * GIB);
    cluster_member (&c, 3, NULL, true, false);
    cluster_pass (&c, 4 * SEC, ALL);
    assert_int_equal (cluster_status (&c).repair_active, 0);
    assert_int_equal (cluster_status (&c).waiting_room, 1);
    cluster_free (&c);
}

/* The last replica is worth more than the space for writes. */
static void test_failing_disk (void **state)
{
    cluster_core_t c;

    (void)state;
    make (&c, 0, 91 * GIB);
    cluster_pass (&c, 4 * SEC, ALL & ~W (3));
    assert_int_equal (cluster_status (&c).repair_active, 0);
    for (int i = 0; i < 24; i++) {
        cluster_beat (&c, 1, CONDITION_FAILING, 91 * GIB, 0);
        cluster_pass (&c, 500 * MS, W (2));
    }
    assert_int_equal (cluster_status (&c).repair_active, 1);
    cluster_free (&c);
}

/* Full workers that have just deleted replicas free their space within a minute. */
static void test_upload_waits_for_quarantine (void **state)
{
    cluster_core_t c;

    (void)state;
    for (int frees = 0; frees < 2; frees++) {
        make (&c, 0, 100 * GIB);
        for (uint32_t id = 1; id <= 3; id++) {
            c.bytes[id] = 60 * GIB;
            cluster_change (&c, id, CHANGE_GONE, 9, MIB);
        }
        cluster_place (&c, 1, 2, MIB, 0);
        cluster_pass (&c, 60 * SEC, ALL);
        assert_int_equal (cluster_status (&c).waiting, 1);
        for (uint32_t id = 1; id <= 3 && frees; id++)
            c.used[id] = 60 * GIB;
        cluster_pass (&c, frees ? 2 * SEC : 20 * SEC, ALL);
        assert_int_equal (cluster_status (&c).waiting, 0);
        assert_int_equal (cluster_status (&c).grants, frees);
        cluster_free (&c);
    }
}

/* The quarantine can fill up between two heartbeats. The broker then learns from a
 * refused chunk that the worker is full, and from the next heartbeat why. */
static void test_upload_waits_after_refusal (void **state)
{
    cluster_core_t c;

    (void)state;
    for (int frees = 0; frees < 2; frees++) {
        make (&c, 0, 60 * GIB);
        for (uint32_t id = 1; id <= 3; id++)
            cluster_change (&c, id, CHANGE_GONE, 9, MIB);
        for (int i = 0; i < 2; i++) {
            const uint32_t id = cluster_put (&c, 2, MIB)->grant.targets[0];

            cluster_step (&c, (event_t){.type = EVENT_REFUSED,
                                        .u.refused = {.worker = id,
                                                      .key = cluster_key (2),
                                                      .code = DFS_ENOSPC}});
        }
        cluster_place (&c, 1, 2, MIB, 0);
        assert_int_equal (cluster_status (&c).waiting, 1);
        for (uint32_t id = 1; id <= 3; id++)
            cluster_beat (&c, id, frees ? CONDITION_OK : CONDITION_FULL, 60 * GIB, 0);
        cluster_pass (&c, 500 * MS, 0);
        assert_int_equal (cluster_status (&c).waiting, 0);
        assert_int_equal (cluster_status (&c).grants, frees);
        cluster_free (&c);
    }
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (test_repair_leaves_space),
        cmocka_unit_test (test_quarantine_leaves_space),
        cmocka_unit_test (test_setting),
        cmocka_unit_test (test_drain),
        cmocka_unit_test (test_failing_disk),
        cmocka_unit_test (test_upload_waits_for_quarantine),
        cmocka_unit_test (test_upload_waits_after_refusal),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("core_space", tests, NULL, NULL);
}
