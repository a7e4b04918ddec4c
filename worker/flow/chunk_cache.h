/* SPDX-License-Identifier: MPL-2.0 */
/* The chunks that were decoded from shards or lent by a broker, for reads.
 *
 * A Recode reserves an entry when its order arrives, and fills it later. Every queued
 * piece holds a reference. Only entries without references are evicted, the least
 * recently used first, so the cache never exceeds its size and a queued piece never
 * loses its chunk. Any thread may call these functions. */
#ifndef WORKER_FLOW_CHUNK_CACHE_H
#define WORKER_FLOW_CHUNK_CACHE_H

#include "worker/store/store.h"

#define CHUNK_CACHE_BYTES ((uint64_t)64 * 1024 * 1024)

typedef struct chunk_cache chunk_cache_t;
typedef struct cached_chunk cached_chunk_t;

enum cached_state { CACHED_PENDING, CACHED_READY, CACHED_FAILED, CACHED_DAMAGED };

chunk_cache_t *chunk_cache_new (uint64_t size);
/* No reference may be left. */
void chunk_cache_destroy (chunk_cache_t **self_p);
/* The descriptor becomes readable when an entry stops being pending, until
 * chunk_cache_clear_fd is called. Only one thread may use it. */
int chunk_cache_fd (const chunk_cache_t *self);
void chunk_cache_clear_fd (chunk_cache_t *self);

/* Returns a reference to the pending or ready entry of KEY, or NULL. */
cached_chunk_t *chunk_cache_find (chunk_cache_t *self, const copykey_t *key);
/* Returns a reference to a new pending entry for up to BYTES, or NULL if the referenced
 * entries leave no space. The caller must end with cached_chunk_fill or _fail. */
cached_chunk_t *chunk_cache_reserve (chunk_cache_t *self, const copykey_t *key,
                                     uint64_t bytes);

/* Takes DATA, the verified stored form that INFO describes. */
void cached_chunk_fill (cached_chunk_t *self, const store_info_t *info, uint8_t *data);
/* DAMAGED means that the shards are wrong. Does nothing if the entry is filled. */
void cached_chunk_fail (cached_chunk_t *self, bool damaged);
/* Accepts NULL. */
void cached_chunk_release (cached_chunk_t **self_p);
enum cached_state cached_chunk_state (const cached_chunk_t *self);
/* These return borrowed parts of a ready entry. The disk and the sequence number in the
 * description identify the entry, and differ from those of every replica. */
const store_info_t *cached_chunk_info (const cached_chunk_t *self);
const uint8_t *cached_chunk_data (const cached_chunk_t *self);

#endif
