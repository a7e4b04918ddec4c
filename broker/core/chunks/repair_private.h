/* SPDX-License-Identifier: MPL-2.0 */
/* Inside of care, shared by repair.c (jobs and their queues), repair_source.c (from
 * where to where), repair_orders.c (copies that are in the air), repair_trim.c (copies
 * that are one too many) and repair_status.c. */
#ifndef BROKER_CORE_CHUNKS_REPAIR_PRIVATE_H
#define BROKER_CORE_CHUNKS_REPAIR_PRIVATE_H

#include "broker/core/chunks/repair.h"
#include "broker/core/cluster/placement.h"

#define FAILURES_MAX 8 /* then it waits as long as a stuck one */
/* So many failures, and how far away a target is does not count any more. */
#define BAD_WORKERS  4
#define DRAINING_MAX 4   /* drained workers that one chunk is counted for */
#define BATCH        128 /* chunks of which a copy goes at once */

/* Queues in the order in which they are served. */
enum queue {
    QUEUE_RECHECK, /* something happened: judge it again */
    QUEUE_URGENT,
    QUEUE_ONE, /* live copy left */
    QUEUE_TWO,
    QUEUE_MORE,
    QUEUE_MOVE,   /* enough of them, at the wrong places */
    QUEUE_SERVED, /* the ones behind are not served */
    QUEUE_RUNNING = QUEUE_SERVED,
    QUEUE_FAILED, /* waits FAILED_LATER */
    QUEUE_STUCK, /* no source or no target for now; waits for a worker or STUCK_LATER */
    QUEUE_UNCERTAIN, /* its last copies are where nothing was heard of lately */
    QUEUE_LOST,      /* no copy on any worker that is not dead */
    /* More copies than are wanted: of a move, one goes at once; else it waits for
     * trim_delay. Then the others are hashed. */
    QUEUE_SURPLUS_NOW,
    QUEUE_SURPLUS,
    QUEUE_BATCH,
    QUEUES,
};

/* Why a job is in QUEUE_STUCK, as far as an operator can do something about it. */
enum stuck {
    STUCK_OTHER,
    STUCK_NO_WORKER, /* no worker is left that takes new copies and has none yet */
    STUCK_MOVE,      /* the same, but it has enough copies */
    STUCK_NO_SPACE,  /* there are such, and none has enough room */
};

typedef struct repair_job {
    chunk_t *chunk;
    chunk_health_t health; /* at the last look */
    bool move;             /* files have enough copies, at the wrong places */
    uint32_t source;  /* to even workers out its copy goes; 0: that is not wanted */
    uint32_t target;  /* and one is made there first; 0: no more */
    bool lost;        /* it was when it was looked at last */
    enum stuck stuck; /* not STUCK_OTHER: counted, while it is in QUEUE_STUCK */
    uint32_t stuck_want;
    enum queue queue;
    list_t node;
    list_t orders;
    uint32_t n_orders;
    uint32_t draining[DRAINING_MAX]; /* drained workers with a copy: counted there */
    uint32_t n_draining;
    bool idle;       /* counted in idle_repairs, if it is one */
    uint64_t length; /* counted as queued */
    uint32_t failures;
    uint64_t retry_at;
    uint64_t round;              /* of its queue when it was put there */
    uint32_t bad[BAD_WORKERS];   /* that failed lately */
    uint32_t next_bad;           /* slot of the next one */
    struct candidate *candidate; /* QUEUE_BATCH */
} repair_job_t;

/* A chunk in the batch. */
typedef struct candidate {
    repair_job_t *job; /* NULL: something happened to it, it stays as it is */
    copykey_t key;
    uint64_t length;
    uint32_t victim;                 /* its worker */
    uint64_t birth;                  /* of the victim */
    uint32_t keepers[CORE_REPLICAS]; /* once they are hashed: those that are whole */
    uint32_t n;
} trim_candidate_t;

typedef struct repair_order {
    uint64_t id;
    repair_job_t *job;
    uint32_t source;
    uint32_t target;
    uint64_t credit;
    list_t in_job;
} repair_order_t;

struct repair {
    list_t queues[QUEUES];
    size_t counts[QUEUES];
    size_t jobs;
    size_t idle_repairs; /* of chunks short of copies: nothing can be done for them */
    uint64_t bytes_queued;
    uint64_t bytes_idle; /* of those, of jobs that nothing can be done for */
    repair_totals_t tally;
    uint64_t hold_until;
    uint64_t await_until;
    /* Changes of workers that may help jobs of each queue: those that were put there
     * before are looked at again. */
    uint64_t rounds[QUEUES];
    /* bandwidth and progress */
    uint64_t tokens;
    uint64_t tokens_at;
    uint64_t rate; /* bytes per second, smoothed */
    uint64_t rate_bytes;
    uint64_t rate_at;
    uint64_t rate_since; /* without a pause: a young rate tells little */
    /* the batch */
    trim_candidate_t batch[BATCH];
    size_t n_batch;
    uint64_t batch_bytes; /* that each worker has to hash for it */
    bool hashing;         /* its other copies are being hashed */
};

/* At the end of QUEUE. */
void repair_enqueue (core_t *core, repair_job_t *job, enum queue queue);
/* Brings the verdict of JOB up to FOUND. */
void repair_classify (core_t *core, repair_job_t *job, const core_chunk_t *found);
/* Ends JOB, which has no orders in the air. */
void repair_free_job (core_t *core, repair_job_t *job);
/* JOB's chunk has more copies than it needs. */
void repair_queue_trim (core_t *core, repair_job_t *job);
/* QUEUE is FAILED, STUCK, UNSURE or of an excess: each has one length of waiting, so it
 * is in order. */
void repair_delay (core_t *core, repair_job_t *job, enum queue queue);
/* It waits in QUEUE_STUCK; uploads may have to do with fewer copies. */
void repair_mark_stuck (core_t *core, repair_job_t *job);
/* JOB came to its queue (COMES) or leaves it: keeps the counts. */
void repair_account (core_t *core, repair_job_t *job, bool comes);
/* Counts JOB for the drained workers that have a copy by FOUND; NULL: for nobody. */
void repair_count_draining (core_t *core, repair_job_t *job, const core_chunk_t *found);
void repair_send_order (core_t *core, repair_job_t *job, worker_t *source,
                        worker_t *target, uint64_t credit);
void repair_end_order (core_t *core, repair_order_t *order);

/* repair_source.c. The live holder with the least to do, and near TARGET (NULL: not
 * known yet); *BUSY when all have as much as they may. */
worker_t *repair_pick_source (core_t *core, const repair_job_t *job,
                              const core_chunk_t *found, const worker_t *target,
                              uint32_t limit, bool *busy);
/* Bytes that may be on their way to TARGET at once, beside clients. */
uint64_t repair_window (const core_t *core, const repair_job_t *job, worker_t *source,
                        worker_t *target);
/* Bytes that may be sent now under the configured bandwidth. */
bool repair_use_bandwidth (core_t *core, uint64_t bytes);

#endif
