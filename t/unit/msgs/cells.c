/* SPDX-License-Identifier: MPL-2.0 */
/* Tests the compressed form of chunks: round trips, the threshold, and hostile input.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>
#include <zstd.h>

#include "common/bytes.h"
#include "common/rng.h"
#include "common/units.h"
#include "msgs/frames/cells.h"

/* Returns LEN bytes. Cell i is random if bit i of RANDOM is set, and text otherwise. */
static uint8_t *make_chunk (size_t len, uint64_t random)
{
    uint8_t *data = malloc (len);
    rng_t rng;

    assert_non_null (data);
    rng_seed (&rng, len);
    for (size_t i = 0; i < len; i++)
        data[i] = random >> (i / CELL_SIZE) & 1 ? (uint8_t)rng_next (&rng)
                                                : (uint8_t) "acgt"[rng_below (&rng, 4)];
    return data;
}

static uint8_t *compress (uint8_t *data, size_t len, size_t *stored_len)
{
    struct iovec parts[64];
    size_t n = 0;

    for (size_t at = 0; at < len; at += MIB)
        parts[n++] = (struct iovec){data + at, len - at < MIB ? len - at : MIB};
    return cells_compress (parts, n, stored_len);
}

/* Decompresses STORED into OUT in steps of STEP bytes. Returns the first error. */
static int decompress (const uint8_t *stored, size_t stored_len, size_t step,
                       uint8_t *out, size_t len, dfs_error_t *err)
{
    cells_stream_t *stream = cells_stream_new (len, stored_len);
    int rc = 0;

    for (size_t at = 0; at < stored_len && rc == 0; at += step) {
        cells_stream_feed (stream, stored + at,
                           stored_len - at < step ? stored_len - at : step);
        while ((rc = cells_stream_next (stream, out + cells_stream_position (stream),
                                        err)) > 0)
            ;
    }
    assert_true (rc < 0 || cells_stream_position (stream) == len);
    cells_stream_destroy (&stream);
    return rc;
}

static void chunks_survive_a_round_trip (void **state)
{
    static const struct {
        size_t len;
        uint64_t random;
    } cases[] = {{4097, 0},          {CELL_SIZE - 1, 0}, {CELL_SIZE, 0},
                 {CELL_SIZE + 1, 0}, {MIB + 7, 0x11},    {4 * MIB, 0x5a5a},
                 {4 * MIB, 0x00ff},  {4 * MIB, 0xff00}};
    static const size_t steps[] = {1028, DIGEST_BLOCK, MIB};

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        size_t len = cases[i].len, stored_len;
        uint8_t *data = make_chunk (len, cases[i].random), *out = malloc (len);
        uint8_t *stored = compress (data, len, &stored_len);
        assert_true (stored && out && stored_len <= len - len / 8);
        for (size_t s = 0; s < sizeof steps / sizeof *steps; s++) {
            memset (out, 0, len);
            assert_int_equal (decompress (stored, stored_len, steps[s], out, len, NULL),
                              0);
            assert_memory_equal (out, data, len);
        }
        free (stored);
        free (out);
        free (data);
    }
}

static void a_saving_below_an_eighth_is_declined (void **state)
{
    uint8_t *data = make_chunk (4 * MIB, UINT64_MAX), *stored;
    size_t stored_len;

    (void)state;
    assert_null (compress (data, 1, &stored_len));
    assert_null (compress (data, 4 * MIB, &stored_len));
    memset (data + 4 * MIB - 2 * CELL_SIZE, 0,
            2 * CELL_SIZE); /* an eighth, less overhead */
    assert_null (compress (data, 4 * MIB, &stored_len));
    memset (data + 4 * MIB - 3 * CELL_SIZE, 0, CELL_SIZE);
    assert_non_null (stored = compress (data, 4 * MIB, &stored_len));
    free (stored);
    free (data);
}

static void the_largest_chunk_has_its_table_in_the_first_block (void **state)
{
    uint8_t *data = calloc (64, MIB);
    cells_table_t table;
    size_t stored_len;

    (void)state;
    assert_non_null (data);
    uint8_t *stored = compress (data, 64 * MIB, &stored_len);
    assert_true (stored && stored_len < DIGEST_BLOCK);
    assert_int_equal (
        cells_table_parse (&table, stored, stored_len, 64 * MIB, stored_len, NULL), 0);
    assert_int_equal (table.n, CELLS_MAX);
    put_le32 (stored, 64 * MIB + 1);
    assert_int_equal (
        cells_table_parse (&table, stored, stored_len, 64 * MIB + 1, stored_len, NULL),
        DFS_EDAMAGED);
    free (stored);
    free (data);
}

static void every_damaged_byte_of_the_table_is_detected (void **state)
{
    const size_t len = 2 * CELL_SIZE + 1000;
    uint8_t *data = make_chunk (len, 2), *out = malloc (len);
    size_t stored_len;
    uint8_t *stored = compress (data, len, &stored_len);
    dfs_error_t err;

    (void)state;
    assert_true (stored && out);
    for (size_t bit = 0; bit < 8 * 16; bit++) {
        stored[bit / 8] ^= (uint8_t)(1 << bit % 8);
        assert_int_equal (decompress (stored, stored_len, MIB, out, len, &err),
                          DFS_EDAMAGED);
        assert_non_null (strstr (err.text, "compressed chunk"));
        stored[bit / 8] ^= (uint8_t)(1 << bit % 8);
    }
    assert_int_equal (decompress (stored, stored_len, 15, out, len, NULL),
                      DFS_EDAMAGED);
    free (stored);
    free (out);
    free (data);
}

/* Returns the result of decoding a cell of CELL_SIZE whose frame expands to ACTUAL
 * bytes. */
static int decode_frame_of (size_t actual, bool states_size)
{
    static uint8_t stored[CELL_SIZE];
    uint8_t *zeros = calloc (1, actual), *out = malloc (CELL_SIZE);
    ZSTD_CCtx *context = ZSTD_createCCtx ();

    assert_true (zeros && out && context);
    ZSTD_CCtx_setParameter (context, ZSTD_c_contentSizeFlag, states_size);
    size_t len = ZSTD_compress2 (context, stored + 8, sizeof stored - 8, zeros, actual);
    assert_false (ZSTD_isError (len));
    put_le32 (stored, CELL_SIZE);
    put_le32 (stored + 4, (uint32_t)len);
    int rc = decompress (stored, len + 8, MIB, out, CELL_SIZE, NULL);
    ZSTD_freeCCtx (context);
    free (out);
    free (zeros);
    return rc;
}

static void a_cell_must_expand_to_exactly_its_length (void **state)
{
    (void)state;
    for (int states_size = 0; states_size < 2; states_size++) {
        assert_int_equal (decode_frame_of (CELL_SIZE, states_size), 0);
        assert_int_equal (decode_frame_of (CELL_SIZE - 1, states_size), DFS_EDAMAGED);
        assert_int_equal (decode_frame_of (CELL_SIZE + 1, states_size), DFS_EDAMAGED);
        assert_int_equal (decode_frame_of (256 * MIB, states_size), DFS_EDAMAGED);
    }
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (chunks_survive_a_round_trip),
        cmocka_unit_test (a_saving_below_an_eighth_is_declined),
        cmocka_unit_test (the_largest_chunk_has_its_table_in_the_first_block),
        cmocka_unit_test (every_damaged_byte_of_the_table_is_detected),
        cmocka_unit_test (a_cell_must_expand_to_exactly_its_length),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("cells", tests, NULL, NULL);
}
