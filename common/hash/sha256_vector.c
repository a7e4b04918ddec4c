/* SPDX-License-Identifier: MPL-2.0 */
/* Hashes eight messages, one in each vector lane, on CPUs without SHA extensions.
 * Functions and variables are named as in FIPS 180-4, sections 4.1.2 and 6.2.2. */
#include "common/hash/sha256_private.h"

#if defined __x86_64__
#include <immintrin.h>

/* An inlined function is compiled for the instruction set of its caller. */
#define INLINE static inline __attribute__ ((always_inline, target ("avx2")))

#define WITH_AVX2   __attribute__ ((target ("avx2")))
#define WITH_AVX512 __attribute__ ((target ("avx512vl")))

enum { BLOCK = 64, ROUNDS = 64, LANES = 8 };

/* Holds the same word of all eight messages. */
typedef uint32_t words_t __attribute__ ((vector_size (4 * LANES)));

INLINE words_t rotr (words_t x, int n)
{
    return x >> n | x << (32 - n);
}

INLINE words_t small_sigma (words_t x, int i, int k, int shift)
{
    return rotr (x, i) ^ rotr (x, k) ^ x >> shift;
}

INLINE words_t big_sigma (words_t x, int i, int k, int l)
{
    return rotr (x, i) ^ rotr (x, k) ^ rotr (x, l);
}

/* Loads the four words at offset AT of each message into W. */
INLINE void load (words_t w[4], const uint8_t *const data[LANES], size_t at)
{
    const __m256i big_endian = _mm256_broadcastsi128_si256 (
        _mm_setr_epi8 (3, 2, 1, 0, 7, 6, 5, 4, 11, 10, 9, 8, 15, 14, 13, 12));
    __m256i rows[4];

#pragma GCC unroll 4
    for (size_t i = 0; i < 4; i++)
        rows[i] = _mm256_shuffle_epi8 (
            _mm256_loadu2_m128i ((const __m128i_u *)(data[i + 4] + at),
                                 (const __m128i_u *)(data[i] + at)),
            big_endian);
    const __m256i low[2] = {_mm256_unpacklo_epi32 (rows[0], rows[1]),
                            _mm256_unpacklo_epi32 (rows[2], rows[3])};
    const __m256i high[2] = {_mm256_unpackhi_epi32 (rows[0], rows[1]),
                             _mm256_unpackhi_epi32 (rows[2], rows[3])};
    w[0] = (words_t)_mm256_unpacklo_epi64 (low[0], low[1]);
    w[1] = (words_t)_mm256_unpackhi_epi64 (low[0], low[1]);
    w[2] = (words_t)_mm256_unpacklo_epi64 (high[0], high[1]);
    w[3] = (words_t)_mm256_unpackhi_epi64 (high[0], high[1]);
}

/* Compresses the block at offset AT of each message. */
INLINE void compress (words_t state[8], const uint8_t *const data[LANES], size_t at)
{
    words_t a = state[0], b = state[1], c = state[2], d = state[3];
    words_t e = state[4], f = state[5], g = state[6], h = state[7];
    words_t w[16];

#pragma GCC unroll 64
    for (size_t t = 0; t < ROUNDS; t++) {
        if (t >= 16)
            w[t % 16] += small_sigma (w[(t - 2) % 16], 17, 19, 10) + w[(t - 7) % 16] +
                         small_sigma (w[(t - 15) % 16], 7, 18, 3);
        else if (t % 4 == 0)
            load (&w[t], data, at + 4 * t);
        words_t t1 = h + w[t % 16] + sha256_constants[t] + (g ^ (e & (f ^ g))) +
                     big_sigma (e, 6, 11, 25);
        words_t t2 = (b ^ ((a ^ b) & (b ^ c))) + big_sigma (a, 2, 13, 22);
        h = g, g = f, f = e, e = d + t1;
        d = c, c = b, b = a, a = t1 + t2;
    }
    state[0] += a, state[1] += b, state[2] += c, state[3] += d;
    state[4] += e, state[5] += f, state[6] += g, state[7] += h;
}

INLINE void hash_blocks (uint32_t *const states[], const uint8_t *const data[],
                         size_t blocks)
{
    words_t state[8];

    for (size_t i = 0; i < 8; i++)
        for (size_t lane = 0; lane < LANES; lane++)
            state[i][lane] = states[lane][i];
    for (size_t at = 0; at < blocks * BLOCK; at += BLOCK)
        compress (state, data, at);
    for (size_t i = 0; i < 8; i++)
        for (size_t lane = 0; lane < LANES; lane++)
            states[lane][i] = state[i][lane];
}

WITH_AVX512 void sha256_eight_avx512 (uint32_t *const states[],
                                      const uint8_t *const data[], size_t blocks)
{
    hash_blocks (states, data, blocks);
}

WITH_AVX2 void sha256_eight_avx2 (uint32_t *const states[], const uint8_t *const data[],
                                  size_t blocks)
{
    hash_blocks (states, data, blocks);
}
#endif
