/* SPDX-License-Identifier: MPL-2.0 */
/* The in-memory state of active chunks, which are those that have a pin or a repair
 * job. References and replicas are not cached here; they are always read from the
 * tables (facts.h). The module runs on the storage thread. */
#ifndef BROKER_CORE_CHUNKS_CHUNKS_H
#define BROKER_CORE_CHUNKS_CHUNKS_H

#include "broker/core/chunks/health.h"

typedef struct chunk {
    copykey_t key;
    list_t pins;            /* the pins of uploads */
    claim_t claim;          /* the replicas that those pins need */
    struct repair_job *job; /* NULL: no repair job */
    uint32_t held;          /* callers on the stack that still use the chunk */
    bool looked_up;
    uint64_t condemned; /* replicas born before this log index do not count */
} chunk_t;

extern const core_part_t chunks_part; /* chunk_t by key */

/* For chunks_find and chunks_lookup, KEY may also name a shard of the chunk. */
chunk_t *chunks_find (const core_t *core, const copykey_t *key);
/* Looks up KEY in the tables. Returns DFS_OK or an error. */
int chunks_lookup (core_t *core, const copykey_t *key, core_chunk_t *out);
/* Returns the chunk for KEY, and creates it if necessary. */
chunk_t *chunks_get (core_t *core, const copykey_t *key);
/* Frees CHUNK if it has no pin, no job and no holder. */
void chunks_release (core_t *core, chunk_t *chunk);

#endif
