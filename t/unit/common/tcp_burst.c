/* SPDX-License-Identifier: MPL-2.0 */
/* Tests the estimate of a link's capacity. The inputs are the microseconds between the
 * acknowledgments of a burst. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include "common/net/tcp_burst.h"

#include <cmocka.h>

static uint32_t capacity_mbit (const unsigned us[TCP_BURST_SLICES], bool lossy)
{
    uint64_t written_at[TCP_BURST_SLICES] = {0}, acked_at[TCP_BURST_SLICES], now = 0;

    for (size_t i = 0; i < TCP_BURST_SLICES; i++)
        acked_at[i] = now += us[i] * 1000ULL;
    return tcp_burst_capacity (written_at, acked_at, TCP_BURST_SLICES, lossy) / 1000;
}

static void a_port_of_100_mbit_is_measured (void **state)
{
    static const unsigned us[] = {158,  149,  1,    41,   1404, 1322, 1351, 1390,
                                  1373, 1372, 1379, 1362, 1379, 1366, 1383, 1375,
                                  1388, 1374, 1349, 1395, 1376, 1356, 1397, 1396};

    (void)state;
    assert_int_equal (capacity_mbit (us, false), 95);
}

static void a_port_of_10_mbit_is_measured_although_its_queue_overflows (void **state)
{
    static const unsigned us[] = {
        221, 237,   1,     2204, 13755, 13702, 13735, 13730, 68912, 2, 1, 19987,
        8,   13716, 13676, 3,    13829, 7747,  69448, 1,     1,     1, 1, 13833};

    (void)state;
    assert_int_equal (capacity_mbit (us, true), 9);
}

static void a_few_timeouts_do_not_make_a_fast_link_slow (void **state)
{
    static const unsigned us[] = {250,  140, 131, 135, 204000, 2,   131,   133,
                                  8000, 1,   132, 131, 134,    131, 12000, 2,
                                  1,    133, 131, 132, 8000,   131, 135,   131};

    (void)state;
    assert_in_range (capacity_mbit (us, true), 900, 1000);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (a_port_of_100_mbit_is_measured),
        cmocka_unit_test (a_port_of_10_mbit_is_measured_although_its_queue_overflows),
        cmocka_unit_test (a_few_timeouts_do_not_make_a_fast_link_slow),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("tcp_burst", tests, NULL, NULL);
}
