/* SPDX-License-Identifier: MPL-2.0 */
/* Tests the token buckets, the priorities and the shares of recent operations, on
 * virtual time. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include "broker/links/limits/rates.h"
#include "broker/links/limits/shares.h"
#include "common/units.h"
#include "msgs/rate_limit.h"

#include <cmocka.h> /* last, because its fail () macro conflicts with ours */

#define START (100 * SEC)

/* Anna and Ben are in TEAM, Anna is also in NIGHT, and KEY belongs to Anna. */
enum { ANNA = 1, BEN, CARL, TEAM, NIGHT, KEY, PRINCIPALS = KEY };

static Dfs__User users[PRINCIPALS + 1], *list[PRINCIPALS];
static Dfs__RateLimit limits[PRINCIPALS + 1];
static rates_t *rates;

static int setup (void **state)
{
    static uint32_t members[] = {ANNA, BEN};

    (void)state;
    for (uint32_t id = 1; id <= PRINCIPALS; id++) {
        dfs__user__init (&users[id]);
        dfs__rate_limit__init (&limits[id]);
        users[id].id = id;
        users[id].limit = &limits[id];
        list[id - 1] = &users[id];
    }
    users[TEAM].group = users[NIGHT].group = true;
    users[TEAM].members = users[NIGHT].members = members;
    users[TEAM].n_members = 2;
    users[NIGHT].n_members = 1;
    users[KEY].owner = ANNA;
    rates = rates_new ();
    return 0;
}

static int teardown (void **state)
{
    (void)state;
    rates_destroy (&rates);
    return 0;
}

static void update (void)
{
    rates_update (rates, list, PRINCIPALS);
}

/* Returns how long USER must wait at START to read BYTES. */
static uint64_t delay (uint32_t user, uint64_t bytes)
{
    const rate_cost_t cost = {.of[RATE_READ] = bytes};

    return rates_reserve (rates_account (rates, user), &cost, START) - START;
}

static void a_bucket_holds_one_second_and_owes_one_request (void **state)
{
    const rate_cost_t small = {.of[RATE_READ] = MIB}, write = {.of[RATE_WRITE] = GIB};

    (void)state;
    limits[ANNA].read_bytes = MIB;
    update ();
    const rate_account_t *anna = rates_account (rates, ANNA);
    assert_int_equal (delay (ANNA, 4 * MIB), 0);
    assert_int_equal (delay (ANNA, MIB), 3 * SEC);
    assert_true (rates_take (anna, &write, START));
    assert_false (rates_take (anna, &small, START + 5 * SEC - 1));
    /* An idle hour earns no more than one second. */
    assert_true (rates_take (anna, &small, START + 3600 * SEC));
    assert_false (rates_take (anna, &small, START + 3600 * SEC));
}

static void sessions_take_turns_at_the_exact_rate (void **state)
{
    enum { SESSIONS = 16 };
    const rate_cost_t cost = {.of[RATE_OPS] = 1};
    uint64_t due[SESSIONS], served[SESSIONS] = {0}, all = 0;

    (void)state;
    limits[ANNA].ops = 2000;
    update ();
    const rate_account_t *anna = rates_account (rates, ANNA);
    rates_reserve (anna, &(rate_cost_t){.of[RATE_OPS] = 2000}, START);
    for (int i = 0; i < SESSIONS; i++)
        due[i] = rates_reserve (anna, &cost, START);
    for (uint64_t now = START; now < START + 10 * SEC; now += MS)
        for (int i = 0; i < SESSIONS; i++)
            for (; due[i] <= now; served[i]++, all++)
                due[i] = rates_reserve (anna, &cost, now);
    assert_in_range (all, 19990, 20001);
    for (int i = 0; i < SESSIONS; i++)
        assert_in_range (served[i], all / SESSIONS - 1, all / SESSIONS + 1);
}

static void a_key_is_charged_with_its_owner_and_the_groups (void **state)
{
    (void)state;
    limits[KEY].read_bytes = 4 * MIB;
    limits[ANNA].read_bytes = 2 * MIB;
    limits[TEAM].read_bytes = 4 * MIB;
    update ();
    assert_int_equal (delay (KEY, 8 * MIB), 0);
    assert_int_equal (delay (BEN, MIB), SEC);
    assert_int_equal (delay (ANNA, MIB), 3 * SEC);
    assert_int_equal (delay (CARL, GIB), 0);
    assert_int_equal (rates_account (rates, CARL)->n, 0);
    users[TEAM].removed = true;
    update ();
    assert_int_equal (delay (BEN, MIB), 0);
}

static void only_a_changed_rate_or_a_refund_clears_a_debt (void **state)
{
    (void)state;
    limits[ANNA].read_bytes = MIB;
    update ();
    delay (ANNA, 8 * MIB);
    limits[ANNA].ops = 5;
    update ();
    assert_int_equal (delay (ANNA, MIB), 7 * SEC);
    rates_refund (rates_account (rates, ANNA),
                  &(rate_cost_t){.of[RATE_READ] = 4 * MIB});
    assert_int_equal (delay (ANNA, MIB), 4 * SEC);
    limits[ANNA].read_bytes = 2 * MIB;
    update ();
    assert_int_equal (delay (ANNA, MIB), 0);
}

static void expect_share (uint32_t user, uint32_t share, uint32_t weight)
{
    update ();
    assert_int_equal (rates_account (rates, user)->share, share);
    assert_int_equal (rates_account (rates, user)->weight, weight);
}

static void the_nearest_priority_applies (void **state)
{
    (void)state;
    expect_share (KEY, ANNA, WEIGHT_NORMAL);
    limits[TEAM].priority = DFS__PRIORITY__PRIORITY_HIGH;
    expect_share (KEY, ANNA, WEIGHT_HIGH);
    limits[NIGHT].priority = DFS__PRIORITY__PRIORITY_LOW;
    expect_share (ANNA, ANNA, WEIGHT_LOW);
    expect_share (BEN, BEN, WEIGHT_HIGH);
    limits[ANNA].priority = DFS__PRIORITY__PRIORITY_NORMAL;
    expect_share (KEY, ANNA, WEIGHT_NORMAL);
    limits[KEY].priority = DFS__PRIORITY__PRIORITY_LOW;
    expect_share (KEY, KEY, WEIGHT_LOW);
}

static void a_share_is_exceeded_by_weight_and_recently (void **state)
{
    shares_t *shares = shares_new ();

    (void)state;
    shares_decay (shares, START);
    user_share_t *anna = shares_get (shares, ANNA, WEIGHT_NORMAL);
    user_share_t *ben = shares_get (shares, BEN, WEIGHT_NORMAL);
    shares_count (shares, anna, 3000);
    assert_false (shares_exceeded (shares, anna));
    shares_count (shares, ben, 1000);
    assert_true (shares_exceeded (shares, anna));
    assert_false (shares_exceeded (shares, ben));
    shares_get (shares, ANNA, WEIGHT_HIGH);
    assert_false (shares_exceeded (shares, anna));
    assert_true (shares_exceeded (shares, ben));
    ben->held_bytes = 1;
    shares_decay (shares, START + 11 * SEC);
    assert_int_equal (anna->recent, 1);
    assert_false (shares_exceeded (shares, ben));
    shares_destroy (&shares);
}

int main (void)
{
#define TEST(f) cmocka_unit_test_setup_teardown (f, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST (a_bucket_holds_one_second_and_owes_one_request),
        TEST (sessions_take_turns_at_the_exact_rate),
        TEST (a_key_is_charged_with_its_owner_and_the_groups),
        TEST (only_a_changed_rate_or_a_refund_clears_a_debt),
        TEST (the_nearest_priority_applies),
        TEST (a_share_is_exceeded_by_weight_and_recently),
    };
    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("rates", tests, NULL, NULL);
}
