/* SPDX-License-Identifier: MPL-2.0 */
/* Builds the orders that make workers send replicas and shards: Replicate, and Recode
 * with the Replicate orders that feed it. Repair and reads share these functions. They
 * run on the leader's storage thread. */
#ifndef BROKER_CORE_CHUNKS_RECODE_H
#define BROKER_CORE_CHUNKS_RECODE_H

#include "broker/core/chunks/health.h"

/* The properties that all grants of one order share. */
typedef struct chunk_transfer {
    uint64_t order;
    copykey_t key;    /* of the chunk */
    uint64_t length;  /* its true length */
    uint64_t timeout; /* the grants last twice as long */
} chunk_transfer_t;

/* Orders SOURCE to send PART of a chunk to TARGET, which stores it. */
void recode_copy (core_t *core, const chunk_transfer_t *transfer, uint16_t part,
                  uint32_t source, const worker_t *target);

typedef struct recode {
    chunk_transfer_t transfer;
    worker_t *worker;
    uint64_t memory; /* that the worker needs; see gather_load.h */
    uint32_t k;
    /* The shards to gather, by index. They must belong to one stripe. If all are NULL,
     * the worker splits its replica into a new stripe. */
    const core_shard_t *sources[STRIPE_SHARDS_MAX];
    bool compress, check, keep; /* as in the Recode message */
    struct recode_output {
        uint16_t part; /* 0: a replica */
        worker_t *target;
    } outputs[STRIPE_SHARDS_MAX];
    size_t n_outputs;
} recode_t;

/* Fills the sources of RECODE, whose worker must be set, with up to COUNT readable
 * shards of VIEW. It prefers the worker's own shards, takes the others at random, and
 * takes the indexes in the bit set SUSPECTS last. */
void recode_choose_sources (core_t *core, const core_chunk_t *found,
                            const stripe_view_t *view, uint32_t suspects,
                            uint32_t count, recode_t *recode);
void recode_send (core_t *core, const recode_t *recode);

#endif
