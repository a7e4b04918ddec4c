/* SPDX-License-Identifier: MPL-2.0 */
/* Encrypts and decrypts chunks in the layout of msgs/chunk_cipher.h. The functions keep
 * no state.
 *
 * The salt of a chunk is the HMAC of the SHA-256 of its payload. Equal chunks therefore
 * have equal ciphertext under one key, and different chunks never share a GCM key. The
 * payload must not change between hashing and encrypting, so callers use a private
 * copy. The lengths of the plaintext and of its parts enter the key derivation, so a
 * broker cannot alter them unnoticed. */
#ifndef MSGS_CRYPTO_CHUNK_CRYPTO_H
#define MSGS_CRYPTO_CHUNK_CRYPTO_H

#include "msgs/crypto/segments.h"

/* The keys that are derived from one generation of a directory key. */
typedef struct content_keys {
    uint8_t parent[SECRET_LEN]; /* of the keys of chunks */
    uint8_t salt[SECRET_LEN];
} content_keys_t;

void content_keys_derive (const uint8_t secret[SECRET_LEN], content_keys_t *out);

/* Sets the salt of CIPHER, whose lengths are final, from the SHA-256 of the payload.
 * Returns the owned encrypter of that payload. */
segments_t *chunk_crypto_start (chunk_cipher_t *cipher, const content_keys_t *keys,
                                const uint8_t payload_sha256[32]);
/* Encrypts LEN bytes without compression, and fills CIPHER. OUT receives
 * segments_length (LEN) bytes. */
void chunk_crypto_encrypt (const content_keys_t *keys, uint32_t generation,
                           const void *data, size_t len, chunk_cipher_t *cipher,
                           uint8_t *out);
/* Writes the plaintext [LO, HI) to OUT. The N buffers IN hold the ciphertext that
 * chunk_cipher_range names. Returns DFS_EDAMAGED if it is not authentic; OUT must not
 * be used then. */
int chunk_crypto_decrypt (const chunk_cipher_t *cipher, const content_keys_t *keys,
                          uint64_t lo, uint64_t hi, const struct iovec *in, size_t n,
                          uint8_t *out, dfs_error_t *err);

#endif
