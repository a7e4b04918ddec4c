/* SPDX-License-Identifier: MPL-2.0 */
/* Provides a libFuzzer mutator that occasionally restarts from a valid input, which the
 * search would hardly find by itself. */
#ifndef T_FUZZ_GOOD_H
#define T_FUZZ_GOOD_H
#ifdef DFS_LIBFUZZER

#include <string.h>

#include "common/rng.h"

#define GOOD_ROOM  8192
#define GOOD_EVERY 32

size_t LLVMFuzzerMutate (uint8_t *data, size_t size, size_t max);
size_t LLVMFuzzerCustomMutator (uint8_t *data, size_t size, size_t max, unsigned seed);

/* Mutates DATA. GOOD must write a valid input of at most GOOD_ROOM bytes and return its
 * length. */
static size_t mutate_good (size_t (*good) (uint8_t *out, rng_t *rng), uint8_t *data,
                           size_t size, size_t max, unsigned seed)
{
    static uint8_t fresh[GOOD_ROOM];
    rng_t rng;

    rng_seed (&rng, seed);
    if (size < 2 || rng_below (&rng, GOOD_EVERY) == 0) {
        size = good (fresh, &rng);
        size = size < max ? size : max;
        memcpy (data, fresh, size);
    }
    return LLVMFuzzerMutate (data, size, max);
}

#endif
#endif
