/* SPDX-License-Identifier: MPL-2.0 */
/* Which copies of a chunk count for what, and what the chunk needs next, from all that
 * is known of it. Pure: no memory of earlier looks, nothing is asked and nothing done.
 */
#ifndef BROKER_CORE_CHUNKS_HEALTH_H
#define BROKER_CORE_CHUNKS_HEALTH_H

#include "broker/core/cluster/members.h"

/* What a copy is counted for; health.c has the table. */
enum purpose {
    FOR_READ,   /* it may be read */
    FOR_HAVE,   /* a client need not send it */
    FOR_COMMIT, /* it is durable as far as anybody knows */
    FOR_REPAIR, /* no other has to be made instead */
    FOR_KEEP,   /* likewise, and it shall stay where it is */
    FOR_TRIM,   /* others may go because of it */
    FOR_ANY,    /* its worker shall get no second one */
};

/* The copies of FOUND that count for PURPOSE; returns their number. OUT (may be NULL)
 * gets their workers. */
uint32_t health_replicas (const core_t *core, const core_chunk_t *found,
                          enum purpose purpose, worker_t *out[CORE_REPLICAS]);
/* The copy on WORKER counts for PURPOSE. */
bool health_has_replica (const core_t *core, const core_chunk_t *found,
                         enum purpose purpose, uint32_t worker);
/* Domains of LEVEL that the N workers stand in. */
uint32_t health_count_domains (worker_t *const *workers, uint32_t n, uint32_t level);
/* FOUND is known to have another length. */
bool health_length_differs (const core_chunk_t *found, uint64_t length);

/* What uploads want of a chunk beside the files that refer to it. */
typedef struct claim {
    uint32_t waited;   /* copies that a client waits for */
    uint32_t promised; /* copies that a client was told of, and has not committed */
} claim_t;

enum next {
    NEXT_NOTHING,
    NEXT_REPLICATE, /* MISSING copies are to be made */
    NEXT_TRIM,      /* there are more copies than are wanted */
    NEXT_WAIT,      /* all copies are on workers that may be back at any moment */
    NEXT_LOST,      /* no copy is left that may come back */
    /* Nothing refers to it any more: */
    NEXT_PURGE,   /* its copies go */
    NEXT_CONDEMN, /* there are copies that were made since: they are condemned, too */
    NEXT_FORGET,  /* no copy is left, and its record goes */
};

typedef struct health {
    enum next next;
    uint32_t want;    /* copies that files ask for */
    uint32_t missing; /* copies */
    uint32_t live;    /* to make others from: the fewer, the more urgent */
    bool repair;      /* files have fewer copies than they ask for */
    bool urgent;      /* a client waits */
    uint32_t apart;   /* > 0: the new copy is worth it only where it shares less
                         components of its location with any other */
    uint32_t crowded; /* levels, as bits, at which copies share a domain though there
                         are others */
} chunk_health_t;

chunk_health_t health_classify (core_t *core, const core_chunk_t *found,
                                const claim_t *claim);
/* The same of a chunk that was condemned at INDEX, and whose grace is over; NEXT_WAIT:
 * all its copies are dropped, and that is not confirmed. */
enum next health_classify_marked (const core_t *core, const core_chunk_t *found,
                                  uint64_t index);

#endif
