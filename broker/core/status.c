/* SPDX-License-Identifier: MPL-2.0 */
/* What status shows of the core. */
#include <string.h>

#include "broker/core/chunks/balance.h"
#include "broker/core/chunks/convert.h"
#include "broker/core/chunks/repair.h"
#include "broker/core/chunks/drops.h"
#include "broker/core/cluster/members.h"
#include "broker/core/cluster/policies.h"
#include "broker/core/chunks/reclaim.h"
#include "broker/core/scan/damage.h"
#include "broker/core/uploads/uploads.h"
#include "common/memory.h"

#define REFUSALS_MIN   8 /* in a row */
#define REFUSALS_SHOWN (30 * SEC)

/* A death counts that long at least: what it took is not known at once. */
#define DEATH_COUNTS (1500 * MS)

/* Writes wait for a worker that is unreachable or slow. After this time, clients are
 * about to give up. */
#define WRITES_WAIT (20 * SEC)

static bool may_accept_chunks (const core_t *core, const worker_t *worker)
{
    if (worker->member.bucket || worker->member.draining)
        return false;
    if (worker_uncertain (worker))
        return core->now < worker->since + WRITES_WAIT;
    return worker->state == WORKER_UP &&
           (worker->condition == CONDITION_OK ||
            (worker->condition == CONDITION_READ_ONLY &&
             core->now < worker->condition_since + WRITES_WAIT));
}

static void count_workers (const core_t *core, core_status_t *out)
{
    const core_policy_t *policy = policies_find (core, POLICY_DEFAULT);
    uint32_t accepting = 0, unlisted = 0, uncertain = 0;
    size_t n;
    worker_t *const *all = members_all (core, &n);

    for (size_t i = 0; i < n; i++) {
        const worker_t *worker = all[i];

        out->workers_up += worker->state == WORKER_UP && !worker->member.bucket;
        out->members += !worker->member.bucket && !worker->member.draining;
        accepting += may_accept_chunks (core, worker);
        uncertain += worker_uncertain (worker);
        unlisted += worker_unlisted (worker);
        if (worker->state == WORKER_DEAD && core->leader)
            out->unchecked |=
                core->now < worker->since + DEATH_COUNTS || !damage_known (core);
    }
    /* A cluster may do without workers, and hold only inline files and remote links. */
    out->unchecked &= n > 0;
    if (!policy || !core->leader || n == 0)
        return;
    out->replicas = policy->replicas;
    out->rebuilding = unlisted >= policy->replicas;
    out->unchecked |= unlisted > 0 || uncertain >= policy->replicas;
    if (!policy_enough (core, policy, accepting))
        out->writes_need = policy->replicas;
    for (core_policy_t p = {.replicas = accepting + 1}; p.replicas <= REPLICAS_MAX;
         p.replicas++)
        for (p.min_replicas = 1; p.min_replicas <= p.replicas; p.min_replicas++)
            out->refuses[p.replicas][p.min_replicas] =
                !policy_enough (core, &p, accepting);
}

static bool drained (const core_t *core, const worker_t *worker)
{
    return worker->member.draining && damage_known (core) &&
           !damage_moves_pending (core);
}

int core_may_remove (core_t *core, uint32_t id)
{
    const worker_t *worker = members_find (core, id);
    core_status_t status;

    if (!worker)
        return DFS_ENOENT;
    core_status (core, &status);
    if (status.under_replicated > 0 || status.lost > 0 || !damage_known (core))
        return DFS_EINUSE;
    if (worker->state == WORKER_DEAD || drained (core, worker))
        return DFS_OK;
    return DFS_EINUSE;
}

/* Returns whether the location table lacks chunks of a worker that is not dead. */
static bool any_awaits_inventory (const core_t *core)
{
    size_t n;
    worker_t *const *all = members_all (core, &n);

    for (size_t i = 0; i < n; i++)
        if (worker_unlisted (all[i]))
            return true;
    return false;
}

void core_status (core_t *core, core_status_t *out)
{
    size_t takers;

    *out = core->figures;
    out->counts_current = !any_awaits_inventory (core) && damage_refresh (core);
    out->sessions = map_count (core->sessions);
    out->uploads = map_count (core->uploads);
    out->pins = core->place->pins;
    out->waiting = core->place->waiting;
    out->grants = map_count (core->grants);
    worker_t *const *eligible = members_eligible (core, &takers);
    out->takers = takers;
    for (size_t i = 0; i < takers; i++)
        out->repair_space += worker_repair_space (core, eligible[i]);
    out->max_fill_percent = core->config.max_fill_percent;
    damage_status (core, out);
    reclaim_status (core, out);
    balance_status (core, out);
    convert_status (core, out);
    out->memory_chunks = map_count (core->chunks);
    out->memory_timers = timer_heap_size (core->timers);
    out->memory_drops = drops_count (core);
    count_workers (core, out);
}

bool core_lost (core_t *core, copykey_t *out, size_t max, size_t *n)
{
    if (!any_awaits_inventory (core))
        damage_refresh (core);
    return damage_lost (core, out, max, n);
}

int core_is_lost (core_t *core, const copykey_t *key)
{
    core_chunk_t found;
    int code = facts_chunk (core, key, &found);

    if (code != DFS_OK)
        return code;
    const chunk_health_t health = health_classify (core, &found, &(claim_t){0});

    return health_is_lost (&health);
}

size_t core_workers (const core_t *core, core_worker_status_t *out, size_t max)
{
    size_t n;
    worker_t *const *all = members_all (core, &n);

    if (n > max)
        n = max;
    for (size_t i = 0; i < n; i++) {
        const worker_t *worker = all[i];
        core_worker_status_t *to = &out[i];

        memset (to, 0, sizeof *to);
        to->member = worker->member;
        memcpy (to->member.location, worker->location, sizeof to->member.location);
        to->host = worker->host_hash;
        to->state = worker->state;
        to->condition = worker->condition;
        to->beat = worker->beat;
        to->heard = worker->heard;
        to->caught_up = worker_caught_up (worker);
        to->behind = worker_behind (core, worker);
        to->refuses = worker->refusals >= REFUSALS_MIN &&
                      core->now - worker->refused_at < REFUSALS_SHOWN;
        to->granted = worker->granted;
        to->leaving = damage_leaving (core, worker->member.id);
        to->awaited_ns = worker->awaited ? worker_wait_left (core, worker) : 0;
        to->maintenance_ns = worker_maintenance_left (core, worker);
        to->stored = worker_stored (core, worker);
        to->repair_space = worker_repair_space (core, worker);
        to->flaps = worker->flaps;
        if (worker_live (worker) && worker->damped_until > core->now)
            to->damped_ns = worker->damped_until - core->now;
        to->drained = drained (core, worker);
    }
    return n;
}

core_worker_status_t *core_all_workers (const core_t *core, size_t *n)
{
    members_all (core, n);
    core_worker_status_t *out = memory_zalloc (*n * sizeof *out);

    core_workers (core, out, *n);
    return out;
}

const core_store_t *core_worker_disk (const core_t *core, uint32_t id, size_t position)
{
    const worker_t *worker = members_find (core, id);

    return worker && position < worker->n_stores ? &worker->stores[position].store
                                                 : NULL;
}

const char *core_worker_location (const core_t *core, uint32_t id)
{
    const worker_t *worker = members_find (core, id);

    return worker ? worker->location : "";
}

int core_worker_state (const core_t *core, uint32_t id)
{
    const worker_t *worker = members_find (core, id);

    return worker ? worker->state : WORKER_REMOVED;
}
