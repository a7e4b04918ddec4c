/* SPDX-License-Identifier: MPL-2.0 */
/* The inner step of SHA-256 for several messages side by side, on CPUs where that costs
 * less than one after the other. Any thread. */
#ifndef COMMON_HASH_SHA256_LANES_H
#define COMMON_HASH_SHA256_LANES_H

#include <stddef.h>
#include <stdint.h>

/* For each lane: adds BLOCKS of 64 bytes from its DATA to its state (eight words, as in
 * SHA256_CTX). */
typedef void sha256_step_f (uint32_t *const states[], const uint8_t *const data[],
                            size_t blocks);

typedef struct sha256_way {
    sha256_step_f *step;
    size_t lanes;
    size_t least; /* fewer messages cost less one after the other */
} sha256_way_t;

/* The fastest first. */
enum sha256_instructions { SHA256_SHA_NI, SHA256_AVX512, SHA256_AVX2, SHA256_WAYS };

/* NULL: this CPU lacks those instructions; all of them. */
const sha256_way_t *sha256_way_by (enum sha256_instructions instructions);
const sha256_way_t *sha256_way_best (void);

#endif
