/* SPDX-License-Identifier: MPL-2.0 */
/* The counts of damage are exact, and an event reads only the chunks that it affects.
 */
#include "t/lib/core_health.h"
#include "t/unit/broker/core/core_cluster.h"

#define ALL     0xfffffffeULL
#define WORKERS 14 /* they form 364 triples, which is more than one page of groups */

static uint64_t without (uint32_t worker)
{
    return ALL & ~(1ULL << worker);
}

/* Gives two chunks to each triple of workers. Returns the number of chunks. */
static uint64_t fill_triples (cluster_core_t *c)
{
    uint64_t n = 0;

    for (uint32_t a = 1; a <= WORKERS; a++)
        for (uint32_t b = a + 1; b <= WORKERS; b++)
            for (uint32_t d = b + 1; d <= WORKERS; d++, n += 2)
                cluster_know_many (c, n + 1, 2, 1000, 3, 1U << a | 1U << b | 1U << d);
    return n;
}

static void harmless_events_read_no_chunk (void **state)
{
    cluster_core_t c;

    (void)state;
    cluster_make (&c, NULL, WORKERS, 3, 2, NULL);
    fill_triples (&c);
    c.looked = 0;
    cluster_step (&c, (event_t){.type = EVENT_ROLE, .u.role = {true, 3, 10}});
    cluster_pass (&c, 5 * SEC, ALL);
    assert_true (health_is (c.core, "ok"));
    cluster_closed (&c, 2);
    cluster_join (&c, 2, 0);
    cluster_look (&c);
    cluster_pass (&c, 2 * 3600 * SEC, ALL);
    assert_true (health_is (c.core, "ok"));
    assert_int_equal (c.looked, 0);
    cluster_free (&c);
}

static void many_groups_are_counted_in_passes (void **state)
{
    enum { HELD = (WORKERS - 1) * (WORKERS - 2) }; /* two chunks for each pair */
    cluster_core_t c;
    uint64_t left = HELD;

    (void)state;
    cluster_make (&c, NULL, WORKERS, 3, 2, NULL);
    const uint64_t n = fill_triples (&c);

    cluster_pass (&c, 4 * SEC, without (1));
    assert_false (cluster_status (&c).counts_current);
    assert_int_equal (cluster_status (&c).under_replicated, HELD);
    assert_int_equal (cluster_status (&c).repair_active, HELD);
    for (uint64_t number = 1; number <= n; number++) {
        const uint64_t holders = cluster_copies (&c, number);

        if (!(holders & 2))
            continue;
        cluster_change (&c, (uint32_t)__builtin_ctzll (~holders & ALL), CHANGE_STORED,
                        number, 1000);
        if (--left % 50 != 0)
            continue;
        cluster_pass (&c, 300 * MS, without (1));
        assert_int_equal (cluster_status (&c).under_replicated, left);
    }
    assert_int_equal (left, 0);
    cluster_free (&c);
}

static void lost_chunks_need_no_job (void **state)
{
    enum { N = 5000 };
    core_config_t config = {.seed = 1, .max_repairs = 100};
    cluster_core_t c;

    (void)state;
    cluster_make (&c, &config, 3, 1, 1, NULL);
    cluster_know_many (&c, 1, N, 1000, 1, 1 << 1);
    c.looked = 0;
    cluster_pass (&c, 4 * SEC, without (1));
    assert_int_equal (cluster_status (&c).lost, N);
    assert_int_equal (cluster_status (&c).memory_chunks, 0);
    assert_int_equal (c.looked, 0);
    cluster_free (&c);
}

/* The jobs come from all groups, although each has more chunks than there are jobs. */
static void every_survivor_is_a_source (void **state)
{
    core_config_t config = {.seed = 1, .max_repairs = 100};
    cluster_core_t c;
    const action_t *order;
    uint64_t sources = 0;

    (void)state;
    cluster_make (&c, &config, 5, 2, 2, NULL);
    for (uint32_t other = 2; other <= 5; other++)
        cluster_know_many (&c, 1000 * other, 500, 1000, 2, 1U << 1 | 1U << other);
    cluster_pass (&c, 4 * SEC, without (1));
    for (size_t i = 0; (order = cluster_action (&c, ACTION_REPLICATE, i)); i++)
        sources |= 1ULL << order->u.replicate.worker;
    assert_int_equal (sources, 0x3c);
    assert_in_range (cluster_status (&c).memory_chunks, 1, 100);
    cluster_free (&c);
}

/* A blocked repair reads its share of the chunks, and not all of them. */
static void blocked_groups_are_not_read (void **state)
{
    enum { N = 5000 };
    core_config_t config = {.seed = 1, .max_repairs = 100};
    cluster_core_t c;

    (void)state;
    cluster_make (&c, &config, 2, 2, 2, NULL);
    cluster_know_many (&c, 1, N, 1000, 2, 1 << 1 | 1 << 2);
    c.looked = 0;
    cluster_pass (&c, 9 * SEC, without (1));
    assert_int_equal (cluster_status (&c).under_replicated, N);
    assert_int_equal (cluster_status (&c).waiting_few[2], N);
    assert_int_equal (cluster_status (&c).repair_queued, 0);
    assert_in_range (c.looked, 100, 500);
    cluster_free (&c);
}

static void a_recount_of_the_table_is_not_healthy (void **state)
{
    cluster_core_t c;

    (void)state;
    cluster_make (&c, NULL, 3, 2, 2, NULL);
    cluster_member (&c, 3, NULL, true, false);
    c.recounting = true;
    cluster_look (&c);
    cluster_pass (&c, SEC, ALL);
    assert_false (health_is (c.core, "ok"));
    assert_int_equal (core_may_remove (c.core, 3), DFS_EINUSE);
    /* The recount finds a chunk that has lost a replica, and no event tells of it. */
    cluster_know (&c, 1, 1000, 1, 2, 1 << 1);
    cluster_pass (&c, SEC, ALL);
    assert_int_equal (cluster_count (&c, ACTION_REPLICATE), 1);
    cluster_change (&c, 2, CHANGE_STORED, 1, 1000);
    c.recounting = false;
    cluster_pass (&c, SEC, ALL);
    assert_true (health_is (c.core, "ok"));
    assert_int_equal (core_may_remove (c.core, 3), DFS_OK);
    cluster_free (&c);
}

/* The client of a stream cannot send a chunk again once it was reported as durable. */
static void uncommitted_chunks_are_repaired (void **state)
{
    cluster_core_t c;

    (void)state;
    cluster_make (&c, NULL, 3, 2, 2, NULL);
    const grant_t grant = cluster_put (&c, 1, 1000)->grant;

    cluster_change (&c, grant.targets[0], CHANGE_STORED, 1, 1000);
    cluster_change (&c, grant.targets[1], CHANGE_STORED, 1, 1000);
    assert_int_equal (cluster_count (&c, ACTION_DURABLE), 1);
    cluster_pass (&c, 3 * SEC, without (grant.targets[0]));
    assert_int_equal (cluster_want (&c, ACTION_REPLICATE)->u.replicate.worker,
                      grant.targets[1]);
    cluster_free (&c);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (harmless_events_read_no_chunk),
        cmocka_unit_test (many_groups_are_counted_in_passes),
        cmocka_unit_test (lost_chunks_need_no_job),
        cmocka_unit_test (every_survivor_is_a_source),
        cmocka_unit_test (blocked_groups_are_not_read),
        cmocka_unit_test (uncommitted_chunks_are_repaired),
        cmocka_unit_test (a_recount_of_the_table_is_not_healthy),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("core_damage", tests, NULL, NULL);
}
