/* SPDX-License-Identifier: MPL-2.0 */
/* Measures the fill of the workers, and chooses the source and the target of a
 * rebalancing move. The choices account for moves in flight, and never bring replicas
 * closer together. This file runs on the storage thread. */
#include "broker/core/chunks/balance_private.h"
#include "broker/core/cluster/placement.h"

static uint64_t permille (uint64_t bytes, uint64_t capacity)
{
    return capacity >> 10 > 0 ? (bytes >> 10) * 1000 / (capacity >> 10) : 1000;
}

/* Returns whether WORKER takes part in rebalancing and counts toward the mean. */
static bool takes_part (const worker_t *worker)
{
    return worker->state == WORKER_UP && worker->synced && worker->beat.capacity > 0 &&
           !worker->member.bucket;
}

/* Returns the fill of WORKER after the moves in flight and BYTES more. */
static uint64_t planned (const worker_t *worker, int64_t bytes)
{
    bytes += (int64_t)worker->stored + worker->moving;
    return permille (bytes > 0 ? (uint64_t)bytes : 0, worker->beat.capacity);
}

void balance_measure (core_t *core)
{
    const core_facts_t *facts = &core->config.facts;
    uint64_t bytes = 0, capacity = 0;
    size_t n;
    worker_t *const *all = members_all (core, &n);

    core->balance->n_workers = 0;
    for (size_t i = 0; i < n; i++) {
        if (!takes_part (all[i]))
            continue;
        all[i]->stored = facts->bytes (facts->arg, all[i]->member.id);
        bytes += all[i]->stored;
        capacity += all[i]->beat.capacity;
        core->balance->n_workers++;
    }
    core->figures.fill_mean = permille (bytes, capacity);
}

void balance_pick_source (core_t *core)
{
    balance_t *self = core->balance;
    core_status_t *figures = &core->figures;
    uint64_t most = 0, mean = figures->fill_mean;
    uint32_t source = 0;
    size_t n;
    worker_t *const *all = members_all (core, &n);

    figures->fill_farthest = 0;
    figures->fill_farthest_worker = 0;
    for (size_t i = 0; i < n; i++) {
        uint64_t now = permille (all[i]->stored, all[i]->beat.capacity);
        uint64_t then = planned (all[i], 0), off = now > mean ? now - mean : mean - now;

        if (!takes_part (all[i]))
            continue;
        if (off >= figures->fill_farthest) {
            figures->fill_farthest = off;
            figures->fill_farthest_worker = all[i]->member.id;
        }
        if (source == 0 || then > most) {
            source = all[i]->member.id;
            most = then;
        }
    }
    if (source != self->source)
        self->found_move = false;
    self->source = source;
}

/* Returns the number of components that WORKER shares with the nearest replica other
 * than that on SOURCE. */
static uint32_t nearness (const core_t *core, const core_chunk_t *found,
                          const worker_t *worker, uint32_t source)
{
    uint32_t most = 0;

    for (uint32_t i = 0; i < found->n_copies; i++) {
        const worker_t *other = members_find (core, found->copies[i].worker);
        uint32_t common;

        if (found->copies[i].worker == source || !other)
            continue;
        common = domains_common (&worker->path, &other->path);
        if (common > most)
            most = common;
    }
    return most;
}

uint32_t balance_target (core_t *core, const core_chunk_t *found, uint64_t *bytes)
{
    const worker_t *from = members_find (core, core->balance->source);
    uint64_t left, best_fill = UINT64_MAX;
    uint32_t best = 0;
    size_t n;
    worker_t *const *all = members_eligible (core, &n);

    if (!from || found->n_copies != found->replicas ||
        health_replicas (core, found, FOR_TRIM, NULL) != found->n_copies)
        return 0;
    *bytes = found->length;
    for (uint32_t i = 0; i < found->n_copies; i++)
        if (found->copies[i].worker == from->member.id && found->copies[i].stored > 0)
            *bytes = found->copies[i].stored;
    left = planned (from, -(int64_t)*bytes);
    for (size_t i = 0; i < n; i++) {
        uint64_t then = planned (all[i], (int64_t)*bytes);
        uint32_t id = all[i]->member.id;

        if (!takes_part (all[i]) || (then > left && !PLANTED (BUG_BALANCE_EVER)) ||
            then >= best_fill || health_has_replica (core, found, FOR_ANY, id) ||
            nearness (core, found, all[i], from->member.id) >
                nearness (core, found, from, from->member.id) ||
            worker_repair_space (core, all[i]) < found->length)
            continue;
        best = id;
        best_fill = then;
    }
    return best;
}

uint32_t balance_shard_target (core_t *core, const core_chunk_t *found, uint16_t part,
                               uint64_t *bytes)
{
    static const claim_t none = {0};
    const worker_t *from = members_find (core, core->balance->source);
    const chunk_health_t health = health_classify (core, found, &none);
    const stripe_view_t view = health_stripe (core, found, FOR_TRIM);
    stripe_layout_t layout = health_layout (
        core, found, &(layout_request_t){.view = &view, .purpose = FOR_TRIM});
    uint32_t index = part % 256U, best = 0, closeness;
    uint64_t best_fill;
    size_t n;
    worker_t *const *all = members_eligible (core, &n);

    if (!health.coded || health.next != NEXT_NOTHING || !layout.safe ||
        index >= layout.n || layout.holders[index] != from ||
        layout.shards[index]->part != part)
        return 0;
    if (layout.weak && view.n > layout.n) /* LAYOUT omits parity that is still needed */
        return 0;
    *bytes = view_shard_length (&view, index);
    layout.holders[index] = NULL;
    closeness = placement_closeness (from, layout.holders);
    bool crowded =
        layout.weak && placement_crowds (core, &found->code, from, layout.holders);
    best_fill = planned (from, -(int64_t)*bytes) + 1;
    for (size_t i = 0; i < n; i++) {
        uint64_t then = planned (all[i], (int64_t)*bytes);

        if (!takes_part (all[i]) || then >= best_fill ||
            health_has_shard (core, found, all[i]->member.id, part) ||
            placement_closeness (all[i], layout.holders) > closeness ||
            (!crowded &&
             placement_crowds (core, &found->code, all[i], layout.holders)) ||
            worker_repair_space (core, all[i]) < *bytes)
            continue;
        best = all[i]->member.id;
        best_fill = then;
    }
    return best;
}
