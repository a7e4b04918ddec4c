/* SPDX-License-Identifier: MPL-2.0 */
/* Carries out Recode orders. A split reads this worker's replica, and a gather decodes
 * the chunk from shards. Both verify the chunk's SHA-256, and only then produce shards,
 * replicas or an entry in the cache of decoded chunks.
 *
 * The recoder has its own threads and its own memory budget, so ingest never waits for
 * it. An order reserves all its memory at once, so orders cannot block each other. A
 * split that does not fit waits in a queue. A gather that does not fit fails with
 * DFS_EAGAIN, because its shards are already in flight. */
#ifndef WORKER_FLOW_RECODE_H
#define WORKER_FLOW_RECODE_H

#include "worker/flow/chunk_cache.h"
#include "worker/flow/settle.h"

#define RECODE_BYTES ((uint64_t)64 * 1024 * 1024)
#define RECODE_JOBS  128 /* running or queued, at most */

typedef struct recoder recoder_t;

typedef struct recoder_config {
    store_t *store;
    notes_t *notes;
    directory_t *directory;
    settler_t *settler;
    forward_t *forward;
    chunk_cache_t *cache;
} recoder_config_t;

/* Borrows the objects in CONFIG. */
recoder_t *recoder_new (const recoder_config_t *config, dfs_error_t *err);
/* Ends the threads. Accepts NULL. The forwarder borrows the recoder's buffers, so it
 * must be destroyed after this call and before recoder_destroy. */
void recoder_stop (recoder_t *self);
/* Drops the unfinished orders without a result. */
void recoder_destroy (recoder_t **self_p);

/* Starts ORDER, and does not block. A note carries the result. Link thread only. */
void recoder_order (recoder_t *self, const link_recode_t *order);
/* Copies a checked frame of a shard for the Recode ORDER, which may arrive later. A
 * shard that is no longer needed is dropped without an error. Any thread. */
int recoder_receive (recoder_t *self, uint64_t order, const frame_t *frame,
                     const void *data, dfs_error_t *err);

#endif
