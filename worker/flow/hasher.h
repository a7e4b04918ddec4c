/* SPDX-License-Identifier: MPL-2.0 */
/* Computes the SHA-256 of chunks that arrive in several frames. While frames keep
 * arriving, they wait for the frames of other chunks, because hashing several chunks in
 * SIMD lanes costs little more than hashing one. A hasher belongs to one thread. */
#ifndef WORKER_FLOW_HASHER_H
#define WORKER_FLOW_HASHER_H

#include <stdbool.h>
#include <stdint.h>
#include <zmq.h>

#include "common/error.h"
#include "common/hash/digest.h"
#include "common/units.h"

#define HASHER_BYTES   (32 * MIB) /* hashing starts when this many bytes wait */
#define HASHER_LONGEST (200 * MS) /* longest wait of any frame */
/* Hashing starts when no frame has arrived for HASHER_QUIET. If the sender has
 * announced more chunks, the timeout is HASHER_MORE for each additional lane. */
#define HASHER_QUIET (2 * MS)
#define HASHER_MORE  (6 * MS)
#define HASHER_STREAMS 128 /* compressed chunks at a time; each needs 420 KiB */

typedef struct hasher hasher_t;
typedef struct hasher_chunk hasher_chunk_t; /* the hash of one chunk */

/* Receives the digest SUM of the chunk with COOKIE. The callback may destroy that
 * chunk's hasher_chunk_t. */
typedef void hasher_done_f (void *cookie, const uint8_t sum[DIGEST_LEN], void *arg);

/* LANES is the number of chunks that are worth waiting for (see digest_lanes). */
hasher_t *hasher_new (size_t lanes, hasher_done_f *done, void *arg);
/* All chunks of the hasher must be destroyed first. */
void hasher_destroy (hasher_t **self_p);
/* Hashes the frames that are due. Only this function calls DONE. Call it after adding
 * frames, and again at the time that it returns, which is UINT64_MAX if no frame
 * waits. */
uint64_t hasher_run (hasher_t *self, uint64_t now);

/* Starts the hash of a chunk of LENGTH bytes. */
hasher_chunk_t *hasher_chunk_new (hasher_t *owner, uint64_t length, void *cookie);
/* Makes the hasher decompress the chunk, which then has TRUE_LEN bytes. Call this
 * before the first frame. It fails if HASHER_STREAMS chunks are being decompressed. */
bool hasher_chunk_decompress (hasher_chunk_t *self, uint64_t true_len);
/* Returns the reason why the chunk could not be decompressed, or NULL. */
const dfs_error_t *hasher_chunk_error (const hasher_chunk_t *self);
void hasher_chunk_destroy (hasher_chunk_t **self_p);
/* Queues BODY as the next frame of the chunk, and keeps a reference to it until it is
 * hashed. MORE means that the sender has other chunks and is not waiting for this
 * one. */
void hasher_chunk_add (hasher_chunk_t *self, zmq_msg_t *body, bool more, uint64_t now);

#endif
