/* SPDX-License-Identifier: MPL-2.0 */
/* Uses the ciphers of OpenSSL. The nonce consists of the frame number and the part
 * (header or body), so it never repeats under one key. */
#include "msgs/frames/aead.h"

#include <assert.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>

#include "common/bytes.h"
#include "common/memory.h"
#include "common/rng.h"
#include "msgs/auth/keys.h"
#include "msgs/ciphers.h"

#define KEY_MAGIC   0xd5f2
#define KEY_VERSION 1

#define NONCE 12

enum part { PART_HEADER, PART_BODY };

/* Offsets in the trailer: the stream ID (u64), the frame number (u64), the tag of the
 * body, and the tag of the header, which covers all bytes before it. */
enum { AT_STREAM = 0, AT_NUMBER = 8, AT_BODY = 16, AT_HEADER = 32 };

struct aead {
    EVP_CIPHER_CTX *ctx;
    aead_key_t key;
    uint64_t stream;
    uint64_t number; /* sequence number of the last frame */
    uint64_t missed;
};

static EVP_CIPHER *ciphers[AEAD_CHACHA20_POLY1305 + 1];
static enum aead_cipher best;
static pthread_once_t once = PTHREAD_ONCE_INIT;

static EVP_CIPHER_CTX *context_new (const aead_key_t *key)
{
    EVP_CIPHER_CTX *ctx = EVP_CIPHER_CTX_new ();
    int rc =
        ctx ? EVP_CipherInit_ex (ctx, ciphers[key->cipher], NULL, key->secret, NULL, 1)
            : 0;
    assert (rc == 1);
    return ctx;
}

static void start (EVP_CIPHER_CTX *ctx, enum part part, uint64_t number, bool seal)
{
    uint8_t nonce[NONCE] = {(uint8_t)part};
    put_le64 (nonce + NONCE - 8, number);
    int rc = EVP_CipherInit_ex (ctx, NULL, NULL, NULL, nonce, seal);
    assert (rc == 1);
}

/* The lengths are bounded, so a failure here is a bug in dfs. */
static void update (EVP_CIPHER_CTX *ctx, void *out, const void *in, size_t n)
{
    int len = 0;
    int rc = n ? EVP_CipherUpdate (ctx, out, &len, in, (int)n) : 1;
    assert (rc == 1 && (size_t)len == n);
}

static void finish (EVP_CIPHER_CTX *ctx, uint8_t tag[AEAD_TAG])
{
    uint8_t none[16];
    int len = 0;
    int rc = EVP_CipherFinal_ex (ctx, none, &len) == 1 &&
             EVP_CIPHER_CTX_ctrl (ctx, EVP_CTRL_AEAD_GET_TAG, AEAD_TAG, tag) == 1;
    assert (rc && len == 0);
}

static bool verify (EVP_CIPHER_CTX *ctx, const uint8_t tag[AEAD_TAG])
{
    uint8_t none[16], copy[AEAD_TAG];
    int len = 0;
    memcpy (copy, tag, AEAD_TAG);
    return EVP_CIPHER_CTX_ctrl (ctx, EVP_CTRL_AEAD_SET_TAG, AEAD_TAG, copy) == 1 &&
           EVP_CipherFinal_ex (ctx, none, &len) == 1;
}

/* --- cipher selection --- */

/* With these instructions AES-GCM is about as fast as ChaCha20-Poly1305, or faster;
 * without them it is far slower. */
static bool has_aes_instructions (void)
{
#if defined __x86_64__ || defined __i386__
    return __builtin_cpu_supports ("aes") && __builtin_cpu_supports ("pclmul");
#elif defined __aarch64__
    const unsigned long needed = HWCAP_AES | HWCAP_PMULL;
    return (getauxval (AT_HWCAP) & needed) == needed;
#else
    return false;
#endif
}

static void prepare (void)
{
    ciphers[AEAD_AES_256_GCM] = ciphers_get ()->aes_gcm;
    ciphers[AEAD_CHACHA20_POLY1305] = ciphers_get ()->chacha20_poly1305;
    /* If OpenSSL lacks either cipher (FIPS mode has no ChaCha20), none is offered. */
    if (ciphers[AEAD_AES_256_GCM] && ciphers[AEAD_CHACHA20_POLY1305])
        best = has_aes_instructions () ? AEAD_AES_256_GCM : AEAD_CHACHA20_POLY1305;
}

enum aead_cipher aead_best (void)
{
    pthread_once (&once, prepare);
    return best;
}

enum aead_cipher aead_choose (uint32_t a, uint32_t b)
{
    if (a == AEAD_NONE || b == AEAD_NONE)
        return AEAD_NONE;
    return a == AEAD_AES_256_GCM && b == a ? AEAD_AES_256_GCM : AEAD_CHACHA20_POLY1305;
}

const char *aead_name (uint32_t cipher)
{
    static const char *const names[] = {"curve", "aes-256-gcm", "chacha20-poly1305"};

    return cipher < sizeof names / sizeof *names ? names[cipher] : "unknown";
}

/* --- keys --- */

static bool is_supported (uint8_t cipher)
{
    return aead_best () != AEAD_NONE && cipher != AEAD_NONE &&
           cipher <= AEAD_CHACHA20_POLY1305;
}

void aead_new_key (enum aead_cipher cipher, aead_key_t *key)
{
    key->cipher = (uint8_t)cipher;
    rng_secret (key->secret, sizeof key->secret);
}

void aead_token (const aead_key_t *key, uint8_t token[32])
{
    keys_derive (key->secret, "bulk token", token);
}

void aead_key_pack (const aead_key_t *key, uint8_t out[AEAD_KEY_MESSAGE])
{
    put_le16 (out, KEY_MAGIC);
    out[2] = KEY_VERSION;
    out[3] = key->cipher;
    memcpy (out + 4, key->secret, sizeof key->secret);
}

int aead_key_unpack (const void *data, size_t len, aead_key_t *key, dfs_error_t *err)
{
    const uint8_t *p = data;

    if (len != AEAD_KEY_MESSAGE || get_le16 (p) != KEY_MAGIC || p[2] != KEY_VERSION)
        return fail (err, DFS_EPROTO, "malformed stream key message");
    if (!is_supported (p[3]))
        return fail (err, DFS_EPROTO, "stream key uses unknown cipher %u", p[3]);
    key->cipher = p[3];
    memcpy (key->secret, p + 4, sizeof key->secret);
    return DFS_OK;
}

aead_t *aead_new (const aead_key_t *key)
{
    uint8_t token[32];

    if (!is_supported (key->cipher))
        return NULL;
    aead_t *self = memory_zalloc (sizeof *self);
    self->key.cipher = key->cipher;
    keys_derive (key->secret, "bulk frames", self->key.secret);
    aead_token (key, token);
    self->stream = get_le64 (token);
    self->ctx = context_new (&self->key);
    return self;
}

void aead_destroy (aead_t **self_p)
{
    aead_t *self = *self_p;

    if (!self)
        return;
    EVP_CIPHER_CTX_free (self->ctx);
    OPENSSL_cleanse (self, sizeof *self);
    free (self);
    *self_p = NULL;
}

uint64_t aead_stream (const aead_t *self)
{
    return self->stream;
}

uint64_t aead_missed (const aead_t *self)
{
    return self->missed;
}

/* --- frames --- */

void aead_seal (aead_t *self, uint8_t *header, size_t len, const void *in, void *out,
                size_t n)
{
    uint8_t *trailer = header + len;

    self->number++;
    put_le64 (trailer + AT_STREAM, self->stream);
    put_le64 (trailer + AT_NUMBER, self->number);
    start (self->ctx, PART_BODY, self->number, true);
    update (self->ctx, out, in, n);
    finish (self->ctx, trailer + AT_BODY);
    start (self->ctx, PART_HEADER, self->number, true);
    update (self->ctx, NULL, header, len + AT_HEADER);
    finish (self->ctx, trailer + AT_HEADER);
}

uint64_t aead_stream_of (const void *header, size_t len)
{
    return len < AEAD_TRAILER
               ? 0
               : get_le64 ((const uint8_t *)header + len - AEAD_TRAILER + AT_STREAM);
}

int aead_open (aead_t *self, const void *header, size_t len, aead_body_t *body,
               dfs_error_t *err)
{
    if (aead_stream_of (header, len) != self->stream)
        return fail (err, DFS_EAUTH, "frame belongs to another stream");
    const uint8_t *trailer = (const uint8_t *)header + len - AEAD_TRAILER;
    uint64_t number = get_le64 (trailer + AT_NUMBER);
    start (self->ctx, PART_HEADER, number, false);
    update (self->ctx, NULL, header, len - AEAD_TAG);
    if (!verify (self->ctx, trailer + AT_HEADER))
        return fail (err, DFS_EAUTH, "frame header failed authentication");
    if (number <= self->number)
        return fail (err, DFS_ESTALE,
                     "frame %llu is out of order: it arrived after frame %llu",
                     (unsigned long long)number, (unsigned long long)self->number);
    self->missed += number - self->number - 1;
    self->number = number;
    body->key = self->key;
    body->number = number;
    memcpy (body->tag, trailer + AT_BODY, AEAD_TAG);
    return DFS_OK;
}

int aead_open_body (const aead_body_t *body, void *bytes, size_t len, dfs_error_t *err)
{
    EVP_CIPHER_CTX *ctx = context_new (&body->key);

    start (ctx, PART_BODY, body->number, false);
    update (ctx, bytes, bytes, len);
    bool good = verify (ctx, body->tag);
    EVP_CIPHER_CTX_free (ctx);
    return good ? DFS_OK : fail (err, DFS_EAUTH, "frame payload failed authentication");
}
