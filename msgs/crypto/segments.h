/* SPDX-License-Identifier: MPL-2.0 */
/* The segment format, in which dfs stores everything that it encrypts at rest.
 *
 * An object is cut into segments of SEGMENT_PLAIN bytes. Each segment is encrypted with
 * AES-256-GCM, and is followed by its tag. The nonce is the segment's number as 11
 * big-endian bytes, and one byte that is 1 for the last segment. Each object has its
 * own key, so the caller must never use the same salt and context for two different
 * objects. A segments_t belongs to one thread at a time. */
#ifndef MSGS_CRYPTO_SEGMENTS_H
#define MSGS_CRYPTO_SEGMENTS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/uio.h>

#include "msgs/chunk_cipher.h"

#define SECRET_LEN 32 /* of every symmetric key, and of a salt */

typedef struct segments segments_t;

/* Derives OUT with HKDF-SHA-256. SALT may be NULL. */
void segments_derive (const uint8_t key[SECRET_LEN], const uint8_t *salt,
                      const void *context, size_t context_len, uint8_t out[SECRET_LEN]);

/* Derives the key of one object from PARENT, as segments_derive does. */
segments_t *segments_new (const uint8_t parent[SECRET_LEN],
                          const uint8_t salt[SECRET_LEN], const void *context,
                          size_t context_len);
void segments_destroy (segments_t **self_p);

/* Encrypts segment NUMBER, whose plaintext consists of the N buffers IN. OUT receives
 * SEGMENT_TAG more bytes than these have. */
void segments_encrypt (segments_t *self, uint64_t number, bool last,
                       const struct iovec *in, size_t n, uint8_t *out);
/* Decrypts the LEN bytes of segment NUMBER. OUT receives SEGMENT_TAG fewer bytes.
 * Returns false if the segment is not authentic; OUT must not be used then. */
bool segments_decrypt (segments_t *self, uint64_t number, bool last, const uint8_t *in,
                       size_t len, uint8_t *out);

#endif
