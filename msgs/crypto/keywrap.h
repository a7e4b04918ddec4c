/* SPDX-License-Identifier: MPL-2.0 */
/* Identifies keys, and encrypts one key with another. The functions keep no state. */
#ifndef MSGS_CRYPTO_KEYWRAP_H
#define MSGS_CRYPTO_KEYWRAP_H

#include "msgs/crypto/segments.h"

enum {
    FINGERPRINT_LEN = 16,
    WRAPPED_LEN = SECRET_LEN + 8,
    BOXED_LEN = SECRET_LEN + 48,
};

/* A fingerprint may be public. It tells a wrong key from damaged data. */
void keywrap_fingerprint (const uint8_t key[SECRET_LEN], uint8_t out[FINGERPRINT_LEN]);
bool keywrap_matches (const uint8_t key[SECRET_LEN],
                      const ProtobufCBinaryData *fingerprint);
/* Returns the first eight bytes of the fingerprint as a big-endian number. */
uint64_t keywrap_id (const uint8_t key[SECRET_LEN]);

/* AES-256 key wrap (RFC 3394) under a key that is derived from WRAPPING_KEY. Unwrapping
 * returns false for a wrong key or altered data. */
void keywrap_wrap (const uint8_t wrapping_key[SECRET_LEN],
                   const uint8_t key[SECRET_LEN], uint8_t out[WRAPPED_LEN]);
bool keywrap_unwrap (const uint8_t wrapping_key[SECRET_LEN],
                     const ProtobufCBinaryData *wrapped, uint8_t out[SECRET_LEN]);

/* A sealed box of libsodium, which needs only the public X25519 key to encrypt.
 * keywrap_box returns false for an invalid public key. */
void keywrap_public_key (const uint8_t secret_key[SECRET_LEN], uint8_t out[SECRET_LEN]);
bool keywrap_box (const uint8_t public_key[SECRET_LEN], const uint8_t key[SECRET_LEN],
                  uint8_t out[BOXED_LEN]);
bool keywrap_unbox (const uint8_t secret_key[SECRET_LEN],
                    const ProtobufCBinaryData *boxed, uint8_t out[SECRET_LEN]);

#endif
