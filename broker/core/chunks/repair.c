/* SPDX-License-Identifier: MPL-2.0 */
/* Manages the repair jobs and their queues, and starts orders for them in the order of
 * priority. */
#include "broker/core/chunks/repair.h"

#include <stdlib.h>

#include "broker/core/chunks/repair_private.h"

#define DISPATCH_MAX 256 /* jobs examined in one call */
#define BUSY_MAX     16  /* so many jobs that cannot start end a queue's turn */
#define BUSY_DELAY   (20 * MS)
#define LIST_DELAY   (200 * MS) /* between checks whether the inventories have ended */
#define FAILED_DELAY (200 * MS)

static void end_repair (core_t *core)
{
    for (int i = 0; i < QUEUES; i++)
        LIST_EACH (repair_job_t, job, &core->care->queues[i], node)
            free (job);
}

static void begin_repair (core_t *core)
{
    core->care->abandoned_at = core->log_index; /* an earlier leader's splits */
}

const core_part_t care_part = {
    .size = sizeof (repair_t), .begin = begin_repair, .end = end_repair};

/* --- jobs --- */

void repair_enqueue (core_t *core, repair_job_t *job, enum queue queue)
{
    repair_t *self = core->care;

    if (!list_empty (&job->node)) {
        list_remove (&job->node);
        repair_account (core, job, false);
    }
    if (job->candidate)
        job->candidate->job = NULL;
    job->candidate = NULL;
    job->queue = queue;
    job->round = self->rounds[queue];
    list_push (&self->queues[queue], &job->node);
    repair_account (core, job, true);
    if (queue < QUEUE_SERVED)
        core_ring (core, TIMER_CARE);
}

/* Sets the health of JOB's chunk and updates the counters. */
static void set_health (core_t *core, repair_job_t *job, chunk_health_t health)
{
    repair_t *self = core->care;
    /* The groups of chunks do not show these moves. */
    bool move = health.missing > 0 && (job->target > 0 || health_is_optional (&health));

    self->repairs += health.repair;
    self->repairs -= job->health.repair;
    self->idle_repairs += job->idle && health.repair;
    self->idle_repairs -= job->idle && job->health.repair;
    core->figures.moves += move;
    core->figures.moves -= job->move;
    job->health = health;
    job->move = move;
}

/* Records that a move will change the bytes stored on worker ID by BYTES. */
static void plan (core_t *core, uint32_t id, int64_t bytes)
{
    worker_t *worker = members_find (core, id);

    if (worker)
        worker->moving += bytes;
}

/* Clears the rebalancing target of JOB, which was either reached or abandoned. */
static void end_target (core_t *core, repair_job_t *job)
{
    if (job->target > 0)
        plan (core, job->target, -(int64_t)job->move_bytes);
    job->target = 0;
}

void repair_classify (core_t *core, repair_job_t *job, const core_chunk_t *found)
{
    chunk_health_t health;

    if (job->retire) {
        core_chunk_t uncoded = *found;

        uncoded.code = (chunk_code_t){0};
        health = health_classify (core, &uncoded, &job->chunk->claim);
    } else {
        health = health_classify (core, found, &job->chunk->claim);
    }
    repair_classify_stripe (core, job, found, &health);
    /* A rebalancing move is optional. It is abandoned when the chunk needs anything
     * else, or after a failure. */
    if (health.next != NEXT_NOTHING || health.live == 0 || job->failures > 0 ||
        health.coded != (job->move_part > 0) ||
        (health.coded ? health_has_shard (core, found, job->target, job->move_part)
                      : health_has_replica (core, found, FOR_ANY, job->target)) ||
        !members_find (core, job->target))
        end_target (core, job);
    if (job->target > 0) {
        health.next = health.coded ? NEXT_SPREAD : NEXT_REPLICATE;
        health.missing = 1;
    }
    if (health_urgency (&health) != health_urgency (&job->health))
        repair_complete (core, job);
    set_health (core, job, health);
}

void repair_free_job (core_t *core, repair_job_t *job)
{
    repair_t *self = core->care;
    chunk_t *chunk = job->chunk;

    list_remove (&job->node);
    repair_account (core, job, false);
    set_health (core, job, (chunk_health_t){0});
    repair_end_conversion (core, job, false);
    self->jobs--;
    self->bytes_queued -= job->length;
    chunk->job = NULL;
    if (job->candidate)
        job->candidate->job = NULL;
    end_target (core, job);
    if (job->source > 0) {
        plan (core, job->source, (int64_t)job->move_bytes);
        core->figures.rebalance_moves--;
        core->figures.rebalance_bytes -= job->move_bytes;
        core_ring (core, TIMER_BALANCE);
    }
    if (!list_empty (&chunk->pins))
        internal_event_add (
            core, (internal_event_t){.kind = INTERNAL_CHUNK, .key = chunk->key});
    free (job);
    chunks_release (core, chunk);
}

void repair_forget_job (core_t *core, repair_job_t *job)
{
    repair_free_job (core, job);
    core->care->tally.forgotten++;
}

static enum queue class_of (const chunk_health_t *health)
{
    const enum urgency urgency = health_urgency (health);

    return health->urgent           ? QUEUE_URGENT
           : urgency < URGENCY_MOVE ? (enum queue) (QUEUE_ONE + urgency)
                                    : QUEUE_MOVE;
}

repair_job_t *repair_get_job (core_t *core, chunk_t *chunk, uint64_t length)
{
    repair_job_t *job = chunk->job;

    if (job)
        return job;
    job = chunk->job = memory_zalloc (sizeof *job);
    job->chunk = chunk;
    job->length = length;
    core->care->jobs++;
    core->care->bytes_queued += length;
    return job;
}

void repair_schedule (core_t *core, chunk_t *chunk, const core_chunk_t *found)
{
    repair_job_t *job = repair_get_job (core, chunk, found->length);

    repair_classify (core, job, found);
    if (job->health.next == NEXT_TRIM && job->n_orders == 0)
        repair_queue_trim (core, job);
    else
        repair_enqueue (core, job, QUEUE_RECHECK);
}

void repair_move (core_t *core, chunk_t *chunk, const core_chunk_t *found,
                  uint16_t part, uint64_t bytes, uint32_t source, uint32_t target)
{
    repair_job_t *job = repair_get_job (core, chunk, found->length);

    job->source = source;
    job->target = target;
    job->move_part = part;
    job->move_bytes = bytes;
    plan (core, source, -(int64_t)bytes);
    plan (core, target, (int64_t)bytes);
    core->figures.rebalance_moves++;
    core->figures.rebalance_bytes += bytes;
    repair_schedule (core, chunk, found);
}

void repair_delay (core_t *core, repair_job_t *job, enum queue queue)
{
    job->retry_at = core->now + (queue == QUEUE_FAILED    ? FAILED_DELAY
                                 : queue == QUEUE_SURPLUS ? core->config.trim_delay_ns
                                 : queue == QUEUE_SURPLUS_NOW ? 0
                                                              : STUCK_DELAY);
    if (PLANTED (BUG_STUCK) && queue < QUEUE_SURPLUS_NOW)
        job->retry_at += 1000000 * SEC;
    if (queue >= QUEUE_STUCK && job->block == BLOCK_NONE)
        job->block = BLOCK_OTHER;
    repair_enqueue (core, job, queue);
    if (queue >= QUEUE_SURPLUS_NOW)
        core_ring (core, TIMER_TRIM);
    else
        core_alarm (core, TIMER_CARE, job->retry_at);
}

void repair_mark_stuck (core_t *core, repair_job_t *job)
{
    repair_delay (core, job, QUEUE_STUCK);
    if (!list_empty (&job->chunk->pins))
        internal_event_add (
            core, (internal_event_t){.kind = INTERNAL_STUCK, .key = job->chunk->key});
}

/* Moves the jobs whose delay has ended to QUEUE_RECHECK. Returns false if more are
 * due. */
static bool requeue_due (core_t *core)
{
    repair_t *self = core->care;
    size_t n = 0;

    for (int q = QUEUE_FAILED; q <= QUEUE_UNCERTAIN; q++)
        while (!list_empty (&self->queues[q])) {
            repair_job_t *job = LIST_OF (self->queues[q].next, repair_job_t, node);
            bool worker = job->round != self->rounds[q];
            if (!worker && job->retry_at > core->now) {
                core_alarm (core, TIMER_CARE, job->retry_at);
                break;
            }
            if (n++ >= DISPATCH_MAX)
                return false;
            repair_enqueue (core, job, QUEUE_RECHECK);
        }
    return true;
}

/* --- starting orders --- */

/* Handles a job for which placement found no target. */
static enum started handle_no_target (core_t *core, repair_job_t *job,
                                      const placement_t *placement)
{
    if (placement->starved)
        return BUSY;
    /* A replica that would only improve the balance or the spread is optional. */
    if ((job->target > 0 || job->health.apart > 0) && job->n_orders == 0) {
        core->figures.rebalance_refused |= job->target > 0;
        repair_free_job (core, job);
        return ENDED;
    }
    if (job->n_orders == 0) {
        job->block = placement->full      ? BLOCK_NO_SPACE
                     : job->health.repair ? BLOCK_NO_WORKER
                                          : BLOCK_MOVE;
        repair_mark_stuck (core, job);
    }
    return SETTLED;
}

static enum started start_one (core_t *core, repair_job_t *job,
                               const core_chunk_t *found)
{
    worker_t *holders[CORE_REPLICAS];
    uint32_t taken[CORE_REPLICAS + GRANT_TARGETS];
    uint32_t limit = repair_order_limit (core, job);
    placement_t placement = {
        .length = found->length,
        .credit = found->length < ORDER_CREDIT ? found->length : ORDER_CREDIT,
        .class = CLASS_REPAIR,
        .background = !job->health.reserve,
        .taken = taken,
        .only = job->target,
        .avoid = job->bad,
        .n_avoid = BAD_WORKERS,
        .apart = job->health.apart,
        .anywhere = job->failures >= BAD_WORKERS && job->health.apart == 0,
        .n = 1,
    };
    worker_t *source, *target;
    bool busy;

    placement.busy_to = limit;
    placement.n_taken = health_replicas (core, found, FOR_ANY, holders);
    for (size_t i = 0; i < placement.n_taken; i++)
        taken[i] = holders[i]->member.id;
    LIST_EACH (repair_order_t, order, &job->orders, in_job)
        if (placement.n_taken < CORE_REPLICAS + GRANT_TARGETS)
            taken[placement.n_taken++] = order->target;
    /* Check for a source first, because the search for a target is expensive. */
    if (!repair_pick_source (core, job, found, NULL, limit, &busy))
        return busy ? BUSY : SETTLED;
    placement_choose (core, &placement);
    if (placement.n_chosen == 0)
        return handle_no_target (core, job, &placement);
    target = placement.chosen[0];
    source = repair_pick_source (core, job, found, target, limit, &busy);
    if (!repair_clients_allow (core, job, source, target, placement.credit))
        return BUSY;
    if (!repair_use_bandwidth (core, found->length))
        return BUSY;
    repair_send_order (core, job, source, target, placement.credit);
    return STARTED;
}

/* Handles a job whose chunk has no readable replica. A lost chunk gets a new job when a
 * worker returns, and the clients of running uploads send it again. */
static void wait_for_replicas (core_t *core, repair_job_t *job)
{
    if (job->health.next != NEXT_WAIT) {
        repair_free_job (core, job);
        return;
    }
    repair_delay (core, job, QUEUE_UNCERTAIN);
    if (!list_empty (&job->chunk->pins))
        internal_event_add (
            core, (internal_event_t){.kind = INTERNAL_CHUNK, .key = job->chunk->key});
}

static enum started run_stripe_step (core_t *core, repair_job_t *job,
                                     const core_chunk_t *found)
{
    enum queue queue = job->n_orders > 0 ? QUEUE_RUNNING : class_of (&job->health);

    if (queue == job->queue)
        return repair_start_stripe (core, job, found);
    repair_enqueue (core, job, queue);
    return SETTLED;
}

/* Classifies JOB's chunk and takes the next step. The job leaves its queue unless the
 * result is BUSY. */
static enum started run_job (core_t *core, repair_job_t *job)
{
    const chunk_health_t *health = &job->health;
    core_chunk_t found;

    /* Most jobs of a large repair wait here, and a lookup may read from the disk. */
    if (job->queue != QUEUE_RECHECK && repair_sources_busy (core, job))
        return BUSY;
    if (chunks_lookup (core, &job->chunk->key, &found) != DFS_OK) {
        repair_delay (core, job, QUEUE_FAILED);
        return SETTLED;
    }
    repair_classify (core, job, &found);
    repair_note_sources (core, job, &found);
    if (health->deferred && job->n_orders == 0) {
        repair_delay (core, job, QUEUE_LATER);
        return SETTLED;
    }
    if (health->next >= NEXT_SPLIT)
        return run_stripe_step (core, job, &found);
    if (job->n_orders == 0 && health->next == NEXT_TRIM) {
        repair_queue_trim (core, job);
        return SETTLED;
    }
    if (job->n_orders == 0 && (health->missing == 0 ||
                               (health->apart > 0 && job->failures >= FAILURES_MAX))) {
        repair_free_job (core, job);
        return SETTLED;
    }
    if (job->n_orders >= health->missing || (health->live == 0 && job->n_orders > 0)) {
        repair_enqueue (core, job, QUEUE_RUNNING);
        return SETTLED;
    }
    if (health->live == 0) {
        wait_for_replicas (core, job);
        return SETTLED;
    }
    if (job->queue != class_of (health)) {
        repair_enqueue (core, job, class_of (health));
        return SETTLED;
    }
    while (job->n_orders < health->missing) {
        enum started started = start_one (core, job, &found);

        if (started == BUSY || started == ENDED)
            return started;
        if (started == SETTLED)
            break;
    }
    if (job->n_orders > 0)
        repair_enqueue (core, job, QUEUE_RUNNING);
    else if (job->queue < QUEUE_SERVED)
        repair_delay (core, job, QUEUE_STUCK);
    return STARTED;
}

/* Frees the newest jobs of a queue that exceeds max_repairs; a later round finds their
 * chunks again. Jobs with orders in flight or with pinned chunks are kept, and so are
 * those that stand for their group in the status, up to twice the limit. */
static void limit_queue (core_t *core, enum queue which)
{
    repair_t *self = core->care;
    list_t *queue = &self->queues[which], *node = queue->prev;

    for (size_t visited = 0; self->counts[which] > core->config.max_repairs &&
                             node != queue && visited < DISPATCH_MAX;
         visited++) {
        repair_job_t *job = LIST_OF (node, repair_job_t, node);

        node = node->prev;
        if (job->n_orders > 0 || !list_empty (&job->chunk->pins) ||
            (job->reported && self->counts[which] <= 2 * core->config.max_repairs))
            continue;
        repair_forget_job (core, job);
    }
}

/* Returns the time before which no job of queue Q may start. */
static uint64_t held_until (const core_t *core, int q)
{
    if (q > QUEUE_URGENT && core->care->counts[q] > 0 && members_unlisted (core))
        return core->now + LIST_DELAY;
    return q <= QUEUE_ONE ? 0 : core->care->hold_until;
}

void repair_dispatch (core_t *core)
{
    repair_t *self = core->care;
    size_t visited = 0;

    if (!core->leader || !core_rang (core, TIMER_CARE))
        return;
    if (!requeue_due (core))
        core_alarm (core, TIMER_CARE, core->now + 1);
    limit_queue (core, QUEUE_STUCK);
    limit_queue (core, QUEUE_LATER);
    limit_queue (core, QUEUE_UNCERTAIN);
    for (int q = QUEUE_RECHECK; q < QUEUE_SERVED; q++) {
        list_t *queue = &self->queues[q];
        size_t failures = 0;

        if (core->now < held_until (core, q)) {
            core_alarm (core, TIMER_CARE, held_until (core, q));
            break;
        }
        while (!list_empty (queue)) {
            repair_job_t *job = LIST_OF (queue->next, repair_job_t, node);

            if (visited++ >= DISPATCH_MAX) {
                core_alarm (core, TIMER_CARE, core->now + 1);
                return;
            }
            if (run_job (core, job) != BUSY)
                continue;
            job->block = BLOCK_NONE;
            /* Move the job to the back, because other jobs may have idle workers. */
            repair_enqueue (core, job, q);
            if (++failures >= BUSY_MAX || failures >= self->counts[q])
                break;
        }
    }
    /* The remaining jobs are busy, or have entered a queue after its turn. */
    for (int q = QUEUE_RECHECK; q < QUEUE_SERVED; q++)
        if (self->counts[q] > 0 && core->now >= held_until (core, q))
            core_alarm (core, TIMER_CARE, core->now + BUSY_DELAY);
    core->rang[TIMER_CARE] = false;
}
