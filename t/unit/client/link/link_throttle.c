/* SPDX-License-Identifier: MPL-2.0 */
/* Tests the bandwidth limit for requests to another cluster, which can change at any
 * time, and the parsing of its hours. */
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <time.h>

#include "client/link/throttle.h"
#include "common/clock.h"

#include <cmocka.h> /* last, because its fail () macro conflicts with ours */

static void hours_are_written_in_many_ways (void **state)
{
    static const struct {
        const char *text;
        int from, to; /* FROM < 0: the text is invalid */
    } cases[] = {
        {"08:00-18:00", 480, 1080},
        {"8-18", 480, 1080},
        {"22-6", 1320, 360},
        {"8:30 - 17:45", 510, 1065},
        {"8\xe2\x80\x93"
         "18",
         480, 1080},
        {"0-24", 0, 0},
        {"00:00-24:00", 0, 0},
        {"", -1, 0},
        {"8", -1, 0},
        {"8-", -1, 0},
        {"-8-18", -1, 0},
        {"8-25", -1, 0},
        {"24-6", -1, 0},
        {"8:60-18", -1, 0},
        {"8:0-18", -1, 0},
        {"8:-3-18", -1, 0},
        {"8-18h", -1, 0},
        {"8-24:01", -1, 0},
        {"+8-18", -1, 0},
        {"123-4", -1, 0},
    };
    dfs_error_t err;
    int from, to;

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        int rc = throttle_parse_hours (cases[i].text, &from, &to, &err);
        if ((rc == 0) != (cases[i].from >= 0) ||
            (rc == 0 && (from != cases[i].from || to != cases[i].to)))
            fail_msg ("'%s'", cases[i].text);
    }
}

static void so_much_a_second (void **state)
{
    throttle_t pace = {.lock = PTHREAD_MUTEX_INITIALIZER};
    throttle_t slow = {.lock = PTHREAD_MUTEX_INITIALIZER};
    atomic_bool canceled = true;

    (void)state;
    throttle_wait (&pace, 1000 * MIB, NULL); /* no limit */
    throttle_set (&pace, MIB, NULL);
    uint64_t began = clock_mono ();
    for (int i = 0; i < 5; i++)
        throttle_wait (&pace, 100 * KIB, NULL);
    assert_true (clock_mono () - began >= 380 * MS);
    throttle_set (&slow, KIB, NULL);
    throttle_wait (&slow, MIB, NULL);
    /* a canceled request is not counted */
    throttle_wait (&slow, 3600 * MIB, &canceled);
    assert_true (slow.requested - slow.released <= (double)MIB);
}

static void *lift (void *arg)
{
    nanosleep (&(struct timespec){.tv_nsec = 200 * MS}, NULL);
    throttle_set (arg, 0, NULL);
    return NULL;
}

static void a_bound_that_is_lifted_holds_nobody (void **state)
{
    throttle_t pace = {.lock = PTHREAD_MUTEX_INITIALIZER};
    pthread_t thread;

    (void)state;
    throttle_set (&pace, KIB, NULL);
    throttle_wait (&pace, MIB, NULL);
    uint64_t began = clock_mono ();
    assert_int_equal (pthread_create (&thread, NULL, lift, &pace), 0);
    throttle_wait (&pace, 1, NULL);
    uint64_t ns = clock_mono () - began;
    pthread_join (thread, NULL);
    assert_true (ns >= 190 * MS && ns < 600 * SEC);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (hours_are_written_in_many_ways),
        cmocka_unit_test (so_much_a_second),
        cmocka_unit_test (a_bound_that_is_lifted_holds_nobody),
    };

    return cmocka_run_group_tests (tests, NULL, NULL);
}
