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
    FOR_RETURN, /* as FOR_KEEP, or its worker is dead but expected back */
    FOR_TRIM,   /* a trim may rely on the replica */
    FOR_ANY,    /* its worker must not get a second replica */
};

/* Returns the number of replicas of FOUND on disks that count for PURPOSE. OUT, unless
 * it is NULL, receives their workers. */
uint32_t health_replicas (const core_t *core, const core_chunk_t *found,
                          enum purpose purpose, worker_t *out[CORE_REPLICAS]);
/* Does the same for the objects of FOUND in buckets. */
uint32_t health_buckets (const core_t *core, const core_chunk_t *found,
                         enum purpose purpose, worker_t *out[CORE_REPLICAS]);
/* Does the same for replicas and objects together, and lists the objects last. */
uint32_t health_copies (const core_t *core, const core_chunk_t *found,
                        enum purpose purpose, worker_t *out[CORE_REPLICAS]);
/* Returns a worker whose bucket has damaged or lost its object of FOUND, or NULL. */
worker_t *health_damaged_bucket (const core_t *core, const core_chunk_t *found);
/* Returns whether WORKER has a replica or an object that counts for PURPOSE. */
bool health_has_replica (const core_t *core, const core_chunk_t *found,
                         enum purpose purpose, uint32_t worker);
/* Returns the number of distinct domains on LEVEL among the N workers. */
uint32_t health_count_domains (worker_t *const *workers, uint32_t n, uint32_t level);
/* Returns whether FOUND is known to have a length other than LENGTH. */
bool health_length_differs (const core_chunk_t *found, uint64_t length);

/* Returns whether an intact replica or shard on WORKER counts for PURPOSE. */
bool health_worker_counts (const worker_t *worker, enum purpose purpose);
/* Returns the stored length of COPY if it can be split into shards now, else 0. */
uint64_t health_codable (const core_t *core, const core_chunk_t *found,
                         const core_replica_t *copy);

/* --- stripes (health_stripe.c) --- */

static inline uint32_t shard_k (const core_shard_t *shard)
{
    return shard->part / 256U;
}

static inline uint32_t shard_index (const core_shard_t *shard)
{
    return shard->part % 256U;
}

/* One stripe of a chunk, and its shards that count for some purpose. */
typedef struct stripe_view {
    chunk_stripe_t stripe;
    uint32_t k;       /* 0: the chunk has no such shard */
    uint32_t indexes; /* a bit for each index */
    uint32_t n;       /* distinct shards */
    /* The equivalent number of replicas, which is the fewest workers whose loss leaves
     * less than K shards. It is 0 if the stripe cannot be decoded. */
    uint32_t worth;
} stripe_view_t;

static inline uint64_t view_shard_length (const stripe_view_t *view, uint32_t index)
{
    return stripe_shard_length (&(stripe_t){view->k, view->stripe.length}, index);
}

/* Returns the holder of SHARD if the shard counts for PURPOSE, else NULL. */
worker_t *health_shard (const core_t *core, const core_chunk_t *found,
                        const core_shard_t *shard, enum purpose purpose);
bool health_in_stripe (const stripe_view_t *view, const core_shard_t *shard);
/* Returns whether WORKER has an intact shard with that PART, of any stripe. */
bool health_has_shard (const core_t *core, const core_chunk_t *found, uint32_t worker,
                       uint16_t part);
/* Returns the best stripe of FOUND for PURPOSE. */
stripe_view_t health_stripe (const core_t *core, const core_chunk_t *found,
                             enum purpose purpose);
/* Returns the worth of the replicas and the bucket, or that of the best stripe,
 * whichever is higher. */
uint32_t health_redundancy (const core_t *core, const core_chunk_t *found,
                            enum purpose purpose);
/* Returns false only if FOUND is certainly lost. A dead worker may return, and a worker
 * that has not reported may have a replica that this broker does not know. */
bool health_may_exist (const core_t *core, const core_chunk_t *found);
/* Returns whether the members, live or not, have enough failure domains for CODE. */
bool health_code_fits (core_t *core, const chunk_code_t *code);

/* One holder for each of the k + m shards that the chunk's code requires. */
typedef struct stripe_layout {
    const core_shard_t *shards[STRIPE_SHARDS_MAX]; /* by index; borrowed from FOUND */
    worker_t *holders[STRIPE_SHARDS_MAX];
    uint32_t n;
    uint32_t missing; /* a bit for each index without a holder */
    uint32_t load;    /* the most shards in one failure domain */
    uint32_t crowded; /* the index of a shard in that domain */
    bool weak;        /* the stripe tolerates fewer failures than it has to */
    /* No shard is missing, and LOAD is at most m. If the stripe is weak, the chunk has
     * no replica or object that it would replace. */
    bool safe;
} stripe_layout_t;

typedef struct layout_request {
    const stripe_view_t *view;
    enum purpose purpose;
    uint32_t leaving; /* a worker to leave out if another holder is as good */
} layout_request_t;

/* Chooses the holders that spread the stripe best. */
stripe_layout_t health_layout (const core_t *core, const core_chunk_t *found,
                               const layout_request_t *request);

/* Returns whether a trim keeps SHARD. A weak stripe also keeps its surplus parity. */
static inline bool layout_has (const stripe_layout_t *layout, const core_shard_t *shard)
{
    return shard_index (shard) < layout->n
               ? layout->shards[shard_index (shard)] == shard
               : layout->weak;
}

/* The move of one shard that would spread a stripe better. */
typedef struct stripe_move {
    uint32_t index;
    uint32_t most; /* shards in the target's failure domain afterwards */
    bool strict;   /* the target must not crowd the stripe on any level */
} stripe_move_t;

/* Chooses that move for a LAYOUT without missing shards. */
stripe_move_t health_next_move (const core_t *core, const core_chunk_t *found,
                                const stripe_layout_t *layout);

/* Returns whether FOUND has a complete and safely placed stripe that may replace all
 * replicas of a policy with CODE. */
bool health_meets_code (const core_t *core, const core_chunk_t *found,
                        const chunk_code_t *code, enum purpose purpose);

/* --- verdicts --- */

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
    /* The following steps create or read shards. */
    NEXT_SPLIT,   /* encode a replica; only a repair job decides that */
    NEXT_REBUILD, /* create MISSING shards */
    NEXT_SPREAD,  /* copy a shard to a better place */
    NEXT_CHECK,   /* read the stripe back, and drop all other replicas and shards */
    NEXT_DECODE,  /* create a replica from the shards */
    NEXT_ARCHIVE, /* send the chunk to a bucket; only a repair job decides that */
};

typedef struct health {
    enum next next;
    uint32_t want;    /* replicas that the referring files require */
    uint32_t missing; /* replicas to create */
    uint32_t live;    /* usable sources; fewer mean a higher priority */
    bool repair;      /* the chunk is under-replicated */
    bool urgent;      /* an upload depends on the repair */
    bool deferred;    /* all that is missing is on workers that are expected back */
    bool reserve;     /* new copies may fill a worker beyond the fill limit */
    bool coded;       /* a stripe is the form in which the chunk is to be kept */
    bool exposed;     /* one failure domain has more than m shards of that stripe */
    bool weak;        /* the chunk relies on a stripe with too low a fault tolerance */
    bool archived;    /* a bucket has the chunk, and is to keep it */
    bool lost_object; /* the step is NEXT_LOST, and an object is damaged or missing */
    bool trim_shards; /* NEXT_TRIM drops all shards instead of a replica */
    /* > 0: a new replica helps only if it shares fewer location components than this
     * with every other replica. */
    uint32_t apart;
    /* A bit for each level on which replicas share a domain although other domains
     * exist. */
    uint32_t crowded;
} chunk_health_t;

chunk_health_t health_classify (core_t *core, const core_chunk_t *found,
                                const claim_t *claim);

/* The order in which chunks get repair jobs. */
enum urgency {
    URGENCY_ONE, /* the chunk is under-replicated, and has one live replica */
    URGENCY_TWO,
    URGENCY_MORE,
    URGENCY_MOVE, /* it has enough replicas, but in the wrong places or forms */
    URGENCY_TRIM,
    URGENCY_NONE, /* it needs nothing, or nothing can be done for it now */
};

enum urgency health_urgency (const chunk_health_t *health);
/* Returns whether files refer to the chunk, and only dead workers have it, if any. */
bool health_is_lost (const chunk_health_t *health);
/* Returns whether the missing replica or shard would only improve the spread, so that
 * it is not created if there is no place for it. */
bool health_is_optional (const chunk_health_t *health);
/* Returns the number of replicas on disks that a chunk with HEALTH needs. */
uint32_t health_local_want (const chunk_health_t *health);
/* Amends HEALTH, the verdict on the replicas of FOUND, for its shards. */
void health_classify_stripe (core_t *core, const core_chunk_t *found,
                             chunk_health_t *health);
/* Returns the next step for a chunk that was marked for deletion at INDEX and whose
 * grace period has ended. NEXT_WAIT means that all replicas are dropped, but the
 * workers have not yet confirmed that. */
enum next health_classify_marked (const core_t *core, const core_chunk_t *found,
                                  uint64_t index);

#endif
