/* SPDX-License-Identifier: MPL-2.0 */
/* Tests the number of workers that a chunk can lose. The program has one thread. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "msgs/frames/redundancy.h"
#include "msgs/frames/stripe.h"

#define WORKERS 6

static bool is_readable (const redundancy_copy_t *copies, size_t n, unsigned k,
                         unsigned failed)
{
    unsigned shards = 0;

    for (size_t i = 0; i < n; i++)
        if (!(failed >> copies[i].worker & 1))
            shards += copies[i].part == 0 ? k : 1;
    return shards >= k;
}

/* Tries every set of failed workers. */
static unsigned fewest_fatal (const redundancy_copy_t *copies, size_t n, unsigned k)
{
    unsigned fewest = WORKERS;

    for (unsigned failed = 0; failed < 1U << WORKERS; failed++)
        if (!is_readable (copies, n, k, failed) &&
            (unsigned)__builtin_popcount (failed) < fewest)
            fewest = (unsigned)__builtin_popcount (failed);
    return fewest;
}

/* Each digit of LAYOUT gives the worker of one shard of a 3+2 stripe or of a replica.
 * The digit WORKERS leaves it out. */
static void every_placement_agrees_with_a_search (void **state)
{
    (void)state;
    for (unsigned layout = 0; layout < 7 * 7 * 7 * 7 * 7 * 7; layout++) {
        redundancy_copy_t copies[6];
        size_t n = 0;

        for (unsigned i = 0, rest = layout; i < 6; i++, rest /= WORKERS + 1)
            if (rest % (WORKERS + 1) < WORKERS)
                copies[n++] =
                    (redundancy_copy_t){.worker = rest % (WORKERS + 1),
                                        .part = i < 5 ? stripe_part (3, i) : 0,
                                        .stripe = 1};
        assert_int_equal (redundancy_of (copies, n).workers,
                          fewest_fatal (copies, n, 3));
    }
}

static void stripes_are_not_mixed_and_a_shard_counts_once (void **state)
{
    const redundancy_copy_t copies[] = {{1, stripe_part (2, 0), 7},
                                        {2, stripe_part (2, 1), 8},
                                        {3, stripe_part (2, 0), 7},
                                        {4, stripe_part (2, 2), 8}};

    (void)state;
    assert_false (redundancy_of (copies, 3).decodable);
    assert_int_equal (redundancy_of (copies, 3).workers, 0);
    assert_int_equal (redundancy_of (copies, 4).shards, 2);
    assert_int_equal (redundancy_of (copies, 4).workers, 1);
}

static void two_disks_of_a_worker_are_one_replica (void **state)
{
    const redundancy_copy_t copies[] = {{.worker = 1}, {.worker = 2}, {.worker = 1}};

    (void)state;
    assert_int_equal (redundancy_of (copies, 3).replicas, 2);
    assert_int_equal (redundancy_of (copies, 3).workers, 2);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (every_placement_agrees_with_a_search),
        cmocka_unit_test (stripes_are_not_mixed_and_a_shard_counts_once),
        cmocka_unit_test (two_disks_of_a_worker_are_one_replica),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests (tests, NULL, NULL);
}
