/* SPDX-License-Identifier: MPL-2.0 */
/* Tracks Replicate and Recode orders from dispatch to completion, failure or timeout.
 * An order holds credit on its target until it ends, and succeeds only when the target
 * reports the new replica or shard. This file runs on the storage thread. */
#include <stdlib.h>

#include "broker/core/chunks/repair_private.h"
#include "broker/core/chunks/verify.h"
#include "broker/core/cluster/credit.h"

#define RATE_PAUSE    (10 * SEC)
#define ORDER_WAIT    (10 * SEC) /* the timeout, plus one second per 4 MiB */
#define ORDER_RATE    (4 * MIB)
#define RECODE_FACTOR 2 /* a Recode both receives and sends */

/* --- orders --- */

static void free_order (void *entry)
{
    repair_order_t *order = entry;

    free (order->check);
    free (order);
}

const core_part_t copying_part = {.drop = free_order};

void repair_end_order (core_t *core, repair_order_t *order)
{
    worker_t *source = members_find (core, order->source);
    worker_t *target = members_find (core, order->target);

    list_remove (&order->in_job);
    order->job->n_orders--;
    if (order->part > 0 && !order->stored)
        core->care->abandoned_at = core->log_index; /* the shard may still arrive */
    if (source)
        source->copying_from--;
    if (target) {
        if (order->stored) {
            repair_adjust_window (core, order, target);
            inflow_end (core, &order->inflow, target, order->bytes);
        }
        target->copying_to--;
        target->copying_bytes -= order->credit;
        target->copied += order->credit;
        credit_release (target, order->credit);
    }
    map_remove (core->copying, order->id);
    free_order (order);
    core_ring (core, TIMER_CARE);
    core_ring (core, TIMER_PLACE);
}

/* Makes JOB prefer other workers to WORKER for its next attempts. */
static void blame (repair_job_t *job, uint32_t worker)
{
    if (!is_among (worker, job->bad, BAD_WORKERS))
        job->bad[job->next_bad++ % BAD_WORKERS] = worker;
}

/* Fails ORDER, with the other outputs of its Recode, and schedules a retry. SOURCE and
 * TARGET say which workers may be at fault. */
static void fail_order (core_t *core, repair_order_t *order, bool source, bool target)
{
    repair_job_t *job = order->job;
    uint64_t group = order->group;

    if (source)
        blame (job, order->source);
    if (target)
        blame (job, order->target);
    job->failures++;
    core->figures.repair_failed++;
    LIST_EACH (repair_order_t, other, &job->orders, in_job)
        if (other->group == group)
            repair_end_order (core, other);
    if (job->failures < FAILURES_MAX) {
        repair_delay (core, job, QUEUE_FAILED);
        return;
    }
    repair_complete (core, job); /* the other chunks of its group may fare better */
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

repair_order_t *repair_add_order (core_t *core, repair_job_t *job, worker_t *source,
                                  worker_t *target, uint64_t credit, bool recode)
{
    repair_order_t *order = memory_zalloc (sizeof *order);

    order->id = order->group = core_id (core);
    order->timeout =
        (ORDER_WAIT + job->length * SEC / ORDER_RATE) * (recode ? RECODE_FACTOR : 1);
    order->sent_at = core->now;
    order->bytes = job->length;
    order->job = job;
    order->source = source->member.id;
    order->target = target->member.id;
    order->credit = credit;
    list_push (&job->orders, &order->in_job);
    job->n_orders++;
    job->block = BLOCK_NONE;
    source->copying_from++;
    target->copying_to++;
    target->copying_bytes += credit;
    credit_acquire (target, credit);
    order->inflow = inflow_begin (core, target);
    map_put (core->copying, order->id, order);
    core_timer (core, core->now + order->timeout, TIMER_ORDER, order->id);
    return order;
}

chunk_transfer_t repair_transfer (const repair_order_t *order)
{
    return (chunk_transfer_t){order->group, order->job->chunk->key, order->job->length,
                              order->timeout};
}

void repair_send_order (core_t *core, repair_job_t *job, worker_t *source,
                        worker_t *target, uint64_t credit)
{
    const chunk_transfer_t transfer =
        repair_transfer (repair_add_order (core, job, source, target, credit, false));

    recode_copy (core, &transfer, 0, source->member.id, target);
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
        if (!stored || order->check || order->part != internal->key.part ||
            order->target != internal->worker->member.id)
            continue;
        count_progress (core, order->bytes);
        job->failures = 0;
        order->stored = true;
        repair_end_order (core, order);
    }
    repair_enqueue (core, job, QUEUE_RECHECK);
}

void repair_refused (core_t *core, chunk_t *chunk, uint16_t part, uint32_t worker)
{
    repair_job_t *job = chunk->job;

    if (!job)
        return;
    LIST_EACH (repair_order_t, order, &job->orders, in_job)
        if (!order->check && order->target == worker && order->part == part) {
            fail_order (core, order, false, true);
            return;
        }
}

/* Remembers the shards that a Recode reports as failed. If a check finds wrong bytes,
 * the stripe cannot be trusted, and the chunk goes back to replicas. */
static void note_failed_shards (core_t *core, repair_order_t *order,
                                const event_order_t *event)
{
    repair_job_t *job = order->job;
    bool wrong = event->code == DFS_EDAMAGED;
    char text[COPYKEY_TEXT];

    for (size_t i = 0; i < event->n; i++) {
        uint32_t index = event->verified[i].key.part % 256U;

        if (event->verified[i].code != DFS_EDAMAGED || index >= STRIPE_SHARDS_MAX)
            continue;
        job->suspects |= 1U << index;
        wrong = true;
    }
    if (!order->check || !wrong)
        return;
    job->retire = job->unsound = true;
    core_log (core, LOG_WARN, "stripe_check_failed", "chunk=%s worker=%u",
              copykey_text (&job->chunk->key, text), event->worker);
}

/* Questions the location of PART if the sender of EVENT says that it is missing. */
static void note_missing (core_t *core, const repair_order_t *order,
                          const event_order_t *event, uint16_t part)
{
    copykey_t key = order->job->chunk->key;

    key.part = part;
    if (event->code == DFS_ENOENT)
        verify_doubt (core, event->worker, &key);
}

/* Handles the failure of a holder to send its shard to the Recode ORDER. */
static void holder_failed (core_t *core, repair_order_t *order,
                           const event_order_t *event)
{
    core_chunk_t found;

    if (chunks_lookup (core, &order->job->chunk->key, &found) != DFS_OK)
        return;
    for (uint32_t i = 0; i < found.n_shards; i++)
        if (found.shards[i].worker == event->worker &&
            health_shard (core, &found, &found.shards[i], FOR_ANY)) {
            order->job->suspects |= 1U << shard_index (&found.shards[i]);
            note_missing (core, order, event, found.shards[i].part);
            if (!order->spare_sources)
                fail_order (core, order, false, false);
            return;
        }
}

bool repair_result (core_t *core, const event_order_t *event)
{
    repair_order_t *order = map_get (core->copying, event->order);

    if (!order)
        return false;
    if (order->source != event->worker) {
        if (event->code != DFS_OK)
            holder_failed (core, order, event);
        return true;
    }
    if (order->check && repair_check_passed (core, order, event)) {
        repair_enqueue (core, order->job, QUEUE_RECHECK);
        repair_end_order (core, order);
        return true;
    }
    note_failed_shards (core, order, event);
    /* The source has only sent the chunk. The target's report ends the order. */
    if (event->code == DFS_OK && !order->check)
        return true;
    core_log (core, LOG_WARN, "replicate_failed", "worker=%u target=%u code=%d",
              event->worker, order->target, event->code);
    note_missing (core, order, event, order->part);
    /* A missing or damaged replica is the source's fault. Any other failure may be the
     * fault of either worker. */
    fail_order (core, order, true,
                event->code != DFS_ENOENT && event->code != DFS_EDAMAGED);
    return true;
}

void repair_order_timer (core_t *core, uint64_t id)
{
    repair_order_t *order = map_get (core->copying, id);

    if (!order)
        return;
    if (inflow_advances (core, &order->inflow, members_find (core, order->target)))
        core_timer (core, core->now + order->timeout, TIMER_ORDER, id);
    else
        fail_order (core, order, true, true);
}
