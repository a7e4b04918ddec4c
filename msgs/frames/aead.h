/* SPDX-License-Identifier: MPL-2.0 */
/* Chunk frames under authenticated encryption, by a key that came over CURVE: one
 * aead_t is one end of one connection, on which frames go one way. The header stays
 * readable; it and the body have a tag each. Why so: doc/design/0017-sealed-frames.md.
 * An aead_t belongs to one thread; bodies may be opened in any. */
#ifndef MSGS_FRAMES_AEAD_H
#define MSGS_FRAMES_AEAD_H

#include <stddef.h>
#include <stdint.h>

#include "common/error.h"

#define AEAD_TAG     16
#define AEAD_TRAILER 48 /* what a sealed header is longer */

/* On the wire. A program that names a higher number knows the lower ones, too. */
enum aead_cipher {
    AEAD_NONE = 0, /* frames are not sealed: CURVE, or no security */
    AEAD_AES_256_GCM = 1,
    AEAD_CHACHA20_POLY1305 = 2,
};

/* What both ends have to know. */
typedef struct aead_key {
    uint8_t cipher; /* enum aead_cipher */
    uint8_t secret[32];
} aead_key_t;

/* The preferred cipher of this machine: AES-GCM if the CPU has instructions for it. */
enum aead_cipher aead_best (void);
/* Which one two programs use that offer A and B, each its best. */
enum aead_cipher aead_choose (uint32_t a, uint32_t b);
/* As people write it; AEAD_NONE is "curve". */
const char *aead_name (uint32_t cipher);

/* A new key, never seen before. */
void aead_new_key (enum aead_cipher cipher, aead_key_t *key);
/* Lets its owner through the handshake of that connection; says nothing of the key. */
void aead_token (const aead_key_t *key, uint8_t token[32]);

/* A key as a message: the first on a CURVE connection to an ingest. */
#define AEAD_KEY_MESSAGE 36
void aead_key_pack (const aead_key_t *key, uint8_t out[AEAD_KEY_MESSAGE]);
/* DFS_EPROTO: LEN bytes of DATA are none, or of a cipher that is not known here. */
int aead_key_unpack (const void *data, size_t len, aead_key_t *key, dfs_error_t *err);

typedef struct aead aead_t;

/* NULL: this program does not know the cipher. */
aead_t *aead_new (const aead_key_t *key);
void aead_destroy (aead_t **self_p);
/* Tells streams from each other, and stands in each sealed header. */
uint64_t aead_stream (const aead_t *self);

/* Seals N bytes from IN to OUT (may be the same) and adds AEAD_TRAILER bytes to the LEN
 * bytes of HEADER. */
void aead_seal (aead_t *self, uint8_t *header, size_t len, const void *in, void *out,
                size_t n);

/* What opens one body. */
typedef struct aead_body {
    aead_key_t key; /* of the cipher itself */
    uint64_t number;
    uint8_t tag[AEAD_TAG];
} aead_body_t;

/* The stream that a header names, without believing anything; 0: too short. */
uint64_t aead_stream_of (const void *header, size_t len);
/* Checks a sealed header of LEN bytes, which is AEAD_TRAILER bytes longer than what was
 * packed. DFS_EAUTH: not by this key; DFS_ESTALE: it, or a later one, was here before.
 */
int aead_open (aead_t *self, const void *header, size_t len, aead_body_t *body,
               dfs_error_t *err);
/* Opens the body in place; DFS_EAUTH when it is not what was sealed. */
int aead_open_body (const aead_body_t *body, void *bytes, size_t len, dfs_error_t *err);
/* Frames that never came, by the counter. */
uint64_t aead_missed (const aead_t *self);

#endif
