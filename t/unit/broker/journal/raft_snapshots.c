/* SPDX-License-Identifier: MPL-2.0 */
/* A follower's handling of the InstallSnapshot packets that a leader repeats. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include "t/unit/broker/journal/raft_hand.h"

#include <cmocka.h> /* last: it has a macro fail */

#define ELECTION_MS 300

static raft_driver_t *driver;
static uint64_t ordered; /* the index of the last installation that was ordered */

static int on_vote (uint64_t term, uint64_t voted_for, void *arg)
{
    (void)term, (void)voted_for, (void)arg;
    return DFS_OK;
}

static void on_send (uint64_t to, const void *bytes, size_t len, void *arg)
{
    (void)to, (void)bytes, (void)len, (void)arg;
}

static void on_role (enum journal_role role, uint64_t term, uint64_t leader,
                     const char *address, void *arg)
{
    (void)term, (void)leader, (void)address, (void)arg;
    assert_int_equal (role, JOURNAL_FOLLOWER);
}

static void on_install (const raft_point_t *point, uint64_t from, void *arg)
{
    (void)from, (void)arg;
    ordered = point->index;
}

/* Broker 2, the leader of TERM, offers its snapshot at INDEX. */
static void offer (uint64_t now, uint64_t term, uint64_t index)
{
    wire_packet_t packet = {.from = 2,
                            .to = 1,
                            .seq = now,
                            .kind = RAFT_INSTALL_SNAPSHOT,
                            .message = {.type = RAFT_INSTALL_SNAPSHOT,
                                        .install_snapshot = {.term = term,
                                                             .last_index = index,
                                                             .last_term = 2,
                                                             .conf_index = 1}},
                            .conf = {hand.conf, hand.conf_len}};
    size_t len;
    uint8_t *bytes = wire_encode (&packet, &len);

    assert_int_equal (raft_driver_receive (driver, now, 2, bytes, len, NULL), DFS_OK);
    free (bytes);
    raft_driver_tick (driver, now);
    assert_null (raft_driver_failed (driver));
}

/* Starts broker 1 without a log, and lets it install the snapshot at index 100. */
static int install_first (void **state)
{
    const raft_driver_config_t config = {.id = 1,
                                         .address = "b1",
                                         .election_ms = ELECTION_MS,
                                         .first = 1,
                                         .ops = {.save_vote = on_vote,
                                                 .send = on_send,
                                                 .role = on_role,
                                                 .install = on_install}};

    (void)state;
    hand_conf (3);
    driver = raft_driver_new (&config, 1, NULL);
    assert_non_null (driver);
    offer (10, 2, 100);
    offer (60, 2, 200);
    raft_driver_installed (driver, 70);
    assert_int_equal (ordered, 100);
    return 0;
}

static int destroy (void **state)
{
    (void)state;
    raft_driver_destroy (&driver);
    return 0;
}

/* The end of the installation has blocked the broker for five seconds. */
static void queued_offers_start_no_second_installation (void **state)
{
    (void)state;
    offer (5000, 2, 200);
    offer (5050, 2, 300);
    assert_int_equal (ordered, 100);
    assert_int_equal (raft_driver_last (driver), 100);
}

static void a_leader_that_insists_is_obeyed (void **state)
{
    uint64_t now = 100;

    (void)state;
    for (; ordered == 100 && now < 10 * ELECTION_MS; now += 50)
        offer (now, 2, 200);
    assert_int_equal (ordered, 200);
    assert_in_range (now, 2 * ELECTION_MS, 3 * ELECTION_MS);
}

static void a_new_leader_is_obeyed_at_once (void **state)
{
    (void)state;
    offer (100, 3, 200);
    assert_int_equal (ordered, 200);
}

#define CASE(name) cmocka_unit_test_setup_teardown (name, install_first, destroy)

int main (void)
{
    const struct CMUnitTest tests[] = {
        CASE (queued_offers_start_no_second_installation),
        CASE (a_leader_that_insists_is_obeyed),
        CASE (a_new_leader_is_obeyed_at_once),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("raft_snapshots", tests, NULL, hand_teardown);
}
