/* SPDX-License-Identifier: MPL-2.0 */
/* libdfs with compressed chunks, and with chunks whose frames come from several workers
 * in any order. */
#include <stdlib.h>
#include <unistd.h>

#include "client/lib/get/get.h"
#include "common/units.h"
#include "t/unit/client/lib/fake/lib_world.h"

enum { ALL_WORKERS = (1 << FAKE_WORKERS) - 1 };

/* Returns bytes that compress to about half. */
static uint8_t *compressible (size_t len)
{
    uint8_t *data = bytes_of (len, len);

    for (size_t i = 0; i < len; i++)
        data[i] &= 0x0f;
    return data;
}

static int put_data (world_t *world, const uint8_t *data, size_t len,
                     const dfs_put_options_t *options)
{
    dfs_put_item_t item = {.source = path_in (world, "src"),
                           .fd = -1,
                           .dest = "/f",
                           .mode = UINT32_MAX,
                           .mtime_ns = UINT64_MAX};
    dfs_error_t err;

    write_file (item.source, data, len);
    return dfs_put (world->dfs, &item, 1, options, &err);
}

static void put_and_get (world_t *world, size_t len, uint32_t chunk_size)
{
    uint8_t *data = compressible (len);
    dfs_get_item_t item;

    assert_int_equal (
        put_data (world, data, len, &(dfs_put_options_t){.chunk_size = chunk_size}), 0);
    assert_int_equal (get_one (world, "/f", path_in (world, "out"), &item), 0);
    assert_file (path_in (world, "out"), data, len);
    assert_int_equal (world->dfs->gets->frames_queued, 0);
    free (data);
}

/* No worker ever sends the frames in order, so the read ends only if they are
 * reordered. */
static void frames_of_several_workers_are_reordered (void **state)
{
    world_t *world = *state;
    fake_knobs_t *knobs = &world->fake->knobs;

    knobs->frame_size = DIGEST_BLOCK;
    knobs->reverse = 1;
    for (unsigned round = 0; round < 4; round++) {
        knobs->compressed = round & 1 ? ALL_WORKERS : 0;
        knobs->spread = knobs->twice = round / 2;
        put_and_get (world, 16 * MIB - round, 16 * MIB);
    }
}

static void many_compressed_chunks_are_reordered (void **state)
{
    world_t *world = *state;

    world->fake->knobs.compressed = ALL_WORKERS;
    world->fake->knobs.frame_size = 4 * DIGEST_BLOCK;
    world->fake->knobs.reverse = world->fake->knobs.spread = 1;
    put_and_get (world, 40 * MIB + 1, 2 * MIB);
}

static void held_frames_are_bounded (void **state)
{
    const get_piece_t piece = {.end = MIB};
    get_frame_t *list = NULL;

    (void)state;
    for (unsigned i = 0; i < 1000; i++) {
        get_frame_t *frame = calloc (1, sizeof *frame);
        uint64_t bytes = 0;

        zmq_msg_init (&frame->bytes);
        frame->attempt = i / 100;
        frame->offset = (1 + i % 7) * DIGEST_BLOCK;
        frame->length = (1 + i % 8) * DIGEST_BLOCK;
        get_hold_frame (&piece, &list, frame);
        for (frame = list; frame; frame = frame->next)
            bytes += frame->length;
        assert_in_range (bytes, 1, 2 * MIB);
    }
    get_frames_free (&list);
}

/* In this test and the next, worker 1 stalls after one frame, and its form differs from
 * that of the others. */
static void a_plain_hedge_completes_a_compressed_read (void **state)
{
    world_t *world = *state;
    fake_knobs_t *knobs = &world->fake->knobs;

    knobs->frame_size = 3 * DIGEST_BLOCK;
    knobs->stall = 1;
    knobs->compressed = 1;
    put_and_get (world, 6 * MIB, MIB);
    assert_true (world->fake->counts.seconds > 0);
}

static void a_compressed_hedge_completes_a_plain_read (void **state)
{
    world_t *world = *state;
    fake_knobs_t *knobs = &world->fake->knobs;

    knobs->frame_size = DIGEST_BLOCK;
    knobs->stall = 1;
    knobs->compressed = ALL_WORKERS & ~1;
    put_and_get (world, 6 * MIB, MIB);
    assert_true (world->fake->counts.seconds > 0);
}

static void bad_compressed_frames_are_replaced (void **state)
{
    world_t *world = *state;

    world->fake->knobs.compressed = ALL_WORKERS;
    world->fake->knobs.damage = 1;
    world->fake->knobs.hostile = 2;
    put_and_get (world, 6 * MIB, MIB);
    assert_true (world->warnings >= 2);
}

static void a_hostile_form_is_never_delivered (void **state)
{
    world_t *world = *state;
    uint8_t *data = compressible (CELL_SIZE);
    dfs_get_item_t item;

    assert_int_equal (put_data (world, data, CELL_SIZE, NULL), 0);
    world->fake->knobs.compressed = world->fake->knobs.hostile = ALL_WORKERS;
    assert_int_equal (get_one (world, "/f", path_in (world, "out"), &item),
                      DFS_EDAMAGED);
    assert_int_equal (access (path_in (world, "out"), F_OK), -1);
    free (data);
}

static void a_put_compresses_if_the_grant_asks (void **state)
{
    world_t *world = *state;

    world->fake->knobs.compress = 1;
    put_and_get (world, 9 * MIB + 1, 4 * MIB);
    assert_true (world->fake->counts.bytes_in < 7 * MIB);
    put_and_compare (world, 3 * CELL_SIZE); /* incompressible */
}

static void a_compressed_chunk_is_sent_again (void **state)
{
    world_t *world = *state;
    fake_knobs_t *knobs = &world->fake->knobs;

    knobs->compress = knobs->refuse_chunk = knobs->lose_durable = 1;
    knobs->credit = MIB;
    put_and_get (world, 8 * MIB, 4 * MIB);
    assert_int_equal (knobs->refuse_chunk + knobs->lose_durable, 0);
    assert_true (world->fake->counts.placed_items >= 4);
    assert_int_equal (world->fake->counts.credit_violations, 0);
}

static int cancel_after_a_frame (const dfs_progress_t *progress, void *arg)
{
    const fake_t *fake = arg;

    (void)progress;
    return fake->counts.frames_in > 0;
}

static void a_compressing_put_can_be_cancelled (void **state)
{
    world_t *world = *state;
    const dfs_put_options_t options = {.progress = cancel_after_a_frame,
                                       .progress_arg = world->fake};
    uint8_t *data = compressible (40 * MIB);

    world->fake->knobs.compress = 1;
    world->fake->knobs.lose_durable = 1000000;
    assert_int_equal (put_data (world, data, 40 * MIB, &options), DFS_ECANCELED);
    assert_null (fake_file (world->fake, "/f", 2));
    world->fake->knobs.lose_durable = 0;
    put_and_get (world, MIB + 1, MIB);
    free (data);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        CASE (frames_of_several_workers_are_reordered),
        CASE (many_compressed_chunks_are_reordered),
        CASE (held_frames_are_bounded),
        CASE (a_plain_hedge_completes_a_compressed_read),
        CASE (a_compressed_hedge_completes_a_plain_read),
        CASE (bad_compressed_frames_are_replaced),
        CASE (a_hostile_form_is_never_delivered),
        CASE (a_put_compresses_if_the_grant_asks),
        CASE (a_compressed_chunk_is_sent_again),
        CASE (a_compressing_put_can_be_cancelled),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("libdfs: stored forms", tests, NULL, NULL);
}
