/* SPDX-License-Identifier: MPL-2.0 */
/* Simulates the reclaim of chunks that only the history needs, on virtual time. Files
 * are created, deleted and restored, history is pruned, and snapshots of current and
 * earlier states are created and removed. Meanwhile workers die, disks are lost,
 * leaders change, and replicas are repaired, rebalanced and reclaimed.
 *
 * No chunk that a retained point in time needs may be dropped, and no other chunk may
 * remain. SIM_BUG plants a bug from enum planted_history. */
#include <stdlib.h>

#include "broker/namespace/history/planted.h"
#include "t/sim/core/planted_case.h"
#include "t/sim/core/reclaim_sim.h"
#include "t/sim/namespace/history_model.h"

int namespace_planted;

static void run (uint64_t seed, history_model_stats_t *sum)
{
    world_config_t config = reclaim_config (seed);
    history_model_t *kept = history_model_new (seed);

    config.files = history_model_files (kept);
    config.clients = 30;
    config.chunks = 8;
    config.shared = 50;
    config.remove = 80;
    config.think = 60 * SEC;
    config.lost = 5;
    config.dropped = seed % 3 ? 0 : 5;
    world_t *world = world_new (&config);
    for (int i = 0; i < 40; i++) {
        world_run (world, world_now (world) + rng_below (world_rng (world), 3 * SEC));
        history_model_change (kept, world);
        if (i % 2)
            reclaim_fault (world, &config);
    }
    for (size_t w = 0; w < config.workers; w++) {
        world_full (world, w, false);
        world_slow (world, w, 1);
    }
    world_policy (world, 2);
    world_finish (world, world_now (world) + 300 * SEC);
    history_model_settle (kept, world);
    reclaim_settle_as (world, 2, true);
    const history_model_stats_t *stats = history_model_stats (kept);
    sum->pruned += stats->pruned;
    sum->snapshots += stats->snapshots;
    sum->removed += stats->removed;
    sum->restored += stats->restored;
    sum->needed += stats->needed;
    world_destroy (&world);
    history_model_destroy (&kept);
}

static void test_kept (void **state)
{
    history_model_stats_t sum = {0};

    (void)state;
    FOR_SEEDS (20)
    {
        run (seed, &sum);
    }
    print_message ("# %llu prunes, %llu snapshots, %llu removed, %llu files brought "
                   "back, %llu times the past needed a chunk of which a copy went\n",
                   (unsigned long long)sum.pruned, (unsigned long long)sum.snapshots,
                   (unsigned long long)sum.removed, (unsigned long long)sum.restored,
                   (unsigned long long)sum.needed);
    if (seeds_are_default ())
        EXPECT (sum.restored > 0 && sum.removed > 0 && sum.needed > 0);
}

/* These bugs delete replicas unnoticed until the file is read, so a simulation that
 * misses them proves nothing. */
static void test_planted (void **state)
{
    static const planted_case_t bugs[] = {
        REVEALED (HISTORY_BUG_RETAINS_TOO_FEW, test_kept, 1),
        REVEALED (HISTORY_BUG_SHORT_INDEX, test_kept, 2),
    };

    (void)state;
    world_hunts = true;
    for (size_t bug = 0; bug < sizeof bugs / sizeof *bugs; bug++) {
        namespace_planted = (int)bug;
        if (bugs[bug].test)
            assert_planted (&bugs[bug]);
    }
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (test_kept),
        cmocka_unit_test (test_planted),
    };

    namespace_planted = (int)seeds_setting ("SIM_BUG", 0);
    if (getenv ("SIM_CASE"))
        cmocka_set_test_filter (getenv ("SIM_CASE"));
    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("past_sim", tests, NULL, NULL);
}
