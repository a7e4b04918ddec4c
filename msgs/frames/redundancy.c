/* SPDX-License-Identifier: MPL-2.0 */
/* The worst case loses every worker that has a replica, and then the workers that have
 * the most shards. A shard with several holders counts for the first one only, so the
 * result never overstates the redundancy. */
#include "msgs/frames/redundancy.h"

#include "msgs/frames/stripe.h"

static bool has_replica (const redundancy_copy_t *copies, size_t n, uint32_t worker)
{
    for (size_t i = 0; i < n; i++)
        if (copies[i].part == 0 && copies[i].worker == worker)
            return true;
    return false;
}

/* Returns the fewest of the N HOLDERS whose loss leaves fewer than K shards. HOLDERS
 * has an entry for each shard. */
static uint32_t count_losses (uint32_t *holders, uint32_t n, uint32_t k)
{
    uint32_t losses = 0;

    for (; n >= k; losses++) {
        uint32_t worst = 0, most = 0, kept = 0;

        for (uint32_t i = 0; i < n; i++) {
            uint32_t held = 0;

            for (uint32_t j = 0; j < n; j++)
                held += holders[j] == holders[i];
            if (held > most) {
                most = held;
                worst = holders[i];
            }
        }
        for (uint32_t i = 0; i < n; i++)
            if (holders[i] != worst)
                holders[kept++] = holders[i];
        n = kept;
    }
    return losses;
}

/* Evaluates the stripe with the ID STRIPE and K data shards. The result's WORKERS
 * excludes the workers that have a replica. */
static redundancy_t of_stripe (const redundancy_copy_t *copies, size_t n,
                               uint64_t stripe, unsigned k)
{
    uint32_t holders[STRIPE_SHARDS_MAX], n_holders = 0, seen = 0;
    redundancy_t out = {0};

    for (size_t i = 0; i < n; i++) {
        unsigned its_k, index;

        if (copies[i].stripe != stripe ||
            !stripe_split_part (copies[i].part, &its_k, &index) || its_k != k ||
            seen >> index & 1)
            continue;
        seen |= 1U << index;
        out.shards++;
        if (!has_replica (copies, n, copies[i].worker))
            holders[n_holders++] = copies[i].worker;
    }
    out.decodable = out.shards >= k;
    out.workers = count_losses (holders, n_holders, k);
    return out;
}

static bool is_better (const redundancy_t *a, const redundancy_t *b)
{
    if (a->decodable != b->decodable)
        return a->decodable;
    return a->workers != b->workers ? a->workers > b->workers : a->shards > b->shards;
}

redundancy_t redundancy_of (const redundancy_copy_t *copies, size_t n)
{
    const redundancy_copy_t *evaluated = NULL;
    redundancy_t best = {0};
    uint32_t replicas = 0;

    if (n > REDUNDANCY_COPIES)
        n = REDUNDANCY_COPIES;
    for (size_t i = 0; i < n; i++) {
        unsigned k, index;

        if (copies[i].part == 0) {
            replicas += !has_replica (copies, i, copies[i].worker);
        } else if (stripe_split_part (copies[i].part, &k, &index) &&
                   (!evaluated || evaluated->stripe != copies[i].stripe)) {
            redundancy_t stripe = of_stripe (copies, n, copies[i].stripe, k);

            evaluated = &copies[i];
            if (is_better (&stripe, &best))
                best = stripe;
        }
    }
    best.replicas = replicas;
    best.workers += replicas;
    return best;
}
