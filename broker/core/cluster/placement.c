/* SPDX-License-Identifier: MPL-2.0 */
/* Chooses one target at a time. In a large cluster, the search samples the workers
 * outside the domains that already have a replica, instead of scanning all workers. */
#include "broker/core/cluster/placement.h"

#include <string.h>
#include <sys/param.h>

#define SCAN_ALL 32 /* up to so many workers are all considered */
#define SAMPLE   12 /* the size of the random sample otherwise */

/* The best candidate so far. A candidate is the better, the fewer location components
 * it shares with the holders of a replica, then the lower the penalty of the path to it
 * is, and then the lower its cost is. */
typedef struct best {
    worker_t *worker;
    uint32_t rank;
    double cost;
} best_t;

/* Returns the bytes that WORKER would have to receive, relative to its free space and
 * idle time. The chunk's own share is exponentially distributed, so idle workers are
 * chosen in proportion to their weights. Among busy ones, the shortest queue wins. */
static double cost (core_t *core, const worker_t *worker, uint64_t length)
{
    const uint64_t free_mib = MIN ((worker_free_space (worker) >> 20) + 1, 1U << 24);
    const uint32_t busy = MIN (worker->beat.disk_permille, 900);

    return ((double)worker->granted + (double)length * rng_exponential (&core->rng)) /
           (double)(free_mib * (1000 - busy));
}

/* The state of a search. NEAR lists the workers that have or will get a replica. It
 * omits dead and evacuating workers, whose locations must not influence the choice. */
typedef struct search {
    placement_t *request;
    const worker_t *near[CORE_REPLICAS + GRANT_TARGETS];
    size_t n_near;
    size_t n_chosen;
} search_t;

/* A range in the array of eligible workers. */
typedef struct run {
    size_t first;
    size_t n;
} run_t;

typedef struct runs {
    run_t of[CORE_REPLICAS + GRANT_TARGETS]; /* sorted by FIRST */
    size_t n;
    size_t workers; /* the total over all ranges */
} runs_t;

/* Returns the number of components that WORKER shares with the nearest holder. */
static uint32_t nearness (const search_t *search, const worker_t *worker)
{
    uint32_t common = 0;

    if (search->request->anywhere)
        return 0;
    for (size_t i = 0; i < search->n_near; i++) {
        uint32_t c = domains_common (&worker->path, &search->near[i]->path);

        if (c > common)
            common = c;
    }
    return common;
}

static bool is_suitable (const core_t *core, const search_t *search,
                         const worker_t *worker, bool avoid)
{
    placement_t *request = search->request;
    uint32_t id = worker->member.id;

    if (is_among (id, request->taken, request->n_taken) ||
        (request->only > 0 && id != request->only))
        return false;
    for (size_t i = 0; i < search->n_chosen; i++)
        if (request->chosen[i] == worker)
            return false;
    if (avoid && is_among (id, request->avoid, request->n_avoid))
        return false;
    if (request->background ? !worker_fits_below (core, worker, request->length,
                                                  core->config.max_fill_percent)
                            : worker_free_space (worker) < request->length) {
        request->full = true;
        return false;
    }
    return true;
}

/* Enters WORKER as a candidate for BEST if it has credit, and else for NO_CREDIT. */
static void consider (core_t *core, const search_t *search, worker_t *worker,
                      best_t *best, best_t *no_credit)
{
    const placement_t *request = search->request;
    uint32_t common = nearness (search, worker);
    bool has_credit = credit_fits (core, worker, request->class, request->credit) &&
                      (request->busy_to == 0 || worker->copying_to < request->busy_to);
    best_t *side = has_credit ? best : no_credit;

    if (request->apart > 0 && common >= request->apart)
        return;
    const hop_t hop = {request->client,
                       search->n_chosen ? request->chosen[search->n_chosen - 1] : NULL,
                       worker};
    const uint32_t rank = common * PATHS_PENALTIES + paths_penalty (core, &hop);

    if (side->worker && rank > side->rank)
        return;
    const double price = cost (core, worker, MAX (request->credit, 1));

    if (!side->worker || rank < side->rank || price < side->cost)
        *side = (best_t){worker, rank, price};
}

/* Finds the ranges of the domains on LEVEL that contain a holder. */
static void find_runs (const core_t *core, const search_t *search, uint32_t level,
                       runs_t *out)
{
    out->n = out->workers = 0;
    for (size_t i = 0; i < search->n_near; i++) {
        const domain_path_t *path = &search->near[i]->path;
        size_t at = out->n;
        run_t run = {0};

        if (path->depth > level)
            run.first = members_eligible_range (core, path, level, &run.n);
        while (at > 0 && out->of[at - 1].first > run.first)
            at--;
        if (run.n == 0 || (at > 0 && out->of[at - 1].first == run.first))
            continue; /* the range is empty or already listed */
        memmove (&out->of[at + 1], &out->of[at], (out->n++ - at) * sizeof run);
        out->of[at] = run;
        out->workers += run.n;
    }
}

/* Returns the fewest components that any of the N eligible workers shares with the
 * holders. This is the first level on which some worker lies outside the domains of all
 * holders. RUNS receives the ranges of those domains. */
static uint32_t least_common (const core_t *core, const search_t *search, size_t n,
                              runs_t *runs)
{
    uint32_t d = 0;

    runs->n = runs->workers = 0;
    if (search->request->anywhere)
        return 0;
    for (; d < DOMAIN_DEPTH; d++) {
        find_runs (core, search, d, runs);
        if (runs->workers < n)
            return d;
    }
    runs->n = runs->workers = 0;
    return d;
}

/* Returns a random one of the N workers that lies outside RUNS. */
static worker_t *draw (core_t *core, worker_t *const *workers, size_t n,
                       const runs_t *runs)
{
    size_t at = rng_below (&core->rng, n - runs->workers);

    for (size_t i = 0; i < runs->n && at >= runs->of[i].first; i++)
        at += runs->of[i].n;
    return workers[at];
}

/* Returns one more target, or NULL. In a large cluster, only a sample of the best
 * placed workers is considered. If none of them has credit, hardly any other has, and
 * the release of credit triggers a retry. */
static worker_t *choose_one (core_t *core, const search_t *search, bool avoid,
                             bool *exists)
{
    placement_t *request = search->request;
    size_t n;
    worker_t *const *workers = members_eligible (core, &n);
    best_t best = {0}, no_credit = {0};

    *exists = false;
    if (n > SCAN_ALL && request->only == 0) {
        runs_t runs;
        uint32_t least = least_common (core, search, n, &runs);

        if (request->apart > 0 && least >= request->apart)
            return NULL;
        for (size_t i = 0; i < SAMPLE; i++) {
            worker_t *worker = draw (core, workers, n, &runs);

            if (is_suitable (core, search, worker, avoid))
                consider (core, search, worker, &best, &no_credit);
        }
    }
    /* A sample without a suitable worker does not prove that none exists. */
    if (!best.worker && !no_credit.worker) {
        for (size_t i = 0; i < n; i++)
            if (is_suitable (core, search, workers[i], avoid))
                consider (core, search, workers[i], &best, &no_credit);
    }
    *exists = best.worker || no_credit.worker;
    if (no_credit.worker && (!best.worker || no_credit.rank < best.rank)) {
        request->starved = true;
        return NULL;
    }
    return best.worker;
}

void placement_choose (core_t *core, placement_t *request)
{
    search_t search = {.request = request};

    request->n_chosen = 0;
    request->starved = false;
    request->full = false;
    for (size_t i = 0; i < request->n_taken && search.n_near < CORE_REPLICAS; i++) {
        const worker_t *worker = members_find (core, request->taken[i]);

        if (worker && worker->state != WORKER_DEAD && !worker_evacuating (worker))
            search.near[search.n_near++] = worker;
    }
    while (request->n_chosen < request->n) {
        bool exists;
        worker_t *worker = choose_one (core, &search, true, &exists);

        if (!exists && request->n_avoid > 0)
            worker = choose_one (core, &search, false, &exists);
        if (!worker)
            break;
        request->chosen[request->n_chosen++] = worker;
        search.near[search.n_near++] = worker;
        search.n_chosen++;
    }
}

static void swap_with_first (placement_t *request, size_t i)
{
    worker_t *first = request->chosen[0];

    request->chosen[0] = request->chosen[i];
    request->chosen[i] = first;
}

void placement_order_chain (const core_t *core, placement_t *request,
                            const domain_path_t *client)
{
    uint32_t best_rank = UINT32_MAX;
    size_t best = 0;

    for (size_t i = 0; i < request->n_chosen; i++) {
        swap_with_first (request, i);
        const hop_t first = {request->client, NULL, request->chosen[0]};
        const uint32_t penalty =
            paths_chain_penalty (core, request->client, request->chosen,
                                 request->n_chosen) +
            paths_penalty (core, &first);
        const uint32_t rank = (penalty + 1) * (DOMAIN_DEPTH + 1) -
                              domains_common (client, &first.to->path);

        swap_with_first (request, i);
        if (rank < best_rank ||
            (rank == best_rank && first.to->inflow < request->chosen[best]->inflow)) {
            best_rank = rank;
            best = i;
        }
    }
    if (best > 0)
        swap_with_first (request, best);
}

worker_t *placement_choose_bucket (const core_t *core, uint64_t length)
{
    size_t n;
    worker_t *const *all = members_all (core, &n), *best = NULL;

    for (size_t i = 0; i < n; i++)
        if (all[i]->member.bucket && all[i]->state == WORKER_UP && all[i]->synced &&
            all[i]->condition == CONDITION_OK && worker_free_space (all[i]) >= length &&
            (!best || all[i]->copying_to < best->copying_to))
            best = all[i];
    return best;
}

/* --- absent workers --- */

/* Returns whether WORKER has a replica that will count once it has reported. */
static bool is_unreported_holder (const core_t *core, const placement_t *request,
                                  const worker_t *worker)
{
    return !worker->synced && !worker_behind (core, worker) &&
           is_among (worker->member.id, request->taken, request->n_taken);
}

bool placement_lacks_absent (const core_t *core, const placement_t *request,
                             const core_policy_t *policy, uint32_t copies)
{
    size_t n, useful = 0, useless = 0;
    worker_t *const *all = members_all (core, &n);

    for (size_t i = 0; i < n; i++) {
        const worker_t *worker = all[i];

        if (worker_live (worker))
            useful += is_unreported_holder (core, request, worker);
        else if (worker->member.bucket || worker->member.draining ||
                 worker->condition == CONDITION_FULL)
            useless++;
        else
            useful++;
    }
    /* Each worker that stays dead permits one replica less (policy_enough). */
    return copies + useful >= policy->min_replicas &&
           copies + useful + useless >= policy->replicas;
}
