/* SPDX-License-Identifier: MPL-2.0 */
/* Starts the steps of a repair job that create shards or read them: splitting a
 * replica, rebuilding or moving shards, decoding a replica, and filling a bucket. A
 * step starts only when the job has no order in flight, and none deletes anything. This
 * file runs on the storage thread. */
#include <string.h>

#include "broker/core/chunks/gather_load.h"
#include "broker/core/chunks/repair_private.h"
#include "broker/core/proposals.h"

#define GATHER_SHARE 4 /* a gather counts as so many orders of its worker */

/* --- the state of a conversion --- */

void repair_end_conversion (core_t *core, repair_job_t *job, bool done)
{
    core_status_t *figures = &core->figures;
    bool coding = job->converting == CONVERT_CODE;

    if (job->converting == CONVERT_NONE)
        return;
    job->converting = CONVERT_NONE;
    job->unsent = false;
    --*(coding ? &figures->coding_running : &figures->bucket_running);
    figures->coding_running_bytes -= coding ? job->length : 0;
    if (done) {
        ++*(coding ? &figures->coding_done : &figures->bucket_done);
        *(coding ? &figures->coding_bytes : &figures->bucket_bytes) += job->length;
    } else if (coding) {
        core->care->abandoned_at = core->log_index;
    }
    core_ring (core, TIMER_CONVERT);
}

void repair_begin_conversion (core_t *core, repair_job_t *job, enum conversion kind)
{
    if (job->converting != CONVERT_NONE)
        return;
    job->converting = kind;
    core->figures.coding_running += kind == CONVERT_CODE;
    core->figures.coding_running_bytes += kind == CONVERT_CODE ? job->length : 0;
    core->figures.bucket_running += kind == CONVERT_BUCKET;
}

void repair_classify_stripe (core_t *core, repair_job_t *job, const core_chunk_t *found,
                             chunk_health_t *health)
{
    bool coding = job->converting == CONVERT_CODE, idle = health->next == NEXT_NOTHING;

    if (job->unsent && idle && !health->archived &&
        (coding ? !health->coded && found->code.k > 0 : found->code.bucket)) {
        health->next = coding ? NEXT_SPLIT : NEXT_ARCHIVE;
        return;
    }
    job->unsent = false;
    if (coding ? health->coded && health_replicas (core, found, FOR_TRIM, NULL) == 0
               : health->archived && idle)
        repair_end_conversion (core, job, true);
    else if (job->n_orders == 0 &&
             (coding ? health->next != NEXT_CHECK : !health->archived))
        repair_end_conversion (core, job, false);
    if (job->audit && health->coded && idle)
        health->next = NEXT_CHECK;
}

void repair_convert (core_t *core, chunk_t *chunk, const core_chunk_t *found,
                     enum conversion kind)
{
    repair_job_t *job = repair_get_job (core, chunk, found->length);

    job->unsent = true;
    repair_begin_conversion (core, job, kind);
    repair_schedule (core, chunk, found);
}

void repair_decode (core_t *core, chunk_t *chunk, const core_chunk_t *found)
{
    repair_get_job (core, chunk, found->length)->retire = true;
    repair_schedule (core, chunk, found);
}

void repair_audit (core_t *core, chunk_t *chunk, const core_chunk_t *found)
{
    repair_get_job (core, chunk, found->length)->audit = true;
    repair_schedule (core, chunk, found);
}

/* --- sending --- */

bool repair_may_gather (const core_t *core, const worker_t *worker)
{
    return worker->copying_from * GATHER_SHARE < repair_order_limit (core, NULL);
}

static uint64_t credit_of (uint64_t bytes)
{
    return bytes < ORDER_CREDIT ? bytes : ORDER_CREDIT;
}

static bool may_send (core_t *core, const repair_job_t *job, worker_t *source,
                      worker_t *target, uint64_t bytes)
{
    return credit_fits (core, target, CLASS_REPAIR, credit_of (bytes)) &&
           target->copying_to < repair_order_limit (core, job) &&
           repair_clients_allow (core, job, source, target, credit_of (bytes));
}

/* Sends RECODE to WORKER if the limits allow it. It reads GATHERED bytes, and each
 * output has up to BYTES. */
static enum started send_recode (core_t *core, repair_job_t *job, recode_t *recode,
                                 worker_t *worker, uint64_t gathered, uint64_t bytes)
{
    uint32_t sources = 0;

    if (!repair_may_gather (core, worker) ||
        !gather_fits (core, worker, recode->memory, false))
        return BUSY;
    for (size_t i = 0; i < recode->n_outputs; i++)
        if (!may_send (core, job, worker, recode->outputs[i].target, bytes))
            return BUSY;
    if (!repair_use_bandwidth (core, gathered + recode->n_outputs * bytes))
        return BUSY;
    for (size_t i = 0; i < STRIPE_SHARDS_MAX; i++)
        sources += recode->sources[i] != NULL;
    for (size_t i = 0; i < recode->n_outputs; i++) {
        repair_order_t *order = repair_add_order (
            core, job, worker, recode->outputs[i].target, credit_of (bytes), true);

        if (i == 0)
            recode->transfer = repair_transfer (order);
        order->group = recode->transfer.order;
        order->part = recode->outputs[i].part;
        order->bytes = bytes;
        order->spare_sources = sources > recode->k;
    }
    recode_send (core, recode);
    repair_enqueue (core, job, QUEUE_RUNNING);
    return STARTED;
}

/* Makes the target of the first output gather VIEW, which saves one transfer. Attempts
 * alternate between k shards and all of them: the former can leave out a shard with
 * wrong bytes, and the latter a holder that hangs. */
static enum started send_gather (core_t *core, repair_job_t *job,
                                 const core_chunk_t *found, const stripe_view_t *view,
                                 recode_t *recode, uint64_t bytes)
{
    worker_t *worker = recode->outputs[0].target;
    uint32_t sources = job->failures % 2 ? STRIPE_SHARDS_MAX : view->k;

    recode->memory = gather_bytes (view, sources);
    recode->worker = worker;
    recode_choose_sources (core, found, view, job->suspects, sources, recode);
    return send_recode (core, job, recode, worker, view->stripe.length, bytes);
}

/* Copies shard INDEX from SOURCE to TARGET. */
static enum started send_shard (core_t *core, repair_job_t *job,
                                const stripe_view_t *view, uint32_t index,
                                worker_t *source, worker_t *target)
{
    uint64_t bytes = view_shard_length (view, index);

    if (source->copying_from >= repair_order_limit (core, job) ||
        !may_send (core, job, source, target, bytes) ||
        !repair_use_bandwidth (core, bytes))
        return BUSY;
    repair_order_t *order =
        repair_add_order (core, job, source, target, credit_of (bytes), false);
    const chunk_transfer_t transfer = repair_transfer (order);

    order->part = stripe_part (view->k, index);
    order->bytes = bytes;
    recode_copy (core, &transfer, order->part, order->source, target);
    repair_enqueue (core, job, QUEUE_RUNNING);
    return STARTED;
}

static enum started abandon (core_t *core, repair_job_t *job)
{
    repair_free_job (core, job);
    return ENDED;
}

static enum started block (core_t *core, repair_job_t *job, bool full)
{
    job->block = full ? BLOCK_NO_SPACE : job->health.repair ? BLOCK_OTHER : BLOCK_MOVE;
    repair_mark_stuck (core, job);
    return SETTLED;
}

/* --- splitting --- */

static void on_barrier (core_t *core, int code)
{
    if (code == DFS_OK)
        core_ring (core, TIMER_CARE);
}

/* Returns the least busy worker whose replica a Recode can read, or NULL. *STORED
 * receives the stored length of that replica. */
static worker_t *choose_encoder (const core_t *core, const core_chunk_t *found,
                                 uint64_t *stored)
{
    worker_t *best = NULL;

    for (uint32_t i = 0; i < found->n_copies; i++) {
        worker_t *holder = members_find (core, found->copies[i].worker);
        uint64_t length = health_codable (core, found, &found->copies[i]);

        if (length > 0 && (!best || holder->copying_from < best->copying_from)) {
            best = holder;
            *stored = length;
        }
    }
    return best;
}

static enum started start_split (core_t *core, repair_job_t *job,
                                 const core_chunk_t *found)
{
    const chunk_code_t *code = &found->code;
    recode_t recode = {.k = code->k, .compress = code->compress};
    shard_placement_t placement = {.found = found};
    uint64_t stored = 0;
    worker_t *source = choose_encoder (core, found, &stored);

    if (!source || !repair_settled (core) || !health_code_fits (core, code))
        return abandon (core, job);
    /* A worker replaces a shard by a younger one of another stripe. The new stripe must
     * therefore be younger than any shard of an abandoned attempt that is in flight. */
    if (core->log_index <= core->care->abandoned_at) {
        if (proposals_pending (core, on_barrier) == 0)
            proposals_add (core, PROPOSE_FORGET, NULL, on_barrier);
        return BUSY;
    }
    placement.length = stripe_shard_length (&(stripe_t){code->k, stored}, code->k);
    if (!placement_choose_stripe (core, &placement))
        return abandon (core, job);
    for (uint32_t i = 0; i < code->k + code->m; i++)
        recode.outputs[recode.n_outputs++] =
            (struct recode_output){stripe_part (code->k, i), placement.holders[i]};
    recode.worker = source;
    recode.memory = stored + code->m * placement.length;
    if (send_recode (core, job, &recode, source, 0, placement.length) == BUSY)
        return BUSY;
    job->unsent = false; /* each attempt needs a new decision to convert */
    return STARTED;
}

/* --- rebuilding and moving --- */

static shard_placement_t placement_next_to (const repair_job_t *job,
                                            const core_chunk_t *found,
                                            const stripe_view_t *view,
                                            const stripe_layout_t *layout)
{
    shard_placement_t placement = {.found = found,
                                   .length = view_shard_length (view, view->k),
                                   .most = found->code.m,
                                   .reserve = job->health.reserve,
                                   .avoid = job->bad,
                                   .n_avoid = BAD_WORKERS};

    memcpy (placement.holders, layout->holders, sizeof placement.holders);
    return placement;
}

/* Returns whether k of the LIVE shards remain after the loss of any one domain. */
static bool survives_a_loss (const stripe_view_t *view, const stripe_layout_t *live)
{
    return live->n - (uint32_t)__builtin_popcount (live->missing) >=
           view->k + live->load;
}

/* Returns the indexes of the shards on workers that died within the shard delay. */
static uint32_t awaited (const core_t *core, const core_chunk_t *found,
                         const stripe_view_t *view)
{
    uint32_t indexes = 0;

    for (uint32_t i = 0; i < found->n_shards; i++) {
        const core_shard_t *shard = &found->shards[i];
        const worker_t *worker = health_shard (core, found, shard, FOR_ANY);

        if (worker && health_in_stripe (view, shard) && worker->state == WORKER_DEAD &&
            !worker->member.draining &&
            core->now < worker->since + core->config.shard_delay_ns)
            indexes |= 1U << shard_index (shard);
    }
    return indexes;
}

/* Rebuilds the lost shards. If there are none that can be placed, it copies one shard
 * from a worker that is being emptied. */
static enum started start_rebuild (core_t *core, repair_job_t *job,
                                   const core_chunk_t *found, const stripe_view_t *view)
{
    const stripe_layout_t stay = health_layout (
        core, found, &(layout_request_t){.view = view, .purpose = FOR_KEEP});
    const stripe_layout_t live = health_layout (
        core, found, &(layout_request_t){.view = view, .purpose = FOR_HAVE});
    shard_placement_t placement = placement_next_to (job, found, view, &stay);
    uint32_t lost = stay.missing & live.missing, leaving = stay.missing & ~live.missing;
    recode_t recode = {0};

    if (survives_a_loss (view, &live))
        lost &= ~awaited (core, found, view);
    if (lost == 0 && leaving == 0) {
        repair_delay (core, job, QUEUE_LATER);
        return SETTLED;
    }
    /* A stripe at risk gets its shards even if they crowd a domain. */
    if (!survives_a_loss (view, &live))
        placement.most = STRIPE_SHARDS_MAX;
    for (uint32_t i = 0; i < stay.n; i++)
        if (lost >> i & 1 && placement_choose_shard (core, &placement, i))
            recode.outputs[recode.n_outputs++] =
                (struct recode_output){stripe_part (view->k, i), placement.holders[i]};
    if (recode.n_outputs > 0)
        return send_gather (core, job, found, view, &recode, placement.length);
    placement.most = found->code.m;
    for (uint32_t i = 0; i < stay.n; i++) {
        if (!(leaving >> i & 1))
            continue;
        /* A drain can wait for a safe place, but a failing disk cannot. */
        placement.strict = !live.weak && live.holders[i]->member.draining;
        if (!placement_choose_shard (core, &placement, i))
            continue;
        if (job->failures % 2 == 0)
            return send_shard (core, job, view, i, live.holders[i],
                               placement.holders[i]);
        /* The holder's disk may be failing, so every other attempt avoids it. */
        job->suspects |= 1U << i;
        recode.outputs[recode.n_outputs++] =
            (struct recode_output){stripe_part (view->k, i), placement.holders[i]};
        return send_gather (core, job, found, view, &recode, placement.length);
    }
    return block (core, job, placement.full);
}

/* Copies the shard that rebalancing chose, or else one from the most crowded domain to
 * an emptier one. A later check drops the original. */
static enum started start_spread (core_t *core, repair_job_t *job,
                                  const core_chunk_t *found, const stripe_view_t *view)
{
    const stripe_layout_t layout = health_layout (
        core, found, &(layout_request_t){.view = view, .purpose = FOR_TRIM});
    shard_placement_t placement = placement_next_to (job, found, view, &layout);
    stripe_move_t move = {job->move_part % 256U, found->code.m, true};

    if (layout.missing == 0 && job->target == 0)
        move = health_next_move (core, found, &layout);
    const uint32_t index = move.index;
    if (layout.missing != 0 || index >= layout.n || job->failures >= FAILURES_MAX)
        return abandon (core, job);
    placement.holders[index] = NULL;
    placement.only = job->target;
    placement.most = move.most;
    placement.strict =
        move.strict && job->target == 0; /* rebalancing has checked its target */
    /* The job of an exposed stripe stays, so that status reports the stripe. */
    if (!placement_choose_shard (core, &placement, index))
        return job->health.exposed ? block (core, job, placement.full)
                                   : abandon (core, job);
    return send_shard (core, job, view, index, layout.holders[index],
                       placement.holders[index]);
}

/* --- decoding --- */

/* Creates one replica from the shards. Ordinary repair then copies it. */
static enum started start_decode (core_t *core, repair_job_t *job,
                                  const core_chunk_t *found, const stripe_view_t *view)
{
    worker_t *holders[CORE_REPLICAS];
    uint32_t taken[CORE_REPLICAS];
    placement_t placement = {.length = view->stripe.length,
                             .credit = credit_of (view->stripe.length),
                             .class = CLASS_REPAIR,
                             .background = !job->health.reserve,
                             .taken = taken,
                             .n_taken = health_replicas (core, found, FOR_ANY, holders),
                             .avoid = job->bad,
                             .n_avoid = BAD_WORKERS,
                             .busy_to = repair_order_limit (core, job),
                             .n = 1};
    recode_t recode = {.n_outputs = 1};

    for (size_t i = 0; i < placement.n_taken; i++)
        taken[i] = holders[i]->member.id;
    placement_choose (core, &placement);
    if (placement.starved)
        return BUSY;
    if (placement.n_chosen == 0) {
        /* If no replica can be placed, a sound stripe is kept and repaired. */
        job->retire &= job->unsound;
        return block (core, job, placement.full);
    }
    recode.outputs[0].target = placement.chosen[0];
    return send_gather (core, job, found, view, &recode, placement.length);
}

/* --- moving to a bucket --- */

/* Sends a replica to BUCKET. A Recode compresses it on the way, if the policy asks for
 * that. */
static enum started send_replica (core_t *core, repair_job_t *job,
                                  const core_chunk_t *found, worker_t *bucket)
{
    uint64_t stored = 0;
    worker_t *source = choose_encoder (core, found, &stored);
    bool busy;

    if (source && found->code.compress && stored == found->length) {
        recode_t recode = {.worker = source,
                           .memory = 2 * stored,
                           .k = STRIPE_DATA_MIN, /* required, but no shard is made */
                           .compress = true,
                           .outputs = {{0, bucket}},
                           .n_outputs = 1};

        return send_recode (core, job, &recode, source, 0, stored);
    }
    source = repair_pick_source (core, job, found, NULL, repair_order_limit (core, job),
                                 &busy);
    if (!source)
        return busy ? BUSY : abandon (core, job);
    if (!may_send (core, job, source, bucket, found->length) ||
        !repair_use_bandwidth (core, found->length))
        return BUSY;
    repair_send_order (core, job, source, bucket, credit_of (found->length));
    repair_enqueue (core, job, QUEUE_RUNNING);
    return STARTED;
}

/* Creates the object. A trim then reads it back, and drops the other copies. */
static enum started start_archive (core_t *core, repair_job_t *job,
                                   const core_chunk_t *found, const stripe_view_t *view)
{
    worker_t *bucket = placement_choose_bucket (core, found->length);
    recode_t recode = {.outputs = {{0, bucket}}, .n_outputs = 1};

    if (!bucket || !repair_settled (core))
        return abandon (core, job);
    enum started started =
        job->health.coded
            ? send_gather (core, job, found, view, &recode, view->stripe.length)
            : send_replica (core, job, found, bucket);
    if (started == STARTED)
        job->unsent = false;
    return started;
}

enum started repair_start_stripe (core_t *core, repair_job_t *job,
                                  const core_chunk_t *found)
{
    const stripe_view_t view = health_stripe (core, found, FOR_HAVE);

    switch (job->health.next) {
    case NEXT_SPLIT:
        return start_split (core, job, found);
    case NEXT_REBUILD:
        return start_rebuild (core, job, found, &view);
    case NEXT_SPREAD:
        return start_spread (core, job, found, &view);
    case NEXT_DECODE:
        return start_decode (core, job, found, &view);
    case NEXT_ARCHIVE:
        return start_archive (core, job, found, &view);
    default:
        return repair_start_check (core, job, found, &view);
    }
}
