/* SPDX-License-Identifier: MPL-2.0 */
/* Chunks that something is going on with: uploads pin them, or they are cared for. What
 * is known of a chunk is not kept here: the tables know (facts.h). */
#ifndef BROKER_CORE_CHUNKS_CHUNKS_H
#define BROKER_CORE_CHUNKS_CHUNKS_H

#include "broker/core/chunks/health.h"

typedef struct chunk {
    copykey_t key;
    list_t pins;            /* of uploads */
    claim_t claim;          /* theirs */
    struct repair_job *job; /* care's, NULL none */
    uint32_t held;          /* functions on the stack that still need it */
    bool looked_up;
    uint64_t condemned; /* copies born before that do not count */
} chunk_t;

extern const core_part_t chunks_part; /* chunk_t by key */

chunk_t *chunks_find (const core_t *core, const copykey_t *key);
/* What the tables know of KEY; DFS_OK, or why it cannot be told. */
int chunks_lookup (core_t *core, const copykey_t *key, core_chunk_t *out);
/* The chunk, made if need be. */
chunk_t *chunks_get (core_t *core, const copykey_t *key);
/* Frees it if nobody uses it. */
void chunks_release (core_t *core, chunk_t *chunk);

#endif
