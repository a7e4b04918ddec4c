/* SPDX-License-Identifier: MPL-2.0 */
/* Tests the batched hashing of incoming chunks. Frames wait for each other to fill the
 * hash lanes, within limits on time and memory. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "common/rng.h"
#include "t/lib/seeds.h"
#include "worker/flow/hasher.h"

enum { CHUNKS = 11, LEN = 300032, LANES = 4 };

typedef struct coming {
    hasher_chunk_t *hash;
    size_t at;
    bool done;
    uint8_t sum[DIGEST_LEN];
} coming_t;

static uint8_t bytes[MIB + CHUNKS]; /* chunk I begins at I */

static void note_sum (void *cookie, const uint8_t sum[DIGEST_LEN], void *arg)
{
    coming_t *chunk = cookie;

    (void)arg;
    assert_false (chunk->done);
    chunk->done = true;
    memcpy (chunk->sum, sum, DIGEST_LEN);
    hasher_chunk_destroy (&chunk->hash);
}

static void add_bytes (hasher_chunk_t *hash, size_t from, size_t len, bool more,
                       uint64_t now)
{
    zmq_msg_t body;

    zmq_msg_init_size (&body, len);
    memcpy (zmq_msg_data (&body), bytes + from, len);
    hasher_chunk_add (hash, &body, more, now);
    zmq_msg_close (&body);
}

/* Adds a chunk that consists of one frame. */
static void add_whole (hasher_t *hasher, coming_t *chunk, bool more, uint64_t now)
{
    *chunk = (coming_t){.hash = hasher_chunk_new (hasher, LEN, chunk)};
    add_bytes (chunk->hash, 0, LEN, more, now);
}

static void mixed_frames (size_t lanes)
{
    hasher_t *hasher = hasher_new (lanes, note_sum, NULL);
    coming_t chunks[CHUNKS] = {0};
    uint8_t due[DIGEST_LEN];
    uint64_t now = SEC;
    rng_t rng;

    rng_seed (&rng, seeds_single (0) + lanes);
    for (size_t i = 0; i < sizeof bytes; i++)
        bytes[i] = (uint8_t)rng_next (&rng);
    for (size_t i = 0; i < CHUNKS; i++)
        chunks[i].hash = hasher_chunk_new (hasher, LEN, &chunks[i]);
    for (size_t left = CHUNKS; left > 0; now += rng_below (&rng, MS)) {
        size_t i = rng_below (&rng, CHUNKS), len = 64 * rng_below (&rng, 300);

        if (chunks[i].at == LEN)
            continue;
        len = len < LEN - chunks[i].at ? len : LEN - chunks[i].at;
        add_bytes (chunks[i].hash, i + chunks[i].at, len, true, now);
        chunks[i].at += len;
        left -= chunks[i].at == LEN;
        if (i == 0 && chunks[i].at == LEN) /* abandoned while queued */
            hasher_chunk_destroy (&chunks[i].hash);
        hasher_run (hasher, now);
    }
    assert_int_equal (hasher_run (hasher, now + HASHER_LONGEST), UINT64_MAX);
    assert_false (chunks[0].done);
    for (size_t i = 1; i < CHUNKS; i++) {
        digest_sha256 (bytes + i, LEN, due);
        assert_memory_equal (chunks[i].sum, due, DIGEST_LEN);
    }
    hasher_destroy (&hasher);
}

static void each_has_its_own_sum (void **state)
{
    (void)state;
    for (size_t lanes = 1; lanes <= DIGEST_LANES; lanes *= 2)
        mixed_frames (lanes);
}

static void full_lanes_do_not_wait (void **state)
{
    hasher_t *hasher = hasher_new (LANES, note_sum, NULL);
    coming_t chunks[LANES];

    (void)state;
    for (size_t i = 0; i < LANES; i++) {
        add_whole (hasher, &chunks[i], true, SEC);
        hasher_run (hasher, SEC);
        assert_int_equal (chunks[0].done, i == LANES - 1);
    }
    assert_true (chunks[LANES - 1].done);
    hasher_destroy (&hasher);
}

static void the_last_one_waits_less (void **state)
{
    hasher_t *hasher = hasher_new (LANES, note_sum, NULL);
    coming_t chunks[2];

    (void)state;
    add_whole (hasher, &chunks[0], true, SEC);
    assert_int_equal (hasher_run (hasher, SEC), SEC + (LANES - 1) * HASHER_MORE);
    add_whole (hasher, &chunks[1], false, SEC);
    assert_int_equal (hasher_run (hasher, SEC), SEC + HASHER_QUIET);
    assert_false (chunks[0].done);
    assert_int_equal (hasher_run (hasher, SEC + HASHER_QUIET), UINT64_MAX);
    assert_true (chunks[0].done && chunks[1].done);
    hasher_destroy (&hasher);
}

static void a_trickle_holds_up_nobody (void **state)
{
    hasher_t *hasher = hasher_new (LANES, note_sum, NULL);
    hasher_chunk_t *trickle = hasher_chunk_new (hasher, GIB, NULL);
    coming_t chunk;
    uint64_t now = SEC;

    (void)state;
    add_whole (hasher, &chunk, false, now);
    while (!chunk.done && now < 2 * SEC) {
        now += MS;
        add_bytes (trickle, 0, 64, true, now);
        hasher_run (hasher, now);
    }
    assert_int_equal (now, SEC + HASHER_LONGEST);
    hasher_chunk_destroy (&trickle);
    hasher_destroy (&hasher);
}

static void memory_is_bounded (void **state)
{
    hasher_t *hasher = hasher_new (LANES, note_sum, NULL);
    hasher_chunk_t *large = hasher_chunk_new (hasher, GIB, NULL);
    coming_t chunk;
    uint64_t added = 0;

    (void)state;
    add_whole (hasher, &chunk, true, SEC);
    for (; !chunk.done && added < 2 * HASHER_BYTES; added += MIB) {
        add_bytes (large, 0, MIB, true, SEC);
        hasher_run (hasher, SEC);
    }
    assert_int_equal (added, HASHER_BYTES);
    hasher_chunk_destroy (&large);
    hasher_destroy (&hasher);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (each_has_its_own_sum),
        cmocka_unit_test (full_lanes_do_not_wait),
        cmocka_unit_test (the_last_one_waits_less),
        cmocka_unit_test (a_trickle_holds_up_nobody),
        cmocka_unit_test (memory_is_bounded),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("hasher", tests, NULL, NULL);
}
