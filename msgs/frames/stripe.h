/* SPDX-License-Identifier: MPL-2.0 */
/* The Reed-Solomon coding of one chunk into a stripe of k data shards and m parity
 * shards.
 *
 * The data shards are contiguous ranges of the chunk's stored form, cut at block
 * boundaries, so they can be read without decoding. They are padded with zeros only to
 * compute the parity. Any k shards restore the chunk. Parity shard i does not depend on
 * m, so a shard is identified by k and its index alone.
 *
 * These are plain functions, which any thread may call. They verify nothing: the caller
 * must check the SHA-256 of a decoded chunk. */
#ifndef MSGS_FRAMES_STRIPE_H
#define MSGS_FRAMES_STRIPE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/error.h"

enum {
    STRIPE_DATA_MIN = 2,
    STRIPE_DATA_MAX = 12,
    STRIPE_PARITY_MAX = 4,
    STRIPE_SHARDS_MAX = STRIPE_DATA_MAX + STRIPE_PARITY_MAX,
    /* Only stored forms of these sizes are coded. */
    STRIPE_BYTES_MIN = 1024 * 1024,
    STRIPE_BYTES_MAX = 16 * 1024 * 1024,
};

/* --- codes --- */

/* Returns DFS_EINVAL, and names the valid range, unless K+M is a supported code. */
int stripe_check_code (uint64_t k, uint64_t m, dfs_error_t *err);
/* Parses and checks a code such as "4+2". */
int stripe_parse_code (const char *text, unsigned *k, unsigned *m, dfs_error_t *err);

/* The part of a shard's copy key. Indexes below K are data shards. */
static inline uint16_t stripe_part (unsigned k, unsigned index)
{
    return (uint16_t)(256 * k + index);
}

/* Returns false if PART names no shard of a supported code. */
bool stripe_split_part (uint16_t part, unsigned *k, unsigned *index);

/* --- shards --- */

/* Every shard carries this label. Only shards with the same label may be combined. The
 * label of a replica is all zeros. */
typedef struct stripe_label {
    uint64_t id;     /* random, not 0 */
    uint32_t length; /* of the chunk's stored form */
} stripe_label_t;

typedef struct stripe {
    unsigned k;
    uint64_t length; /* of the stored form, from STRIPE_BYTES_MIN to STRIPE_BYTES_MAX */
} stripe_t;

/* Returns where data shard INDEX starts in the stored form. For K, that is its end. */
uint64_t stripe_shard_offset (const stripe_t *self, unsigned index);
/* A parity shard is as long as the longest data shard. */
uint64_t stripe_shard_length (const stripe_t *self, unsigned index);

/* Computes parity from the STORED form. PARITY[i] receives shard k + i, unless it is
 * NULL. */
void stripe_encode (const stripe_t *self, const uint8_t *stored,
                    uint8_t *const parity[STRIPE_PARITY_MAX]);
/* Restores the STORED form from SHARDS, by index, in which a missing one is NULL. A
 * data shard may already be at its place in STORED. Returns DFS_EUNAVAIL if there are
 * fewer than k. */
int stripe_decode (const stripe_t *self, const uint8_t *const shards[STRIPE_SHARDS_MAX],
                   uint8_t *stored, dfs_error_t *err);

#endif
