/* SPDX-License-Identifier: MPL-2.0 */
/* Rebalance: how much is moved at once by itself and when it was asked for, what
 * clients have to do with it, and what is said of its end; of whom surplus copies go.
 */
#include "t/unit/broker/core/core_cluster.h"

#include <string.h>

#define ALL 0xfffffffeULL

/* A term begins: workers 1, 2 and 3 hold so much of their 100 GiB. */
static void lead (cluster_core_t *c, uint64_t one, uint64_t two, uint64_t three)
{
    c->bytes[1] = one;
    c->bytes[2] = two;
    c->bytes[3] = three;
    cluster_step (c, (event_t){.type = EVENT_ROLE, .u.role = {true, 3, 10}});
}

/* Copies that are on their way SECONDS after the first look; CLIENTS read. */
static uint64_t moves_in (unsigned seconds, bool ask, bool clients)
{
    cluster_core_t c;
    uint64_t moves;

    cluster_make (&c, NULL, 3, 2, 2, NULL);
    cluster_know_many (&c, 1, 300, 4 * MIB, 2, 1 << 1 | 1 << 2);
    lead (&c, 50 * GIB, 50 * GIB, 0);
    if (ask)
        cluster_step (&c, (event_t){.type = EVENT_REBALANCE});
    for (unsigned k = 0; k < 10 * (seconds + 1); k++) {
        if (clients)
            cluster_beat (&c, 2, CONDITION_OK, 0, 64 * MIB);
        c.now += 100 * MS;
        cluster_step (&c, (event_t){.type = EVENT_TICK});
        for (uint32_t id = 1; id <= 3 && k % 4 == 0; id++)
            if (id != 2 || !clients)
                cluster_beat (&c, id, CONDITION_OK, 0, 0);
    }
    moves = cluster_status (&c).rebalance_moves;
    cluster_free (&c);
    return moves;
}

/* At first 2 MiB/s for each worker, and an eighth of that while clients are busy. A
 * requested run is not paced. */
static void test_pace (void **state)
{
    (void)state;
    assert_in_range (moves_in (2, false, false), 2, 5);
    assert_in_range (moves_in (4, false, true), 1, 1);
    assert_true (moves_in (2, true, false) > 8);
    assert_true (moves_in (2, true, true) > 8);
}

/* Returns the moves that start in 7 seconds at this UTILIZATION of the disks. */
static uint64_t moves_at (uint32_t utilization)
{
    cluster_core_t c;

    cluster_make (&c, NULL, 3, 2, 2, NULL);
    cluster_know_many (&c, 1, 300, MIB, 2, 1 << 1 | 1 << 2);
    c.disk_permille = utilization;
    lead (&c, 50 * GIB, 50 * GIB, 0);
    cluster_pass (&c, 7 * SEC, ALL);
    const uint64_t moves = cluster_status (&c).rebalance_moves;

    cluster_free (&c);
    return moves;
}

/* The least pace is 6 MiB/s, and at most 64 moves are in flight. */
static void test_utilization (void **state)
{
    (void)state;
    assert_int_equal (moves_at (100), 64);
    assert_in_range (moves_at (500), 42, 63);
    assert_in_range (moves_at (950), 30, 40);
}

static size_t said (const cluster_core_t *c)
{
    size_t n = 0;
    const action_t *action;

    for (size_t i = 0; (action = cluster_action (c, ACTION_LOG, i)); i++)
        n += strncmp (action->u.log.event, "rebalance_", 10) == 0;
    return n;
}

/* Nothing of the fullest worker may go anywhere else: that is an end, too, and is said
 * once, however often it is looked at again. */
static void test_stuck (void **state)
{
    cluster_core_t c;
    core_status_t status;

    (void)state;
    cluster_make (&c, NULL, 3, 2, 2, NULL);
    lead (&c, 50 * GIB, 50 * GIB, 0);
    assert_false (cluster_status (&c).rebalance_stuck);
    cluster_pass (&c, 2 * SEC, ALL);
    assert_int_equal (said (&c), 1);
    status = cluster_status (&c);
    assert_false (status.rebalancing);
    assert_true (status.rebalance_stuck);
    assert_int_equal (status.fill_farthest_worker, 3);
    assert_int_equal (status.fill_farthest / 10, 33);
    for (unsigned i = 0; i < 3; i++) {
        cluster_pass (&c, (60 * SEC << i) + SEC, ALL);
        assert_int_equal (said (&c), 0);
    }
    status = cluster_status (&c);
    assert_true (status.rebalance_stuck);
    assert_true (status.rebalance_ended_ns > 300 * SEC);
    /* Others have filled up. */
    c.bytes[3] = 49 * GIB;
    cluster_step (&c, (event_t){.type = EVENT_REBALANCE});
    assert_int_equal (said (&c), 1);
    status = cluster_status (&c);
    assert_true (status.rebalance_even);
    assert_int_equal (status.rebalance_ended_ns, 0);
    assert_int_equal (status.rebalance_looks, 5);
    cluster_free (&c);
}

/* Marks the chunks 1 to N for deletion. */
static void condemn_all (cluster_core_t *c, uint64_t n)
{
    for (uint64_t number = 1; number <= n; number++) {
        core_chunk_t *chunk = cluster_know (c, number, 4 * MIB, 0, 2, 1 << 1 | 1 << 2);
        chunk->recorded = true;
        chunk->condemned = 1000;
    }
}

static void test_deleted_while_queued (void **state)
{
    const core_config_t config = {.seed = 1, .repair_bandwidth = 10 * MIB};
    cluster_core_t c;

    (void)state;
    cluster_make (&c, &config, 3, 2, 2, NULL);
    cluster_know_many (&c, 1, 300, 4 * MIB, 2, 1 << 1 | 1 << 2);
    lead (&c, 50 * GIB, 50 * GIB, 0);
    cluster_step (&c, (event_t){.type = EVENT_REBALANCE});
    cluster_pass (&c, 2 * SEC, ALL);
    assert_true (cluster_status (&c).rebalance_moves > 8);
    condemn_all (&c, 300);
    for (int i = 0; i < 20; i++) {
        cluster_pass (&c, 500 * MS, ALL);
        assert_int_equal (cluster_status (&c).lost, 0);
    }
    cluster_free (&c);
}

static void test_lost_until_deleted (void **state)
{
    cluster_core_t c;

    (void)state;
    cluster_make (&c, NULL, 3, 2, 2, NULL);
    cluster_know (&c, 1, 4 * MIB, 1, 2, 0);
    cluster_look (&c);
    cluster_pass (&c, 30 * SEC, ALL);
    assert_int_equal (cluster_status (&c).lost, 1);
    cluster_know (&c, 1, 4 * MIB, 0, 2, 0);
    cluster_pass (&c, 30 * SEC, ALL);
    assert_int_equal (cluster_status (&c).lost, 0);
    cluster_free (&c);
}

/* Of equals that of the fullest worker goes: with each that goes it is another one. */
static void test_trimmed (void **state)
{
    enum { N = 12, COPIES = 5 };
    cluster_core_t c;
    core_config_t config = {.seed = 1, .trim_delay_ns = MS};
    const action_t *action;

    (void)state;
    cluster_make (&c, &config, COPIES, 2, 2, NULL);
    lead (&c, 0, 0, 0);
    for (uint32_t id = 1; id <= COPIES; id++)
        cluster_beat (&c, id, CONDITION_OK, 10 * GIB, 0);
    cluster_know_many (&c, 1, N, 4 * MIB, 2, 0x3e);
    cluster_look (&c);
    c.now += 2 * MS;
    cluster_step (&c, (event_t){.type = EVENT_TICK});
    assert_int_equal (cluster_count (&c, ACTION_VERIFY_ORDER), COPIES);
    for (size_t i = 0; (action = cluster_action (&c, ACTION_VERIFY_ORDER, i)); i++)
        assert_in_range (action->u.verify_order.n, N - 3, N - 2);
    cluster_free (&c);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (test_pace),
        cmocka_unit_test (test_utilization),
        cmocka_unit_test (test_stuck),
        cmocka_unit_test (test_deleted_while_queued),
        cmocka_unit_test (test_lost_until_deleted),
        cmocka_unit_test (test_trimmed),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("core_balance", tests, NULL, NULL);
}
