/* SPDX-License-Identifier: MPL-2.0 */
/* random BYTES SEED: writes incompressible bytes that depend only on the text SEED.
 * Tests make thousands of files with it, so it loads no library but libc. */
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/rng.h"

enum { WORDS = 32768 };

int main (int argc, char **argv)
{
    static uint64_t block[WORDS];
    char *end = NULL;
    uint64_t left = argc == 3 ? strtoull (argv[1], &end, 10) : 0;
    rng_t rng;

    if (!end || *end || end == argv[1]) {
        fprintf (stderr, "usage: random BYTES SEED\n");
        return 2;
    }
    rng_seed (&rng, 0);
    for (const char *c = argv[2]; *c; c++)
        rng_seed (&rng, rng_next (&rng) ^ (unsigned char)*c);
    setvbuf (stdout, NULL, _IONBF, 0);
    while (left > 0) {
        size_t len = left < sizeof block ? (size_t)left : sizeof block;
        for (size_t i = 0; i * sizeof *block < len; i++)
            block[i] = rng_next (&rng);
        if (fwrite (block, 1, len, stdout) != len) {
            perror ("random");
            return 1;
        }
        left -= len;
    }
    return 0;
}
