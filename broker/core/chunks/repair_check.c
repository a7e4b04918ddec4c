/* SPDX-License-Identifier: MPL-2.0 */
/* Reads a stripe back, and then drops the replicas and shards that it makes surplus.
 *
 * This is the only code that drops anything in reliance on a stripe. It does so only if
 * one worker has just decoded the chunk, verified its SHA-256 and compared all k + m
 * shards with it, and if the very same shards are still in the location table, on live
 * workers, with at most m in one failure domain. The namespace checks the entry again
 * when it applies it. This file runs on the storage thread. */
#include "broker/core/chunks/gather_load.h"
#include "broker/core/chunks/repair_private.h"
#include "broker/core/proposals.h"

/* The shards that a check order reads, by index. */
struct stripe_check {
    core_shard_t shards[STRIPE_SHARDS_MAX];
    uint32_t n;
};

/* A row that takes effect wakes its job. Any other job is retried after its delay. */
static void on_proposed (core_t *core, int code)
{
    if (code != DFS_OK)
        core_log (core, LOG_WARN, "stripe_trim_failed", "code=%d", code);
}

static stripe_layout_t layout_to_keep (const core_t *core, const repair_job_t *job,
                                       const core_chunk_t *found,
                                       const stripe_view_t *view)
{
    return health_layout (
        core, found,
        &(layout_request_t){.view = view, .purpose = FOR_TRIM, .leaving = job->source});
}

/* Proposes to drop every replica and shard of FOUND on a live worker, except LAYOUT. */
static void drop_surplus (core_t *core, repair_job_t *job, const core_chunk_t *found,
                          const stripe_layout_t *layout)
{
    core_reclaim_t row = {.key = found->key, .trim = true, .keep_k = found->code.k};

    for (uint32_t i = 0; i < layout->n; i++)
        row.keep[row.n_keep++] = layout->shards[i]->worker;
    for (uint32_t i = 0; i < found->n_copies; i++) {
        const core_replica_t *copy = &found->copies[i];

        if (copy->damaged || !health_has_replica (core, found, FOR_TRIM, copy->worker))
            continue;
        row.worker = copy->worker;
        row.limit = copy->birth + 1;
        proposals_add (core, PROPOSE_DROP, &row, on_proposed);
    }
    for (uint32_t i = 0; i < found->n_shards; i++) {
        const core_shard_t *shard = &found->shards[i];

        if (layout_has (layout, shard) || !health_shard (core, found, shard, FOR_TRIM))
            continue;
        row.key.part = shard->part;
        row.worker = shard->worker;
        row.limit = shard->birth + 1;
        proposals_add (core, PROPOSE_DROP, &row, on_proposed);
        core->figures.rebalance_moved +=
            shard->worker == job->source && shard->part == job->move_part;
    }
    job->retry_check_at = core->now + STUCK_DELAY;
}

/* Returns the least busy holder, preferably one that has not failed. */
static worker_t *choose_checker (const core_t *core, const repair_job_t *job,
                                 const stripe_layout_t *layout)
{
    worker_t *best = NULL;
    uint64_t best_cost = UINT64_MAX;

    for (uint32_t i = 0; i < layout->n; i++) {
        worker_t *holder = layout->holders[i];
        uint64_t cost = gather_load (core, holder) + holder->copying_from;

        if (is_among (holder->member.id, job->bad, BAD_WORKERS))
            cost += UINT32_MAX;
        if (cost < best_cost) {
            best = holder;
            best_cost = cost;
        }
    }
    return best;
}

enum started repair_start_check (core_t *core, repair_job_t *job,
                                 const core_chunk_t *found, const stripe_view_t *view)
{
    const stripe_layout_t layout = layout_to_keep (core, job, found, view);
    recode_t recode = {.k = view->k, .check = true};
    repair_order_t *order;
    worker_t *checker;

    if (!layout.safe || !list_empty (&job->chunk->pins) || !repair_settled (core) ||
        core->now < job->retry_check_at) {
        repair_delay (core, job, QUEUE_LATER);
        return SETTLED;
    }
    if (PLANTED (BUG_DROP_UNCHECKED)) {
        job->audit = false;
        drop_surplus (core, job, found, &layout);
        repair_delay (core, job, QUEUE_LATER);
        return SETTLED;
    }
    checker = choose_checker (core, job, &layout);
    recode.memory = gather_bytes (view, layout.n);
    if (!repair_may_gather (core, checker) ||
        !gather_fits (core, checker, recode.memory, false) ||
        !repair_use_bandwidth (core, layout.n * view_shard_length (view, view->k)))
        return BUSY;
    if (health_replicas (core, found, FOR_TRIM, NULL) > 0)
        repair_begin_conversion (core, job, CONVERT_CODE);
    order = repair_add_order (core, job, checker, checker, 0, true);
    order->check = memory_zalloc (sizeof *order->check);
    order->check->n = layout.n;
    for (uint32_t i = 0; i < layout.n; i++) {
        order->check->shards[i] = *layout.shards[i];
        recode.sources[i] = layout.shards[i];
    }
    recode.transfer = repair_transfer (order);
    recode.worker = checker;
    recode_send (core, &recode);
    repair_enqueue (core, job, QUEUE_RUNNING);
    return STARTED;
}

/* Returns whether EVENT confirms each shard of CHECK. */
static bool all_confirmed (const struct stripe_check *check, const copykey_t *chunk,
                           const event_order_t *event)
{
    uint32_t confirmed = 0;

    for (size_t i = 0; i < event->n; i++) {
        const copykey_t *key = &event->verified[i].key;
        const copykey_t of = copykey_chunk (key);
        uint32_t index = key->part % 256U;

        if (event->verified[i].code != DFS_OK || copykey_cmp (&of, chunk) != 0 ||
            index >= check->n || key->part != check->shards[index].part)
            return false;
        confirmed |= 1U << index;
    }
    return event->code == DFS_OK && confirmed == (1U << check->n) - 1;
}

static bool is_unchanged (const struct stripe_check *check,
                          const stripe_layout_t *layout)
{
    if (!layout->safe || layout->n != check->n)
        return false;
    for (uint32_t i = 0; i < check->n; i++) {
        const core_shard_t *before = &check->shards[i], *now = layout->shards[i];

        if (now->worker != before->worker || now->part != before->part ||
            now->birth != before->birth || now->stripe.id != before->stripe.id)
            return false;
    }
    return true;
}

bool repair_check_passed (core_t *core, repair_order_t *order,
                          const event_order_t *event)
{
    repair_job_t *job = order->job;
    core_chunk_t found;

    if (!all_confirmed (order->check, &job->chunk->key, event))
        return false;
    job->audit = false;
    job->failures = job->suspects = 0;
    if (chunks_lookup (core, &job->chunk->key, &found) != DFS_OK)
        return true;
    repair_classify (core, job, &found);
    if (job->health.next != NEXT_CHECK || !list_empty (&job->chunk->pins))
        return true;
    const stripe_view_t view = health_stripe (core, &found, FOR_HAVE);
    const stripe_layout_t layout = layout_to_keep (core, job, &found, &view);

    if (is_unchanged (order->check, &layout))
        drop_surplus (core, job, &found, &layout);
    return true;
}
