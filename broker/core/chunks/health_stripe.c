/* SPDX-License-Identifier: MPL-2.0 */
/* Classifies chunks that have shards. The verdict follows from the location table and
 * the policies alone, so a new leader or a restored namespace continues any conversion.
 * Shards are combined only within one stripe, and each index counts once. This file
 * runs on the storage thread. */
#include "broker/core/chunks/health.h"

#include <string.h>

#include "broker/core/cluster/placement.h"

#define COST_CROWDED (1U << 30) /* outweighs any closeness */
#define SPARE_PART   5 /* weak stripes are decoded while each worker has 1/5 free */

/* --- counting shards --- */

worker_t *health_shard (const core_t *core, const core_chunk_t *found,
                        const core_shard_t *shard, enum purpose purpose)
{
    worker_t *worker = members_find (core, shard->worker);
    unsigned k, index;

    if (!worker || shard->damaged || shard->birth < found->condemned ||
        !stripe_split_part (shard->part, &k, &index) || shard->stripe.id == 0 ||
        shard->stripe.length < STRIPE_BYTES_MIN ||
        shard->stripe.length > STRIPE_BYTES_MAX)
        return NULL;
    return health_worker_counts (worker, purpose) ? worker : NULL;
}

bool health_in_stripe (const stripe_view_t *view, const core_shard_t *shard)
{
    return shard_k (shard) == view->k &&
           (shard->stripe.id == view->stripe.id || PLANTED (BUG_STRIPES_MIXED));
}

bool health_has_shard (const core_t *core, const core_chunk_t *found, uint32_t worker,
                       uint16_t part)
{
    for (uint32_t i = 0; i < found->n_shards; i++)
        if (found->shards[i].worker == worker && found->shards[i].part == part &&
            health_shard (core, found, &found->shards[i], FOR_ANY))
            return true;
    return false;
}

/* Returns the fewest workers whose loss leaves less than k shards of VIEW. HELD[i] is
 * the number of workers that have at least i + 1 of them. */
static uint32_t worth_of (const stripe_view_t *view, const uint32_t *held)
{
    uint32_t left = view->n, losses = 0;

    for (; left >= view->k && losses < held[0]; losses++)
        for (uint32_t i = 0; i < CORE_SHARDS && held[i] > losses; i++)
            left--;
    return losses;
}

/* Returns whether a worker with a lower ID than that of SHARD has the same shard. */
static bool has_lower_holder (const core_t *core, const core_chunk_t *found,
                              const core_shard_t *shard, enum purpose purpose)
{
    for (const core_shard_t *other = found->shards;
         other < found->shards + found->n_shards; other++)
        if (other->part == shard->part && other->worker < shard->worker &&
            other->stripe.id == shard->stripe.id &&
            health_shard (core, found, other, purpose))
            return true;
    return false;
}

/* Counts the shards of the stripe that VIEW names. A shard with several holders counts
 * for the lowest ID, because all chunks of a group must get the same verdict, whatever
 * the order of their shards. */
static stripe_view_t count_shards (const core_t *core, const core_chunk_t *found,
                                   stripe_view_t view, enum purpose purpose)
{
    uint32_t holders[CORE_SHARDS], held[CORE_SHARDS] = {0};

    view.indexes = view.n = 0;
    for (uint32_t i = 0; i < found->n_shards; i++) {
        const core_shard_t *shard = &found->shards[i];
        uint32_t siblings = 0;

        if (!health_in_stripe (&view, shard) ||
            !health_shard (core, found, shard, purpose) ||
            ((view.indexes >> shard_index (shard) & 1 ||
              has_lower_holder (core, found, shard, purpose)) &&
             !PLANTED (BUG_SHARD_TWICE)))
            continue;
        for (uint32_t k = 0; k < view.n; k++)
            siblings += holders[k] == shard->worker;
        held[siblings]++;
        holders[view.n++] = shard->worker;
        view.indexes |= 1U << shard_index (shard);
    }
    view.worth = worth_of (&view, held);
    return view;
}

/* A restorable stripe with the policy's k is best. The ID only makes the choice
 * repeatable. */
static bool is_better (const stripe_view_t *a, const stripe_view_t *b, uint32_t k)
{
    bool a_wanted = a->worth > 0 && a->k == k, b_wanted = b->worth > 0 && b->k == k;

    if (a_wanted != b_wanted)
        return a_wanted;
    if (a->worth != b->worth)
        return a->worth > b->worth;
    return a->n != b->n ? a->n > b->n : a->stripe.id > b->stripe.id;
}

stripe_view_t health_stripe (const core_t *core, const core_chunk_t *found,
                             enum purpose purpose)
{
    stripe_view_t best = {0};

    for (uint32_t i = 0; i < found->n_shards; i++) {
        const core_shard_t *shard = &found->shards[i];
        stripe_view_t view = {.stripe = shard->stripe, .k = shard_k (shard)};

        if ((best.k > 0 && health_in_stripe (&best, shard)) ||
            !health_shard (core, found, shard, purpose))
            continue;
        view = count_shards (core, found, view, purpose);
        if (is_better (&view, &best, found->code.k))
            best = view;
    }
    return best;
}

uint32_t health_redundancy (const core_t *core, const core_chunk_t *found,
                            enum purpose purpose)
{
    uint32_t replicas =
        health_replicas (core, found, purpose, NULL) +
        (health_buckets (core, found, purpose, NULL) ? BUCKET_WORTH : 0);
    uint32_t worth = health_stripe (core, found, purpose).worth;

    return replicas > worth ? replicas : worth;
}

/* --- the layout of a stripe --- */

/* Chooses the holder of shard INDEX that is farthest from the other holders in OUT.
 * Returns the number of candidates. */
static uint32_t choose_holder (const core_t *core, const core_chunk_t *found,
                               const layout_request_t *request, uint32_t index,
                               stripe_layout_t *out)
{
    const core_shard_t *best = NULL;
    worker_t *best_holder = NULL;
    uint32_t best_cost = 0, candidates = 0;

    out->holders[index] = NULL;
    for (uint32_t i = 0; i < found->n_shards; i++) {
        const core_shard_t *shard = &found->shards[i];
        worker_t *holder;
        uint32_t cost;

        if (shard_index (shard) != index || !health_in_stripe (request->view, shard) ||
            !(holder = health_shard (core, found, shard, request->purpose)))
            continue;
        candidates++;
        cost = 2 * placement_closeness (holder, out->holders) +
               (shard->worker == request->leaving);
        if (found->n_shards > request->view->n &&
            placement_crowds (core, &found->code, holder, out->holders))
            cost += COST_CROWDED;
        if (best &&
            (cost > best_cost || (cost == best_cost && shard->worker >= best->worker)))
            continue;
        best = shard;
        best_holder = holder;
        best_cost = cost;
    }
    out->shards[index] = best;
    out->holders[index] = best_holder;
    return candidates;
}

stripe_layout_t health_layout (const core_t *core, const core_chunk_t *found,
                               const layout_request_t *request)
{
    stripe_layout_t out = {.n = request->view->k + found->code.m};
    uint32_t doubled = 0;

    for (uint32_t i = 0; i < out.n; i++)
        if (choose_holder (core, found, request, i, &out) > 1)
            doubled |= 1U << i;
    /* Shards with several holders are chosen again, now that the others are known. */
    for (uint32_t round = 0; doubled != 0 && round < 2; round++)
        for (uint32_t i = 0; i < out.n; i++)
            if (doubled >> i & 1)
                choose_holder (core, found, request, i, &out);
    for (uint32_t i = 0; i < out.n; i++) {
        uint32_t load =
            out.holders[i] ? placement_domain_load (out.holders[i], out.holders) : 0;

        if (load == 0)
            out.missing |= 1U << i;
        if (load > out.load) {
            out.load = load;
            out.crowded = i;
        }
    }
    const tolerance_stripe_t stripe = members_stripe (core, &found->code, out.holders);

    out.weak = tolerance_is_lower (&stripe, NULL) && !PLANTED (BUG_DOMAIN_CROWDED);
    out.safe = out.missing == 0 &&
               (out.load <= found->code.m || PLANTED (BUG_DOMAIN_CROWDED)) &&
               !(out.weak && health_copies (core, found, FOR_HAVE, NULL) > 0);
    return out;
}

stripe_move_t health_next_move (const core_t *core, const core_chunk_t *found,
                                const stripe_layout_t *layout)
{
    const chunk_code_t *code = &found->code;
    bool exposed = layout->load > code->m;
    bool curable = layout->weak && !exposed && members_keep_tolerance (core, code);
    stripe_move_t move = {layout->crowded, exposed ? code->m : layout->load - 1, true};
    worker_t *others[STRIPE_SHARDS_MAX];
    uint32_t worst = 0;

    for (uint32_t i = 0; layout->weak && i < layout->n; i++) {
        memcpy (others, layout->holders, sizeof others);
        others[i] = NULL;
        if (!placement_crowds (core, code, layout->holders[i], others))
            continue;
        uint32_t closeness = placement_closeness (layout->holders[i], others);

        if (curable && closeness >= worst) {
            move = (stripe_move_t){i, code->m, true};
            worst = closeness;
        } else if (!curable && i == move.index) {
            move.strict = false; /* any emptier domain is an improvement */
        }
    }
    return move;
}

bool health_meets_code (const core_t *core, const core_chunk_t *found,
                        const chunk_code_t *code, enum purpose purpose)
{
    if (found->n_shards == 0 || code->k == 0 || found->code.m < code->m)
        return false;
    const stripe_view_t view = health_stripe (core, found, purpose);
    const layout_request_t request = {.view = &view, .purpose = purpose};

    return view.k == found->code.k && view.worth >= code->match_replicas &&
           health_layout (core, found, &request).safe;
}

bool health_code_fits (core_t *core, const chunk_code_t *code)
{
    for (uint32_t level = 0; code->k > 0 && level < DOMAIN_DEPTH; level++)
        if (members_domains (core, level) * code->m >= code->k + code->m ||
            PLANTED (BUG_DOMAIN_CROWDED))
            return true;
    return false;
}

/* --- classification --- */

/* Returns whether a trim could drop a shard of FOUND that is not in LAYOUT. */
static bool has_other_shards (const core_t *core, const core_chunk_t *found,
                              const stripe_layout_t *layout)
{
    for (uint32_t i = 0; i < found->n_shards; i++)
        if (health_shard (core, found, &found->shards[i], FOR_TRIM) &&
            !layout_has (layout, &found->shards[i]))
            return true;
    return false;
}

/* Returns whether an eligible worker could take a shard to spread the stripe better. */
static bool can_spread (const core_t *core, const core_chunk_t *found,
                        stripe_layout_t layout)
{
    const stripe_move_t move = health_next_move (core, found, &layout);
    size_t n;
    worker_t *const *workers = members_eligible (core, &n);
    uint32_t most = layout.weak ? move.most : 1; /* else only an unused domain */

    if (!move.strict && found->n_shards > layout.n)
        return false; /* the shard could join parity that LAYOUT omits */
    layout.holders[move.index] = NULL;
    for (size_t i = 0; move.most > 0 && i < n; i++)
        if (placement_domain_load (workers[i], layout.holders) < most &&
            !(move.strict &&
              placement_crowds (core, &found->code, workers[i], layout.holders)))
            return true;
    return false;
}

/* Returns whether stripes may return to replicas although no administrator has asked
 * for that. The work must leave space for writes, and must not compete with repair. */
static bool has_spare_space (const core_t *core)
{
    size_t n;
    worker_t *const *all = members_all (core, &n);

    for (size_t i = 0; i < n; i++)
        if (!all[i]->member.draining && !all[i]->member.bucket &&
            (!all[i]->eligible ||
             worker_free_space (all[i]) < all[i]->beat.capacity / SPARE_PART))
            return false;
    return true;
}

/* Returns whether only replicas can give FOUND its fault tolerance, and are to do so.
 */
static bool needs_replicas (const core_t *core, const core_chunk_t *found,
                            const stripe_layout_t *layout)
{
    bool begun = health_copies (core, found, FOR_HAVE, NULL) > 0;

    if (members_keep_tolerance (core, &found->code) || PLANTED (BUG_DOMAIN_CROWDED))
        return layout->weak && begun;
    return (layout->weak || layout->missing != 0) && (begun || has_spare_space (core));
}

/* Classifies a chunk whose stripe VIEW is restorable and has the policy's k. Returns
 * false if the stripe is to be abandoned, because it is unsafe while the chunk is
 * REPLICATED in full, or because it tolerates too few failures. */
static bool classify_coded (core_t *core, const core_chunk_t *found,
                            const stripe_view_t *view, bool replicated,
                            chunk_health_t *health)
{
    stripe_layout_t layout = health_layout (
        core, found, &(layout_request_t){.view = view, .purpose = FOR_KEEP});

    if (replicated && !layout.safe)
        return false;
    health->weak = layout.weak && layout.load <= found->code.m;
    if (needs_replicas (core, found, &layout))
        return false;
    *health = (chunk_health_t){.want = health->want,
                               .weak = health->weak,
                               .live = health_redundancy (core, found, FOR_HAVE),
                               .coded = true};
    if (layout.missing != 0 && !(PLANTED (BUG_SHARD_TWICE) && view->n >= layout.n)) {
        health->next = NEXT_REBUILD;
        health->missing = (uint32_t)__builtin_popcount (layout.missing);
        health->repair = (layout.missing &
                          ~count_shards (core, found, *view, FOR_REPAIR).indexes) != 0;
    } else if (layout.safe && (health_replicas (core, found, FOR_TRIM, NULL) > 0 ||
                               has_other_shards (core, found, &layout))) {
        health->next = NEXT_CHECK;
    } else if (layout.missing == 0 &&
               (!layout.safe || can_spread (core, found, layout))) {
        health->next = NEXT_SPREAD;
        health->exposed = !layout.safe;
        health->missing = 1;
    }
    return true;
}

void health_classify_stripe (core_t *core, const core_chunk_t *found,
                             chunk_health_t *health)
{
    static const stripe_layout_t none = {0};
    stripe_view_t view = health_stripe (core, found, FOR_HAVE);
    uint32_t present = health_stripe (core, found, FOR_REPAIR).worth;
    bool replicated = found->refs > 0 &&
                      health_replicas (core, found, FOR_KEEP, NULL) >= health->want;

    if (!health->urgent && view.worth > 0 && view.k == found->code.k &&
        health_code_fits (core, &found->code) &&
        classify_coded (core, found, &view, replicated, health))
        return;
    /* The chunk needs replicas. Its shards are a source until it has enough of them. */
    if (!health->urgent && replicated && has_other_shards (core, found, &none)) {
        health->next = NEXT_TRIM;
        health->trim_shards = true;
        health->missing = health->apart = 0;
    }
    if (health->missing == 0)
        return;
    health->repair &= present < health->want;
    if (health->live == 0 && view.worth > 0)
        health->next = NEXT_DECODE;
    else if (health->next == NEXT_LOST && present > 0)
        health->next = NEXT_WAIT;
    if (health->live < view.worth)
        health->live = view.worth;
}
