/* SPDX-License-Identifier: MPL-2.0 */
/* Hashing in several threads at once, their contents side by side: an instruction of
 * MD5 or SHA-256 waits for the one before it, so several cost hardly more than one. Any
 * thread. */
#ifndef COMMON_HASH_HASH_BATCH_H
#define COMMON_HASH_HASH_BATCH_H

#include "common/hash/digest.h"

typedef struct beside beside_t;

beside_t *beside_new (void);
/* Nobody uses it any more. */
void beside_destroy (beside_t **self_p);

/* The calling thread will bring bytes again and again, until it leaves: only such ones
 * are waited for. */
void beside_enter (beside_t *self);
void beside_leave (beside_t *self);

/* A way to hash LEN bytes of each of N contents; N is at most LANES. */
typedef struct beside_kind {
    size_t lanes; /* up to DIGEST_LANES */
    void (*all) (void *const states[], const uint8_t *const data[], size_t n,
                 size_t len);
} beside_kind_t;

/* Hashes LEN bytes of DATA into STATE, and meanwhile perhaps what other threads have of
 * the same KIND, for which it waits a moment when they often come. Returns when its own
 * are done. */
void beside_update (beside_t *self, const beside_kind_t *kind, void *state,
                    const void *data, size_t len);
/* The same as digest_update. */
void beside_digest (beside_t *self, digest_t *digest, const void *data, size_t len);

#endif
