/* SPDX-License-Identifier: MPL-2.0 */
/* read_latency PATH BYTES COUNT: reads 4 KiB at COUNT random offsets within the first
 * BYTES of a file, one after the other, and prints the median and the 99th percentile
 * of the latency in microseconds. DFS_CONFIG names the cluster. The program has one
 * thread. */
#include <stdio.h>
#include <stdlib.h>

#include "client/lib/dfs.h"
#include "common/clock.h"
#include "common/memory.h"
#include "common/rng.h"

enum { READ_BYTES = 4096 };

static int compare (const void *a, const void *b)
{
    const uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

    return (x > y) - (x < y);
}

static int measure (dfs_file_t *file, uint64_t blocks, size_t count, dfs_error_t *err)
{
    uint64_t *times = memory_zalloc (count * sizeof *times);
    char block[READ_BYTES];
    ssize_t n = READ_BYTES;
    rng_t rng;

    rng_seed (&rng, clock_wall ());
    for (size_t i = 0; n == READ_BYTES && i < count; i++) {
        const uint64_t offset = rng_below (&rng, blocks) * READ_BYTES;
        const uint64_t begun = clock_mono ();

        n = dfs_file_read (file, block, READ_BYTES, offset, err);
        times[i] = (clock_mono () - begun) / 1000;
    }
    qsort (times, count, sizeof *times, compare);
    if (n == READ_BYTES)
        printf ("%llu %llu\n", (unsigned long long)times[count / 2],
                (unsigned long long)times[count * 99 / 100]);
    free (times);
    return n == READ_BYTES ? 0 : -1;
}

int main (int argc, char **argv)
{
    const uint64_t blocks = argc == 4 ? strtoull (argv[2], NULL, 10) / READ_BYTES : 0;
    const size_t count = argc == 4 ? strtoul (argv[3], NULL, 10) : 0;
    dfs_error_t err = {.text = "the file is too short"};

    if (blocks == 0 || count == 0) {
        fprintf (stderr, "usage: read_latency PATH BYTES COUNT\n");
        return 2;
    }
    dfs_t *dfs = dfs_open (&(dfs_options_t){.config = getenv ("DFS_CONFIG")}, &err);
    dfs_file_t *file = dfs ? dfs_file_open (dfs, argv[1], &err) : NULL;
    const int rc = file ? measure (file, blocks, count, &err) : -1;

    if (rc < 0)
        fprintf (stderr, "read_latency: %s: %s\n", argv[1], err.text);
    dfs_file_close (&file);
    dfs_close (&dfs);
    return rc < 0;
}
