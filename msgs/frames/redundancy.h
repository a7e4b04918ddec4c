/* SPDX-License-Identifier: MPL-2.0 */
/* Computes how many workers a chunk can lose, from a list of its replicas and shards.
 * Reports use this module, so that brokers and clients give the same figure. It has no
 * state, and any thread may call it. */
#ifndef MSGS_FRAMES_REDUNDANCY_H
#define MSGS_FRAMES_REDUNDANCY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define REDUNDANCY_COPIES 96 /* further entries of a list are ignored */

/* A usable replica or shard. */
typedef struct redundancy_copy {
    uint32_t worker;
    uint16_t part;   /* as in a copy key; 0: a replica */
    uint64_t stripe; /* only shards with the same ID are combined */
} redundancy_copy_t;

typedef struct redundancy {
    uint32_t replicas; /* on different workers */
    /* The distinct shards of the best stripe, and whether they restore the chunk. */
    uint32_t shards;
    bool decodable;
    /* The chunk stays readable after the loss of any WORKERS - 1 workers. 0 means that
     * it is unreadable now. */
    uint32_t workers;
} redundancy_t;

redundancy_t redundancy_of (const redundancy_copy_t *copies, size_t n);

#endif
