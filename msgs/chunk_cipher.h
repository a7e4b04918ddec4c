/* SPDX-License-Identifier: MPL-2.0 */
/* Describes the layout of an encrypted chunk, without any cryptography. The functions
 * keep no state.
 *
 * The plaintext may first be compressed, in at most CIPHER_PARTS parts of equal size.
 * The result is the chunk's payload. The payload is cut into segments of SEGMENT_PLAIN
 * bytes, and each segment grows by a tag to SEGMENT_SIZE bytes. The extent records the
 * length of each part, so a reader knows which segments hold a range. */
#ifndef MSGS_CHUNK_CIPHER_H
#define MSGS_CHUNK_CIPHER_H

#include <stdint.h>

#include "common/error.h"
#include "msgs/entry.pb-c.h"

#define SEGMENT_SIZE  ((uint64_t)65536)
#define SEGMENT_TAG   ((uint64_t)16)
#define SEGMENT_PLAIN (SEGMENT_SIZE - SEGMENT_TAG)

enum { CIPHER_PARTS = 16, KEY_GENERATIONS_MAX = 256 };

typedef struct chunk_cipher {
    uint32_t generation; /* of the directory key; 0: the chunk is not encrypted */
    uint32_t plain_length;
    uint8_t salt[32];
    uint32_t n_parts; /* 0: nothing is compressed */
    uint32_t
        parts[CIPHER_PARTS]; /* a part that has its full length is not compressed */
} chunk_cipher_t;

/* Returns the length of the ciphertext of PLAIN bytes. */
uint64_t segments_length (uint64_t plain);
/* Returns the most plaintext whose ciphertext fits into LENGTH bytes. */
uint64_t segments_capacity (uint64_t length);

/* Returns the plaintext size of a part: a power of two from 256 KiB to 4 MiB. */
uint64_t chunk_cipher_part_size (uint64_t plain_length);
uint64_t chunk_cipher_payload_length (const chunk_cipher_t *self);
/* Finds the payload bytes [*BEGIN, *END) that hold the plaintext [LO, HI). */
void chunk_cipher_payload_range (const chunk_cipher_t *self, uint64_t lo, uint64_t hi,
                                 uint64_t *begin, uint64_t *end);
/* Finds the complete segments of ciphertext that hold the plaintext [LO, HI). */
void chunk_cipher_range (const chunk_cipher_t *self, uint64_t lo, uint64_t hi,
                         uint64_t *begin, uint64_t *end);

/* Validates FROM against the CHUNK_LENGTH of the ciphertext. Returns 0 or DFS_EPROTO.
 */
int chunk_cipher_parse (const Dfs__Encryption *from, uint64_t chunk_length,
                        chunk_cipher_t *self, dfs_error_t *err);
/* Fills OUT, which borrows from SELF, and returns it. Returns NULL for a chunk that is
 * not encrypted. */
Dfs__Encryption *chunk_cipher_describe (const chunk_cipher_t *self,
                                        Dfs__Encryption *out);

#endif
