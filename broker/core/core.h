/* SPDX-License-Identifier: MPL-2.0 */
/* The heart of the broker as a state machine: membership, placement, tracking of
 * uploads, routing of reads, verification, repair. It does no I/O, has no clock and no
 * thread: time and facts come in events, wishes go out as actions, choices come from
 * one seed. One thread owns it. */
#ifndef BROKER_CORE_CORE_H
#define BROKER_CORE_CORE_H

#include "broker/core/actions.h"
#include "broker/core/facts.h"

typedef struct core core_t;

typedef struct core_config {
    uint64_t seed;
    core_facts_t facts;
    uint64_t now;                  /* monotonic, at the start */
    uint64_t heartbeat_ns;         /* 0: 500 ms */
    uint64_t heartbeat_timeout_ns; /* 0: 2.5 s */
    uint64_t upload_timeout_ns;    /* 0: 1 h */
    uint64_t repair_hold_ns;       /* 0: 10 min */
    uint64_t reclaim_grace_ns;     /* of condemned chunks; 0: upload_timeout_ns */
    uint64_t pass_ns;              /* between two looks at all chunks; 0: 1 h */
    uint64_t trim_delay_ns;        /* before a surplus copy is looked at; 0: 1 min */
    uint64_t shard_delay_ns;       /* a stripe may wait so long for a dead worker */
    uint64_t restart_wait_ns;      /* repair waits so long after a clean stop */
    uint32_t max_fill_percent;     /* of a worker, for background copies; 0: 90 */
    uint64_t stripe_check_ns;      /* between two checks of a stripe; 0: 91 days */
    uint64_t repair_bandwidth;     /* bytes/s over the cluster, 0: no bound */
    uint64_t ingest_window;        /* bytes per worker; 0: 96 MiB */
    uint64_t session_window;       /* the least bytes of a session's grants; 0: 16 MiB */
    uint64_t carry_budget;         /* bytes of carried chunks; 0: none is admitted */
    uint64_t carry_delay_ns;       /* before they go to workers; 0: 1 s */
    /* bounds of memory */
    uint32_t max_pins;          /* chunks of uploads; 0: 131,072 */
    uint32_t max_waiting;       /* items that wait for credit; 0: 65,536 */
    uint32_t max_repairs;       /* chunks to repair that are known at once; 0: 65,536 */
    uint32_t repair_per_worker; /* orders at once as a source or target; 0: 64 */
} core_config_t;

/* CONFIG is copied. Workers and policies come as events. */
core_t *core_new (const core_config_t *config);
void core_destroy (core_t **self_p);

/* Takes one event (and whatever has become due at its `now`) and appends to ACTIONS.
 * `now` never goes back. */
void core_step (core_t *self, const event_t *event, actions_t *actions);
/* There is something to be done at the next EVENT_IDLE. */
bool core_waits (const core_t *self);
/* When an EVENT_TICK is due; UINT64_MAX: never. */
uint64_t core_wake (const core_t *self);

/* May a Commit or Stage be proposed? Every chunk that it names must be durable. */
typedef struct core_commit {
    uint64_t session;
    uint32_t policy;
    /* Of the chunk extents (not holes, not inline) that the entry itself names; pages
     * staged before were checked when they were staged. */
    const copykey_t *keys;
    const uint64_t *lengths; /* that the entry says they have; NULL: not told */
    size_t n;
    bool prove; /* only what the session has sent counts */
    const bool *carried;    /* the entry has the bytes of these KEYS; NULL: of none */
    const uint64_t *voters; /* core_host_hash of each voter; none: refuse those */
    size_t n_voters;
    /* the answer */
    int code; /* DFS_EMISSING: place and send `missing` again; DFS_EINVAL: a chunk has
                 another length; others: try later */
    uint32_t copies;   /* fewest of any chunk; UINT32_MAX when there are no chunks */
    uint32_t *missing; /* places in KEYS; the caller has room for N */
    size_t n_missing;
} core_commit_t;

/* Between two steps. */
void core_commit (core_t *core, core_commit_t *ask);

/* --- what status shows --- */

#define CORE_ETA_UNKNOWN COUNTER_UNSET

typedef struct core_worker_status {
    core_member_t member;
    uint64_t host;          /* from core_host_hash */
    int state;              /* enum worker_state */
    int condition;          /* enum worker_condition */
    event_heartbeat_t beat; /* the last one; without stores */
    uint64_t heard;         /* monotonic time of the last sign, 0 never */
    bool caught_up;         /* its changes are applied up to what it announced */
    bool behind;            /* it does not get there: nobody waits for that */
    bool refuses;           /* it has lately refused every chunk that was granted */
    bool drained;           /* draining, and nothing depends on its copies */
    uint32_t flaps;         /* times that it came and went, of late */
    uint64_t damped_ns;     /* because of that it gets nothing new for so long */
    uint64_t awaited_ns;    /* it is dead, and repair waits for it so much longer */
    uint64_t maintenance_ns; /* the remaining time of its maintenance */
    uint64_t stored;        /* bytes that its replicas and shards occupy */
    uint64_t repair_space;  /* bytes that repair may still add */
    uint64_t granted;       /* bytes of its ingest window given out */
    uint64_t leaving; /* chunks that are still to be copied elsewhere because it is
                         drained */
} core_worker_status_t;

#define CORE_MEMBER(field, source, ...) uint64_t source;
typedef struct core_status {
    CORE_COUNTERS (CORE_MEMBER)
    uint32_t replicas;    /* of the default policy */
    uint32_t workers_up;  /* with disks, and not draining */
    uint32_t max_fill_percent;
    uint32_t writes_need; /* not 0: the replicas of the default policy, which fails */
    uint32_t members;     /* workers with disks that are not draining, in any state */
    /* By replicas and min-replicas: such writes fail. */
    bool refuses[REPLICAS_MAX + 1][REPLICAS_MAX + 1];
    bool unchecked;       /* the counts of chunks may miss a loss */
    bool counts_current;  /* they are of this moment, and not of the last pass */
    bool rebuilding;      /* reads fail, because the location table is incomplete */
    uint64_t uploads;
    uint64_t pins;
    uint64_t waiting;
    uint64_t grants;
    uint64_t lost_changes; /* another number whenever other chunks are lost */
    uint64_t crowded[CORE_DOMAIN_LEVELS]; /* chunks with copies in one domain of that
                                             level though there are others */
    /* The waiting chunks for which no worker is left, by their wanted replicas, and
     * those that only have to move. */
    uint64_t waiting_few[CORE_REPLICAS + 1];
    uint64_t waiting_moves;
    uint64_t repair_done;
    uint64_t repair_failed;
    bool repair_held;
    uint64_t trim_queued;
    uint64_t carried_stuck; /* chunks that the last pass could not move to workers */
    uint64_t rebalance_moves; /* under way */
    uint64_t rebalance_bytes; /* of those */
    bool rebalance_refused; /* a target refused a move since the last check */
    uint32_t fill_farthest_worker;
    bool rebalance_even;      /* rebalancing ended so, that long ago */
    bool rebalance_stuck;     /* or as even as domains and chunks allow */
    uint64_t rebalance_ended_ns;
    bool
        knows; /* what every worker that is not dead has: before, nothing is repaired */
    uint64_t takers; /* workers that take new copies */
    uint64_t coding_running_bytes;
    uint64_t coding_too_weak; /* of coding_no_domains: stripes would be weaker */
    uint64_t stripes_exposed; /* complete, but one failure domain has over m shards */
    uint64_t stripes_weak;    /* others that are weaker than replicas */
    uint64_t bucket_damaged; /* lost chunks whose object is damaged or missing */
    /* in memory */
    uint64_t memory_chunks; /* that something is going on with */
    uint64_t memory_timers;
    uint64_t memory_drops;
} core_status_t;

/* Between two steps. It may count the groups of chunks again. */
void core_status (core_t *self, core_status_t *out);
/* Workers that are not removed, at most MAX; returns their number. */
size_t core_workers (const core_t *self, core_worker_status_t *out, size_t max);
/* All of them, returned owned; *N is their number. */
core_worker_status_t *core_all_workers (const core_t *self, size_t *n);
/* Returns the usable disk of worker ID at POSITION, which starts at 0, or NULL. */
const core_store_t *core_worker_disk (const core_t *self, uint32_t id, size_t position);
/* Lists the *N chunks that are lost. Returns false if there are more than MAX, or if
 * they are not all known. */
bool core_lost (core_t *core, copykey_t *out, size_t max, size_t *n);
/* Returns 1 if the chunk KEY is lost, 0 if it is not, or an error. */
int core_is_lost (core_t *core, const copykey_t *key);
/* State of a worker (enum worker_state), WORKER_REMOVED when not known. */
int core_worker_state (const core_t *self, uint32_t worker);
/* Returns the location that placement uses, or "". It is valid until the next step. */
const char *core_worker_location (const core_t *core, uint32_t id);
/* Ignores case and a final dot. All loopback addresses are one host. */
uint64_t core_host_hash (const char *host);
/* May WORKER be removed? DFS_OK; DFS_ENOENT; DFS_EINUSE: data still depends on it. */
int core_may_remove (core_t *core, uint32_t worker);

#endif
