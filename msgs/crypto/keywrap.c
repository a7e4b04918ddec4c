/* SPDX-License-Identifier: MPL-2.0 */
/* Implements key wrapping with OpenSSL, and sealed boxes with libsodium. */
#include "msgs/crypto/keywrap.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "common/bytes.h"
#include "msgs/ciphers.h"

_Static_assert(BOXED_LEN == SECRET_LEN + crypto_box_SEALBYTES, "size of a sealed box");

void keywrap_fingerprint (const uint8_t key[SECRET_LEN], uint8_t out[FINGERPRINT_LEN])
{
    static const char context[] = "dfs fingerprint";
    uint8_t derived[SECRET_LEN];

    segments_derive (key, NULL, context, strlen (context), derived);
    memcpy (out, derived, FINGERPRINT_LEN);
}

bool keywrap_matches (const uint8_t key[SECRET_LEN],
                      const ProtobufCBinaryData *fingerprint)
{
    uint8_t own[FINGERPRINT_LEN];

    keywrap_fingerprint (key, own);
    return fingerprint->len == sizeof own &&
           memcmp (fingerprint->data, own, sizeof own) == 0;
}

uint64_t keywrap_id (const uint8_t key[SECRET_LEN])
{
    uint8_t fingerprint[FINGERPRINT_LEN];

    keywrap_fingerprint (key, fingerprint);
    return get_be64 (fingerprint);
}

/* OUT needs space for WRAPPED_LEN bytes in both directions. */
static bool run_key_wrap (const uint8_t wrapping_key[SECRET_LEN], bool wrap,
                          const uint8_t *in, uint8_t out[WRAPPED_LEN])
{
    static const char context[] = "dfs key wrap";
    EVP_CIPHER_CTX *cipher = EVP_CIPHER_CTX_new ();
    uint8_t key[SECRET_LEN];
    int written = 0;

    segments_derive (wrapping_key, NULL, context, strlen (context), key);
    if (!cipher || EVP_CipherInit_ex2 (cipher, ciphers_get ()->aes_wrap, key, NULL,
                                       wrap, NULL) != 1)
        abort ();
    bool done = EVP_CipherUpdate (cipher, out, &written, in,
                                  wrap ? SECRET_LEN : WRAPPED_LEN) == 1;
    EVP_CIPHER_CTX_free (cipher);
    explicit_bzero (key, sizeof key);
    return done && written == (wrap ? WRAPPED_LEN : SECRET_LEN);
}

void keywrap_wrap (const uint8_t wrapping_key[SECRET_LEN],
                   const uint8_t key[SECRET_LEN], uint8_t out[WRAPPED_LEN])
{
    if (!run_key_wrap (wrapping_key, true, key, out))
        abort ();
}

bool keywrap_unwrap (const uint8_t wrapping_key[SECRET_LEN],
                     const ProtobufCBinaryData *wrapped, uint8_t out[SECRET_LEN])
{
    uint8_t key[WRAPPED_LEN];
    bool valid = wrapped->len == WRAPPED_LEN &&
                 run_key_wrap (wrapping_key, false, wrapped->data, key);

    if (valid)
        memcpy (out, key, SECRET_LEN);
    explicit_bzero (key, sizeof key);
    return valid;
}

void keywrap_public_key (const uint8_t secret_key[SECRET_LEN], uint8_t out[SECRET_LEN])
{
    if (sodium_init () < 0 || crypto_scalarmult_base (out, secret_key) != 0)
        abort ();
}

bool keywrap_box (const uint8_t public_key[SECRET_LEN], const uint8_t key[SECRET_LEN],
                  uint8_t out[BOXED_LEN])
{
    return sodium_init () >= 0 &&
           crypto_box_seal (out, key, SECRET_LEN, public_key) == 0;
}

bool keywrap_unbox (const uint8_t secret_key[SECRET_LEN],
                    const ProtobufCBinaryData *boxed, uint8_t out[SECRET_LEN])
{
    uint8_t public_key[SECRET_LEN];

    keywrap_public_key (secret_key, public_key);
    return boxed->len == BOXED_LEN &&
           crypto_box_seal_open (out, boxed->data, BOXED_LEN, public_key, secret_key) ==
               0;
}
