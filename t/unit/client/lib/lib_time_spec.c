/* SPDX-License-Identifier: MPL-2.0 */
/* Tests the parsing of points in time as users type them, including times near a
 * daylight saving change. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <cmocka.h>

#include "client/lib/history/time_spec.h"
#include "common/units.h"

static uint64_t now_ns;

static void typed_at (uint64_t second)
{
    now_ns = second * SEC;
}

static int before (void **state)
{
    (void)state;
    typed_at (1798023600); /* 2026-12-23 12:00 */
    /* The rules of Europe/Berlin, which need no time zone database. */
    setenv ("TZ", "CET-1CEST,M3.5.0,M10.5.0/3", 1);
    tzset ();
    return 0;
}

static Dfs__Moment parse (const char *text)
{
    Dfs__Moment out;
    dfs_error_t err = {0};
    int rc = time_spec_parse (text, now_ns, &out, &err);
    if (rc < 0)
        print_message ("# %s: %s\n", text, err.text);
    assert_int_equal (rc, 0);
    return out;
}

static void assert_time (const char *text, const char *utc)
{
    char found[32];
    Dfs__Moment out = parse (text);
    time_t second = (time_t)(out.time_ns / SEC);
    assert_true (out.has_time_ns);
    strftime (found, sizeof found, "%Y-%m-%dT%H:%M:%SZ", gmtime (&second));
    assert_string_equal (found, utc);
}

static void versions_and_times_ago (void **state)
{
    (void)state;
    assert_int_equal (parse ("81234").index, 81234);
    assert_int_equal (parse ("10m").ago_ns, 600 * SEC);
    assert_int_equal (parse ("2h30m").ago_ns, 9000 * SEC);
    assert_int_equal (parse ("3d").ago_ns, 3 * 86400 * SEC);
    assert_int_equal (parse ("1w").ago_ns, 7 * 86400 * SEC);
}

static void dates_are_of_this_place (void **state)
{
    (void)state;
    assert_time ("2026-12-24", "2026-12-23T23:00:00Z");
    assert_time ("2026-12-24T18:00", "2026-12-24T17:00:00Z");
    assert_time ("2026-12-24 18:00:05", "2026-12-24T17:00:05Z");
    assert_time ("2026-07-01 12:00", "2026-07-01T10:00:00Z");
    assert_time ("2026-12-24T18:00Z", "2026-12-24T18:00:00Z");
    assert_time ("2026-12-24T18:00+05:30", "2026-12-24T12:30:00Z");
    assert_time ("2026-12-24T18:00:01-0800", "2026-12-25T02:00:01Z");
    assert_time ("@1766595600", "2025-12-24T17:00:00Z");
    assert_time ("@GMT-2026.12.24-17.00.00", "2026-12-24T17:00:00Z");
    assert_time ("11:59", "2026-12-23T10:59:00Z");
    assert_time ("14:00", "2026-12-22T13:00:00Z"); /* still in the future today */
}

static void what_others_print_can_be_pasted (void **state)
{
    (void)state;
    assert_time ("2026-12-24 18:00:05 +01:00", "2026-12-24T17:00:05Z"); /* ours */
    assert_time ("2026-12-24 18:00:05.123456789 +0100",
                 "2026-12-24T17:00:05Z");                             /* ls */
    assert_time ("2026-12-24T18:00:05.123Z", "2026-12-24T18:00:05Z"); /* JSON */
    assert_time ("2026-12-24 18:00:05+01", "2026-12-24T17:00:05Z");   /* PostgreSQL */
    assert_time ("2026-2-3 9:05", "2026-02-03T08:05:00Z");
    assert_time ("9:05", "2026-12-23T08:05:00Z");
}

static void days_have_names (void **state)
{
    (void)state;
    assert_time ("today", "2026-12-22T23:00:00Z");
    assert_time ("yesterday", "2026-12-21T23:00:00Z");
    assert_time ("yesterday 18:00", "2026-12-22T17:00:00Z");
    assert_string_equal (parse ("yesterday-evening").snapshot, "yesterday-evening");
    assert_true (time_spec_is_keyword ("today"));
    assert_false (time_spec_is_keyword ("monday"));
}

static void leap_days_are_days (void **state)
{
    (void)state;
    assert_time ("2024-02-29", "2024-02-28T23:00:00Z");
    assert_time ("2024-02-29 23:59:59", "2024-02-29T22:59:59Z");
    typed_at (1709247600); /* 2024-03-01 00:00 */
    assert_time ("yesterday", "2024-02-28T23:00:00Z");
    assert_time ("12:00", "2024-02-29T11:00:00Z");
}

static void assert_refused (const char *text, const char *why)
{
    Dfs__Moment out;
    dfs_error_t err = {0};
    int rc = time_spec_parse (text, now_ns, &out, &err);
    if (rc == 0)
        print_message ("# '%s' is taken\n", text);
    assert_int_equal (rc, DFS_EUSAGE);
    if (!strstr (err.text, why))
        print_message ("# %s: %s\n", text, err.text);
    assert_non_null (strstr (err.text, why));
}

static void changed_clocks_have_two_readings (void **state)
{
    (void)state;
    assert_refused ("2026-10-25 02:30",
                    "occurred twice because the clocks were changed: use "
                    "2026-10-25T00:30:00Z or 2026-10-25T01:30:00Z");
    assert_refused ("2026-03-29 02:30",
                    "did not occur because the clocks were changed: use "
                    "2026-03-29T01:30:00Z or "
                    "2026-03-29T00:30:00Z");
    assert_time ("2026-10-25 03:30", "2026-10-25T02:30:00Z");
}

static void one_of_two_readings_may_be_to_come (void **state)
{
    (void)state;
    typed_at (1792890000); /* 2026-10-25, as 03:00 becomes 02:00 */
    assert_time ("02:30", "2026-10-25T00:30:00Z");
    assert_time ("2026-10-25 02:30", "2026-10-25T00:30:00Z");
    typed_at (1792882800); /* 01:00, before both */
    assert_time ("02:30", "2026-10-24T00:30:00Z");
    typed_at (1774738800); /* 2026-03-29 00:00; 02:30 is skipped */
    assert_time ("02:30", "2026-03-28T01:30:00Z");
    typed_at (1792897200); /* 2026-10-25 04:00, after both */
    assert_refused ("02:30", "occurred twice");
}

static void other_places_change_by_other_steps (void **state)
{
    (void)state;
    setenv ("TZ", "<+1030>-10:30<+11>-11,M10.1.0,M4.1.0",
            1); /* Lord Howe: half an hour */
    tzset ();
    assert_refused (
        "2026-04-05 01:45",
        "occurred twice because the clocks were changed: use 2026-04-04T14:45:00Z or "
        "2026-04-04T15:15:00Z");
    assert_refused ("2026-10-04 02:15", "did not occur");
    assert_time ("2026-10-04 02:30", "2026-10-03T15:30:00Z");
    setenv ("TZ", "<+0545>-5:45", 1); /* Kathmandu: no daylight saving */
    tzset ();
    assert_time ("2026-03-29 02:30", "2026-03-28T20:45:00Z");
}

static void what_is_no_moment_is_said (void **state)
{
    static const char *const bad[] = {
        "",
        "0",
        "+1d",
        "2026-13-01",
        "2026-02-30",
        "25:00",
        "12:60",
        "2026-12-24x",
        "10-",
        "@",
        "@x",
        "5x",
        "213504d", /* overflows 64 bits of nanoseconds */
        "-5m",
        "2026-12-24 ",
        "1h2",
        "2026-12-24T18:00+",
        "10m ",
        "99999999999999999999999",
        "24.12.2026",
        "12/24/2026",
        "26-12-24",
        "2026-12-24 24:00",
        "2026-02-29",
        "2100-02-29",
        "yesterday ",
        "yesterday 25:00",
        "today 9",
        "yesterday 14:00Z",
        "2026-12-24 18:00 Berlin",
    };
    (void)state;
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++)
        assert_refused (bad[i], "is not a valid point in time: give a version (81234)");
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup (versions_and_times_ago, before),
        cmocka_unit_test_setup (dates_are_of_this_place, before),
        cmocka_unit_test_setup (what_others_print_can_be_pasted, before),
        cmocka_unit_test_setup (days_have_names, before),
        cmocka_unit_test_setup (leap_days_are_days, before),
        cmocka_unit_test_setup (changed_clocks_have_two_readings, before),
        cmocka_unit_test_setup (one_of_two_readings_may_be_to_come, before),
        cmocka_unit_test_setup (other_places_change_by_other_steps, before),
        cmocka_unit_test_setup (what_is_no_moment_is_said, before),
    };
    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("when", tests, NULL, NULL);
}
