/* SPDX-License-Identifier: MPL-2.0 */
/* Classifies the health of a chunk: which of its replicas count for each purpose, and
 * which step the chunk needs next. The result depends only on the arguments and the
 * current state of the workers. The functions remember nothing, query no table and
 * cause no action. They run on the storage thread. */
#ifndef BROKER_CORE_CHUNKS_HEALTH_H
#define BROKER_CORE_CHUNKS_HEALTH_H

#include "broker/core/cluster/members.h"

/* The purpose for which replicas are counted. health.c has the rules. */
enum purpose {
    FOR_READ,   /* the replica can be read */
    FOR_HAVE,   /* a client need not send the chunk for it */
    FOR_COMMIT, /* the replica is durable, as far as is known */
    FOR_REPAIR, /* the replica needs no replacement */
    FOR_KEEP,   /* likewise, and it will stay on its worker */
    FOR_TRIM,   /* a trim may rely on the replica */
    FOR_ANY,    /* its worker must not get a second replica */
};

/* Returns the number of replicas of FOUND that count for PURPOSE. OUT, unless it is
 * NULL, receives their workers. */
uint32_t health_replicas (const core_t *core, const core_chunk_t *found,
                          enum purpose purpose, worker_t *out[CORE_REPLICAS]);
/* Returns whether WORKER has a replica that counts for PURPOSE. */
bool health_has_replica (const core_t *core, const core_chunk_t *found,
                         enum purpose purpose, uint32_t worker);
/* Returns the number of distinct domains on LEVEL among the N workers. */
uint32_t health_count_domains (worker_t *const *workers, uint32_t n, uint32_t level);
/* Returns whether FOUND is known to have a length other than LENGTH. */
bool health_length_differs (const core_chunk_t *found, uint64_t length);

/* The replicas that uploads need, independently of the files that refer to the
 * chunk. */
typedef struct claim {
    uint32_t waited;   /* replicas that a client waits for */
    uint32_t promised; /* replicas reported to a client that has not yet committed */
} claim_t;

enum next {
    NEXT_NOTHING,
    NEXT_REPLICATE, /* create MISSING replicas */
    NEXT_TRIM,      /* the chunk is over-replicated */
    NEXT_WAIT,      /* all replicas are on workers that may return at any moment */
    NEXT_LOST,      /* no replica is on a live, suspect or joining worker */
    /* The following steps apply to chunks that are marked for deletion. */
    NEXT_PURGE,   /* drop the replicas */
    NEXT_CONDEMN, /* mark the chunk again, because it has newer replicas */
    NEXT_FORGET,  /* remove the record, because no replica is left */
};

typedef struct health {
    enum next next;
    uint32_t want;    /* replicas that the referring files require */
    uint32_t missing; /* replicas to create */
    uint32_t live;    /* usable sources; fewer mean a higher priority */
    bool repair;      /* the chunk is under-replicated */
    bool urgent;      /* an upload depends on the repair */
    /* > 0: a new replica helps only if it shares fewer location components than this
     * with every other replica. */
    uint32_t apart;
    /* A bit for each level on which replicas share a domain although other domains
     * exist. */
    uint32_t crowded;
} chunk_health_t;

chunk_health_t health_classify (core_t *core, const core_chunk_t *found,
                                const claim_t *claim);
/* Returns the next step for a chunk that was marked for deletion at INDEX and whose
 * grace period has ended. NEXT_WAIT means that all replicas are dropped, but the
 * workers have not yet confirmed that. */
enum next health_classify_marked (const core_t *core, const core_chunk_t *found,
                                  uint64_t index);

#endif
