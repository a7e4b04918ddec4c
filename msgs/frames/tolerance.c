/* SPDX-License-Identifier: MPL-2.0 */
/* A stripe survives the loss of f domains if the f fullest ones have at most m shards.
 * Placement ensures that by giving each domain up to m / f shards, and the whole level
 * m % f more. Unlike the exact condition, this rule keeps an early choice from using up
 * the share of other domains. */
#include "msgs/frames/tolerance.h"

#include <stdlib.h>
#include <string.h>

#include "common/map.h"

tolerance_site_t tolerance_site (const char *location, uint32_t worker)
{
    tolerance_site_t site = {.domain[TOLERANCE_WORKERS] = worker};
    uint64_t domain = 0;

    for (uint32_t level = 0; level < TOLERANCE_WORKERS; level++) {
        location += strspn (location, "/");
        size_t len = strcspn (location, "/");

        if (len > 0)
            domain = map_hash (domain + map_hash_bytes (location, len));
        site.domain[level] = domain;
        location += len;
    }
    return site;
}

static int compare_sites (const void *a, const void *b)
{
    return memcmp (a, b, sizeof (tolerance_site_t));
}

void tolerance_count (tolerance_cluster_t *cluster)
{
    const tolerance_site_t *sites = cluster->sites;

    memset (cluster->domains, 0, sizeof cluster->domains);
    if (cluster->n > 0)
        qsort (cluster->sites, cluster->n, sizeof *sites, compare_sites);
    for (size_t i = 0; i < cluster->n; i++)
        for (uint32_t level = 0; level < TOLERANCE_LEVELS; level++)
            cluster->domains[level] +=
                i == 0 || sites[i].domain[level] != sites[i - 1].domain[level];
}

/* Returns the losses on LEVEL that the replicas survive, or 0 if the level only repeats
 * the one above. */
static uint32_t required_losses (const tolerance_stripe_t *stripe, uint32_t level)
{
    const uint32_t *domains = stripe->cluster->domains;
    uint32_t used =
        stripe->replicas < domains[level] ? stripe->replicas : domains[level];

    return used == 0 || (level > 0 && domains[level] == domains[level - 1]) ? 0
                                                                            : used - 1;
}

/* Counts the shards before index END that share the domain of SITE on LEVEL. */
static uint32_t load_of (const tolerance_stripe_t *stripe, uint32_t end,
                         const tolerance_site_t *site, uint32_t level)
{
    uint32_t load = 0;

    for (uint32_t i = 0; i < end; i++)
        load += stripe->shards[i] &&
                stripe->shards[i]->domain[level] == site->domain[level];
    return load;
}

/* Counts the domains on LEVEL with more than i shards in the zeroed ABOVE[i]. */
static void count_loads (const tolerance_stripe_t *stripe, uint32_t level,
                         uint32_t above[STRIPE_SHARDS_MAX])
{
    for (uint32_t i = 0; i < STRIPE_SHARDS_MAX; i++)
        if (stripe->shards[i])
            above[load_of (stripe, i, stripe->shards[i], level)]++;
}

bool tolerance_is_lower (const tolerance_stripe_t *stripe, tolerance_gap_t *gap)
{
    for (uint32_t level = 0; level < TOLERANCE_LEVELS; level++) {
        uint32_t required = required_losses (stripe, level), lost = 0;
        uint32_t above[STRIPE_SHARDS_MAX] = {0};

        if (required > 0)
            count_loads (stripe, level, above);
        for (uint32_t losses = 0; losses < required; losses++) {
            for (uint32_t i = 0; i < STRIPE_SHARDS_MAX && above[i] > losses; i++)
                lost++;
            if (lost <= stripe->m)
                continue;
            if (gap)
                *gap = (tolerance_gap_t){level, losses, required};
            return true;
        }
    }
    return false;
}

enum tolerance_fit tolerance_fit (const tolerance_stripe_t *stripe,
                                  const tolerance_site_t *site)
{
    enum tolerance_fit fit = TOLERANCE_EVEN;

    for (uint32_t level = 0; level < TOLERANCE_LEVELS; level++) {
        uint32_t required = required_losses (stripe, level);

        if (required == 0 ||
            load_of (stripe, STRIPE_SHARDS_MAX, site, level) < stripe->m / required)
            continue;
        uint32_t above[STRIPE_SHARDS_MAX] = {0}, extra = 0;

        if (stripe->m % required > 0)
            count_loads (stripe, level, above);
        for (uint32_t i = stripe->m / required; i < STRIPE_SHARDS_MAX; i++)
            extra += above[i];
        if (extra >= stripe->m % required)
            return TOLERANCE_CROWDED;
        fit = TOLERANCE_UNEVEN;
    }
    return fit;
}

/* Returns the site that fits best, and among those the farthest from the shards. */
static const tolerance_site_t *best_site (const tolerance_stripe_t *stripe)
{
    const tolerance_site_t *best = NULL;
    uint64_t best_cost = UINT64_MAX;

    for (size_t i = 0; i < stripe->cluster->n; i++) {
        const tolerance_site_t *site = &stripe->cluster->sites[i];
        uint64_t cost = (uint64_t)tolerance_fit (stripe, site) << 32;

        for (uint32_t level = 0; level < TOLERANCE_LEVELS; level++)
            cost += load_of (stripe, STRIPE_SHARDS_MAX, site, level);
        if (cost < best_cost) {
            best = site;
            best_cost = cost;
        }
    }
    return best;
}

bool tolerance_is_possible (tolerance_stripe_t stripe, tolerance_gap_t *gap)
{
    for (uint32_t i = 0; i < stripe.k + stripe.m && i < STRIPE_SHARDS_MAX; i++)
        stripe.shards[i] = best_site (&stripe);
    return !tolerance_is_lower (&stripe, gap);
}
