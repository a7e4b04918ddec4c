/* SPDX-License-Identifier: MPL-2.0 */
/* Tests how a broker checks its clock and its state hash against the other brokers. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include "broker/links/health/timekeeper.h"
#include "broker/links/health/hash_votes.h"
#include "common/units.h"

#include <cmocka.h>

static void clocks_of_others (void **state)
{
    const int64_t s = (int64_t)SEC;
    static const struct {
        size_t voters, n;
        int64_t offsets[4]; /* seconds that the others' clocks are ahead */
        int64_t ahead, shift;
        bool no_quorum;
    } cases[] = {
        {.voters = 1},
        {.voters = 3, .n = 2, .offsets = {1, -2}},
        {.voters = 3, .n = 2, .offsets = {0, 3600}},
        {.voters = 3, .n = 2, .offsets = {-3600, -3601}, .ahead = 3600, .shift = -3600},
        {.voters = 3, .n = 2, .offsets = {60, -60}, .ahead = 60},
        {.voters = 3, .n = 1, .offsets = {60}, .ahead = -60},
        {.voters = 3, .n = 1, .offsets = {4}},
        {.voters = 3, .n = 0, .no_quorum = true},
        {.voters = 5, .n = 4, .offsets = {0, 1, 90, 90}},
        {.voters = 5, .n = 4, .offsets = {0, 90, 90, 91}, .ahead = -90, .shift = 90},
        {.voters = 5, .n = 1, .offsets = {0}, .no_quorum = true},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        timekeeper_t t = {0};
        int64_t offsets[4];
        for (size_t k = 0; k < cases[i].n; k++)
            offsets[k] = cases[i].offsets[k] * s;
        timekeeper_start (&t, 9000 * SEC, 10 * SEC);
        bool other = timekeeper_compare (&t, offsets, cases[i].n, cases[i].voters);
        assert_int_equal (t.ahead, cases[i].ahead * s);
        assert_int_equal (t.shift, cases[i].shift * s);
        assert_int_equal (t.no_quorum, cases[i].no_quorum);
        assert_int_equal (other, cases[i].ahead != 0);
        assert_int_equal (timekeeper_untrusted (&t),
                          cases[i].ahead || cases[i].no_quorum);
        timekeeper_applied (&t, &(log_clock_t){.time = 100 * SEC}, false);
        const bool follows = !cases[i].no_quorum && (!cases[i].ahead || cases[i].shift);
        assert_int_equal (timekeeper_read (&t, 18000 * SEC, 9010 * SEC),
                          (follows ? 18000 + cases[i].shift : 9100) * s);
        /* The clocks agree again. */
        memset (offsets, 0, sizeof offsets);
        other = timekeeper_compare (&t, offsets, cases[i].voters - 1, cases[i].voters);
        assert_int_equal (other, cases[i].ahead != 0);
        assert_false (timekeeper_untrusted (&t));
    }
}

/* Below FEATURE_CLOCK_LEAPS, log time that is ahead runs slower, but does not stop. */
static void log_time_goes_on (void **state)
{
    timekeeper_t t;

    (void)state;
    timekeeper_start (&t, 1000 * SEC, 0);
    timekeeper_applied (&t, &(log_clock_t){.time = 5000 * SEC}, false);
    assert_int_equal (timekeeper_read (&t, 1800 * SEC, 800 * SEC), 5700 * SEC);
    assert_int_equal (timekeeper_read (&t, 41000 * SEC, 40000 * SEC), 41000 * SEC);
}

static hash_vote_t word (uint64_t index, uint8_t what)
{
    hash_vote_t w = {.index = index};
    memset (w.hash, what, sizeof w.hash);
    return w;
}

/* Records that this broker had the hash OWN after INDEX, and that the log had SAID. */
static void add (hash_votes_t *w, uint64_t index, uint8_t own, uint8_t said)
{
    hash_vote_t a = word (index, own), b = word (index, said);
    hash_votes_add (w, index, a.hash, b.hash);
}

static void witnesses (void **state)
{
    hash_votes_t w = {0};
    hash_vote_t o[4] = {{0}};
    (void)state;
    assert_int_equal (hash_votes_verdict (&w, o, 2), HASH_OK);
    add (&w, 10, 1, 1);
    assert_int_equal (hash_votes_verdict (&w, o, 2), HASH_OK);
    /* Another broker differs, but this one is correct. */
    o[0] = word (10, 2);
    assert_true (hash_votes_differs (&w, &o[0]));
    assert_int_equal (hash_votes_verdict (&w, o, 2), HASH_OK);
    o[1] = word (10, 1);
    assert_false (hash_votes_differs (&w, &o[1]));
    assert_int_equal (hash_votes_verdict (&w, o, 2), HASH_OK);
    /* This broker matches the log, but the others agree on a different hash. */
    o[1] = word (10, 2);
    assert_int_equal (hash_votes_verdict (&w, o, 2), HASH_DIVERGED);
    o[1] = word (10, 3);
    assert_int_equal (hash_votes_verdict (&w, o, 2), HASH_OK);
    /* A broker that differs from the log is suspect until a majority agrees or
     * disagrees with it. */
    add (&w, 20, 1, 2);
    assert_int_equal (hash_votes_verdict (&w, o, 2), HASH_SUSPECT);
    o[0] = word (20, 2);
    assert_int_equal (hash_votes_verdict (&w, o, 2), HASH_SUSPECT);
    o[1] = word (15, 1); /* this broker has no hash for that index */
    assert_int_equal (hash_votes_verdict (&w, o, 2), HASH_SUSPECT);
    o[1] = word (20, 1);
    assert_int_equal (hash_votes_verdict (&w, o, 2), HASH_OK);
    assert_int_equal (hash_votes_verdict (&w, o, 4), HASH_OK);
    /* An earlier agreement does not clear a later suspicion. */
    add (&w, 30, 1, 2);
    assert_int_equal (hash_votes_verdict (&w, o, 2), HASH_SUSPECT);
    /* If the others lag, the newest hash that all brokers know decides. */
    o[0] = word (20, 7);
    o[1] = word (20, 7);
    assert_int_equal (hash_votes_verdict (&w, o, 2), HASH_DIVERGED);
    for (uint64_t i = 31; i < 100; i++)
        add (&w, i, 1, 1);
    assert_int_equal (hash_votes_verdict (&w, o, 2), HASH_SUSPECT); /* forgotten */
    o[0] = word (99, 1);
    assert_int_equal (hash_votes_verdict (&w, o, 2), HASH_OK);
}

static void confirmation_of_five (void **state)
{
    hash_votes_t w = {0};
    hash_vote_t o[4] = {word (20, 1)};
    (void)state;
    add (&w, 10, 1, 1);
    add (&w, 20, 1, 1);
    add (&w, 20, 1, 1);
    o[1] = o[2] = word (20, 2);
    assert_int_equal (hash_votes_verdict (&w, o, 4), HASH_OK);
    assert_int_equal (w.confirmed, 0);
    /* The slowest broker of the majority sets the index. */
    o[3] = word (10, 1);
    assert_int_equal (hash_votes_verdict (&w, o, 4), HASH_OK);
    assert_int_equal (w.confirmed, 10);
    o[3] = word (20, 2);
    assert_int_equal (hash_votes_verdict (&w, o, 4), HASH_DIVERGED);
    assert_int_equal (w.confirmed, 10);
    o[3] = word (20, 1);
    assert_int_equal (hash_votes_verdict (&w, o, 4), HASH_OK);
    assert_int_equal (w.confirmed, 20);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (clocks_of_others),
        cmocka_unit_test (log_time_goes_on),
        cmocka_unit_test (witnesses),
        cmocka_unit_test (confirmation_of_five),
    };
    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("broker_state_check", tests, NULL, NULL);
}
