/* SPDX-License-Identifier: MPL-2.0 */
/* Turns a transfer into actions with grants. A Recode and the Replicate orders that
 * feed it have the same order ID. */
#include "broker/core/chunks/recode.h"

#include "broker/core/chunks/gather_load.h"
#include "broker/core/cluster/inflow.h"

#define RANK_RANDOM  1024
#define RANK_REMOTE  RANK_RANDOM
#define RANK_SUSPECT (2 * RANK_RANDOM)

static grant_t make_grant (const core_t *core, const chunk_transfer_t *transfer,
                           uint16_t part, const worker_t *target)
{
    grant_t grant = {.key = transfer->key,
                     .length = transfer->length,
                     .birth = core->log_index,
                     .expiry_ns = core->log_time + transfer->timeout + INFLOW_WAIT_MAX,
                     .incarnation = core->incarnation,
                     .term = core->term,
                     .order = transfer->order,
                     .n_targets = 1,
                     .targets = {target->member.id}};

    grant.key.part = part;
    return grant;
}

static void send_replicate (core_t *core, const grant_t *grant, uint32_t source,
                            const worker_t *target)
{
    const core_address_t address = {target->member, target->state};

    actions_add (core->out, ACTION_REPLICATE)->u.replicate = (action_replicate_t){
        .order = grant->order,
        .worker = source,
        .grant = *grant,
        .target = actions_dup (core->out, &address, sizeof address)};
}

void recode_copy (core_t *core, const chunk_transfer_t *transfer, uint16_t part,
                  uint32_t source, const worker_t *target)
{
    const grant_t grant = make_grant (core, transfer, part, target);

    send_replicate (core, &grant, source, target);
}

void recode_choose_sources (core_t *core, const core_chunk_t *found,
                            const stripe_view_t *view, uint32_t suspects,
                            uint32_t count, recode_t *recode)
{
    uint64_t ranks[CORE_SHARDS];

    recode->k = view->k;
    for (uint32_t i = 0; i < found->n_shards; i++) {
        const core_shard_t *shard = &found->shards[i];

        ranks[i] = UINT64_MAX;
        if (health_in_stripe (view, shard) &&
            health_shard (core, found, shard, FOR_READ))
            ranks[i] = rng_below (&core->rng, RANK_RANDOM) +
                       (shard->worker != recode->worker->member.id ? RANK_REMOTE : 0) +
                       (suspects >> shard_index (shard) & 1 ? RANK_SUSPECT : 0);
    }
    for (; count > 0; count--) {
        uint32_t best = CORE_SHARDS;

        for (uint32_t i = 0; i < found->n_shards; i++)
            if (ranks[i] != UINT64_MAX &&
                !recode->sources[shard_index (&found->shards[i])] &&
                (best == CORE_SHARDS || ranks[i] < ranks[best]))
                best = i;
        if (best == CORE_SHARDS)
            return;
        recode->sources[shard_index (&found->shards[best])] = &found->shards[best];
    }
}

void recode_send (core_t *core, const recode_t *recode)
{
    grant_t *grants = actions_alloc (core->out, recode->n_outputs * sizeof *grants);
    core_address_t *targets =
        actions_alloc (core->out, recode->n_outputs * sizeof *targets);
    action_recode_t order = {.order = recode->transfer.order,
                             .worker = recode->worker->member.id,
                             .key = recode->transfer.key,
                             .length = recode->transfer.length,
                             .k = recode->k,
                             .compress = recode->compress,
                             .check = recode->check,
                             .keep = recode->keep,
                             .grants = grants,
                             .targets = targets,
                             .n = recode->n_outputs};

    for (size_t i = 0; i < recode->n_outputs; i++) {
        const worker_t *target = recode->outputs[i].target;

        grants[i] =
            make_grant (core, &recode->transfer, recode->outputs[i].part, target);
        targets[i] = (core_address_t){target->member, target->state};
    }
    for (uint32_t i = 0; i < STRIPE_SHARDS_MAX; i++)
        if (recode->sources[i]) {
            order.from = recode->sources[i]->stripe;
            order.shards |= 1U << i;
        }
    /* The term and the birth keep the IDs apart even if two brokers have one seed. */
    while (order.shards == 0 && order.new_stripe == 0)
        order.new_stripe =
            rng_next (&core->rng) ^ map_hash (core->log_index) ^ core->term;
    gather_begin (core, recode->worker, order.order, recode->memory, recode->keep);
    actions_add (core->out, ACTION_RECODE)->u.recode = order;
    for (uint32_t i = 0; i < STRIPE_SHARDS_MAX; i++) {
        const core_shard_t *shard = recode->sources[i];
        grant_t grant;

        if (!shard || shard->worker == order.worker)
            continue;
        grant = make_grant (core, &recode->transfer, shard->part, recode->worker);
        grant.gather = true;
        send_replicate (core, &grant, shard->worker, recode->worker);
    }
}
