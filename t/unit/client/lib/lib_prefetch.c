/* SPDX-License-Identifier: MPL-2.0 */
/* dfs_file_open_read with small files that workers send without a Fetch. */
#include <stdlib.h>

#include "client/lib/dfs_fs.h"
#include "t/unit/client/lib/fake/lib_world.h"

enum { ALL_WORKERS = (1 << FAKE_WORKERS) - 1, SIZE = 20000 };

/* Opens a file while KNOB is set for all workers, and then reads it from healthy ones.
 * Returns true if the read has sent a Fetch. */
static bool needs_fetch (world_t *world, atomic_uint *knob)
{
    uint8_t *data = bytes_of (SIZE, 1), back[SIZE];
    dfs_put_item_t item = {.dest = "/f", .mode = 0644};

    for (size_t i = 0; i < SIZE; i++)
        data[i] &= 0x0f; /* compressible */
    assert_int_equal (dfs_put_memory (world->dfs, &item, data, SIZE, NULL, NULL), 0);
    unsigned before = world->fake->counts.fetches;
    *knob = ALL_WORKERS;
    dfs_file_t *file =
        dfs_file_open_read (world->dfs, (dfs_at_t){0, "/f"}, true, NULL, 0, NULL);
    assert_non_null (file);
    *knob = 0;
    assert_int_equal (dfs_file_read (file, back, SIZE, 0, NULL), SIZE);
    assert_memory_equal (back, data, SIZE);
    dfs_file_close (&file);
    free (data);
    return world->fake->counts.fetches > before;
}

/* On a busy machine, a frame may come too late for its open. */
static void assert_prefetches (world_t *world, atomic_uint *knob)
{
    for (int i = 0; needs_fetch (world, knob); i++)
        assert_true (i < 100);
}

static void early_repeated_and_compressed_frames_are_used (void **state)
{
    world_t *world = *state;

    assert_prefetches (world, &world->fake->knobs.twice);
    assert_prefetches (world, &world->fake->knobs.overtake);
    assert_prefetches (world, &world->fake->knobs.compressed);
}

static void bad_and_missing_frames_are_fetched_again (void **state)
{
    world_t *world = *state;
    fake_knobs_t *knobs = &world->fake->knobs;

    assert_true (needs_fetch (world, &knobs->damage));
    assert_true (needs_fetch (world, &knobs->refuse));
    assert_true (needs_fetch (world, &knobs->silent));
    knobs->compressed = ALL_WORKERS;
    assert_true (needs_fetch (world, &knobs->hostile));
}

static void a_replica_whose_report_is_late_is_not_lost (void **state)
{
    world_t *world = *state;
    uint8_t *data = store (world, "/f", SIZE);
    dfs_get_item_t item;

    world->fake->knobs.unreported = 1;
    assert_int_equal (get_one (world, "/f", path_in (world, "out"), &item), 0);
    assert_int_equal (world->fake->knobs.unreported, 0);
    assert_file (path_in (world, "out"), data, SIZE);
    free (data);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        CASE (early_repeated_and_compressed_frames_are_used),
        CASE (bad_and_missing_frames_are_fetched_again),
        CASE (a_replica_whose_report_is_late_is_not_lost),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("lib_prefetch", tests, NULL, NULL);
}
