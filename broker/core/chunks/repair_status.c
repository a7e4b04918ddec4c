/* SPDX-License-Identifier: MPL-2.0 */
/* Maintains the counters of the repair jobs, which status reports and which optional
 * work consults before it starts. This file also wakes blocked jobs when a worker
 * changes. It runs on the storage thread. */
#include "broker/core/chunks/repair_private.h"

#define ETA_AFTER (1 * SEC) /* the rate is unreliable until repair has run so long */

void repair_account (core_t *core, repair_job_t *job, bool enters)
{
    repair_t *self = core->care;
    uint64_t delta = enters ? 1 : UINT64_MAX;

    self->counts[job->queue] += (size_t)delta;
    if (job->queue >= QUEUE_STUCK) {
        self->bytes_idle += enters ? job->length : 0 - job->length;
        self->idle_repairs += job->health.repair ? (size_t)delta : 0;
        job->idle = enters;
    }
    if (job->queue != QUEUE_STUCK)
        return;
    if (enters)
        job->stuck_want =
            job->health.want < CORE_REPLICAS ? job->health.want : CORE_REPLICAS;
    core->figures.waiting_few[job->stuck_want] +=
        job->stuck == STUCK_NO_WORKER ? delta : 0;
    core->figures.waiting_moves += job->stuck == STUCK_MOVE ? delta : 0;
    core->figures.waiting_room += job->stuck == STUCK_NO_SPACE ? delta : 0;
    if (!enters)
        job->stuck = STUCK_OTHER;
}

void repair_count_draining (core_t *core, repair_job_t *job, const core_chunk_t *found)
{
    worker_t *holders[CORE_REPLICAS];
    uint32_t n;

    while (job->n_draining > 0) {
        worker_t *worker = members_find (core, job->draining[--job->n_draining]);

        if (worker)
            worker->leaving--;
    }
    if (!found || members_draining (core) == 0)
        return;
    n = health_copies (core, found, FOR_ANY, holders);
    for (uint32_t i = 0; i < n && job->n_draining < DRAINING_MAX; i++) {
        if (!holders[i]->member.draining)
            continue;
        holders[i]->leaving++;
        job->draining[job->n_draining++] = holders[i]->member.id;
    }
    for (uint32_t i = 0; i < found->n_shards && job->n_draining < DRAINING_MAX; i++) {
        worker_t *holder = health_shard (core, found, &found->shards[i], FOR_ANY);

        if (!holder || !holder->member.draining ||
            is_among (holder->member.id, job->draining, job->n_draining))
            continue;
        holder->leaving++;
        job->draining[job->n_draining++] = holder->member.id;
    }
}

/* Wakes only the queues that the change of WORKER can affect. The queues may be long,
 * and nearly full workers change their eligibility all the time. */
static void wake_jobs (core_t *core, worker_t *worker)
{
    repair_t *self = core->care;
    struct repair_view now = {
        .state = worker->state, .synced = worker->synced, .eligible = worker->eligible};
    const struct repair_view before = worker->repair_view;
    bool changed = now.state != before.state;
    bool usable = worker_live (worker) && (changed || (now.synced && !before.synced));
    bool became_eligible = now.eligible && !before.eligible;

    worker->repair_view = now;
    self->rounds[QUEUE_UNCERTAIN] += changed || usable;
    self->rounds[QUEUE_LATER] += changed || usable || worker->state == WORKER_DEAD;
    self->rounds[QUEUE_LOST] += usable;
    self->rounds[QUEUE_STUCK] +=
        usable || became_eligible || (changed && !worker_uncertain (worker));
    if (changed || usable || became_eligible || worker->state == WORKER_DEAD)
        core_ring (core, TIMER_CARE);
}

/* Ends all orders that have WORKER as their source or target. */
static void end_orders (core_t *core, uint32_t worker)
{
    const map_t *orders = core->copying;
    repair_order_t **ended =
        actions_alloc (core->out, map_count (orders) * sizeof *ended);
    repair_order_t *order;
    size_t cursor = 0, n = 0;

    while ((order = map_next (orders, &cursor)))
        if (order->source == worker || order->target == worker)
            ended[n++] = order;
    while (n > 0) {
        repair_enqueue (core, ended[--n]->job, QUEUE_RECHECK);
        repair_end_order (core, ended[n]);
    }
}

void repair_worker_changed (core_t *core, worker_t *worker)
{
    if (!worker_live (worker))
        end_orders (core, worker->member.id);
    wake_jobs (core, worker);
}

size_t repair_backlog (const core_t *core)
{
    return core->figures.under_replicated - core->care->idle_repairs;
}

size_t core_lost (const core_t *core, copykey_t *out, size_t max)
{
    repair_t *self = core->care;
    list_t *const lists[] = {&self->queues[QUEUE_LOST], &self->queues[QUEUE_RECHECK]};
    size_t n = 0;

    for (size_t i = 0; i < 2 && core->figures.lost > 0; i++)
        LIST_EACH (const repair_job_t, job, lists[i], node)
            if (job->lost && n < max)
                out[n++] = job->chunk->key;
    return n;
}

/* Returns the number of jobs that are neither blocked nor waiting for a trim. */
static size_t active (const repair_t *self)
{
    size_t n = self->jobs;

    for (int q = QUEUE_STUCK; q < QUEUES; q++)
        n -= self->counts[q];
    return n;
}

bool repair_idle (const core_t *core)
{
    return active (core->care) == 0;
}

repair_totals_t repair_totals (const core_t *core)
{
    return core->care->tally;
}

bool repair_in_flight (const chunk_t *chunk)
{
    return chunk->job && chunk->job->n_orders > 0;
}

bool repair_settled (const core_t *core)
{
    return repair_backlog (core) == 0 && core->now >= core->care->hold_until &&
           members_awaited (core) == 0 && members_living_synced (core);
}

enum repair_load repair_load (const core_t *core)
{
    size_t n = active (core->care), enough = core->config.max_repairs;

    return n >= 2 * enough   ? REPAIR_LOAD_OVERFULL
           : n >= enough     ? REPAIR_LOAD_FULL
           : 2 * n >= enough ? REPAIR_LOAD_HALF
                             : REPAIR_LOAD_LIGHT;
}

/* Estimates the seconds that the active jobs need, rounded up. The result is 0 only if
 * there are none. */
static uint64_t eta (const core_t *core, uint64_t rate)
{
    const repair_t *self = core->care;

    if (active (self) == 0)
        return 0;
    if (rate == 0 || core->now < self->rate_since + ETA_AFTER)
        return CORE_ETA_UNKNOWN;
    return (self->bytes_queued - self->bytes_idle) / rate + 1;
}

void repair_status (const core_t *core, core_status_t *out)
{
    const repair_t *self = core->care;

    out->repair_active = map_count (core->copying);
    out->repair_queued = active (self) - self->counts[QUEUE_RUNNING];
    out->repair_waiting = self->counts[QUEUE_STUCK] + self->counts[QUEUE_UNCERTAIN];
    out->repair_done = self->tally.made;
    /* The rate is 0 unless repair is running. The margin covers the pauses between
     * orders that a bandwidth limit causes. */
    out->repair_bytes_per_second =
        core->now < self->rate_at + 5 * SEC && active (self) > 0 ? self->rate : 0;
    out->repair_eta_seconds = eta (core, out->repair_bytes_per_second);
    out->trim_queued = repair_surplus (core);
    out->trimmed = self->tally.trimmed;
    out->repair_held = core->now < self->hold_until;
    out->repair_held_ns = out->repair_held ? self->hold_until - core->now : 0;
}
