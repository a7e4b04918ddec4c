/* SPDX-License-Identifier: MPL-2.0 */
/* OpenSSL does everything but the SIMD block function. That function needs access to
 * the hash state, which only an API that OpenSSL 3 deprecates provides. */
#define OPENSSL_SUPPRESS_DEPRECATED
#include "client/gateway/s3/protocol/md5.h"

#include <assert.h>
#include <openssl/md5.h>
#include <stdlib.h>

#include "common/bytes.h"
#include "common/memory.h"

struct md5 {
    MD5_CTX ctx;
};

md5_t *md5_new (void)
{
    md5_t *self = memory_zalloc (sizeof *self);
    int rc = MD5_Init (&self->ctx);
    assert (rc == 1);
    (void)rc;
    return self;
}

void md5_destroy (md5_t **self_p)
{
    free (*self_p);
    *self_p = NULL;
}

void md5_update (md5_t *self, const void *data, size_t len)
{
    MD5_Update (&self->ctx, data, len);
}

void md5_finish (md5_t *self, uint8_t out[MD5_BYTES])
{
    MD5_Final (out, &self->ctx);
}

/* --- several streams at once, one in each SIMD lane --- */

/* Constants of MD5 (RFC 1321, 3.4). */
static const uint32_t constants[64] = {
    0xd76aa478, 0xe8c7b756, 0x242070db, 0xc1bdceee, 0xf57c0faf, 0x4787c62a, 0xa8304613,
    0xfd469501, 0x698098d8, 0x8b44f7af, 0xffff5bb1, 0x895cd7be, 0x6b901122, 0xfd987193,
    0xa679438e, 0x49b40821, 0xf61e2562, 0xc040b340, 0x265e5a51, 0xe9b6c7aa, 0xd62f105d,
    0x02441453, 0xd8a1e681, 0xe7d3fbc8, 0x21e1cde6, 0xc33707d6, 0xf4d50d87, 0x455a14ed,
    0xa9e3e905, 0xfcefa3f8, 0x676f02d9, 0x8d2a4c8a, 0xfffa3942, 0x8771f681, 0x6d9d6122,
    0xfde5380c, 0xa4beea44, 0x4bdecfa9, 0xf6bb4b60, 0xbebfbc70, 0x289b7ec6, 0xeaa127fa,
    0xd4ef3085, 0x04881d05, 0xd9d4d039, 0xe6db99e5, 0x1fa27cf8, 0xc4ac5665, 0xf4292244,
    0x432aff97, 0xab9423a7, 0xfc93a039, 0x655b59c3, 0x8f0ccc92, 0xffeff47d, 0x85845dd1,
    0x6fa87e4f, 0xfe2ce6e0, 0xa3014314, 0x4e0811a1, 0xf7537e82, 0xbd3af235, 0x2ad7d2bb,
    0xeb86d391};

/* For each round: the index of the first message word, the stride of that index, and
 * the rotation counts. */
static const struct {
    unsigned word, next, shifts[4];
} rounds[4] = {{0, 1, {7, 12, 17, 22}},
               {1, 5, {5, 9, 14, 20}},
               {5, 3, {4, 11, 16, 23}},
               {0, 7, {6, 10, 15, 21}}};

/* One 32-bit word of each stream. */
typedef uint32_t md5_words_t __attribute__ ((vector_size (4 * MD5_LANES)));

/* An inlined function is compiled with the instruction set of its caller. */
#define INLINE static inline __attribute__ ((always_inline))

/* The round functions F, G, H and I of RFC 1321. */
INLINE md5_words_t mix (unsigned round, md5_words_t x, md5_words_t y, md5_words_t z)
{
    switch (round) {
    case 0:
        return z ^ (x & (y ^ z));
    case 1:
        return y ^ (z & (x ^ y));
    case 2:
        return x ^ (y ^ z);
    default:
        return y ^ (x | ~z);
    }
}

/* Adds LEN bytes of each stream in DATA to STATE. */
INLINE void add_blocks (md5_words_t state[4], const uint8_t *const data[], size_t len)
{
    for (size_t at = 0; at < len; at += MD5_BLOCK) {
        md5_words_t a = state[0], b = state[1], c = state[2], d = state[3], words[16];
#pragma GCC unroll 16
        for (size_t i = 0; i < 16; i++)
            words[i] = (md5_words_t){
                get_le32 (data[0] + at + 4 * i), get_le32 (data[1] + at + 4 * i),
                get_le32 (data[2] + at + 4 * i), get_le32 (data[3] + at + 4 * i)};
#pragma GCC unroll 64
        for (unsigned i = 0; i < 64; i++) {
            const unsigned round = i / 16, shift = rounds[round].shifts[i % 4];
            md5_words_t sum = a + constants[i] +
                              words[(rounds[round].word + i * rounds[round].next) % 16];
            sum += mix (round, b, c, d);
            a = d, d = c, c = b;
            b += sum << shift | sum >> (32 - shift);
        }
        state[0] += a, state[1] += b, state[2] += c, state[3] += d;
    }
}

#if defined __x86_64__
/* AVX-512 has single instructions for rotation and for three-input logic. */
static void __attribute__ ((target ("avx512vl")))
add_by_avx512 (md5_words_t state[4], const uint8_t *const data[], size_t len)
{
    add_blocks (state, data, len);
}
#endif

static void add_by_best (md5_words_t state[4], const uint8_t *const data[], size_t len)
{
#if defined __x86_64__
    if (__builtin_cpu_supports ("avx512vl")) {
        add_by_avx512 (state, data, len);
        return;
    }
#endif
    add_blocks (state, data, len);
}

void md5_update_batch (md5_t *const hashes[], const uint8_t *const data[], size_t n,
                       size_t len)
{
    const uint8_t *lanes[MD5_LANES];
    md5_words_t state[4] = {0};
    assert (n > 0 && n <= MD5_LANES && len % MD5_BLOCK == 0);
    if (n == 1) {
        md5_update (hashes[0], data[0], len);
        return;
    }
    for (size_t i = 0; i < MD5_LANES; i++) {
        const MD5_CTX *ctx = &hashes[i % n]->ctx;
        assert (ctx->num == 0);
        state[0][i] = ctx->A, state[1][i] = ctx->B, state[2][i] = ctx->C,
        state[3][i] = ctx->D;
        lanes[i] = data[i % n];
    }
    add_by_best (state, lanes, len);
    for (size_t i = 0; i < n; i++) {
        MD5_CTX *ctx = &hashes[i]->ctx;
        uint64_t bits = ((uint64_t)ctx->Nh << 32 | ctx->Nl) + 8 * (uint64_t)len;
        ctx->A = state[0][i], ctx->B = state[1][i], ctx->C = state[2][i],
        ctx->D = state[3][i];
        ctx->Nh = (MD5_LONG)(bits >> 32);
        ctx->Nl = (MD5_LONG)bits;
    }
}
