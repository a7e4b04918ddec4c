/* SPDX-License-Identifier: MPL-2.0 */
/* Figures of all jobs, for those who leave them time, and for people; jobs that wait
 * for workers. */
#include "broker/core/chunks/repair_private.h"

#define ETA_AFTER (1 * SEC) /* of repair, before that its rate says little */

void care_count (core_t *core, care_job_t *job, bool comes)
{
    care_t *self = core->care;
    uint64_t one = comes ? 1 : UINT64_MAX;

    self->counts[job->queue] += (size_t)one;
    if (job->queue >= QUEUE_STUCK) {
        self->bytes_idle += comes ? job->length : 0 - job->length;
        self->idle_repairs += job->verdict.repair ? (size_t)one : 0;
        job->idle = comes;
    }
    if (job->queue != QUEUE_STUCK)
        return;
    if (comes)
        job->stuck_want =
            job->verdict.want < CORE_COPIES ? job->verdict.want : CORE_COPIES;
    core->figures.waiting_few[job->stuck_want] += job->stuck == STUCK_FEW ? one : 0;
    core->figures.waiting_moves += job->stuck == STUCK_MOVE ? one : 0;
    core->figures.waiting_room += job->stuck == STUCK_ROOM ? one : 0;
    if (!comes)
        job->stuck = STUCK_OTHER;
}

void care_leaves (core_t *core, care_job_t *job, const core_chunk_t *found)
{
    worker_t *holders[CORE_COPIES];
    uint32_t n;

    while (job->n_leaves > 0) {
        worker_t *worker = members_find (core, job->leaves[--job->n_leaves]);

        if (worker)
            worker->leaving--;
    }
    if (!found || members_drained (core) == 0)
        return;
    n = judge_copies (core, found, FOR_ANY, holders);
    for (uint32_t i = 0; i < n && job->n_leaves < LEAVES; i++) {
        if (!holders[i]->member.draining)
            continue;
        holders[i]->leaving++;
        job->leaves[job->n_leaves++] = holders[i]->member.id;
    }
}

/* Only those are looked at again that WORKER may help, or whose lot it is: there may be
 * many, and workers of which one or the other is full change all the time. */
static void call_jobs (core_t *core, worker_t *worker)
{
    care_t *self = core->care;
    struct seen_by_care now = {.state = worker->state,
                               .synced = worker->synced,
                               .placeable = worker->placeable};
    const struct seen_by_care before = worker->care_saw;
    bool other = now.state != before.state;
    bool here = worker_live (worker) && (other || (now.synced && !before.synced));
    bool takes = now.placeable && !before.placeable;

    worker->care_saw = now;
    self->rounds[QUEUE_UNSURE] += other || here;
    self->rounds[QUEUE_LOST] += here;
    self->rounds[QUEUE_STUCK] += here || takes || (other && !worker_unsure (worker));
    if (other || here || takes)
        core_ring (core, TIMER_CARE);
}

/* WORKER neither takes copies any more nor sends them. */
static void end_orders (core_t *core, uint32_t worker)
{
    const map_t *orders = core->copying;
    copy_order_t **ended =
        actions_alloc (core->out, map_count (orders) * sizeof *ended);
    copy_order_t *order;
    size_t cursor = 0, n = 0;

    while ((order = map_next (orders, &cursor)))
        if (order->source == worker || order->target == worker)
            ended[n++] = order;
    while (n > 0) {
        care_enqueue (core, ended[--n]->job, QUEUE_RECHECK);
        care_end_order (core, ended[n]);
    }
}

void care_worker_changed (core_t *core, worker_t *worker)
{
    if (!worker_live (worker))
        end_orders (core, worker->member.id);
    call_jobs (core, worker);
}

size_t care_busy (const core_t *core)
{
    return core->figures.under_replicated - core->care->idle_repairs;
}

size_t core_lost (const core_t *core, copykey_t *out, size_t max)
{
    care_t *self = core->care;
    list_t *const lists[] = {&self->queues[QUEUE_LOST], &self->queues[QUEUE_RECHECK]};
    size_t n = 0;

    for (size_t i = 0; i < 2 && core->figures.lost > 0; i++)
        LIST_EACH (const care_job_t, job, lists[i], node)
            if (job->lost && n < max)
                out[n++] = job->chunk->key;
    return n;
}

/* Jobs that something can be done for, and that is no trifle. */
static size_t active (const care_t *self)
{
    size_t n = self->jobs;

    for (int q = QUEUE_STUCK; q < QUEUES; q++)
        n -= self->counts[q];
    return n;
}

bool care_quiet (const core_t *core)
{
    return active (core->care) == 0;
}

care_tally_t care_tally (const core_t *core)
{
    return core->care->tally;
}

bool care_copies (const chunk_t *chunk)
{
    return chunk->job && chunk->job->n_orders > 0;
}

bool care_calm (const core_t *core)
{
    return care_busy (core) == 0 && core->now >= core->care->hold_until &&
           members_all_synced (core);
}

enum care_load care_load (const core_t *core)
{
    size_t n = active (core->care), enough = core->config.max_repairs;

    return n >= 2 * enough   ? CARE_OVERFULL
           : n >= enough     ? CARE_FULL
           : 2 * n >= enough ? CARE_HALF
                             : CARE_LIGHT;
}

/* Seconds, rounded up, for what can be repaired now: 0 only when there is nothing. */
static uint64_t eta (const core_t *core, uint64_t rate)
{
    const care_t *self = core->care;

    if (active (self) == 0)
        return 0;
    if (rate == 0 || core->now < self->rate_since + ETA_AFTER)
        return CORE_ETA_UNKNOWN;
    return (self->bytes_queued - self->bytes_idle) / rate + 1;
}

void care_status (const core_t *core, core_status_t *out)
{
    const care_t *self = core->care;

    out->repair_active = map_count (core->copying);
    out->repair_queued = active (self) - self->counts[QUEUE_RUNNING];
    out->repair_waiting = self->counts[QUEUE_STUCK] + self->counts[QUEUE_UNSURE];
    out->repair_done = self->tally.made;
    /* Before and after it there is none; a bound on it leaves pauses between orders. */
    out->repair_bytes_per_second =
        core->now < self->rate_at + 5 * SEC && active (self) > 0 ? self->rate : 0;
    out->repair_eta_seconds = eta (core, out->repair_bytes_per_second);
    out->trim_queued = care_excess (core);
    out->trimmed = self->tally.trimmed;
    out->repair_held = core->now < self->hold_until;
    out->repair_held_ns = out->repair_held ? self->hold_until - core->now : 0;
}
