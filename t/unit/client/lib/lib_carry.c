/* SPDX-License-Identifier: MPL-2.0 */
/* Tests which chunks libdfs carries in its commits, and its recovery from a refusal. */
#include <fcntl.h>
#include <stdlib.h>

#include "client/lib/put/put.h"
#include "common/clock.h"
#include "t/unit/client/lib/fake/lib_world.h"
#include "t/unit/client/lib/lib_model.h"

#define SMALL (16 * KIB)

static int setup (void **state)
{
    world_setup (state);
    world_t *world = *state;
    dfs_close (&world->dfs);
    world->fake->knobs.inline_max = 4096;
    world->fake->knobs.carry_replicas = 2;
    world->dfs = dfs_open (
        &(dfs_options_t){.config = world->fake->config, .timeout_ms = 60000}, NULL);
    return world->dfs ? 0 : -1;
}

static int teardown (void **state)
{
    const bool leaked = ((world_t *)*state)->dfs->puts->carry.in_flight != 0;

    return world_teardown (state) != 0 || leaked ? -1 : 0;
}

static void end_pauses (world_t *world)
{
    for (size_t i = 0; i < CARRY_POLICIES; i++)
        world->dfs->puts->carry.paused_until[i] = 0;
}

/* Commits N separate ranges of LEN bytes. Returns the number of carried chunks. */
static unsigned commit_ranges (world_t *world, size_t n, size_t len)
{
    const unsigned before = world->fake->counts.carried;
    uint8_t *data = bytes_of (n * len, len);
    dfs_file_t *file = dfs_file_open_at (world->dfs, (dfs_at_t){0, "/ranges"},
                                         O_RDWR | O_CREAT, NULL, NULL);

    assert_non_null (file);
    for (size_t i = 0; i < n; i++)
        assert_int_equal (dfs_file_write (file, data + i * len, len, i * MIB, NULL), 0);
    assert_int_equal (dfs_file_finish (&file, NULL), 0);
    free (data);
    return world->fake->counts.carried - before;
}

static void test_only_small_commits_are_carried (void **state)
{
    world_t *world = *state;

    assert_int_equal (commit_ranges (world, 1, 4096), 0);
    assert_int_equal (commit_ranges (world, 1, 4097), 1);
    assert_int_equal (commit_ranges (world, 4, 64 * KIB), 4);
    assert_int_equal (world->fake->counts.writes, 3);
    assert_int_equal (world->fake->counts.places + world->fake->counts.frames_in, 0);
    assert_int_equal (commit_ranges (world, 5, 64 * KIB), 0);
    assert_int_equal (commit_ranges (world, 1, 64 * KIB + 1), 0);
}

static void test_only_single_small_uploads_are_carried (void **state)
{
    world_t *world = *state;
    uint8_t *data = bytes_of (SMALL, 1);

    put_and_compare (world, 64 * KIB);
    assert_int_equal (world->fake->counts.places + world->fake->counts.frames_in, 0);
    put_and_compare (world, 64 * KIB + 1);
    const char *path = path_in (world, "small");
    dfs_put_item_t items[] = {DFS_PUT_ITEM_INIT (path, "/a"),
                              DFS_PUT_ITEM_INIT (path, "/b")};
    write_file (path, data, SMALL);
    assert_int_equal (dfs_put (world->dfs, items, 2, NULL, NULL), 0);
    assert_int_equal (world->fake->counts.carried, 1);
    free (data);
}

static void test_a_merge_is_not_carried (void **state)
{
    world_t *world = *state;
    uint8_t *data = bytes_of (2 * SMALL, 1);
    dfs_file_t *file = dfs_file_open_at (world->dfs, (dfs_at_t){0, "/f"},
                                         O_RDWR | O_CREAT, NULL, NULL);

    for (size_t at = 0; at < 2 * SMALL; at += SMALL) {
        assert_int_equal (dfs_file_write (file, data + at, SMALL, at, NULL), 0);
        assert_int_equal (dfs_file_sync (file, NULL, NULL), 0);
    }
    assert_int_equal (dfs_file_merge (file, NULL), 1);
    assert_int_equal (world->fake->counts.carried, 2);
    assert_stored (world, "/f", data, 2 * SMALL);
    dfs_file_close (&file);
    free (data);
}

static bool would_carry (world_t *world, put_policy_t policy, size_t uploads)
{
    put_placement_t placement = {.policy = policy};
    const bool claimed = carry_claim (world->dfs, &placement,
                                      (carry_request_t){SMALL, SMALL, 0, uploads});

    carry_release (world->dfs, &placement, 0);
    return claimed;
}

static void test_load_and_replicas_limit_carrying (void **state)
{
    world_t *world = *state;
    const put_policy_t policy = {.id = 1, .replicas = 2};
    put_placement_t other = {.policy = policy};

    assert_true (would_carry (world, policy, 4));
    assert_false (would_carry (world, policy, 5));
    assert_false (would_carry (world, (put_policy_t){.id = 2, .replicas = 3}, 1));
    assert_true (
        carry_claim (world->dfs, &other, (carry_request_t){250 * KIB, SMALL, 0, 0}));
    assert_int_equal (commit_ranges (world, 1, SMALL), 0);
    carry_release (world->dfs, &other, 0);
    assert_int_equal (commit_ranges (world, 1, SMALL), 1);
}

static void test_a_refusal_pauses_one_policy (void **state)
{
    world_t *world = *state;
    fake_counts_t *counts = &world->fake->counts;
    const uint64_t start = clock_mono ();

    world->fake->knobs.refuse_carried = true;
    for (size_t i = 0; i < 10; i++)
        put_and_compare (world, SMALL + i);
    assert_true (counts->carry_refusals >= 1);
    end_pauses (world);
    for (size_t i = 0; i < 10; i++)
        assert_int_equal (commit_ranges (world, 2, SMALL + i), 0);
    assert_in_range (counts->carry_refusals, 2, 2 + (clock_mono () - start) / SEC);
    assert_true (would_carry (world, (put_policy_t){.id = 2, .replicas = 1}, 1));
}

static void misbehave (void *arg, uint64_t choice)
{
    world_t *world = arg;

    end_pauses (world);
    world->fake->knobs.refuse_carried = choice % 3 == 0;
    if (choice % 40 == 1)
        world->fake->knobs.drop_answers = 1;
}

static void test_random_operations_with_refusals (void **state)
{
    world_t *world = *state;
    model_t model = {world->dfs, "/r", misbehave, world};

    model_run (&model, 1, 800);
    assert_true (world->fake->counts.carried > 0);
    assert_true (world->fake->counts.carry_refusals > 0);
}

#define CARRY_CASE(name) cmocka_unit_test_setup_teardown (name, setup, teardown)

int main (void)
{
    const struct CMUnitTest tests[] = {
        CARRY_CASE (test_only_small_commits_are_carried),
        CARRY_CASE (test_only_single_small_uploads_are_carried),
        CARRY_CASE (test_a_merge_is_not_carried),
        CARRY_CASE (test_load_and_replicas_limit_carrying),
        CARRY_CASE (test_a_refusal_pauses_one_policy),
        CARRY_CASE (test_random_operations_with_refusals),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("libdfs: carried chunks", tests, NULL, NULL);
}
