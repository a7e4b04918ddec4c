/* SPDX-License-Identifier: MPL-2.0 */
/* A table states which replicas count for each purpose, and the classification compares
 * those counts with the policy. */
#include "broker/core/chunks/health.h"

/* An intact replica counts for every purpose if its worker is live, synced and not
 * evacuating. This table lists the other workers that count for each purpose. */
static const struct {
    bool dead;
    bool awaited;     /* dead, but stopped cleanly or in maintenance */
    bool unreachable; /* suspect or joining, and may return at any moment */
    bool unproven;    /* likewise, and not live since its death or our startup */
    bool unsynced;    /* not all of its replicas are known yet */
    bool leaving;     /* it is draining, or its disks fail */
} counted[] = {
    [FOR_READ] = {.unsynced = true, .leaving = true},
    [FOR_HAVE] = {.leaving = true},
    [FOR_COMMIT] = {.unreachable = true, .unsynced = true, .leaving = true},
    [FOR_REPAIR] = {.unreachable = true,
                    .unproven = true,
                    .unsynced = true,
                    .leaving = true},
    [FOR_KEEP] = {.unreachable = true, .unproven = true, .unsynced = true},
    [FOR_RETURN] = {.awaited = true,
                    .unreachable = true,
                    .unproven = true,
                    .unsynced = true},
    [FOR_TRIM] = {0},
    [FOR_ANY] = {true, true, true, true, true, true},
};

bool health_worker_counts (const worker_t *worker, enum purpose purpose)
{
    bool up = worker_live (worker);

    if (worker->state == WORKER_DEAD)
        return worker->awaited ? counted[purpose].awaited : counted[purpose].dead;
    /* An upload must not be skipped for a bucket that may be unreadable. */
    if (purpose == FOR_HAVE && worker->member.bucket &&
        worker->condition == CONDITION_READ_ONLY)
        return false;
    return (up || (counted[purpose].unreachable &&
                   (worker->was_live || counted[purpose].unproven))) &&
           (worker->synced || counted[purpose].unsynced || PLANTED (BUG_STALE)) &&
           (!worker_evacuating (worker) || counted[purpose].leaving);
}

static uint32_t list_copies (const core_t *core, const core_chunk_t *found,
                             enum purpose purpose, bool bucket, worker_t **out)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < found->n_copies && i < CORE_REPLICAS; i++) {
        const core_replica_t *copy = &found->copies[i];
        worker_t *worker = members_find (core, copy->worker);

        if (!worker || worker->member.bucket != bucket || copy->damaged ||
            (copy->birth < found->condemned && !PLANTED (BUG_STALE)) ||
            !health_worker_counts (worker, purpose))
            continue;
        if (out)
            out[n] = worker;
        n++;
    }
    return n;
}

uint32_t health_replicas (const core_t *core, const core_chunk_t *found,
                          enum purpose purpose, worker_t *out[CORE_REPLICAS])
{
    return list_copies (core, found, purpose, false, out);
}

bool health_may_exist (const core_t *core, const core_chunk_t *found)
{
    return health_redundancy (core, found, FOR_ANY) > 0 || members_unreported (core);
}

uint32_t health_buckets (const core_t *core, const core_chunk_t *found,
                         enum purpose purpose, worker_t *out[CORE_REPLICAS])
{
    return list_copies (core, found, purpose, true, out);
}

uint32_t health_copies (const core_t *core, const core_chunk_t *found,
                        enum purpose purpose, worker_t *out[CORE_REPLICAS])
{
    uint32_t n = list_copies (core, found, purpose, false, out);

    return n + list_copies (core, found, purpose, true, out ? out + n : NULL);
}

worker_t *health_damaged_bucket (const core_t *core, const core_chunk_t *found)
{
    for (uint32_t i = 0; i < found->n_copies && i < CORE_REPLICAS; i++) {
        worker_t *worker = members_find (core, found->copies[i].worker);

        if (worker && worker->member.bucket && found->copies[i].damaged)
            return worker;
    }
    return NULL;
}

bool health_has_replica (const core_t *core, const core_chunk_t *found,
                         enum purpose purpose, uint32_t worker)
{
    worker_t *workers[CORE_REPLICAS];
    uint32_t n = health_copies (core, found, purpose, workers);

    for (uint32_t i = 0; i < n; i++)
        if (workers[i]->member.id == worker)
            return true;
    return false;
}

bool health_length_differs (const core_chunk_t *found, uint64_t length)
{
    return (found->refs > 0 || found->n_copies + found->n_shards > 0) &&
           found->length > 0 && found->length != length;
}

uint64_t health_codable (const core_t *core, const core_chunk_t *found,
                         const core_replica_t *copy)
{
    uint64_t stored = copy->stored > 0 ? copy->stored : found->length;

    if (copy->damaged || stored < STRIPE_BYTES_MIN || stored > STRIPE_BYTES_MAX ||
        !health_has_replica (core, found, FOR_HAVE, copy->worker))
        return 0;
    return members_find (core, copy->worker)->member.bucket ? 0 : stored;
}

/* --- failure domains --- */

uint32_t health_count_domains (worker_t *const *workers, uint32_t n, uint32_t level)
{
    uint32_t distinct = 0;

    for (uint32_t i = 0; i < n; i++) {
        uint32_t k = 0;

        if (workers[i]->path.depth <= level)
            continue;
        while (k < i &&
               (workers[k]->path.depth <= level ||
                workers[k]->path.nodes[level] != workers[i]->path.nodes[level]))
            k++;
        distinct += k == i;
    }
    return distinct;
}

/* Replicas should span as many domains on each level as possible. If they do not, one
 * more replica helps, provided that more domains on that level accept chunks. */
static void check_domains (core_t *core, worker_t *const *workers, uint32_t n,
                           chunk_health_t *health)
{
    for (uint32_t level = 0; level < DOMAIN_DEPTH; level++) {
        uint32_t have = health_count_domains (workers, n, level);

        if (have >= health->want || have >= members_domains (core, level))
            continue;
        health->crowded |= 1U << level;
        if (members_eligible_domains (core, level) > have)
            health->apart = level + 1;
    }
}

/* --- classification --- */

static uint32_t larger (uint32_t a, uint32_t b)
{
    return a > b ? a : b;
}

static chunk_health_t classify_replicas (core_t *core, const core_chunk_t *found,
                                         const claim_t *claim)
{
    worker_t *stay[CORE_REPLICAS];
    uint32_t present = health_replicas (core, found, FOR_REPAIR, NULL);
    uint32_t n_stay = health_replicas (core, found, FOR_KEEP, stay);
    chunk_health_t health = {.want = found->refs > 0 ? found->replicas : 0,
                             .live = health_replicas (core, found, FOR_HAVE, NULL)};

    health.repair = present < health.want;
    /* Once replicas must be created anyway, the uncertain ones are replaced as well. */
    if (n_stay < health.want)
        health.missing = health.want - health_replicas (core, found, FOR_TRIM, NULL);
    if (health.live < claim->waited) {
        health.urgent = true;
        health.missing = larger (health.missing, claim->waited - health.live);
    }
    if (present < claim->promised) {
        health.urgent = true;
        health.missing = larger (health.missing, claim->promised - health.live);
    }
    if (health.missing > 0) {
        health.next = health.live > 0 ? NEXT_REPLICATE
                      : present > 0   ? NEXT_WAIT
                                      : NEXT_LOST;
        return health;
    }
    if (found->refs == 0)
        return health;
    check_domains (core, stay, n_stay, &health);
    if (n_stay + PLANTED (BUG_TRIM_ONE_TOO_MANY) > health.want) {
        health.next = NEXT_TRIM; /* trim first, which may improve the spread */
        health.apart = 0;
    } else if (health.apart > 0) {
        health.next = NEXT_REPLICATE;
        health.missing = 1;
    }
    return health;
}

/* Classifies the replicas and shards of FOUND, and ignores its objects in buckets. */
static chunk_health_t classify_disks (core_t *core, const core_chunk_t *found,
                                      const claim_t *claim)
{
    claim_t needed = *claim;
    chunk_health_t health;

    if (found->n_shards == 0)
        return classify_replicas (core, found, claim);
    if (health_stripe (core, found, FOR_REPAIR).worth >= needed.promised)
        needed.promised = 0;
    health = classify_replicas (core, found, &needed);
    health_classify_stripe (core, found, &health);
    return health;
}

static uint32_t beyond_bucket (uint32_t replicas)
{
    return replicas > BUCKET_WORTH ? replicas - BUCKET_WORTH : 0;
}

uint32_t health_local_want (const chunk_health_t *health)
{
    return health->archived ? beyond_bucket (health->want) : health->want;
}

/* An object that the policies allow replaces the stripe and two replicas. Any other
 * object is only a source, until the disks have all that the policies require. */
static chunk_health_t classify_with_bucket (core_t *core, const core_chunk_t *found,
                                            const claim_t *claim)
{
    bool archived =
        found->code.bucket && health_buckets (core, found, FOR_KEEP, NULL) > 0;
    bool present = health_buckets (core, found, FOR_REPAIR, NULL) > 0;
    bool readable = health_buckets (core, found, FOR_READ, NULL) > 0;
    core_chunk_t local = *found;
    claim_t rest = {claim->waited,
                    present ? beyond_bucket (claim->promised) : claim->promised};

    if (archived) {
        local.replicas = beyond_bucket (found->replicas);
        local.code = (chunk_code_t){0};
    }
    chunk_health_t health = classify_disks (core, &local, &rest);

    health.archived = archived;
    health.want = found->refs > 0 ? found->replicas : 0;
    if (present)
        health.repair &= health_redundancy (core, found, FOR_REPAIR) < health.want;
    if (readable)
        health.live += BUCKET_WORTH;
    if (present && (health.next == NEXT_LOST || health.next == NEXT_WAIT))
        health.next = readable ? NEXT_REPLICATE : NEXT_WAIT;
    if (health.next == NEXT_NOTHING && found->refs > 0 &&
        health_buckets (core, found, FOR_TRIM, NULL) > archived)
        health.next = health.coded ? NEXT_CHECK : NEXT_TRIM;
    return health;
}

/* Returns whether the return of the awaited workers would make up for all that FOUND
 * lacks. */
static bool is_deferred (const core_t *core, const core_chunk_t *found,
                         const chunk_health_t *health)
{
    if (members_awaited (core) == 0 || health->urgent)
        return false;
    if (health->next == NEXT_REBUILD) {
        const stripe_view_t view = health_stripe (core, found, FOR_HAVE);
        const layout_request_t request = {.view = &view, .purpose = FOR_RETURN};

        return health_layout (core, found, &request).missing == 0;
    }
    if (health->next != NEXT_REPLICATE && health->next != NEXT_DECODE)
        return false;
    const bool archived =
        found->code.bucket && health_buckets (core, found, FOR_RETURN, NULL) > 0;

    return health_copies (core, found, FOR_RETURN, NULL) >
               health_copies (core, found, FOR_KEEP, NULL) &&
           health_replicas (core, found, FOR_RETURN, NULL) >=
               (archived ? beyond_bucket (health->want) : health->want);
}

/* Returns whether FOUND would be lost with the failing disks that have part of it. */
static bool depends_on_failing_disks (const core_t *core, const core_chunk_t *found)
{
    bool failing = false;

    for (uint32_t i = 0; i < found->n_copies + found->n_shards; i++) {
        const worker_t *holder = members_find (
            core, i < found->n_copies ? found->copies[i].worker
                                      : found->shards[i - found->n_copies].worker);

        failing |= holder && worker_live (holder) &&
                   holder->beat.condition == CONDITION_FAILING;
    }
    return failing && health_redundancy (core, found, FOR_KEEP) == 0;
}

chunk_health_t health_classify (core_t *core, const core_chunk_t *found,
                                const claim_t *claim)
{
    core_chunk_t unreferenced;

    /* Files need no replica of a carried chunk, but an upload may. */
    if (found->carried) {
        unreferenced = *found;
        unreferenced.refs = 0;
        found = &unreferenced;
    }
    chunk_health_t health = health_buckets (core, found, FOR_ANY, NULL) > 0
                                ? classify_with_bucket (core, found, claim)
                                : classify_disks (core, found, claim);

    health.lost_object =
        health.next == NEXT_LOST && health_damaged_bucket (core, found) != NULL;
    health.deferred = is_deferred (core, found, &health);
    health.reserve =
        health.urgent || (health.missing > 0 && depends_on_failing_disks (core, found));
    return health;
}

enum urgency health_urgency (const chunk_health_t *health)
{
    if (health->next == NEXT_NOTHING || health->next == NEXT_WAIT ||
        health->next == NEXT_LOST || health->deferred)
        return URGENCY_NONE;
    if (health->next == NEXT_TRIM)
        return URGENCY_TRIM;
    if (!health->repair)
        return URGENCY_MOVE;
    return health->live <= 1   ? URGENCY_ONE
           : health->live == 2 ? URGENCY_TWO
                               : URGENCY_MORE;
}

bool health_is_lost (const chunk_health_t *health)
{
    return health->next == NEXT_LOST && health->repair;
}

bool health_is_optional (const chunk_health_t *health)
{
    return !health->repair && !health->exposed &&
           (health->apart > 0 || health->next == NEXT_SPREAD);
}

enum next health_classify_marked (const core_t *core, const core_chunk_t *found,
                                  uint64_t index)
{
    enum next next =
        found->n_dropped + found->n_shards_dropped > 0 ? NEXT_WAIT : NEXT_FORGET;

    for (uint32_t i = 0; i < found->n_copies && i < CORE_REPLICAS; i++) {
        if (!members_find (core, found->copies[i].worker) || found->copies[i].damaged)
            continue;
        if (found->copies[i].birth < index)
            return NEXT_PURGE;
        if (next == NEXT_FORGET)
            next = NEXT_CONDEMN;
    }
    for (uint32_t i = 0; i < found->n_shards; i++) {
        if (!members_find (core, found->shards[i].worker) || found->shards[i].damaged)
            continue;
        if (found->shards[i].birth < index)
            return NEXT_PURGE;
        if (next == NEXT_FORGET)
            next = NEXT_CONDEMN;
    }
    return next;
}
