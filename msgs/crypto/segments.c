/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the segment format with OpenSSL. With valid arguments, these OpenSSL calls
 * fail only if memory runs out, which aborts the program as it does elsewhere. */
#include "msgs/crypto/segments.h"

#include <stdlib.h>
#include <string.h>

#include "common/bytes.h"
#include "common/hash/digest.h"
#include "common/memory.h"
#include "msgs/ciphers.h"

enum { NONCE_LEN = 12 };

struct segments {
    EVP_CIPHER_CTX *context;
};

static void require (bool condition)
{
    if (!condition)
        abort ();
}

/* HKDF (RFC 5869) takes two HMACs for an output of one block. */
void segments_derive (const uint8_t key[SECRET_LEN], const uint8_t *salt,
                      const void *context, size_t context_len, uint8_t out[SECRET_LEN])
{
    uint8_t extracted[DIGEST_LEN], *info = memory_zalloc (context_len + 1);

    if (context_len > 0)
        memcpy (info, context, context_len);
    info[context_len] = 1; /* the number of the block */
    digest_hmac (salt, salt ? SECRET_LEN : 0, key, SECRET_LEN, extracted);
    digest_hmac (extracted, sizeof extracted, info, context_len + 1, out);
    explicit_bzero (extracted, sizeof extracted);
    free (info);
}

segments_t *segments_new (const uint8_t parent[SECRET_LEN],
                          const uint8_t salt[SECRET_LEN], const void *context,
                          size_t context_len)
{
    segments_t *self = memory_zalloc (sizeof *self);
    uint8_t key[SECRET_LEN];

    segments_derive (parent, salt, context, context_len, key);
    self->context = EVP_CIPHER_CTX_new ();
    require (self->context &&
             EVP_CipherInit_ex2 (self->context, ciphers_get ()->aes_gcm, key, NULL, 1,
                                 NULL) == 1);
    explicit_bzero (key, sizeof key);
    return self;
}

void segments_destroy (segments_t **self_p)
{
    if (!*self_p)
        return;
    EVP_CIPHER_CTX_free ((*self_p)->context);
    free (*self_p);
    *self_p = NULL;
}

static void start_segment (segments_t *self, uint64_t number, bool last, bool encrypt)
{
    uint8_t nonce[NONCE_LEN] = {[NONCE_LEN - 1] = last};

    put_be64 (nonce + 3, number);
    require (EVP_CipherInit_ex2 (self->context, NULL, NULL, nonce, encrypt, NULL) == 1);
}

void segments_encrypt (segments_t *self, uint64_t number, bool last,
                       const struct iovec *in, size_t n, uint8_t *out)
{
    int written;

    start_segment (self, number, last, true);
    for (size_t i = 0; i < n; i++, out += written)
        require (EVP_CipherUpdate (self->context, out, &written, in[i].iov_base,
                                   (int)in[i].iov_len) == 1);
    require (EVP_CipherFinal_ex (self->context, out, &written) == 1 &&
             EVP_CIPHER_CTX_ctrl (self->context, EVP_CTRL_AEAD_GET_TAG, SEGMENT_TAG,
                                  out) == 1);
}

bool segments_decrypt (segments_t *self, uint64_t number, bool last, const uint8_t *in,
                       size_t len, uint8_t *out)
{
    uint8_t tag[SEGMENT_TAG];
    int written;

    if (len < SEGMENT_TAG || len > SEGMENT_SIZE)
        return false;
    len -= SEGMENT_TAG;
    memcpy (tag, in + len, sizeof tag);
    start_segment (self, number, last, false);
    require (EVP_CipherUpdate (self->context, out, &written, in, (int)len) == 1 &&
             EVP_CIPHER_CTX_ctrl (self->context, EVP_CTRL_AEAD_SET_TAG, sizeof tag,
                                  tag) == 1);
    return EVP_CipherFinal_ex (self->context, out + written, &written) == 1;
}
