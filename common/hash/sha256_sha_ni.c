/* SPDX-License-Identifier: MPL-2.0 */
/* Hashes two messages with the x86 SHA extensions. Each instruction depends on the
 * previous one for the same message, so the CPU works on the other message
 * meanwhile. */
#include "common/hash/sha256_private.h"

#if defined __x86_64__
#include <immintrin.h>

#define WITH_SHA __attribute__ ((target ("sha,ssse3,sse4.1")))

/* Holds the state of one message in the order that the instructions require, and the
 * last 16 words of its message schedule. */
typedef struct lane {
    __m128i abef, cdgh;
    __m128i w[4];
} lane_t;

WITH_SHA static inline void load_state (lane_t *lane, const uint32_t state[8])
{
    __m128i dcba = _mm_loadu_si128 ((const __m128i *)state);
    __m128i hgfe = _mm_loadu_si128 ((const __m128i *)(state + 4));
    __m128i cdab = _mm_shuffle_epi32 (dcba, 0xB1);
    __m128i efgh = _mm_shuffle_epi32 (hgfe, 0x1B);
    lane->abef = _mm_alignr_epi8 (cdab, efgh, 8);
    lane->cdgh = _mm_blend_epi16 (efgh, cdab, 0xF0);
}

WITH_SHA static inline void store_state (const lane_t *lane, uint32_t state[8])
{
    __m128i feba = _mm_shuffle_epi32 (lane->abef, 0x1B);
    __m128i dchg = _mm_shuffle_epi32 (lane->cdgh, 0xB1);
    _mm_storeu_si128 ((__m128i *)state, _mm_blend_epi16 (feba, dchg, 0xF0));
    _mm_storeu_si128 ((__m128i *)(state + 4), _mm_alignr_epi8 (dchg, feba, 8));
}

WITH_SHA static inline void load_block (lane_t *lane, const uint8_t *data)
{
    const __m128i big_endian = _mm_set_epi64x (0x0c0d0e0f08090a0b, 0x0405060700010203);
    for (int i = 0; i < 4; i++)
        lane->w[i] = _mm_shuffle_epi8 (
            _mm_loadu_si128 ((const __m128i *)(data + (ptrdiff_t)16 * i)), big_endian);
}

/* Replaces words 4R to 4R+3 of the schedule with words 4R+16 to 4R+19. */
WITH_SHA static inline void schedule (lane_t *lane, int r)
{
    __m128i *w = lane->w, last = w[(r + 3) & 3];
    __m128i sum = _mm_sha256msg1_epu32 (w[r & 3], w[(r + 1) & 3]);
    sum = _mm_add_epi32 (sum, _mm_alignr_epi8 (last, w[(r + 2) & 3], 4));
    w[r & 3] = _mm_sha256msg2_epu32 (sum, last);
}

/* Runs four rounds for both messages, with their instructions interleaved. */
WITH_SHA static inline void rounds (lane_t *x, lane_t *y, int r)
{
    const __m128i k =
        _mm_load_si128 ((const __m128i *)(sha256_constants + (ptrdiff_t)4 * r));
    __m128i p = _mm_add_epi32 (x->w[r & 3], k);
    __m128i q = _mm_add_epi32 (y->w[r & 3], k);
    x->cdgh = _mm_sha256rnds2_epu32 (x->cdgh, x->abef, p);
    y->cdgh = _mm_sha256rnds2_epu32 (y->cdgh, y->abef, q);
    x->abef = _mm_sha256rnds2_epu32 (x->abef, x->cdgh, _mm_shuffle_epi32 (p, 0x0E));
    y->abef = _mm_sha256rnds2_epu32 (y->abef, y->cdgh, _mm_shuffle_epi32 (q, 0x0E));
    if (r < 12) {
        schedule (x, r);
        schedule (y, r);
    }
}

WITH_SHA void sha256_two_sha_ni (uint32_t *const states[], const uint8_t *const data[],
                                 size_t blocks)
{
    const uint8_t *a = data[0], *b = data[1];
    lane_t x, y;
    load_state (&x, states[0]);
    load_state (&y, states[1]);
    for (; blocks > 0; blocks--, a += 64, b += 64) {
        const __m128i x1 = x.abef, x2 = x.cdgh, y1 = y.abef, y2 = y.cdgh;
        load_block (&x, a);
        load_block (&y, b);
#pragma GCC unroll 16
        for (int r = 0; r < 16; r++)
            rounds (&x, &y, r);
        x.abef = _mm_add_epi32 (x.abef, x1);
        x.cdgh = _mm_add_epi32 (x.cdgh, x2);
        y.abef = _mm_add_epi32 (y.abef, y1);
        y.cdgh = _mm_add_epi32 (y.cdgh, y2);
    }
    store_state (&x, states[0]);
    store_state (&y, states[1]);
}
#endif
