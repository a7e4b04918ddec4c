/* SPDX-License-Identifier: MPL-2.0 */
/* The state of a hash must be in reach (digest_update_all): OpenSSL 3 calls the
 * functions that show it deprecated. */
#define OPENSSL_SUPPRESS_DEPRECATED
#include <assert.h>
#include <isa-l/crc.h>
#include <openssl/sha.h>
#include <stdlib.h>
#include <string.h>

#include "common/hash/digest.h"
#include "common/hash/sha256_lanes.h"

struct digest {
    SHA256_CTX ctx;
};

digest_t *digest_new (void)
{
    digest_t *self = calloc (1, sizeof *self);
    assert (self);
    digest_start (self);
    return self;
}

void digest_destroy (digest_t **self_p)
{
    free (*self_p);
    *self_p = NULL;
}

void digest_start (digest_t *self)
{
    int rc = SHA256_Init (&self->ctx);
    assert (rc == 1);
}

void digest_update (digest_t *self, const void *data, size_t len)
{
    int rc = SHA256_Update (&self->ctx, data, len);
    assert (rc == 1);
}

/* LEN more bytes are in the state. */
static void count (SHA256_CTX *ctx, size_t len)
{
    uint64_t bits = ((uint64_t)ctx->Nh << 32 | ctx->Nl) + 8 * (uint64_t)len;
    ctx->Nh = (SHA_LONG)(bits >> 32);
    ctx->Nl = (SHA_LONG)bits;
}

/* Bytes that wait in the digest for the rest of their block are before those of INPUT.
 */
static bool has_block (const digest_input_t *input)
{
    return input->len >= SHA256_CBLOCK && input->digest->ctx.num == 0;
}

/* As many blocks of several inputs as the shortest has; false when too few have any. */
static bool side_by_side (const sha256_impl_t *way, digest_input_t *inputs, size_t n)
{
    digest_input_t *taken[DIGEST_LANES];
    uint32_t *states[DIGEST_LANES], unused[8] = {0};
    const uint8_t *data[DIGEST_LANES];
    size_t used = 0, len = SIZE_MAX;

    for (digest_input_t *input = inputs; input < inputs + n && used < way->lanes;
         input++)
        if (has_block (input)) {
            taken[used++] = input;
            len = input->len < len ? input->len : len;
        }
    if (used == 0 || used < way->min_lanes)
        return false;
    len -= len % SHA256_CBLOCK;
    for (size_t i = 0; i < way->lanes; i++) {
        states[i] = i < used ? taken[i]->digest->ctx.h : unused;
        data[i] = taken[i < used ? i : 0]->data;
    }
    way->step (states, data, len / SHA256_CBLOCK);
    for (size_t i = 0; i < used; i++) {
        count (&taken[i]->digest->ctx, len);
        taken[i]->data += len;
        taken[i]->len -= len;
    }
    return true;
}

void digest_update_all (digest_input_t *inputs, size_t n)
{
    const sha256_impl_t *way = sha256_impl_best ();

    while (way && side_by_side (way, inputs, n))
        ;
    for (size_t i = 0; i < n; i++)
        digest_update (inputs[i].digest, inputs[i].data, inputs[i].len);
}

size_t digest_lanes (void)
{
    const sha256_impl_t *way = sha256_impl_best ();

    return way ? way->lanes : 1;
}

void digest_finish (digest_t *self, uint8_t out[DIGEST_LEN])
{
    int rc = SHA256_Final (out, &self->ctx);
    assert (rc == 1);
}

/* OpenSSL's one-shot functions look up the algorithm in tables that its exit handler
 * frees, so they would crash a thread that hashes while the program exits. */
void digest_sha256 (const void *data, size_t len, uint8_t out[DIGEST_LEN])
{
    digest_t digest;

    digest_start (&digest);
    digest_update (&digest, data, len);
    digest_finish (&digest, out);
    explicit_bzero (&digest, sizeof digest);
}

/* Computes the inner or the outer hash of RFC 2104. */
static void hmac_pass (const uint8_t key[SHA256_CBLOCK], uint8_t pad, const void *data,
                       size_t len, uint8_t out[DIGEST_LEN])
{
    uint8_t block[SHA256_CBLOCK];
    digest_t digest;

    for (size_t i = 0; i < sizeof block; i++)
        block[i] = key[i] ^ pad;
    digest_start (&digest);
    digest_update (&digest, block, sizeof block);
    digest_update (&digest, data, len);
    digest_finish (&digest, out);
    explicit_bzero (block, sizeof block);
    explicit_bzero (&digest, sizeof digest);
}

void digest_hmac (const void *key, size_t key_len, const void *data, size_t len,
                  uint8_t out[DIGEST_LEN])
{
    uint8_t padded[SHA256_CBLOCK] = {0};

    if (key_len > sizeof padded)
        digest_sha256 (key, key_len, padded);
    else if (key_len > 0)
        memcpy (padded, key, key_len);
    hmac_pass (padded, 0x36, data, len, out);
    hmac_pass (padded, 0x5c, out, DIGEST_LEN, out);
    explicit_bzero (padded, sizeof padded);
}

uint32_t digest_crc32c (uint32_t crc, const void *data, size_t len)
{
    /* ISA-L takes an int length and a pointer it does not write through. */
    union {
        const void *in;
        unsigned char *out;
    } p = {.in = data};
    uint32_t state = ~crc;
    while (len) {
        int n = len > (1u << 30) ? (1 << 30) : (int)len;
        state = crc32_iscsi (p.out, n, state);
        p.out += n;
        len -= (size_t)n;
    }
    return ~state;
}

size_t digest_blocks (const void *data, size_t len, uint32_t *crcs)
{
    const uint8_t *p = data;
    size_t n = 0;
    for (size_t at = 0; at < len; at += DIGEST_BLOCK) {
        size_t part = len - at < DIGEST_BLOCK ? len - at : DIGEST_BLOCK;
        crcs[n++] = digest_crc32c (0, p + at, part);
    }
    return n;
}

void digest_hex (const uint8_t *data, size_t len, char *out)
{
    static const char digits[] = "0123456789abcdef";
    for (size_t i = 0; i < len; i++) {
        out[2 * i] = digits[data[i] >> 4];
        out[2 * i + 1] = digits[data[i] & 15];
    }
    out[2 * len] = 0;
}

static int nibble (char c)
{
    if (c >= '0' && c <= '9')
        return c - '0';
    if (c >= 'a' && c <= 'f')
        return c - 'a' + 10;
    if (c >= 'A' && c <= 'F')
        return c - 'A' + 10;
    return -1;
}

int digest_unhex (const char *hex, uint8_t *out, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        int hi = hex[2 * i] ? nibble (hex[2 * i]) : -1;
        int lo = hi < 0 ? -1 : nibble (hex[2 * i + 1]);
        if (lo < 0)
            return -1;
        out[i] = (uint8_t)(hi << 4 | lo);
    }
    return hex[2 * len] ? -1 : 0;
}
