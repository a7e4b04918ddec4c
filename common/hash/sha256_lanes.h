/* SPDX-License-Identifier: MPL-2.0 */
/* The SHA-256 compression function for several messages in parallel, on CPUs where that
 * is faster than hashing them in sequence. Any thread may call it. */
#ifndef COMMON_HASH_SHA256_LANES_H
#define COMMON_HASH_SHA256_LANES_H

#include <stddef.h>
#include <stdint.h>

/* For each lane, adds BLOCKS blocks of 64 bytes from DATA to the lane's state, which
 * has eight words as in SHA256_CTX. */
typedef void sha256_step_f (uint32_t *const states[], const uint8_t *const data[],
                            size_t blocks);

typedef struct sha256_impl {
    sha256_step_f *step;
    size_t lanes;
    size_t min_lanes; /* fewer messages are faster in sequence */
} sha256_impl_t;

/* The instruction sets, fastest first. */
enum sha256_instructions { SHA256_SHA_NI, SHA256_AVX512, SHA256_AVX2, SHA256_IMPLS };

/* These return NULL if the CPU lacks INSTRUCTIONS, or all of the instruction sets,
 * respectively. */
const sha256_impl_t *sha256_impl_for (enum sha256_instructions instructions);
const sha256_impl_t *sha256_impl_best (void);

#endif
