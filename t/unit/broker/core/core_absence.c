/* SPDX-License-Identifier: MPL-2.0 */
/* Tests that repair waits for workers that were stopped cleanly or are in maintenance,
 * and for no others. */
#include "t/unit/broker/core/core_cluster.h"

#define ALL     0xfffffffeULL
#define W(id)   (1ULL << (id))
#define MINUTES (60 * SEC)

/* Chunk 1 is on the workers 1 and 2, chunk 2 on 1, 2 and 3, and chunk 3 on 3 and 4. */
static void make (cluster_core_t *c)
{
    const core_config_t config = {.seed = 1, .restart_wait_ns = 15 * MINUTES};

    cluster_make (c, &config, 7, 2, 2, NULL);
    cluster_know (c, 1, 1000, 1, 2, W (1) | W (2));
    cluster_know (c, 2, 1000, 1, 3, W (1) | W (2) | W (3));
    cluster_know (c, 3, 1000, 1, 2, W (3) | W (4));
}

/* Lets TIME pass, and returns a bit for each chunk that repair orders meanwhile. */
static unsigned copied (cluster_core_t *c, uint64_t time, uint64_t alive)
{
    const action_t *action;
    unsigned chunks = 0;

    cluster_pass (c, time, alive);
    for (size_t i = 0; (action = cluster_action (c, ACTION_REPLICATE, i)); i++)
        for (unsigned number = 1; number <= 3; number++) {
            const copykey_t key = cluster_key (number);

            if (copykey_cmp (&key, &action->u.replicate.grant.key) == 0)
                chunks |= 1U << number;
        }
    return chunks;
}

/* Returns whether repair has sent an order, which the workers here never complete. */
static bool repairs (const cluster_core_t *c)
{
    return cluster_status (c).repair_active > 0;
}

static void set_maintenance (cluster_core_t *c, uint64_t until)
{
    cluster_step (c, (event_t){.type = EVENT_MEMBER,
                               .u.member = {.id = 1,
                                            .name = "w1",
                                            .host = "host1",
                                            .location = "local/w1",
                                            .port = 7001,
                                            .maintenance_until = until}});
}

static void test_reboot_across_election (void **state)
{
    cluster_core_t c;

    (void)state;
    make (&c);
    cluster_step (&c, (event_t){.type = EVENT_ROLE, .u.role = {false, 3, 10}});
    cluster_stop (&c, 1);
    assert_int_equal (copied (&c, 1 * MINUTES, ALL & ~W (1)), 0);
    cluster_step (&c, (event_t){.type = EVENT_ROLE, .u.role = {true, 3, 11}});
    assert_int_equal (copied (&c, 2 * MINUTES, ALL & ~W (1)), 0);
    assert_int_equal (cluster_state (&c, 1), WORKER_DEAD);
    assert_int_equal (cluster_status (&c).under_replicated, 2);
    cluster_join (&c, 1, 0);
    assert_int_equal (copied (&c, 1 * MINUTES, ALL), 0);
    assert_int_equal (cluster_status (&c).under_replicated, 0);

    /* The announcement does not outlast the return. */
    assert_int_equal (copied (&c, 4 * SEC, ALL & ~W (1)), 1 << 1 | 1 << 2);
    cluster_free (&c);
}

static void test_wait_ends (void **state)
{
    enum { TIMEOUT, RESUME, DRAIN, WAYS };
    cluster_core_t c;

    (void)state;
    for (int way = 0; way < WAYS; way++) {
        make (&c);
        cluster_stop (&c, 1);
        assert_int_equal (copied (&c, 15 * MINUTES - 3 * SEC, ALL & ~W (1)), 0);
        if (way == RESUME)
            cluster_step (&c, (event_t){.type = EVENT_REPAIR_RESUME});
        else if (way == DRAIN)
            cluster_member (&c, 1, NULL, true, false);
        cluster_pass (&c, way == TIMEOUT ? 4 * SEC : SEC, ALL & ~W (1));
        assert_int_equal (cluster_status (&c).repair_active, 2);
        cluster_free (&c);
    }
}

static void test_crash_during_wait (void **state)
{
    const uint64_t alive = ALL & ~W (1) & ~W (3);
    cluster_core_t c;

    (void)state;
    make (&c);
    cluster_stop (&c, 1);
    assert_int_equal (copied (&c, 1 * MINUTES, ALL & ~W (1)), 0);
    assert_int_equal (copied (&c, 4 * SEC, alive), 1 << 2 | 1 << 3);
    assert_int_equal (copied (&c, 5 * MINUTES, alive) & 1 << 1, 0);
    cluster_free (&c);
}

static void test_maintenance (void **state)
{
    cluster_core_t c;

    (void)state;
    for (int early = 0; early < 2; early++) {
        make (&c);
        set_maintenance (&c, cluster_log_time (&c) + 30 * MINUTES);
        assert_int_equal (copied (&c, 5 * MINUTES, ALL & ~W (1)), 0);
        cluster_join (&c, 1, 0);
        cluster_step (&c, (event_t){.type = EVENT_REPAIR_RESUME});
        assert_int_equal (copied (&c, 25 * MINUTES - 3 * SEC, ALL & ~W (1)), 0);
        if (early)
            set_maintenance (&c, 0);
        cluster_pass (&c, early ? SEC : 4 * SEC, ALL & ~W (1));
        assert_true (repairs (&c));
        cluster_free (&c);
    }
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (test_reboot_across_election),
        cmocka_unit_test (test_wait_ends),
        cmocka_unit_test (test_crash_during_wait),
        cmocka_unit_test (test_maintenance),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("core_absence", tests, NULL, NULL);
}
