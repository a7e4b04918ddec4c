/* SPDX-License-Identifier: MPL-2.0 */
/* Tests which host the brokers hold responsible for slow probes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include "broker/links/health/network.h"

#include <cmocka.h> /* last, because its fail () macro conflicts with ours */

static const Dfs__PathSpeed fast = {.throughput_kbit = 800000, .capacity_kbit = 950000};
static const Dfs__PathSpeed slow = {.throughput_kbit = 90000, .capacity_kbit = 95000};
static const Dfs__PathSpeed starved = {.throughput_kbit = 40000,
                                       .capacity_kbit = 2000000};
static const Dfs__PathSpeed queued = {
    .throughput_kbit = 9000, .capacity_kbit = 12000, .rtt_us = 9000};

static network_host_t a, b, c;

static void probe_c (const Dfs__PathSpeed *speed)
{
    for (int i = 0; i < 5; i++) {
        network_add_speed (&a, &c, speed);
        network_add_speed (&c, &b, speed);
    }
    assert_false (a.slow || b.slow);
}

static int setup (void **state)
{
    (void)state;
    a = b = c = (network_host_t){0};
    probe_c (&fast);
    return 0;
}

static void a_host_is_slow_until_a_probe_is_fast (void **state)
{
    (void)state;
    probe_c (&slow);
    network_add_speed (&a, &c, &starved);
    assert_true (c.slow);
    network_add_speed (&a, &c, &fast);
    assert_false (c.slow);
}

static void an_evenly_slow_network_has_no_slow_host (void **state)
{
    (void)state;
    a = b = c = (network_host_t){0};
    probe_c (&starved);
    probe_c (&slow);
    assert_false (c.slow);
}

static void load_makes_no_host_slow (void **state)
{
    (void)state;
    probe_c (&starved);
    assert_false (c.slow);
    probe_c (&queued);
    assert_false (c.slow);
    network_set_traffic (&c, 940);
    probe_c (&queued);
    assert_false (c.slow);
    network_set_traffic (&c, 0);
    network_set_traffic (&a, 940);
    probe_c (&slow);
    assert_false (c.slow);
}

static void a_saturated_slow_link_shows_its_traffic (void **state)
{
    (void)state;
    network_set_traffic (&c, 96);
    probe_c (&queued);
    assert_true (c.slow);
    assert_int_equal (c.slow_kbit, 96000);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup (a_host_is_slow_until_a_probe_is_fast, setup),
        cmocka_unit_test_setup (an_evenly_slow_network_has_no_slow_host, setup),
        cmocka_unit_test_setup (load_makes_no_host_slow, setup),
        cmocka_unit_test_setup (a_saturated_slow_link_shows_its_traffic, setup),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("network", tests, NULL, NULL);
}
