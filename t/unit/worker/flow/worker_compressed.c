/* SPDX-License-Identifier: MPL-2.0 */
/* Compressed chunks: the first worker verifies them, and decompresses ranges for reads.
 */
#include "common/bytes.h"
#include "t/unit/worker/worker_coded.h"

/* These take the three paths of ingest: one frame, one frame of a large chunk, and
 * several frames. */
static const size_t lengths[] = {300000, MIB + 5, 3 * MIB + 5};
enum { LENGTHS = sizeof lengths / sizeof *lengths };

static void upload (rig_t *rig, const coded_t *chunk)
{
    grant_t grant = coded_grant (rig, chunk, -1, 0, 0);

    rig_send (rig, rig_push (rig, &rig->client, 0), &grant, chunk->form,
              chunk->stripe.length,
              &(upload_t){.session = CLIENT, .encoding = ENCODING_CELLS});
}

/* Frees CHUNK. */
static void expect_refused (rig_t *rig, coded_t *chunk, int code)
{
    store_info_t info;

    upload (rig, chunk);
    assert_int_equal (rig_wait (rig, REFUSED, 0, &chunk->key)->code, code);
    assert_int_equal (store_find (fake_of ("w1"), &chunk->key, &info, NULL), 0);
    coded_free (chunk);
}

static void a_chunk_is_stored_compressed (void **state)
{
    for (unsigned i = 0; i < LENGTHS; i++) {
        coded_t chunk = coded_new (lengths[i], i, 0, ENCODING_CELLS);
        upload (*state, &chunk);
        coded_expect_stored (*state, &chunk, -1, 0);
        coded_free (&chunk);
    }
}

static void a_wrong_sha256_is_refused (void **state)
{
    for (unsigned i = 0; i < LENGTHS; i++) {
        coded_t chunk = coded_new (lengths[i], i, 0, ENCODING_CELLS);
        chunk.key.digest[0] ^= 1;
        expect_refused (*state, &chunk, DFS_EDAMAGED);
    }
}

static void a_damaged_cell_table_is_refused (void **state)
{
    for (unsigned i = 0; i < LENGTHS; i++) {
        coded_t chunk = coded_new (lengths[i], i, 0, ENCODING_CELLS);
        put_le32 (chunk.form + 4, 0x7fffffff);
        expect_refused (*state, &chunk, DFS_EDAMAGED);
    }
}

/* The table is consistent, but the first cell is a zstd frame that expands to 1 GiB. */
static void a_decompression_bomb_is_refused (void **state)
{
    static const uint8_t header[] = {0x28, 0xb5, 0x2f, 0xfd, 0x00, 0x38};
    enum { BLOCKS = 8192, BOMB = sizeof header + 4 * BLOCKS };

    for (unsigned i = 0; i < LENGTHS; i++) {
        coded_t chunk = coded_new (lengths[i], i, 0, ENCODING_CELLS);
        size_t table = 4 + 4 * ((lengths[i] + CELL_SIZE - 1) / CELL_SIZE);
        size_t old = get_le32 (chunk.form + 4);
        uint8_t *cell = chunk.form + table;

        assert_in_range (old, BOMB, CELL_SIZE);
        memmove (cell + BOMB, cell + old, chunk.stripe.length - table - old);
        chunk.stripe.length -= old - BOMB;
        put_le32 (chunk.form + 4, BOMB);
        memcpy (cell, header, sizeof header);
        for (uint32_t block = 0; block < BLOCKS; block++) /* each repeats one byte */
            put_le32 (cell + sizeof header + 4 * block,
                      (128 * 1024) << 3 | 2 | (block == BLOCKS - 1));
        expect_refused (*state, &chunk, DFS_EDAMAGED);
    }
}

static void compression_needs_level_3 (void **state)
{
    coded_t chunk = coded_new (lengths[0], 1, 0, ENCODING_CELLS);

    expect_refused (*state, &chunk, DFS_EAGAIN);
}

static void ranges_are_decompressed (void **state)
{
    const size_t length = 3 * MIB + 5;
    coded_t chunk = coded_new (length, 1, 0, ENCODING_CELLS);

    coded_place (*state, &chunk, -1, 0);
    coded_read (*state, &chunk, &(read_order_t){1, 0, length, -1, .stored = true});
    coded_read (*state, &chunk, &(read_order_t){2, 0, length, -1, .stored = false});
    coded_read (*state, &chunk,
                &(read_order_t){3, CELL_SIZE - 1, 2, -1, .stored = true});
    coded_read (*state, &chunk, &(read_order_t){4, length - 1, 1, -1, .stored = true});
    void *pull = rig_stream (*state, 0, CLIENT);
    coded_expect_piece (*state, pull, &chunk, 1, ENCODING_CELLS, 0,
                        chunk.stripe.length);
    coded_expect_piece (*state, pull, &chunk, 2, ENCODING_PLAIN, 0, length);
    coded_expect_piece (*state, pull, &chunk, 3, ENCODING_PLAIN,
                        CELL_SIZE - DIGEST_BLOCK, CELL_SIZE + DIGEST_BLOCK);
    coded_expect_piece (*state, pull, &chunk, 4, ENCODING_PLAIN, 3 * MIB, length);
    coded_free (&chunk);
}

static void a_range_of_a_damaged_replica_is_refused (void **state)
{
    coded_t chunk = coded_new (MIB, 1, 0, ENCODING_CELLS);

    coded_place (*state, &chunk, -1, 0);
    fake_damage (fake_of ("w1"), &chunk.key);
    coded_read (*state, &chunk, &(read_order_t){1, 5, 5, -1, .stored = true});
    coded_expect_refusal (*state, rig_stream (*state, 0, CLIENT), &chunk, 1,
                          DFS_EDAMAGED);
    coded_free (&chunk);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        CODED (a_chunk_is_stored_compressed),
        CODED (a_wrong_sha256_is_refused),
        CODED (a_damaged_cell_table_is_refused),
        CODED (a_decompression_bomb_is_refused),
        SECURE (compression_needs_level_3),
        CODED (ranges_are_decompressed),
        CODED (a_range_of_a_damaged_replica_is_refused),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("worker_compressed", tests, NULL, NULL);
}
