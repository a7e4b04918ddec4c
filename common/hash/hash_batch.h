/* SPDX-License-Identifier: MPL-2.0 */
/* Hashes the data of several threads in one batch, using SIMD lanes. Each instruction
 * of MD5 or SHA-256 depends on the previous one, so several inputs cost little more
 * than one. Any thread may call these functions, and each call blocks until its own
 * data is hashed. */
#ifndef COMMON_HASH_HASH_BATCH_H
#define COMMON_HASH_HASH_BATCH_H

#include "common/hash/digest.h"

typedef struct hash_batch hash_batch_t;

hash_batch_t *hash_batch_new (void);
/* No thread may be using the batcher. */
void hash_batch_destroy (hash_batch_t **self_p);

/* A thread that will submit data repeatedly calls hash_batch_enter first and
 * hash_batch_leave at the end. A batch waits only for such threads. */
void hash_batch_enter (hash_batch_t *self);
void hash_batch_leave (hash_batch_t *self);

/* A hash algorithm. Its function hashes LEN bytes of each of N inputs, where N is at
 * most LANES. */
typedef struct hash_batch_kind {
    size_t lanes; /* at most DIGEST_LANES */
    void (*update) (void *const states[], const uint8_t *const data[], size_t n,
                    size_t len);
} hash_batch_kind_t;

/* Hashes LEN bytes of DATA into STATE, possibly together with data of the same KIND
 * from other threads. The call may wait briefly for such data. It returns when all of
 * DATA is hashed. */
void hash_batch_update (hash_batch_t *self, const hash_batch_kind_t *kind, void *state,
                        const void *data, size_t len);
/* Has the same effect as digest_update. */
void hash_batch_digest (hash_batch_t *self, digest_t *digest, const void *data,
                        size_t len);

#endif
