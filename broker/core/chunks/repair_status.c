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
}

void repair_complete (core_t *core, repair_job_t *job)
{
    if (job->account > 0)
        core->care->completed[job->account - 1]++;
    job->account = 0;
}

static repair_job_t *find_job (const core_t *core, const copykey_t *key)
{
    const chunk_t *chunk = chunks_find (core, key);

    return chunk ? chunk->job : NULL;
}

bool repair_assign (core_t *core, const copykey_t *key, enum urgency urgency,
                    size_t account)
{
    repair_job_t *job = find_job (core, key);

    if (!job || health_urgency (&job->health) != urgency)
        return false;
    job->account = (uint32_t)account + 1;
    if (job->failures >= FAILURES_MAX)
        repair_complete (core, job);
    return true;
}

uint64_t repair_completed (const core_t *core, size_t account)
{
    return core->care->completed[account];
}

enum repair_block repair_blocked (core_t *core, const copykey_t *key)
{
    repair_job_t *job = find_job (core, key);

    if (!job)
        return BLOCK_NONE;
    job->reported = true;
    return job->block;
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

void repair_worker_changed (core_t *core, worker_t *worker, int before)
{
    core->care->worker_changes = true;
    core->care->deaths |= worker->state == WORKER_DEAD && before != WORKER_DEAD;
    if (!worker_live (worker) ||
        (worker->condition == CONDITION_READ_ONLY && worker->repair_view.eligible))
        end_orders (core, worker->member.id);
    wake_jobs (core, worker);
}

size_t repair_backlog (const core_t *core)
{
    return core->care->repairs - core->care->idle_repairs;
}

size_t repair_jobs (const core_t *core)
{
    return core->care->jobs;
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

bool repair_imminent (const chunk_t *chunk)
{
    const repair_job_t *job = chunk->job;

    return job && job->failures == 0 && job->block == BLOCK_NONE &&
           (job->queue <= QUEUE_URGENT || job->queue == QUEUE_RUNNING);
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

/* Estimates the seconds that the active jobs and CHUNKS with BYTES need, rounded up.
 * The result is 0 only if there are none. */
static uint64_t eta (const core_t *core, uint64_t chunks, uint64_t bytes, uint64_t rate)
{
    const repair_t *self = core->care;
    const uint64_t in_jobs = self->bytes_queued - self->bytes_idle;

    if (active (self) + chunks == 0)
        return 0;
    if (rate == 0 || core->now < self->rate_since + ETA_AFTER)
        return CORE_ETA_UNKNOWN;
    return (bytes > in_jobs ? bytes : in_jobs) / rate + 1;
}

void repair_status (const core_t *core, uint64_t chunks, uint64_t bytes,
                    core_status_t *out)
{
    const repair_t *self = core->care;

    out->repair_active = map_count (core->copying);
    out->repair_queued =
        (chunks > active (self) ? chunks : active (self)) - self->counts[QUEUE_RUNNING];
    out->repair_done = self->tally.made;
    /* The rate is 0 unless repair is running. The margin covers the pauses between
     * orders that a bandwidth limit causes. */
    out->repair_bytes_per_second =
        core->now < self->rate_at + 5 * SEC && active (self) > 0 ? self->rate : 0;
    out->repair_eta_seconds = eta (core, chunks, bytes, out->repair_bytes_per_second);
    out->trim_queued = repair_surplus (core);
    out->trimmed = self->tally.trimmed;
    out->repair_held = core->now < self->hold_until;
    out->repair_held_ns = out->repair_held ? self->hold_until - core->now : 0;
}
