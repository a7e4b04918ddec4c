/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the segment format with OpenSSL. With valid arguments, these OpenSSL calls
 * fail only if memory runs out, which aborts the program as it does elsewhere. */
#include "msgs/crypto/segments.h"

#include <openssl/core_names.h>
#include <openssl/evp.h>
#include <openssl/kdf.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "common/bytes.h"
#include "common/memory.h"

enum { NONCE_LEN = 12 };

struct segments {
    EVP_CIPHER_CTX *context;
};

static pthread_once_t fetched = PTHREAD_ONCE_INIT;
static EVP_CIPHER *gcm;
static EVP_KDF *hkdf;

static void require (bool condition)
{
    if (!condition)
        abort ();
}

static void fetch_algorithms (void)
{
    gcm = EVP_CIPHER_fetch (NULL, "AES-256-GCM", NULL);
    hkdf = EVP_KDF_fetch (NULL, "HKDF", NULL);
    require (gcm && hkdf);
}

static OSSL_PARAM bytes_parameter (const char *name, const void *data, size_t len)
{
    return OSSL_PARAM_construct_octet_string (name, (void *)(uintptr_t)data, len);
}

void segments_derive (const uint8_t key[SECRET_LEN], const uint8_t *salt,
                      const void *context, size_t context_len, uint8_t out[SECRET_LEN])
{
    static const uint8_t no_salt[SECRET_LEN];
    char digest[] = "SHA256";
    const OSSL_PARAM parameters[] = {
        OSSL_PARAM_construct_utf8_string (OSSL_KDF_PARAM_DIGEST, digest, 0),
        bytes_parameter (OSSL_KDF_PARAM_KEY, key, SECRET_LEN),
        bytes_parameter (OSSL_KDF_PARAM_SALT, salt ? salt : no_salt, SECRET_LEN),
        bytes_parameter (OSSL_KDF_PARAM_INFO, context, context_len),
        OSSL_PARAM_construct_end ()};

    pthread_once (&fetched, fetch_algorithms);
    EVP_KDF_CTX *kdf = EVP_KDF_CTX_new (hkdf);
    require (kdf && EVP_KDF_derive (kdf, out, SECRET_LEN, parameters) == 1);
    EVP_KDF_CTX_free (kdf);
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
             EVP_CipherInit_ex2 (self->context, gcm, key, NULL, 1, NULL) == 1);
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
