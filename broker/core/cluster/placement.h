/* SPDX-License-Identifier: MPL-2.0 */
/* Chooses the workers for new replicas of a chunk. The choice prefers distinct failure
 * domains as long as there are any. Among equally distant workers it avoids slow paths,
 * and then prefers short queues. Idle workers are chosen at random, weighted by free
 * space. The module keeps no state and runs on the storage thread. */
#ifndef BROKER_CORE_CLUSTER_PLACEMENT_H
#define BROKER_CORE_CLUSTER_PLACEMENT_H

#include "broker/core/cluster/credit.h"
#include "broker/core/cluster/paths.h"
#include "broker/core/cluster/policies.h"

typedef struct placement {
    /* The caller sets these members. */
    uint64_t length;
    uint64_t credit;
    enum credit_class class;
    uint64_t client; /* the host that sends to the first target; 0: not a client */
    bool background; /* no target may exceed the fill limit */
    /* The workers that have or will get a replica. They are excluded, and the chosen
     * workers should be far from them. */
    const uint32_t *taken;
    size_t n_taken;
    uint32_t only;         /* > 0: choose this worker or none */
    const uint32_t *avoid; /* choose these only if there is no alternative */
    size_t n_avoid;
    /* > 0: a target must share fewer components than this with each of TAKEN. */
    uint32_t apart;
    bool anywhere; /* ignore distance, because distant workers have failed */
    size_t n;      /* the number of targets wanted; at most GRANT_TARGETS */
    /* > 0: a worker with so many incoming repair orders counts as out of credit. */
    uint32_t busy_to;
    /* placement_choose sets these members. */
    bool starved; /* the best workers have no credit, so the caller should wait */
    bool full;    /* some workers were skipped for lack of space */
    worker_t *chosen[GRANT_TARGETS];
    size_t n_chosen; /* as many as are available now, and at most N */
} placement_t;

void placement_choose (core_t *core, placement_t *request);
/* Returns whether the COPIES replicas that exist or that REQUEST has chosen would
 * become enough for POLICY if the absent members returned. */
bool placement_lacks_absent (const core_t *core, const placement_t *request,
                             const core_policy_t *policy, uint32_t copies);
/* Changes the first of the chosen targets if that avoids a slow path, or if another
 * target is nearer to the CLIENT, so that the chunk travels the long distance once.
 * Otherwise the target that is receiving the least goes first. */
void placement_order_chain (const core_t *core, placement_t *request,
                            const domain_path_t *client);

/* --- shards (placement_shards.c) --- */

/* HOLDERS has a worker or NULL for each shard of a stripe. placement_domain_load counts
 * the shards in the failure domain of WORKER. placement_closeness returns a cost that
 * grows the closer WORKER is to them. */
uint32_t placement_domain_load (const worker_t *worker,
                                worker_t *const holders[STRIPE_SHARDS_MAX]);
uint32_t placement_closeness (const worker_t *worker,
                              worker_t *const holders[STRIPE_SHARDS_MAX]);
/* Returns whether one more shard on WORKER may make the stripe tolerate fewer failures
 * than CODE has to. */
bool placement_crowds (const core_t *core, const chunk_code_t *code,
                       const worker_t *worker,
                       worker_t *const holders[STRIPE_SHARDS_MAX]);

typedef struct shard_placement {
    const core_chunk_t *found; /* its code applies */
    uint64_t length;           /* of a shard */
    uint32_t most;             /* shards in one failure domain */
    bool reserve;              /* a target may exceed the fill limit */
    bool splits;               /* the shards form a new stripe */
    bool strict;               /* choose no worker that lowers the fault tolerance */
    uint32_t only;             /* > 0: choose this worker or none */
    const uint32_t *avoid;     /* choose these only if there is no alternative */
    size_t n_avoid;
    worker_t *holders[STRIPE_SHARDS_MAX]; /* the shards that stay, and the choices */
    bool full; /* a result: some workers were skipped for lack of space */
} shard_placement_t;

/* Chooses a worker for shard INDEX, and enters it in HOLDERS. Returns NULL if there is
 * none. The caller must check the worker's credit. */
worker_t *placement_choose_shard (core_t *core, shard_placement_t *request,
                                  uint32_t index);
/* Chooses the holders of a new stripe. Returns false unless all shards have one. */
bool placement_choose_stripe (core_t *core, shard_placement_t *request);

/* Returns the least busy bucket worker that accepts LENGTH bytes, or NULL. */
worker_t *placement_choose_bucket (const core_t *core, uint64_t length);

#endif
