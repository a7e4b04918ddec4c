/* SPDX-License-Identifier: MPL-2.0 */
/* The cases of reclaim_sim.h, and the bugs that they must find: SIM_BUG plants one. */
#include <stdlib.h>

#include "broker/core/planted.h"
#include "t/sim/core/planted_case.h"
#include "t/sim/core/reclaim_sim.h"

int core_planted;

/* Each bug is found by some seed: a simulation that cannot fail proves nothing. */
static void test_planted (void **state)
{
    static const planted_case_t bugs[BUGS_OF_REPLICAS] = {
        REVEALED (BUG_TRIM_UNHASHED, test_trim, 1),
        REVEALED (BUG_TRIM_ONE_TOO_MANY, test_trim, 1),
        REVEALED (BUG_NO_GRACE, test_reclaim, 1),
        REVEALED (BUG_STUCK, test_storm, 2),
        REVEALED (BUG_NO_CONFIRMATION, test_storm, 1),
        REVEALED (BUG_NO_MAJORITY, test_diverged_leader, 1),
        REVEALED (BUG_BALANCE_EVER, test_rebalance, 1),
        REVEALED (BUG_LIMIT_TOO_HIGH, test_storm, 1),
        REVEALED (BUG_CLOCK, test_storm, 4),
        REVEALED (BUG_DISK_KEPT, test_disks_of_uploads, 3),
        REVEALED (BUG_STALE, test_stale, 1),
        REVEALED (BUG_LEAK, test_reclaim, 1),
        REVEALED (BUG_GRANT_EVER, test_storm, 6),
        REVEALED (BUG_PASSED_OVER, test_storm, 3),
        REVEALED (BUG_PAGE_MISSING, test_listings, 1),
        REVEALED (BUG_SHORT_LIMIT, test_reclaim, 2),
        REVEALED (BUG_FORGET_EARLY, test_dead_worker, 1),
        REVEALED (BUG_MARK_ALONE, test_rollbacks, 1),
        REVEALED (BUG_TABLE_TRUSTED, test_discarded_table, 1),
        REVEALED (BUG_PINS_IGNORED, test_slow_upload, 5),
    };

    (void)state;
    world_hunts = true;
    for (core_planted = 1; core_planted < BUGS_OF_REPLICAS; core_planted++)
        assert_planted (&bugs[core_planted]);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (test_reclaim),
        cmocka_unit_test (test_left_over),
        cmocka_unit_test (test_trim),
        cmocka_unit_test (test_policy),
        cmocka_unit_test (test_rebalance),
        cmocka_unit_test (test_storm),
        cmocka_unit_test (test_stale),
        cmocka_unit_test (test_disks_of_uploads),
        cmocka_unit_test (test_listings),
        cmocka_unit_test (test_dead_worker),
        cmocka_unit_test (test_rollbacks),
        cmocka_unit_test (test_discarded_table),
        cmocka_unit_test (test_diverged_leader),
        cmocka_unit_test (test_slow_upload),
        cmocka_unit_test (test_planted),
    };

    core_planted = (int)seeds_setting ("SIM_BUG", 0);
    if (getenv ("SIM_CASE"))
        cmocka_set_test_filter (getenv ("SIM_CASE"));
    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("reclaim_sim", tests, NULL, NULL);
}
