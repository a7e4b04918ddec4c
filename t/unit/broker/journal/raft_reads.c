/* SPDX-License-Identifier: MPL-2.0 */
/* The pings that confirm reads: their recipients, their repetition and their order. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "t/unit/broker/journal/raft_hand.h"

#include <cmocka.h> /* last: it has a macro fail */

enum { B2 = 1 << 2, B3 = 1 << 3, B4 = 1 << 4, B5 = 1 << 5 };

static raft_driver_t driver;
static unsigned pinged;    /* a bit for each recipient */
static unsigned replied;   /* a bit for each follower that got a read index */
static uint64_t confirmed; /* the cookie of the last read */

static void on_send (uint64_t to, const void *bytes, size_t len, void *arg)
{
    (void)arg;
    if (wire_kind (bytes, len) == WIRE_READ_INDEX) {
        replied |= 1u << to;
        return;
    }
    assert_int_equal (wire_kind (bytes, len), WIRE_PING);
    pinged |= 1u << to;
}

static void on_read (uint64_t cookie, int code, uint64_t index, void *arg)
{
    (void)index;
    (void)arg;
    assert_int_equal (code, DFS_OK);
    confirmed = cookie;
}

static void receive (uint64_t now, unsigned kind, uint64_t from, uint64_t round)
{
    wire_packet_t packet = {.from = from,
                            .to = 1,
                            .seq = 1000,
                            .kind = kind,
                            .ping = {driver.r.current_term, round, 0}};
    size_t len;
    uint8_t *bytes = wire_encode (&packet, &len);

    assert_int_equal (raft_driver_receive (&driver, now, from, bytes, len, NULL),
                      DFS_OK);
    free (bytes);
}

static void pong (uint64_t now, uint64_t from, uint64_t round)
{
    receive (now, WIRE_PONG, from, round);
}

static void lead (size_t voters)
{
    hand_begin (voters, 3, (const raft_term[]){2, 2, 0});
    hand_lead ();
    memset (&driver, 0, sizeof driver);
    driver.r = hand.r;
    driver.config = (raft_driver_config_t){
        .id = 1, .heartbeat_ms = 50, .ops = {.send = on_send, .read_point = on_read}};
    pinged = replied = 0;
    confirmed = 0;
}

static void end (void)
{
    free (driver.reads);
    hand_end ();
}

/* Starts a read whose cookie is NOW. Returns the recipients of its pings. */
static unsigned start_read (uint64_t now)
{
    pinged = 0;
    raft_driver_read (&driver, now, now);
    return pinged;
}

static void a_read_needs_a_fresh_majority_and_no_more (void **state)
{
    (void)state;
    lead (3);
    assert_int_equal (start_read (100), B2 | B3);
    pong (100, 3, 1);
    assert_int_equal (confirmed, 100);
    /* The pong has not invalidated the packets that it may have overtaken. */
    assert_true (guard_fresh (&driver_peer (&driver, 3)->in, 0, 999));

    assert_int_equal (start_read (101), B3);
    pong (101, 2, 1);
    pong (101, 3, 1);
    assert_int_equal (confirmed, 100); /* those pongs predate the read */
    assert_false (raft_driver_reads_late (&driver));
    driver_reads_tick (&driver, 111);
    assert_int_equal (pinged, B2 | B3);
    assert_true (raft_driver_reads_late (&driver));
    pong (111, 2, 3);
    assert_int_equal (confirmed, 101);

    assert_int_equal (start_read (112), B2);
    pong (112, 2, 4);
    assert_int_equal (start_read (200), B2 | B3);
    end ();
}

static void a_request_completes_a_majority_of_three (void **state)
{
    (void)state;
    lead (3);
    receive (100, WIRE_READ, 2, 1);
    assert_int_equal (replied, B2);
    assert_int_equal (pinged, 0);
    end ();
}

/* The other three voters may have elected a new leader, and committed entries. */
static void two_of_five_voters_confirm_no_read (void **state)
{
    (void)state;
    lead (5);
    receive (100, WIRE_READ, 2, 1);
    assert_int_equal (replied, 0);
    assert_int_equal (pinged, B2 | B3 | B4 | B5);
    pong (100, 2, 1);
    assert_int_equal (replied, 0);
    pong (100, 4, 1);
    assert_int_equal (replied, B2);

    assert_int_equal (start_read (101), B2 | B4);
    pong (101, 2, 2);
    assert_int_equal (confirmed, 0);
    pong (101, 4, 2);
    assert_int_equal (confirmed, 101);
    end ();
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (a_read_needs_a_fresh_majority_and_no_more),
        cmocka_unit_test (a_request_completes_a_majority_of_three),
        cmocka_unit_test (two_of_five_voters_confirm_no_read),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("raft_reads", tests, NULL, NULL);
}
