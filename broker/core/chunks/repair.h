/* SPDX-License-Identifier: MPL-2.0 */
/* Repairs chunks that are under-replicated, over-replicated or badly placed. Each such
 * chunk has one job, which classifies the chunk again after every change.
 *
 * Replicas are copied from worker to worker. Chunks with the fewest live replicas go
 * first, and then the oldest jobs. Many orders run in parallel, with a limit for each
 * worker, and a failed order is retried on other workers. A surplus replica is dropped
 * only after the remaining replicas have been verified. The same job owns the chunk's
 * shards, and converts between replicas and a stripe. The module runs on the leader's
 * storage thread. */
#ifndef BROKER_CORE_CHUNKS_REPAIR_H
#define BROKER_CORE_CHUNKS_REPAIR_H

#include "broker/core/chunks/chunks.h"
#include "broker/core/chunks/cold.h"
#include "broker/core/internal_event.h"

typedef struct repair repair_t;

extern const core_part_t care_part, copying_part; /* the map is repair_order_t by ID */

/* Creates or updates the job of CHUNK, which needs more or fewer replicas according to
 * FOUND. */
void repair_schedule (core_t *core, chunk_t *chunk, const core_chunk_t *found);
/* Schedules CHUNK like repair_schedule. If the chunk needs nothing else, the job moves
 * PART, which has BYTES, from SOURCE to TARGET. TIMER_BALANCE rings when the move
 * completes or is abandoned. */
void repair_move (core_t *core, chunk_t *chunk, const core_chunk_t *found,
                  uint16_t part, uint64_t bytes, uint32_t source, uint32_t target);
/* These schedule CHUNK like repair_schedule. repair_convert makes one attempt to
 * replace its current form by a stripe or by an object in a bucket, and TIMER_CONVERT
 * rings at its end. repair_decode returns to replicas. repair_audit reads the stripe
 * back. */
void repair_convert (core_t *core, chunk_t *chunk, const core_chunk_t *found,
                     enum conversion kind);
void repair_decode (core_t *core, chunk_t *chunk, const core_chunk_t *found);
void repair_audit (core_t *core, chunk_t *chunk, const core_chunk_t *found);
/* Handles an internal event for CHUNK, which must have a job. */
void repair_chunk_changed (core_t *core, chunk_t *chunk,
                           const internal_event_t *internal);
/* Fails the orders that send PART of CHUNK to WORKER, which has refused it. */
void repair_refused (core_t *core, chunk_t *chunk, uint16_t part, uint32_t worker);
/* Handles the result of an order. Returns false if the order is not a repair order. */
bool repair_result (core_t *core, const event_order_t *event);
core_timer_f repair_order_timer;
/* Removes the chunks from the trim batch that rely on WORKER, which is no longer
 * live. */
void repair_trim_worker_down (core_t *core, const worker_t *worker);
void repair_worker_changed (core_t *core, worker_t *worker, int before);
/* Starts as many orders as the limits allow. It runs at the end of each step. */
void repair_dispatch (core_t *core);
/* Drops surplus replicas if no repair is pending. It runs at the end of each step. */
void repair_trim (core_t *core);
/* Pauses repair after a mass failure, except for chunks that have only one live replica
 * or that an upload waits for, or ends the pause. It runs at the end of each step. */
void repair_check_hold (core_t *core);
/* Ends the pause. The workers that are dead now cannot cause another one. */
core_event_f repair_resume;

/* An account counts the jobs that have completed the step for which they were assigned
 * to it. A job that is blocked or abandoned does not count. */
#define REPAIR_ACCOUNTS 512
/* Assigns the job of KEY to ACCOUNT. Returns false if there is no job with URGENCY. */
bool repair_assign (core_t *core, const copykey_t *key, enum urgency urgency,
                    size_t account);
uint64_t repair_completed (const core_t *core, size_t account);

/* The reason why a job cannot proceed. */
enum repair_block {
    BLOCK_NONE,
    BLOCK_OTHER,
    BLOCK_NO_WORKER, /* every eligible worker already has a replica */
    BLOCK_MOVE,      /* likewise, but the chunk has enough replicas */
    BLOCK_NO_SPACE,  /* the possible targets lack free space */
};
/* Returns why the job of KEY is blocked, and keeps that job in preference to others. */
enum repair_block repair_blocked (core_t *core, const copykey_t *key);

/* Returns whether an order for CHUNK is in flight. */
bool repair_in_flight (const chunk_t *chunk);
/* Returns whether the job of CHUNK runs or is about to, and has not failed yet. */
bool repair_imminent (const chunk_t *chunk);
/* The number of jobs relative to max_repairs. Jobs that cannot make progress do not
 * count, and are discarded if there are too many. */
enum repair_load {
    REPAIR_LOAD_LIGHT,
    REPAIR_LOAD_HALF,     /* at least half of the limit */
    REPAIR_LOAD_FULL,     /* only chunks with at most one replica get a job */
    REPAIR_LOAD_OVERFULL, /* no chunk gets a job, unless an upload needs it */
};
enum repair_load repair_load (const core_t *core);
/* Returns the number of under-replicated chunks whose repair can make progress. */
size_t repair_backlog (const core_t *core);
size_t repair_jobs (const core_t *core);
/* Returns whether all jobs, if there are any, are blocked or only wait for a trim. */
bool repair_idle (const core_t *core);
/* Returns whether there is time for optional work: repair has no backlog and is not
 * paused, no worker is expected back, and all living workers are synced. */
bool repair_settled (const core_t *core);
/* Returns whether clients upload or read heavily, so that optional work slows down. */
bool repair_clients_busy (const core_t *core);
/* Returns the number of over-replicated chunks that have a job. */
size_t repair_surplus (const core_t *core);
/* Running totals of replicas created, replicas trimmed and jobs discarded. */
typedef struct repair_totals {
    uint64_t made, trimmed, forgotten;
} repair_totals_t;
repair_totals_t repair_totals (const core_t *core);
/* CHUNKS with BYTES need a repair that is not blocked, whether they have a job or not.
 */
void repair_status (const core_t *core, uint64_t chunks, uint64_t bytes,
                    core_status_t *out);

#endif
