/* SPDX-License-Identifier: MPL-2.0 */
/* Encodes the shape of a chunk: everything that its health depends on, except for its
 * policies and the state of the workers. Chunks with the same shape and policies form a
 * group, and one verdict holds for all of them. The functions are pure. */
#ifndef BROKER_CORE_SHAPE_H
#define BROKER_CORE_SHAPE_H

#include "broker/core/types.h"

#define SHAPE_HOLDER 8 /* bytes for each replica or shard */
#define SHAPE_MAX    (1 + SHAPE_HOLDER * (CORE_REPLICAS + CORE_SHARDS))

/* Writes the shape of CHUNK to OUT, and returns its length. */
size_t shape_pack (const core_chunk_t *chunk, uint8_t out[SHAPE_MAX]);
/* Fills OUT with a sample chunk of that shape, except for `replicas` and `code`, which
 * follow from the policies. Returns false if the shape is malformed. */
bool shape_unpack (const uint8_t *shape, size_t len, core_chunk_t *out);
/* Gets the births of the oldest and the newest replica or shard of CHUNK that is
 * neither damaged nor dropped. Both are 0 if there is none. */
void shape_births (const core_chunk_t *chunk, uint64_t *oldest, uint64_t *newest);

#endif
