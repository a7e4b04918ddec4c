/* SPDX-License-Identifier: MPL-2.0 */
/* Tests how a worker divides its frames among users and their streams. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "common/units.h"
#include "msgs/rate_limit.h"
#include "worker/flow/stream_turns.h"

enum { STREAMS = 65 };

typedef struct stream {
    stream_turn_t turn;
    size_t frame; /* 0: it cannot send */
    size_t divisor, tries;
    uint64_t bytes;
} stream_t;

static stream_t streams[STREAMS];
static stream_turns_t *turns;

static int setup (void **state)
{
    (void)state;
    memset (streams, 0, sizeof streams);
    turns = stream_turns_new ();
    return 0;
}

static int teardown (void **state)
{
    (void)state;
    for (size_t i = 0; i < STREAMS; i++)
        stream_turns_leave (turns, &streams[i].turn);
    stream_turns_destroy (&turns);
    return 0;
}

static void add (size_t i, uint32_t user, uint32_t weight, size_t frame)
{
    stream_turns_join (turns, &streams[i].turn, user, weight);
    streams[i].turn.active = true;
    streams[i].frame = frame;
}

static bool send_frame (stream_turn_t *turn, size_t divisor, size_t *bytes, void *arg)
{
    stream_t *stream = LIST_OF (turn, stream_t, turn);

    (void)arg;
    stream->tries++;
    stream->divisor = divisor;
    stream->bytes += stream->frame;
    *bytes = stream->frame;
    return stream->frame > 0;
}

static void run (void)
{
    for (int i = 0; i < 200; i++)
        assert_true (stream_turns_run (turns, 64, send_frame, NULL));
}

static void users_are_equal_whatever_their_streams_and_frames (void **state)
{
    uint64_t greedy = 0;

    (void)state;
    add (0, 1, 0, 64 * KIB);
    for (size_t i = 1; i < STREAMS; i++)
        add (i, 2, WEIGHT_NORMAL, MIB);
    run ();
    for (size_t i = 1; i < STREAMS; i++) {
        greedy += streams[i].bytes;
        assert_in_range (streams[i].bytes, streams[1].bytes - MIB, streams[1].bytes);
    }
    assert_in_range (streams[0].bytes * 100 / greedy, 99, 101);
    assert_int_equal (streams[0].divisor, 2);
    assert_int_equal (streams[1].divisor, 128);
}

static void bytes_follow_the_weights (void **state)
{
    (void)state;
    add (0, 1, WEIGHT_LOW, MIB);
    add (1, 2, WEIGHT_NORMAL, MIB);
    add (2, 3, WEIGHT_HIGH, MIB);
    run ();
    assert_in_range (streams[1].bytes * 100 / streams[0].bytes, 396, 404);
    assert_in_range (streams[2].bytes * 100 / streams[0].bytes, 1584, 1616);
}

static void a_blocked_user_delays_nobody_and_saves_nothing (void **state)
{
    (void)state;
    add (0, 1, WEIGHT_HIGH, 0);
    add (1, 2, WEIGHT_LOW, MIB);
    run ();
    assert_int_equal (streams[1].bytes, MIB * 200 * 64);
    streams[0].frame = MIB;
    streams[1].bytes = 0;
    assert_true (stream_turns_run (turns, 64, send_frame, NULL));
    assert_true (streams[1].bytes >= 3 * MIB);
}

static void a_run_ends_after_every_active_stream_was_tried (void **state)
{
    (void)state;
    add (0, 1, WEIGHT_LOW, MIB);
    add (1, 2, WEIGHT_HIGH, 0);
    add (2, 2, WEIGHT_HIGH, MIB);
    streams[2].turn.active = false;
    assert_true (stream_turns_run (turns, 1, send_frame, NULL));
    streams[0].frame = streams[0].tries = streams[1].tries = 0;
    assert_false (stream_turns_run (turns, 64, send_frame, NULL));
    assert_true (streams[0].tries > 0 && streams[1].tries > 0);
    assert_int_equal (streams[2].tries, 0);
}

int main (void)
{
#define TEST(f) cmocka_unit_test_setup_teardown (f, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST (users_are_equal_whatever_their_streams_and_frames),
        TEST (bytes_follow_the_weights),
        TEST (a_blocked_user_delays_nobody_and_saves_nothing),
        TEST (a_run_ends_after_every_active_stream_was_tried),
    };
    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("stream turns", tests, NULL, NULL);
}
