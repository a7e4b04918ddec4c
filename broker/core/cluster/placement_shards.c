/* SPDX-License-Identifier: MPL-2.0 */
/* Chooses the workers for the shards of a stripe. Unlike replicas, shards may share a
 * worker, but one failure domain holds at most m of them. The failure domain of a
 * worker is its complete location. msgs/frames/tolerance.h adds limits for the other
 * levels. This file runs on the storage thread. */
#include "broker/core/cluster/placement.h"

/* A loss of tolerance outweighs sharing a domain, which outweighs sharing a worker,
 * which outweighs sharing a rack. */
#define COST_WORKER (DOMAIN_DEPTH * STRIPE_SHARDS_MAX)
#define COST_DOMAIN (2 * COST_WORKER * STRIPE_SHARDS_MAX)
#define COST_FIT    (2 * COST_DOMAIN * STRIPE_SHARDS_MAX)
#define COST_AVOID  (COST_FIT * (TOLERANCE_CROWDED + 1))

static bool same_domain (const worker_t *a, const worker_t *b)
{
    return a->site.domain[TOLERANCE_WORKERS - 1] ==
           b->site.domain[TOLERANCE_WORKERS - 1];
}

uint32_t placement_domain_load (const worker_t *worker,
                                worker_t *const holders[STRIPE_SHARDS_MAX])
{
    uint32_t load = 0;

    for (size_t i = 0; i < STRIPE_SHARDS_MAX; i++)
        load += holders[i] && same_domain (worker, holders[i]);
    return load;
}

uint32_t placement_closeness (const worker_t *worker,
                              worker_t *const holders[STRIPE_SHARDS_MAX])
{
    uint32_t cost = 0;

    for (size_t i = 0; i < STRIPE_SHARDS_MAX; i++) {
        if (!holders[i])
            continue;
        cost += domains_common (&worker->path, &holders[i]->path);
        cost += holders[i] == worker ? COST_WORKER : 0;
        cost += same_domain (worker, holders[i]) ? COST_DOMAIN : 0;
    }
    return cost;
}

bool placement_crowds (const core_t *core, const chunk_code_t *code,
                       const worker_t *worker,
                       worker_t *const holders[STRIPE_SHARDS_MAX])
{
    const tolerance_stripe_t stripe = members_stripe (core, code, holders);

    return tolerance_fit (&stripe, &worker->site) == TOLERANCE_CROWDED &&
           !PLANTED (BUG_DOMAIN_CROWDED);
}

/* A new shard would replace an intact one with the same key, even of another stripe. */
static bool has_part (const shard_placement_t *request, const worker_t *worker,
                      uint16_t part)
{
    const core_chunk_t *found = request->found;

    for (uint32_t i = 0; i < found->n_shards; i++)
        if (found->shards[i].worker == worker->member.id &&
            found->shards[i].part == part && !found->shards[i].damaged)
            return true;
    return false;
}

/* A stripe that is smaller than the replicas which it replaces frees space, and is the
 * way back from the fill limit. It may therefore use half of the space above. */
static bool has_space (const core_t *core, const shard_placement_t *request,
                       const worker_t *worker)
{
    const chunk_code_t *code = &request->found->code;
    uint32_t percent = request->reserve ? 100 : core->config.max_fill_percent;

    if (request->splits && code->k + code->m < code->k * request->found->replicas)
        percent = (percent + 100) / 2;
    return worker_fits_below (core, worker, request->length, percent);
}

worker_t *placement_choose_shard (core_t *core, shard_placement_t *request,
                                  uint32_t index)
{
    size_t n;
    worker_t *const *workers = members_eligible (core, &n), *best = NULL;
    const tolerance_stripe_t stripe =
        members_stripe (core, &request->found->code, request->holders);
    uint64_t weights = 0;
    uint32_t best_cost = 0;

    for (size_t i = 0; i < n; i++) {
        worker_t *worker = workers[i];
        uint64_t weight = (worker_free_space (worker) >> 20) + 1;
        uint32_t cost;

        if ((request->only > 0 && worker->member.id != request->only) ||
            has_part (request, worker, stripe_part (request->found->code.k, index)) ||
            (placement_domain_load (worker, request->holders) >= request->most &&
             !PLANTED (BUG_DOMAIN_CROWDED)))
            continue;
        enum tolerance_fit fit = tolerance_fit (&stripe, &worker->site);
        if (request->strict && fit == TOLERANCE_CROWDED &&
            !PLANTED (BUG_DOMAIN_CROWDED))
            continue;
        if (!has_space (core, request, worker)) {
            request->full = true;
            continue;
        }
        cost = fit * COST_FIT + placement_closeness (worker, request->holders);
        if (is_among (worker->member.id, request->avoid, request->n_avoid))
            cost += COST_AVOID;
        if (best && cost > best_cost)
            continue;
        weights = best && cost == best_cost ? weights + weight : weight;
        best_cost = cost;
        if (rng_below (&core->rng, weights) < weight)
            best = worker;
    }
    request->holders[index] = best;
    return best;
}

bool placement_choose_stripe (core_t *core, shard_placement_t *request)
{
    const chunk_code_t *code = &request->found->code;

    request->most = code->m;
    request->splits = request->strict = true;
    for (uint32_t i = 0; i < code->k + code->m; i++)
        if (!placement_choose_shard (core, request, i))
            return false;
    return true;
}
