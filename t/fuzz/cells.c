/* SPDX-License-Identifier: MPL-2.0 */
/* Fuzzes the compressed form of chunks, as a client could send it to a worker. With
 * libFuzzer, the program runs a guided search. Otherwise it mutates N valid chunks
 * (default 3000) and reports how often each stage was reached. */
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/bytes.h"
#include "common/rng.h"
#include "msgs/frames/cells.h"
#include "t/fuzz/good.h"
#include "t/lib/seeds.h"

#define INPUT_MAX 4096

int LLVMFuzzerTestOneInput (const uint8_t *data, size_t size);

static uint64_t seen_bad_tables, seen_bad_cells, seen_complete;

/* The sender also chooses the length in the frame, so that agrees with the table. */
int LLVMFuzzerTestOneInput (const uint8_t *data, size_t size)
{
    const size_t step = 1031; /* just above the largest table */
    uint64_t true_len = size >= 4 ? get_le32 (data) : 0;
    cells_stream_t *stream = cells_stream_new (true_len, size);
    cells_table_t table;
    int rc = 0;

    for (size_t at = 0; at < size && rc == 0; at += step) {
        cells_stream_feed (stream, data + at, size - at < step ? size - at : step);
        do { /* an output of the exact size exposes writes past its end */
            uint64_t left = true_len - cells_stream_position (stream);
            uint8_t *out = malloc (left == 0 ? 1 : left < CELL_SIZE ? left : CELL_SIZE);
            assert (out);
            rc = cells_stream_next (stream, out, NULL);
            free (out);
        } while (rc > 0);
    }
    assert (rc == DFS_EDAMAGED ||
            (rc == 0 && cells_stream_position (stream) == true_len));
    bool has_table = cells_table_parse (&table, data, size, true_len, size, NULL) == 0;
    assert (has_table || rc < 0 || size == 0);
    seen_bad_tables += !has_table;
    seen_bad_cells += has_table && rc < 0;
    seen_complete += has_table && rc == 0;
    cells_stream_destroy (&stream);
    return 0;
}

static size_t good_chunk (uint8_t *out, rng_t *rng)
{
    static uint8_t data[3 * CELL_SIZE];
    struct iovec part = {data, 4096 + rng_below (rng, sizeof data - 4096)};
    size_t stored_len;

    memset (data, 0, part.iov_len);
    for (uint64_t n = rng_below (rng, 200); n > 0; n--)
        data[rng_below (rng, part.iov_len)] = (uint8_t)rng_next (rng);
    uint8_t *stored = cells_compress (&part, 1, &stored_len);
    assert (stored && stored_len <= INPUT_MAX);
    memcpy (out, stored, stored_len);
    free (stored);
    return stored_len;
}

#ifdef DFS_LIBFUZZER
size_t LLVMFuzzerCustomMutator (uint8_t *data, size_t size, size_t max, unsigned seed)
{
    return mutate_good (good_chunk, data, size, max, seed);
}
#else
int main (int argc, char **argv)
{
    uint64_t n = argc > 1 ? strtoull (argv[1], NULL, 10) : 3000;
    uint8_t data[INPUT_MAX];
    rng_t rng;

    rng_seed (&rng, seeds_single (19));
    for (uint64_t i = 0; i < n; i++) {
        size_t size = good_chunk (data, &rng);
        for (uint64_t flips = rng_below (&rng, 3); flips > 0; flips--)
            data[rng_below (&rng, rng_below (&rng, 2) ? 24 : size)] ^=
                (uint8_t)(1u << rng_below (&rng, 8));
        if (rng_below (&rng, 16) == 0)
            size = 1 + rng_below (&rng, size);
        uint8_t *exact = malloc (size);
        assert (exact);
        LLVMFuzzerTestOneInput (memcpy (exact, data, size), size);
        free (exact);
    }
    bool reached = seen_bad_tables > 0 && seen_bad_cells > 0 && seen_complete > 0;
    printf ("1..1\n%s 1 - %" PRIu64 " damaged tables, %" PRIu64
            " damaged cells, %" PRIu64 " complete chunks\n",
            reached ? "ok" : "not ok", seen_bad_tables, seen_bad_cells, seen_complete);
    return !reached;
}
#endif
