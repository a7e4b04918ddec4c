/* SPDX-License-Identifier: MPL-2.0 */
/* Tracks Replicate orders from dispatch to completion, failure or timeout. An order
 * holds credit on its target until it ends, and succeeds only when the target reports
 * the new replica. This file runs on the storage thread. */
#include <stdlib.h>

#include "broker/core/chunks/repair_private.h"
#include "broker/core/cluster/credit.h"

#define RATE_PAUSE (10 * SEC)
#define ORDER_WAIT (10 * SEC) /* the timeout, plus one second per 4 MiB */
#define ORDER_RATE (4 * MIB)

/* --- orders --- */

void repair_end_order (core_t *core, repair_order_t *order)
{
    worker_t *source = members_find (core, order->source);
    worker_t *target = members_find (core, order->target);

    list_remove (&order->in_job);
    order->job->n_orders--;
    if (source)
        source->copying_from--;
    if (target) {
        target->copying_to--;
        target->copying_bytes -= order->credit;
        credit_release (target, order->credit);
    }
    map_remove (core->copying, order->id);
    free (order);
    core_ring (core, TIMER_CARE);
    core_ring (core, TIMER_PLACE);
}

/* Makes JOB prefer other workers to WORKER for its next attempts. */
static void blame (repair_job_t *job, uint32_t worker)
{
    if (!is_among (worker, job->bad, BAD_WORKERS))
        job->bad[job->next_bad++ % BAD_WORKERS] = worker;
}

/* Fails ORDER and schedules a retry. SOURCE and TARGET say which workers may be at
 * fault. */
static void fail_order (core_t *core, repair_order_t *order, bool source, bool target)
{
    repair_job_t *job = order->job;

    if (source)
        blame (job, order->source);
    if (target)
        blame (job, order->target);
    job->failures++;
    core->figures.repair_failed++;
    repair_end_order (core, order);
    if (job->failures < FAILURES_MAX)
        repair_delay (core, job, QUEUE_FAILED);
    else
        repair_mark_stuck (core, job);
}

static void count_progress (core_t *core, uint64_t bytes)
{
    repair_t *self = core->care;
    uint64_t passed = core->now - self->rate_at;

    self->tally.made++;
    self->rate_bytes += bytes;
    if (passed < SEC / 4)
        return;
    if (passed > RATE_PAUSE) {
        self->rate = 0; /* the duration of the first order after a pause is unknown */
        self->rate_since = core->now;
    } else {
        uint64_t rate = self->rate_bytes * (SEC / MS) / (passed / MS);
        self->rate = self->rate > 0 ? (self->rate + rate) / 2 : rate;
    }
    self->rate_bytes = 0;
    self->rate_at = core->now;
}

void repair_send_order (core_t *core, repair_job_t *job, worker_t *source,
                        worker_t *target, uint64_t credit)
{
    repair_order_t *order = memory_zalloc (sizeof *order);
    action_t *action = actions_add (core->out, ACTION_REPLICATE);
    action_replicate_t *replicate = &action->u.replicate;
    uint64_t wait = ORDER_WAIT + job->length * SEC / ORDER_RATE;
    const core_address_t address = {target->member, target->state};

    order->id = core_id (core);
    order->job = job;
    order->source = source->member.id;
    order->target = target->member.id;
    order->credit = credit;
    list_push (&job->orders, &order->in_job);
    job->n_orders++;
    source->copying_from++;
    target->copying_to++;
    target->copying_bytes += credit;
    credit_acquire (target, credit);
    map_put (core->copying, order->id, order);
    core_timer (core, core->now + wait, TIMER_ORDER, order->id);

    replicate->order = order->id;
    replicate->worker = order->source;
    replicate->grant.key = job->chunk->key;
    replicate->grant.length = job->length;
    replicate->grant.birth = core->log_index;
    replicate->grant.expiry_ns = core->log_time + 2 * wait;
    replicate->grant.incarnation = core->incarnation;
    replicate->grant.term = core->term;
    replicate->grant.order = order->id;
    replicate->grant.n_targets = 1;
    replicate->grant.targets[0] = order->target;
    replicate->target = actions_dup (core->out, &address, sizeof address);
}

/* --- results of orders --- */

void repair_chunk_changed (core_t *core, chunk_t *chunk,
                           const internal_event_t *internal)
{
    repair_job_t *job = chunk->job;
    bool stored =
        internal->kind == INTERNAL_CHANGE &&
        (internal->change == CHANGE_STORED || internal->change == CHANGE_RENEWED);

    LIST_EACH (repair_order_t, order, &job->orders, in_job) {
        if (!stored || order->target != internal->worker->member.id)
            continue;
        count_progress (core, job->length);
        job->failures = 0;
        repair_end_order (core, order);
    }
    repair_enqueue (core, job, QUEUE_RECHECK);
}

void repair_refused (core_t *core, chunk_t *chunk, uint32_t worker)
{
    repair_job_t *job = chunk->job;

    if (!job)
        return;
    LIST_EACH (repair_order_t, order, &job->orders, in_job)
        if (order->target == worker)
            fail_order (core, order, false, true);
}

bool repair_result (core_t *core, const event_order_t *event)
{
    repair_order_t *order = map_get (core->copying, event->order);

    if (!order || order->source != event->worker)
        return order != NULL;
    /* The source has only sent the chunk. The target's report ends the order. */
    if (event->code == DFS_OK)
        return true;
    core_log (core, LOG_WARN, "replicate_failed", "node=%u target=%u code=%d",
              event->worker, order->target, event->code);
    /* A missing or damaged replica is the source's fault. Any other failure may be the
     * fault of either worker. */
    fail_order (core, order, true,
                event->code != DFS_ENOENT && event->code != DFS_EDAMAGED);
    return true;
}

void repair_order_timer (core_t *core, uint64_t id)
{
    repair_order_t *order = map_get (core->copying, id);

    if (order)
        fail_order (core, order, true, true);
}
