/* SPDX-License-Identifier: MPL-2.0 */
/* The state that the files of the repair module share: repair.c (jobs and queues),
 * repair_source.c (sources and throttling), repair_orders.c (orders in flight),
 * repair_trim.c (surplus replicas), repair_stripe.c and repair_check.c (shards and
 * buckets), repair_hold.c (the pause) and repair_status.c (counters). A job is in
 * exactly one queue. Only the storage thread uses this state. */
#ifndef BROKER_CORE_CHUNKS_REPAIR_PRIVATE_H
#define BROKER_CORE_CHUNKS_REPAIR_PRIVATE_H

#include "broker/core/chunks/recode.h"
#include "broker/core/chunks/repair.h"
#include "broker/core/cluster/inflow.h"
#include "broker/core/cluster/placement.h"

#define FAILURES_MAX 8 /* a job that fails so often waits in QUEUE_STUCK */
/* The number of failed workers that a job remembers. After so many failures, the choice
 * of a target ignores failure domains. */
#define BAD_WORKERS  4
#define SOURCES      4   /* holders that a waiting job remembers */
#define BATCH        128 /* chunks per trim batch */
#define ORDER_CREDIT (4 * MIB)
#define STUCK_DELAY  (10 * SEC)

/* The queues, in the order in which they are served. */
enum queue {
    QUEUE_RECHECK, /* the chunk changed and must be classified again */
    QUEUE_URGENT,
    QUEUE_ONE, /* this and the next three follow enum urgency */
    QUEUE_TWO,
    QUEUE_MORE,
    QUEUE_MOVE,   /* there are enough replicas, but in the wrong places */
    QUEUE_SERVED, /* the queues from here on are not dispatched */
    QUEUE_RUNNING = QUEUE_SERVED,
    QUEUE_FAILED,    /* waits for FAILED_DELAY */
    QUEUE_STUCK,     /* no source or target; waits for a worker or STUCK_DELAY */
    QUEUE_LATER,     /* waits for a dead worker, or for a time to check a stripe */
    QUEUE_UNCERTAIN, /* all replicas are on suspect or joining workers */
    /* Over-replicated chunks. The surplus of a move is trimmed at once, and any other
     * after trim_delay_ns. The remaining replicas are verified in QUEUE_BATCH. */
    QUEUE_SURPLUS_NOW,
    QUEUE_SURPLUS,
    QUEUE_BATCH,
    QUEUES,
};

typedef struct repair_job {
    chunk_t *chunk;
    chunk_health_t health;   /* the result of the last classification */
    bool move;               /* it is counted as an optional move */
    uint32_t source;         /* rebalancing: the worker to move from; 0: none */
    uint32_t target;         /* the worker to move to; 0: reached or abandoned */
    uint16_t move_part;      /* the part that moves */
    uint64_t move_bytes;     /* its stored length */
    enum repair_block block; /* it stays set while a blocked job is retried */
    bool reported;           /* the job stands for its group in the status */
    uint32_t account;        /* 1 + the account that awaits its completion; 0: none */
    enum queue queue;
    list_t node;
    list_t orders;
    uint32_t n_orders;
    bool idle;       /* counted in idle_repairs if under-replicated */
    uint64_t length; /* counted in bytes_queued */
    uint32_t failures;
    uint64_t retry_at;
    uint64_t round;              /* the round of its queue when it entered */
    uint32_t bad[BAD_WORKERS];   /* workers that failed recently */
    uint32_t next_bad;           /* the next slot of BAD to overwrite */
    uint32_t sources[SOURCES];   /* the holders at the last lookup */
    uint32_t n_sources;          /* 0: they are unknown, or too many */
    struct candidate *candidate; /* set while in QUEUE_BATCH */
    /* Conversions. A new leader does not know these, which only costs time. */
    enum conversion converting; /* counted in coding_running or bucket_running */
    bool unsent;       /* the first order of that conversion is still to be sent */
    bool retire;       /* replicas are to replace the stripe or the object */
    bool unsound;      /* the reason is that a shard has wrong bytes */
    bool audit;        /* the stripe is due for its periodic check */
    uint32_t suspects; /* a bit for each shard index that has failed */
    uint64_t retry_check_at; /* until then, the job waits for its drops to apply */
} repair_job_t;

/* A chunk in the trim batch. */
typedef struct candidate {
    repair_job_t *job; /* NULL: the chunk changed and is not trimmed */
    copykey_t key;
    uint64_t length;
    core_replica_t victims[CORE_REPLICAS]; /* the copies to drop */
    uint32_t n_victims;                    /* 0: all shards are dropped instead */
    uint32_t keepers[CORE_REPLICAS]; /* the other holders; later only the verified */
    uint32_t n;
} trim_candidate_t;

/* A Replicate order, one output of a Recode order, or a check. */
typedef struct repair_order {
    uint64_t id;
    uint64_t group; /* the ID that workers know; all outputs of a Recode share it */
    uint64_t sent_at, timeout;
    uint16_t part;
    uint64_t bytes;
    bool stored;                /* the target has reported the result */
    bool spare_sources;         /* the Recode can succeed although a holder fails */
    struct stripe_check *check; /* owned; NULL unless the order is a check */
    repair_job_t *job;
    uint32_t source;
    uint32_t target;
    uint64_t credit;
    inflow_t inflow; /* of the target */
    list_t in_job;
} repair_order_t;

struct repair {
    list_t queues[QUEUES];
    size_t counts[QUEUES];
    size_t jobs;
    size_t repairs;      /* jobs of under-replicated chunks */
    size_t idle_repairs; /* under-replicated chunks whose jobs are blocked */
    uint64_t bytes_queued;
    uint64_t bytes_idle; /* the part of BYTES_QUEUED in blocked and trim jobs */
    repair_totals_t tally;
    uint64_t abandoned_at; /* no abandoned shard has a later birth */
    uint64_t completed[REPAIR_ACCOUNTS];
    /* The pause after a mass failure. */
    uint64_t hold_until;   /* 0: repair is not paused */
    uint64_t deaths_after; /* earlier deaths do not count toward a pause */
    bool deaths;           /* a worker died in this step */
    bool worker_changes;   /* a worker changed in this step */
    /* Counts the worker changes that may unblock the jobs of each queue. Jobs that
     * entered in an earlier round are checked again. */
    uint64_t rounds[QUEUES];
    /* The token bucket for the bandwidth limit, and the measured rate. */
    uint64_t tokens;
    uint64_t tokens_at;
    uint64_t burst_at; /* the start of the last burst of orders next to readers */
    uint64_t rate; /* bytes per second, smoothed */
    uint64_t rate_bytes;
    uint64_t rate_at;
    uint64_t rate_since; /* the end of the last pause; an early rate is unreliable */
    /* The trim batch. */
    trim_candidate_t batch[BATCH];
    size_t n_batch;
    uint64_t batch_bytes; /* the most that one worker must hash for it */
    bool hashing;         /* the keepers are being verified */
};

/* The result of an attempt to start orders. After BUSY, the job is still in its queue.
 * After ENDED, it is freed. */
enum started { STARTED, BUSY, SETTLED, ENDED };

/* Returns the job of CHUNK, and creates it if necessary. A new job must be queued. */
repair_job_t *repair_get_job (core_t *core, chunk_t *chunk, uint64_t length);
/* Moves JOB to the end of QUEUE. */
void repair_enqueue (core_t *core, repair_job_t *job, enum queue queue);
/* Updates the health of JOB's chunk from FOUND. */
void repair_classify (core_t *core, repair_job_t *job, const core_chunk_t *found);
/* Frees JOB, which must have no orders in flight. */
void repair_free_job (core_t *core, repair_job_t *job);
/* Frees JOB because there are too many, although its chunk still needs work. */
void repair_forget_job (core_t *core, repair_job_t *job);
/* Queues JOB, whose chunk is over-replicated, for a trim. */
void repair_queue_trim (core_t *core, repair_job_t *job);
/* Moves JOB to QUEUE, which is one of the queues with a delay. Each queue has a fixed
 * delay, so it stays sorted by retry time. */
void repair_delay (core_t *core, repair_job_t *job, enum queue queue);
/* Moves JOB to QUEUE_STUCK, and notifies uploads, which may settle for fewer
 * replicas. */
void repair_mark_stuck (core_t *core, repair_job_t *job);
/* Updates the counters when JOB enters its queue (ENTERS) or leaves it. */
void repair_account (core_t *core, repair_job_t *job, bool comes);
/* Credits the account of JOB, if it has one. */
void repair_complete (core_t *core, repair_job_t *job);
void repair_send_order (core_t *core, repair_job_t *job, worker_t *source,
                        worker_t *target, uint64_t credit);
/* Tracks an order that the caller sends. A RECODE gets a longer timeout. */
repair_order_t *repair_add_order (core_t *core, repair_job_t *job, worker_t *source,
                                  worker_t *target, uint64_t credit, bool recode);
chunk_transfer_t repair_transfer (const repair_order_t *order);
void repair_end_order (core_t *core, repair_order_t *order);

/* Amends HEALTH for the conversion or check that JOB was asked for. */
void repair_classify_stripe (core_t *core, repair_job_t *job, const core_chunk_t *found,
                             chunk_health_t *health);
void repair_begin_conversion (core_t *core, repair_job_t *job, enum conversion kind);
void repair_end_conversion (core_t *core, repair_job_t *job, bool done);
/* Starts the next step of JOB, which is NEXT_SPLIT or a later one. */
enum started repair_start_stripe (core_t *core, repair_job_t *job,
                                  const core_chunk_t *found);
enum started repair_start_check (core_t *core, repair_job_t *job,
                                 const core_chunk_t *found, const stripe_view_t *view);
/* Returns whether EVENT confirms all shards of the check ORDER. If so, it proposes the
 * drops that the check allows. */
bool repair_check_passed (core_t *core, repair_order_t *order,
                          const event_order_t *event);
/* Returns whether WORKER can take another Recode order. */
bool repair_may_gather (const core_t *core, const worker_t *worker);
/* Returns the most orders that a worker may have as a source or target. JOB may be
 * NULL. */
uint32_t repair_order_limit (const core_t *core, const repair_job_t *job);

/* Returns the live holder that has the least work and is near TARGET, or NULL. TARGET
 * is NULL if it is not yet chosen. *BUSY is set if a holder was skipped because it has
 * LIMIT orders. */
worker_t *repair_pick_source (core_t *core, const repair_job_t *job,
                              const core_chunk_t *found, const worker_t *target,
                              uint32_t limit, bool *busy);
/* Remembers the holders of FOUND for repair_sources_busy. */
void repair_note_sources (core_t *core, repair_job_t *job, const core_chunk_t *found);
/* Returns whether JOB cannot start, because all its sources have too many orders. */
bool repair_sources_busy (core_t *core, const repair_job_t *job);
/* Adapts the bytes that may be in flight to TARGET, which has just completed ORDER. */
void repair_adjust_window (const core_t *core, const repair_order_t *order,
                           worker_t *target);
/* Returns whether the client traffic allows an order of CREDIT bytes to start now. */
bool repair_clients_allow (core_t *core, const repair_job_t *job, worker_t *source,
                           worker_t *target, uint64_t credit);
/* Charges BYTES to the bandwidth limit. Returns false if they may not be sent yet. */
bool repair_use_bandwidth (core_t *core, uint64_t bytes);

#endif
