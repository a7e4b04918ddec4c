/* SPDX-License-Identifier: MPL-2.0 */
/* SHA-256 of chunks that arrive in several frames. While more frames come they wait for
 * those of other chunks: several are hashed side by side for little more than one.
 * Owned by one thread. */
#ifndef WORKER_FLOW_HASHER_H
#define WORKER_FLOW_HASHER_H

#include <stdbool.h>
#include <stdint.h>
#include <zmq.h>

#include "common/hash/digest.h"
#include "common/units.h"

#define HASHER_BYTES   (32 * MIB) /* of frames that wait, at most */
#define HASHER_LONGEST (200 * MS) /* that any waits */
/* None waits longer for the next frame; for each other lane if more were announced. */
#define HASHER_QUIET (2 * MS)
#define HASHER_MORE  (6 * MS)

typedef struct hasher hasher_t;
typedef struct hash hash_t; /* of one chunk */

/* The chunk of COOKIE has SUM. It may destroy that hash. */
typedef void hash_done_f (void *cookie, const uint8_t sum[DIGEST_LEN], void *arg);

/* LANES: so many chunks are worth waiting for (digest_lanes). */
hasher_t *hasher_new (size_t lanes, hash_done_f *done, void *arg);
/* After its hashes. */
void hasher_destroy (hasher_t **self_p);
/* Hashes what need not or must not wait any longer; only this calls DONE. Call it after
 * frames were added, and at the time that it returns (UINT64_MAX: nothing waits). */
uint64_t hasher_run (hasher_t *self, uint64_t now);

/* Of a chunk of LENGTH bytes. */
hash_t *hash_new (hasher_t *owner, uint64_t length, void *cookie);
void hash_destroy (hash_t **self_p);
/* The chunk goes on with BODY, of which a reference is kept for a while. MORE: its
 * sender has other chunks, and does not wait for this one. */
void hash_add (hash_t *self, zmq_msg_t *body, bool more, uint64_t now);

#endif
