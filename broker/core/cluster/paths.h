/* SPDX-License-Identifier: MPL-2.0 */
/* Remembers the paths on which uploads were late, so that placement avoids them. A path
 * leads from a sender, which is a worker or a client's host, to the disk of a worker. A
 * worker counts as slow when it is on slow paths with two different partners. Each
 * finding expires, and lasts longer every time that it recurs. The module runs on the
 * storage thread, and its table has a fixed size. */
#ifndef BROKER_CORE_CLUSTER_PATHS_H
#define BROKER_CORE_CLUSTER_PATHS_H

#include "broker/core/cluster/members.h"

/* The route of a chunk to one worker. */
typedef struct hop {
    uint64_t client;      /* the host of the uploading client; 0: there is none */
    const worker_t *from; /* NULL: the client sends the chunk */
    const worker_t *to;
} hop_t;

extern const core_part_t paths_part;

/* Records that a chunk was late on HOP. A cluster on one host has no better paths, so
 * this does nothing there. */
void paths_late (core_t *core, const hop_t *hop);
/* Records that a chunk has crossed HOP as fast as usual. */
void paths_prompt (core_t *core, const hop_t *hop);
/* Returns 0 if nothing speaks against HOP, and otherwise a number below PATHS_PENALTIES
 * that grows with the evidence. */
#define PATHS_PENALTIES 8
uint32_t paths_penalty (const core_t *core, const hop_t *hop);
/* Returns the highest penalty on the chain from CLIENT through the N WORKERS. */
uint32_t paths_chain_penalty (const core_t *core, uint64_t client,
                              worker_t *const *workers, size_t n);

#endif
