/* SPDX-License-Identifier: MPL-2.0 */
/* Finds replicas that the namespace does not know, as described in reclaim.h. A replica
 * counts only if it is older than any running upload can be. A pass reads only the
 * groups that have no record, or a birth in the future. It first counts their replicas
 * by worker, and marks the chunks only if no worker has too many. This file runs on the
 * storage thread. */
#include "broker/core/chunks/reclaim.h"

#include <stdlib.h>
#include <sys/param.h>

#include "broker/core/proposals.h"
#include "broker/core/chunks/walk.h"
#include "broker/core/cluster/policies.h"
#include "broker/core/shape.h"
#include "msgs/reason.h"
#include "msgs/test_chunk.h"

#define PAUSE             (20 * MS) /* between two pages */
#define TOLERATED         32  /* unknown replicas that an upload may leave behind */
#define TOLERATED_ONE_IN  100 /* the tolerated share beyond that */
#define PASS_INTERVAL_MIN (2 * SEC)

enum unknown_phase { UNKNOWN_IDLE, UNKNOWN_COUNT, UNKNOWN_MARK };

/* The replicas and shards of one worker. */
typedef struct unknown_count {
    uint64_t all;
    uint64_t unexplained; /* unknown ones that no operator has accepted */
    uint64_t single;      /* those of them whose chunk has no other replica */
    uint64_t future;
} unknown_count_t;

typedef struct unknown {
    /* The log indexes of the last two barriers. A replica born before OLD_INDEX is
     * older than the upload timeout. */
    uint64_t old_index;
    uint64_t new_index;
    uint64_t new_at;
    uint64_t next; /* the time of the next page or pass */
    uint64_t accepted;
    /* A resume also accepts the future births that caused the pause, which its own log
     * index does not cover. */
    uint64_t future_birth; /* the latest one that a pass has seen */
    uint64_t paused_for;   /* FUTURE_BIRTH at the last pause */
    uint64_t resumed;      /* the log index of the last resume */
    enum unknown_phase phase;
    uint64_t born_before; /* OLD_INDEX at the start of the pass */
    chunk_walk_t walk;
    map_t *counts;     /* unknown_count_t by worker ID; NULL between passes */
    uint64_t unmarked; /* chunks that were counted and are not yet marked */
} unknown_t;

static void free_counts (core_t *core)
{
    if (core->unknown->counts)
        map_destroy (&core->unknown->counts, free);
}

const core_part_t unknown_part = {.size = sizeof (unknown_t), .end = free_counts};

void reclaim_unknown_begin (core_t *core)
{
    core->unknown->new_at = core->now;
}

/* The result does not matter, because the next pass finds rejected rows again. */
static void on_proposed (core_t *core, int code)
{
    (void)core;
    (void)code;
}

/* --- a pass --- */

static unknown_count_t *count_of (unknown_t *self, uint32_t worker)
{
    unknown_count_t *count = map_get (self->counts, worker);

    if (!count) {
        count = memory_zalloc (sizeof *count);
        map_put (self->counts, worker, count);
    }
    return count;
}

static bool is_future (const core_t *core, uint64_t birth)
{
    return birth > core->log_index && birth > core->unknown->accepted;
}

static uint64_t select_unknown (core_t *core, const core_group_t *group)
{
    return group->sample.recorded ? 0 : core->unknown->born_before;
}

static uint64_t count_group (core_t *core, const core_group_t *group)
{
    uint32_t holders[CORE_REPLICAS + CORE_SHARDS];

    for (size_t i = walk_holders (&group->sample, holders); i-- > 0;)
        count_of (core->unknown, holders[i])->all += group->chunks;
    return is_future (core, group->newest) ? UINT64_MAX : select_unknown (core, group);
}

/* Returns whether a replica or shard of CHUNK with that BIRTH is left over. */
static bool is_unknown (const core_t *core, const core_chunk_t *chunk, uint64_t birth)
{
    return !chunk->recorded && birth < core->unknown->born_before &&
           !chunks_find (core, &chunk->key);
}

static bool has_unknown (const core_t *core, const core_chunk_t *chunk)
{
    uint64_t oldest, newest;
    uint32_t holders[CORE_REPLICAS + CORE_SHARDS];

    shape_births (chunk, &oldest, &newest);
    return walk_holders (chunk, holders) > 0 && is_unknown (core, chunk, oldest);
}

static void count_copy (core_t *core, const core_chunk_t *chunk, uint32_t worker,
                        uint64_t birth)
{
    unknown_t *self = core->unknown;
    unknown_count_t *count = count_of (self, worker);
    const worker_t *holder = members_find (core, worker);

    if (is_future (core, birth)) {
        count->future++;
        self->future_birth = MAX (self->future_birth, birth);
    }
    /* The table may lack the last deletions of a worker that died before this term. */
    if (holder && !holder->synced_in_term)
        return;
    if (!is_unknown (core, chunk, birth) || birth <= self->accepted ||
        chunk->key.domain == TEST_CHUNK_DOMAIN)
        return;
    count->unexplained++;
    count->single +=
        holder && !holder->member.bucket && chunk->n_copies + chunk->n_shards == 1;
}

static bool count_chunk (core_t *core, const reclaim_row_t *row,
                         const core_chunk_t *chunk)
{
    (void)row;
    for (uint32_t i = 0; i < chunk->n_copies; i++)
        if (!chunk->copies[i].damaged)
            count_copy (core, chunk, chunk->copies[i].worker, chunk->copies[i].birth);
    for (uint32_t i = 0; i < chunk->n_shards; i++)
        if (!chunk->shards[i].damaged)
            count_copy (core, chunk, chunk->shards[i].worker, chunk->shards[i].birth);
    core->unknown->unmarked += has_unknown (core, chunk);
    return true;
}

/* Marks no more chunks than were counted, because others may have appeared since. */
static bool mark_chunk (core_t *core, const reclaim_row_t *row,
                        const core_chunk_t *chunk)
{
    unknown_t *self = core->unknown;

    (void)row;
    if (self->unmarked == 0 || !has_unknown (core, chunk))
        return true;
    self->unmarked--;
    proposals_add (core, PROPOSE_CONDEMN,
                   &(core_reclaim_t){.key = chunk->key, .length = chunk->length},
                   on_proposed);
    return true;
}

static bool is_many (uint64_t unknown, const unknown_count_t *count)
{
    return unknown > TOLERATED && unknown * TOLERATED_ONE_IN > count->all;
}

/* A disk that was absent or rolled back returns with chunks that were deleted
 * meanwhile. Chunks that the metadata has forgotten would be on other workers too. */
static bool one_worker_is_outdated (core_t *core)
{
    size_t n, outdated = 0, current = 0;
    worker_t *const *all = members_all (core, &n);

    for (size_t i = 0; i < n; i++) {
        const unknown_count_t *count = count_of (core->unknown, all[i]->member.id);

        if (is_many (count->unexplained - count->single, count))
            return false;
        if (is_many (count->unexplained, count))
            outdated++;
        else
            current += count->all > 0 && !all[i]->member.bucket;
    }
    return outdated == 1 && current >= 2 && members_all_synced (core) &&
           !policies_accept_one (core);
}

/* Pauses reclaim if the replicas of some worker suggest that the metadata is outdated.
 * Returns whether it did. */
static bool hold_if_suspicious (core_t *core)
{
    size_t n;
    worker_t *const *all = members_all (core, &n);

    for (size_t i = 0; i < n; i++) {
        const unknown_count_t *count = count_of (core->unknown, all[i]->member.id);
        const char *name = all[i]->member.name;
        dfs_error_t why;

        if (count->future > 0)
            fail_reason (&why, DFS_OK, REASON_PAUSE_NEWER_REPLICAS, name,
                         count->future);
        else if (is_many (count->unexplained, count) && !one_worker_is_outdated (core))
            fail_reason (&why, DFS_OK, REASON_PAUSE_UNKNOWN_REPLICAS,
                         count->unexplained, count->all, name);
        else
            continue;
        core->unknown->paused_for = core->unknown->future_birth;
        proposals_hold (core, &why, on_proposed);
        core_log (core, LOG_WARN, "reclaim_held", "why=\"%s\"", why.text);
        return true;
    }
    return false;
}

static void begin_pass (unknown_t *self)
{
    self->phase = UNKNOWN_COUNT;
    self->born_before = self->old_index;
    self->walk = (chunk_walk_t){.list = LIST_GROUP, .select = count_group};
    self->counts = map_new (0);
    self->unmarked = 0;
}

static void end_pass (core_t *core)
{
    const uint64_t every = core->config.upload_timeout_ns;

    free_counts (core);
    core->unknown->phase = UNKNOWN_IDLE;
    core->unknown->next =
        core->now + (every > PASS_INTERVAL_MIN ? every : PASS_INTERVAL_MIN);
}

static void scan_page (core_t *core)
{
    unknown_t *self = core->unknown;
    const bool counting = self->phase == UNKNOWN_COUNT;
    size_t visited;
    int code = walk_page (core, &self->walk, WALK_PAGE, &visited,
                          counting ? count_chunk : mark_chunk);

    self->next = core->now + PAUSE;
    if (code == DFS_OK)
        return;
    if (code == WALK_END && counting && !hold_if_suspicious (core) &&
        self->unmarked > 0) {
        self->phase = UNKNOWN_MARK;
        self->walk = (chunk_walk_t){.list = LIST_GROUP, .select = select_unknown};
    } else {
        end_pass (core);
    }
}

/* --- the age of replicas --- */

static void on_barrier (core_t *core, int code)
{
    if (code == DFS_OK) {
        core->unknown->new_index = core->log_index;
        core->unknown->new_at = core->now;
    }
}

/* Proposes a barrier, which is an empty entry that only advances the log index. Later
 * grants have a later birth, and grants from before the previous barrier are older than
 * the upload timeout. */
static void propose_barrier (core_t *core)
{
    unknown_t *self = core->unknown;

    self->old_index = self->new_index;
    self->new_at = core->now;
    proposals_add (core, PROPOSE_FORGET, NULL, on_barrier);
}

uint64_t reclaim_unknown_step (core_t *core, uint64_t resumed)
{
    unknown_t *self = core->unknown;

    if (resumed != self->resumed)
        self->accepted = MAX (resumed, self->paused_for);
    self->resumed = resumed;
    if (proposals_pending (core, on_proposed) + proposals_pending (core, on_barrier) >
        0)
        return UINT64_MAX;
    if (core->now >= self->new_at + core->config.upload_timeout_ns) {
        propose_barrier (core);
        return UINT64_MAX;
    }
    if (core->now < self->next)
        return self->next;
    if (!core->config.facts.exact (core->config.facts.arg)) {
        end_pass (core); /* the groups may lack replicas that call for a pause */
        self->next = core->now + PASS_INTERVAL_MIN;
        return self->next;
    }
    if (self->phase == UNKNOWN_IDLE)
        begin_pass (self);
    scan_page (core);
    return self->next;
}
