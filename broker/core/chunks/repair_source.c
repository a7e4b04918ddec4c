/* SPDX-License-Identifier: MPL-2.0 */
/* Chooses the source of a repair order, and throttles repair to protect client traffic
 * and to obey the configured bandwidth. This file runs on the storage thread. */
#include "broker/core/chunks/repair_private.h"

#include <sys/param.h>

#define WINDOW_MIN    (16 * MIB) /* of the bytes in flight to one worker */
#define ORDER_LATENCY (400 * MS)

#define BURST_PERIOD SEC        /* next to readers, orders start once in each period, */
#define BURST_LENGTH (150 * MS) /* for this long */
#define BURST_WINDOW (8 * MIB)
#define BUCKET_COST  (UINT64_MAX / 2) /* a bucket is slow, and may charge for reads */

/* Returns the cost in bytes of one more order: the backlog of SOURCE plus its distance
 * from TARGET. */
static uint64_t cost (const repair_job_t *job, const worker_t *source,
                      const worker_t *target)
{
    return (source->member.bucket ? BUCKET_COST : 0) + worker_read_backlog (source) +
           source->copying_from * job->length +
           (target ? domains_distance (&source->path, &target->path) : 0);
}

worker_t *repair_pick_source (core_t *core, const repair_job_t *job,
                              const core_chunk_t *found, const worker_t *target,
                              uint32_t limit, bool *busy)
{
    worker_t *holders[CORE_REPLICAS], *best = NULL;
    uint32_t n = health_copies (core, found, FOR_READ, holders);
    uint64_t best_cost = 0;
    bool best_bad = true;

    *busy = false;
    for (uint32_t i = 0; i < n; i++) {
        bool bad = is_among (holders[i]->member.id, job->bad, BAD_WORKERS);
        uint64_t c;

        if (holders[i]->copying_from >= limit) {
            *busy = true;
            continue;
        }
        c = cost (job, holders[i], target);
        if (best && (bad > best_bad || (bad == best_bad && c >= best_cost)))
            continue;
        best = holders[i];
        best_bad = bad;
        best_cost = c;
    }
    return best;
}

void repair_note_sources (core_t *core, repair_job_t *job, const core_chunk_t *found)
{
    worker_t *holders[CORE_REPLICAS];
    const uint32_t n = health_copies (core, found, FOR_READ, holders);

    job->n_sources = job->health.next == NEXT_REPLICATE && n <= SOURCES ? n : 0;
    for (uint32_t i = 0; i < job->n_sources; i++)
        job->sources[i] = holders[i]->member.id;
}

bool repair_sources_busy (core_t *core, const repair_job_t *job)
{
    const uint32_t limit = repair_order_limit (core, job);

    for (uint32_t i = 0; i < job->n_sources; i++) {
        const worker_t *source = members_find (core, job->sources[i]);

        if (!source || source->copying_from < limit)
            return false;
    }
    return job->n_sources > 0;
}

/* A client that begins to read must wait for the orders in flight. The window therefore
 * grows only while it is in use, and while orders still finish quickly. The latency of
 * a bucket says nothing about the load of a disk. */
void repair_adjust_window (const core_t *core, const repair_order_t *order,
                           worker_t *target)
{
    const worker_t *source = members_find (core, order->source);
    const bool bucket = target->member.bucket || (source && source->member.bucket);

    if (!bucket && core->now - order->sent_at > ORDER_LATENCY)
        target->window_growth -= MIN (target->window_growth, order->credit);
    else if (2 * target->copying_bytes > WINDOW_MIN + target->window_growth)
        target->window_growth += order->credit;
}

static bool was_just_read (const core_t *core, worker_t *worker)
{
    if (worker_serving_reads (worker))
        worker->read_at = core->now;
    return worker->read_at && core->now < worker->read_at + BURST_PERIOD;
}

/* A window alone still gives repair a large share of a hard disk. Bursts leave most of
 * the time to readers, whatever the speed of the disks. All workers have their bursts
 * together, because one busy disk delays the read of a large file as much as several.
 */
static bool is_in_burst (core_t *core)
{
    repair_t *self = core->care;

    if (self->burst_at == 0 || core->now >= self->burst_at + BURST_PERIOD)
        self->burst_at = core->now;
    return core->now < self->burst_at + BURST_LENGTH;
}

bool repair_clients_allow (core_t *core, const repair_job_t *job, worker_t *source,
                           worker_t *target, uint64_t credit)
{
    const bool readers = was_just_read (core, source) || was_just_read (core, target);

    if (job->health.urgent)
        return true;
    if (readers || core->uploading > 0)
        target->window_growth = 0;
    const uint64_t window = readers ? BURST_WINDOW : WINDOW_MIN + target->window_growth;
    if (target->copying_bytes > 0 && target->copying_bytes + credit > window)
        return false;
    return !readers || is_in_burst (core);
}

bool repair_use_bandwidth (core_t *core, uint64_t bytes)
{
    repair_t *self = core->care;
    uint64_t limit = core->config.repair_bandwidth;
    uint64_t passed = core->now - self->tokens_at;

    if (limit == 0)
        return true;
    self->tokens += (passed < SEC ? passed : SEC) / 1000 * limit / (SEC / 1000);
    self->tokens_at = core->now;
    if (self->tokens > limit)
        self->tokens = limit;
    /* A chunk that exceeds one second of bandwidth is sent when the bucket is full. */
    if (self->tokens < bytes && self->tokens < limit)
        return false;
    self->tokens -= bytes < self->tokens ? bytes : self->tokens;
    return true;
}

uint32_t repair_order_limit (const core_t *core, const repair_job_t *job)
{
    uint32_t limit = core->config.repair_per_worker;

    return core->uploading > 0 && !(job && job->health.urgent) ? (limit + 3) / 4
                                                               : limit;
}

bool repair_clients_busy (const core_t *core)
{
    size_t n;
    worker_t *const *all = members_all (core, &n);

    if (core->uploading > 0)
        return true;
    for (size_t i = 0; i < n; i++)
        if (worker_serving_reads (all[i]))
            return true;
    return false;
}
