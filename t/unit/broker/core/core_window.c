/* SPDX-License-Identifier: MPL-2.0 */
/* The window of a session's grants follows its speed, and busy workers get even shares.
 */
#include "t/lib/seeds.h"
#include "t/unit/broker/core/core_cluster.h"

#define ALL     0xfffffffeULL
#define LENGTH  (4 * MIB)
#define WORKERS 6
#define CHUNKS  200

/* Session 1 uploads CHUNKS chunks, whose grants are stored in the order of issue. */
typedef struct uploader {
    cluster_core_t c;
    grant_t grants[CHUNKS];
    size_t granted, stored, failed;
} uploader_t;

static void collect (uploader_t *up)
{
    const action_t *action;

    for (size_t i = 0; (action = cluster_action (&up->c, ACTION_PLACED, i)); i++)
        for (size_t k = 0; k < action->u.placed.n; k++)
            up->grants[up->granted++] = action->u.placed.items[k].grant;
    for (size_t i = 0; (action = cluster_action (&up->c, ACTION_DURABLE, i)); i++)
        for (size_t k = 0; k < action->u.durable.n; k++)
            up->failed += action->u.durable.items[k].code != DFS_OK;
}

static void start (uploader_t *up, const core_config_t *config)
{
    *up = (uploader_t){0};
    cluster_make (&up->c, config, WORKERS, 2, 2, NULL);
    for (uint64_t number = 1; number <= CHUNKS; number++) {
        cluster_place (&up->c, number, number, LENGTH, 0);
        collect (up);
    }
}

/* Stores N chunks, one in each INTERVAL. Returns the most grants that were open. */
static size_t store (uploader_t *up, size_t n, uint64_t interval)
{
    size_t most = 0;

    for (size_t i = 0; i < n; i++) {
        const grant_t *grant = &up->grants[up->stored++];

        assert_in_range (up->stored, 1, up->granted);
        cluster_pass (&up->c, interval, ALL);
        collect (up);
        for (uint32_t k = 0; k < grant->n_targets; k++) {
            cluster_change (&up->c, grant->targets[k], CHANGE_STORED, up->stored,
                            LENGTH);
            collect (up);
        }
        if (up->granted - up->stored > most)
            most = up->granted - up->stored;
    }
    return most;
}

static void test_window_follows_the_speed (void **state)
{
    uploader_t up;

    (void)state;
    start (&up, &(core_config_t){.seed = 1});
    assert_int_equal (up.granted, 4);
    assert_in_range (store (&up, 60, 30 * MS), 24, 31); /* 0.5 s, and 48 MiB */
    store (&up, 33, 300 * MS);
    assert_in_range (store (&up, 10, 300 * MS), 5, 7);
    cluster_free (&up.c);
}

static void test_small_chunk_does_not_wait_for_large_ones (void **state)
{
    uploader_t up;

    (void)state;
    start (&up, &(core_config_t){.seed = 1});
    assert_int_equal (cluster_put (&up.c, CHUNKS + 1, 50000)->grant.n_targets, 2);
    cluster_free (&up.c);
}

/* Each chunk takes 16 to 20 seconds, whereas the basic timeout of a grant is 9. */
static void test_slow_session_does_not_time_out (void **state)
{
    uploader_t up;

    (void)state;
    start (&up, &(core_config_t){.seed = 1});
    store (&up, 30, 4 * SEC);
    assert_int_equal (up.failed, 0);
    cluster_free (&up.c);
}

/* Lets a second pass, in which session 1 stores the small chunk NUMBER on all workers
 * at once. Returns the number of failures of uploads and repair orders. */
static size_t store_promptly (cluster_core_t *c, uint64_t number)
{
    const action_t *action;
    size_t failed = 0;

    assert_int_equal (cluster_put (c, number, MIB / 2)->grant.n_targets, c->workers);
    for (uint32_t worker = 1; worker <= c->workers; worker++) {
        c->bytes_in[worker] += MIB / 2;
        cluster_change (c, worker, CHANGE_STORED, number, MIB / 2);
    }
    cluster_pass (c, SEC, ALL);
    for (size_t i = 0; (action = cluster_action (c, ACTION_DURABLE, i)); i++)
        for (size_t k = 0; k < action->u.durable.n; k++)
            failed += action->u.durable.items[k].code != DFS_OK;
    return failed + cluster_status (c).repair_failed;
}

/* The client is stopped, for example, and others wait for the credit that it holds. */
static void test_lost_grant_ends_although_other_chunks_arrive (void **state)
{
    cluster_core_t c;
    uint64_t seconds = 1;

    (void)state;
    cluster_make (&c, &(core_config_t){.seed = 1}, 1, 1, 1, NULL);
    cluster_put (&c, 1, LENGTH);
    while (seconds < 1000 && store_promptly (&c, 1 + seconds) == 0)
        seconds++;
    assert_in_range (seconds, 9, 15);
    cluster_free (&c);
}

static void test_lost_order_ends_although_other_chunks_arrive (void **state)
{
    cluster_core_t c;
    uint64_t seconds = 1;

    (void)state;
    cluster_make (&c, &(core_config_t){.seed = 1}, 2, 2, 2, NULL);
    cluster_know (&c, 1, LENGTH, 1, 2, 2);
    cluster_look (&c);
    while (seconds < 1000 && store_promptly (&c, 1 + seconds) == 0)
        seconds++;
    assert_in_range (seconds, 9, 15);
    cluster_free (&c);
}

static void test_grant_on_a_busy_link_ends_when_it_expires (void **state)
{
    cluster_core_t c;

    (void)state;
    cluster_make (&c, &(core_config_t){.seed = 1}, 1, 1, 1, NULL);
    const uint64_t expiry = cluster_put (&c, 1, 4 * LENGTH)->grant.expiry_ns;

    do {
        c.bytes_in[1] += 100 * KIB;
        cluster_pass (&c, SEC, ALL);
    } while (cluster_count (&c, ACTION_DURABLE) == 0);
    assert_in_range (cluster_log_time (&c), expiry - 60 * SEC, expiry + SEC);
    cluster_free (&c);
}

static void test_busy_workers_get_even_shares (void **state)
{
    (void)state;
    FOR_SEEDS (20)
    {
        size_t targets[WORKERS + 1] = {0};
        uploader_t up;

        start (&up, &(core_config_t){.seed = seed, .session_window = 30 * LENGTH});
        assert_int_equal (up.granted, 30);
        for (size_t i = 0; i < up.granted; i++)
            for (uint32_t k = 0; k < up.grants[i].n_targets; k++)
                targets[up.grants[i].targets[k]]++;
        for (size_t worker = 1; worker <= WORKERS; worker++)
            assert_in_range (targets[worker], 8, 12);
        cluster_free (&up.c);
    }
}

static void test_first_targets_are_spread (void **state)
{
    (void)state;
    /* This is a fixed sample and no search, because rare seeds exceed the bounds. */
    for (uint64_t seed = 1; seed <= 20; seed++) {
        size_t firsts[WORKERS + 1] = {0};
        uploader_t up;

        start (&up, &(core_config_t){.seed = seed, .session_window = 48 * LENGTH});
        for (size_t i = 0; i < up.granted; i++)
            firsts[up.grants[i].targets[0]]++;
        for (size_t worker = 1; worker <= WORKERS; worker++)
            assert_in_range (firsts[worker], 7, 9);
        cluster_free (&up.c);
    }
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (test_window_follows_the_speed),
        cmocka_unit_test (test_small_chunk_does_not_wait_for_large_ones),
        cmocka_unit_test (test_slow_session_does_not_time_out),
        cmocka_unit_test (test_lost_grant_ends_although_other_chunks_arrive),
        cmocka_unit_test (test_lost_order_ends_although_other_chunks_arrive),
        cmocka_unit_test (test_grant_on_a_busy_link_ends_when_it_expires),
        cmocka_unit_test (test_busy_workers_get_even_shares),
        cmocka_unit_test (test_first_targets_are_spread),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("core_window", tests, NULL, NULL);
}
