/* SPDX-License-Identifier: MPL-2.0 */
/* Authenticated encryption of chunk frames, with a key that was exchanged over CURVE.
 * An aead_t is one end of one connection, on which frames travel in one direction. To
 * seal a frame is to encrypt its body and to compute one tag for the body and one for
 * the header, which stays readable. See doc/design/encryption.md for the
 * reasons.
 *
 * An aead_t belongs to one thread, but any thread may decrypt a body. */
#ifndef MSGS_FRAMES_AEAD_H
#define MSGS_FRAMES_AEAD_H

#include <stddef.h>
#include <stdint.h>

#include "common/error.h"

#define AEAD_TAG     16
#define AEAD_TRAILER 48 /* bytes that sealing appends to a header */

/* These numbers are part of the protocol. A program that offers a cipher also supports
 * all ciphers with lower numbers. */
enum aead_cipher {
    AEAD_NONE = 0, /* frames use CURVE, or security is off */
    AEAD_AES_256_GCM = 1,
    AEAD_CHACHA20_POLY1305 = 2,
};

/* The secret that both ends of a connection share. */
typedef struct aead_key {
    uint8_t cipher; /* enum aead_cipher */
    uint8_t secret[32];
} aead_key_t;

/* The preferred cipher of this machine: AES-GCM if the CPU has instructions for it. */
enum aead_cipher aead_best (void);
/* Returns the cipher for two programs whose preferred ciphers are A and B. */
enum aead_cipher aead_choose (uint32_t a, uint32_t b);
/* Returns the display name of CIPHER, which is "curve" for AEAD_NONE. */
const char *aead_name (uint32_t cipher);

/* Generates a random key. */
void aead_new_key (enum aead_cipher cipher, aead_key_t *key);
/* Derives the token that authenticates the handshake of the connection. The token
 * reveals nothing about the key. */
void aead_token (const aead_key_t *key, uint8_t token[32]);

/* Encodes a key as the first message on a CURVE connection to a worker's ingest
 * port. */
#define AEAD_KEY_MESSAGE 36
void aead_key_pack (const aead_key_t *key, uint8_t out[AEAD_KEY_MESSAGE]);
/* Returns DFS_EPROTO if DATA is not a key message or names an unsupported cipher. */
int aead_key_unpack (const void *data, size_t len, aead_key_t *key, dfs_error_t *err);

typedef struct aead aead_t;

/* Returns NULL if this program does not support the cipher. */
aead_t *aead_new (const aead_key_t *key);
void aead_destroy (aead_t **self_p);
/* Returns the stream ID, which every sealed header contains. */
uint64_t aead_stream (const aead_t *self);

/* Encrypts N bytes from IN to OUT, which may be the same buffer. Appends AEAD_TRAILER
 * bytes to the LEN bytes of HEADER. */
void aead_seal (aead_t *self, uint8_t *header, size_t len, const void *in, void *out,
                size_t n);

/* Everything that is needed to decrypt and verify one body. */
typedef struct aead_body {
    aead_key_t key; /* the derived key that the cipher uses */
    uint64_t number;
    uint8_t tag[AEAD_TAG];
} aead_body_t;

/* Returns the stream ID in a header without authenticating it, or 0 if the header is
 * too short. */
uint64_t aead_stream_of (const void *header, size_t len);
/* Verifies a sealed header of LEN bytes, which include the trailer, and fills BODY.
 * Returns DFS_EAUTH if this key did not seal the header, and DFS_ESTALE if this frame
 * or a later one has already been received. */
int aead_open (aead_t *self, const void *header, size_t len, aead_body_t *body,
               dfs_error_t *err);
/* Decrypts the body in place. Returns DFS_EAUTH if it fails authentication. */
int aead_open_body (const aead_body_t *body, void *bytes, size_t len, dfs_error_t *err);
/* Returns the number of frames that were skipped in the sequence. */
uint64_t aead_missed (const aead_t *self);

#endif
