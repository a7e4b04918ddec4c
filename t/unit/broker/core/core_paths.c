/* SPDX-License-Identifier: MPL-2.0 */
/* Uploads avoid slow paths, and late chunks are sent elsewhere. A client uploads one
 * chunk at a time, over paths whose delays the test sets. */
#include "t/unit/broker/core/core_cluster.h"

#include <stdio.h>
#include <string.h>

#define ALL     0xfffffffeULL
#define CLIENT  0
#define TICK    (10 * MS)
#define NEVER   (1000 * SEC)
#define LENGTH  50000
#define WORKERS 5

typedef struct network {
    cluster_core_t c;
    uint64_t delay[WORKERS + 1][WORKERS + 1]; /* from the client or a worker */
    uint64_t number;                          /* of the last chunk */
    uint64_t session;
    bool prove;
    size_t moves;
    size_t targets[WORKERS + 1];
} network_t;

static void open_session (network_t *net, uint8_t host)
{
    event_t event = {.type = EVENT_SESSION_OPEN, .u.session.id = ++net->session};

    event.u.session.address[15] = host;
    cluster_step (&net->c, event);
}

static void make (network_t *net, size_t workers, uint32_t replicas,
                  const char *const *locations)
{
    *net = (network_t){.session = 1};
    cluster_make (&net->c, NULL, workers, replicas, replicas, locations);
    open_session (net, 1);
}

static void slow_down (network_t *net, uint32_t worker, uint64_t delay)
{
    for (uint32_t other = CLIENT; other <= WORKERS; other++)
        net->delay[other][worker] = net->delay[worker][other] = delay;
}

/* Returns 1 if the last step had no result for the chunk. */
static int result (const network_t *net)
{
    const action_t *action = cluster_action (&net->c, ACTION_DURABLE, 0);

    return action ? action->u.durable.items[0].code : 1;
}

static int send_along (network_t *net, const grant_t *grant)
{
    for (uint32_t i = 0; i < grant->n_targets; i++) {
        const uint32_t to = grant->targets[i];
        const uint64_t end =
            net->c.now + TICK + net->delay[i ? grant->targets[i - 1] : CLIENT][to];

        net->targets[to]++;
        while (net->c.now < end) {
            cluster_pass (&net->c, TICK, ALL);
            if (result (net) <= 0)
                return result (net);
        }
        cluster_change (&net->c, to, CHANGE_STORED, net->number, LENGTH);
        if (result (net) <= 0)
            return result (net);
    }
    return result (net);
}

/* Uploads N new chunks, and returns the time that it took. */
static uint64_t upload (network_t *net, size_t n)
{
    const uint64_t begun = net->c.now;

    for (size_t i = 0; i < n; i++) {
        event_place_item_t item = {.key = cluster_key (++net->number),
                                   .length = LENGTH};
        event_t event = {.type = EVENT_PLACE,
                         .u.place = {net->session, net->number, 7, 0, &item, 1}};

        event.u.place.prove = net->prove;
        for (;; net->moves++) {
            cluster_step (&net->c, event);
            const core_placed_t placed =
                cluster_want (&net->c, ACTION_PLACED)->u.placed.items[0];

            assert_int_not_equal (placed.grant.n_targets, 0);
            const int code = send_along (net, &placed.grant);
            if (code == DFS_OK)
                break;
            assert_int_equal (code, DFS_ETIMEOUT);
        }
    }
    return net->c.now - begun;
}

/* Like upload, but with a new session for each chunk. */
static uint64_t upload_apart (network_t *net, size_t n, uint8_t host)
{
    uint64_t time = 0;

    for (size_t i = 0; i < n; i++) {
        open_session (net, host);
        time += upload (net, 1);
    }
    return time;
}

static void test_healthy_cluster_moves_nothing (void **state)
{
    network_t net;

    (void)state;
    make (&net, WORKERS, 2, NULL);
    upload (&net, 100);
    assert_int_equal (net.moves, 0);
    for (uint32_t worker = 1; worker <= WORKERS; worker++)
        assert_in_range (net.targets[worker], 20, 60);
    cluster_free (&net.c);
}

static void test_one_move_avoids_a_silent_worker (void **state)
{
    (void)state;
    for (int prove = 0; prove < 2; prove++) {
        network_t net;

        make (&net, WORKERS, 2, NULL);
        net.prove = prove;
        slow_down (&net, 3, NEVER);
        assert_in_range (upload_apart (&net, 50, 1), SEC, SEC + 700 * MS);
        assert_int_equal (net.moves, 1);
        assert_int_equal (net.targets[3], 1);
        cluster_free (&net.c);
    }
}

static void test_other_clients_profit (void **state)
{
    network_t net;

    (void)state;
    make (&net, WORKERS, 2, NULL);
    slow_down (&net, 3, NEVER);
    for (uint8_t host = 1; host <= 100; host++)
        upload_apart (&net, 1, host);
    assert_in_range (net.moves, 2, 4);
    cluster_free (&net.c);
}

static void test_recovered_worker_is_used_again (void **state)
{
    network_t net;

    (void)state;
    make (&net, WORKERS, 2, NULL);
    slow_down (&net, 3, NEVER);
    upload (&net, 30);
    slow_down (&net, 3, 0);
    cluster_pass (&net.c, 30 * SEC, ALL);
    net.targets[3] = 0;
    upload (&net, 100);
    assert_in_range (net.targets[3], 20, 60);
    cluster_free (&net.c);
}

static void test_lasting_fault_is_tested_less_often (void **state)
{
    network_t net;

    (void)state;
    make (&net, WORKERS, 2, NULL);
    slow_down (&net, 3, NEVER);
    for (int i = 0; i < 90; i++) {
        upload (&net, 10);
        cluster_pass (&net.c, 10 * SEC, ALL);
    }
    assert_in_range (net.moves, 4, 6);
    cluster_free (&net.c);
}

static void test_one_client_does_not_exclude_a_worker_for_all (void **state)
{
    network_t net;

    (void)state;
    make (&net, WORKERS, 2, NULL);
    net.delay[CLIENT][3] = NEVER;
    upload (&net, 50);
    assert_int_equal (net.moves, 1);
    net.delay[CLIENT][3] = 0;
    net.targets[3] = 0;
    upload_apart (&net, 100, 2);
    assert_in_range (net.targets[3], 20, 60);
    cluster_free (&net.c);
}

/* Every chunk needs all three workers, so only the order of the chain can change. */
static void test_chain_goes_around_a_broken_path (void **state)
{
    network_t net;

    (void)state;
    make (&net, 3, 3, NULL);
    net.delay[1][2] = NEVER;
    assert_in_range (upload (&net, 50), 0, 3 * SEC);
    assert_in_range (net.moves, 1, 2);
    cluster_free (&net.c);
}

static void test_failure_domains_come_first (void **state)
{
    static const char *const locations[] = {"r1/a", "r1/b", "r1/c", "r1/d", "r2/e"};
    network_t net;

    (void)state;
    make (&net, WORKERS, 2, locations);
    slow_down (&net, 5, 2 * SEC);
    upload_apart (&net, 10, 1);
    for (uint64_t number = 1; number <= 10; number++)
        assert_true (cluster_copies (&net.c, number) & 1 << 5);
    cluster_free (&net.c);
}

static void test_slow_client_settles (void **state)
{
    network_t net;

    (void)state;
    make (&net, WORKERS, 2, NULL);
    for (uint32_t worker = 1; worker <= WORKERS; worker++)
        net.delay[CLIENT][worker] = 2 * SEC;
    upload (&net, 1);
    const size_t moves = net.moves;

    assert_in_range (moves, 0, 3); /* after 0.5, 1 and 2 seconds */
    upload (&net, 20);
    assert_int_equal (net.moves, moves);
    cluster_free (&net.c);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (test_healthy_cluster_moves_nothing),
        cmocka_unit_test (test_one_move_avoids_a_silent_worker),
        cmocka_unit_test (test_other_clients_profit),
        cmocka_unit_test (test_recovered_worker_is_used_again),
        cmocka_unit_test (test_lasting_fault_is_tested_less_often),
        cmocka_unit_test (test_one_client_does_not_exclude_a_worker_for_all),
        cmocka_unit_test (test_chain_goes_around_a_broken_path),
        cmocka_unit_test (test_failure_domains_come_first),
        cmocka_unit_test (test_slow_client_settles),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("core_paths", tests, NULL, NULL);
}
