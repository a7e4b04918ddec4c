/* SPDX-License-Identifier: MPL-2.0 */
/* Scans one worker after another for replicas that the namespace does not know, as
 * described in reclaim.h. A replica counts only if it is older than any running upload
 * can be. This file runs on the storage thread. */
#include "broker/core/chunks/reclaim.h"

#include <stdio.h>

#include "broker/core/proposals.h"
#include "broker/core/chunks/walk.h"
#include "msgs/reason.h"
#include "msgs/test_chunk.h"

#define COLLECT_MAX       512       /* chunks marked per worker and pass */
#define PAUSE             (20 * MS) /* between two pages */
#define TOLERATED         32  /* unknown replicas that an upload may leave behind */
#define TOLERATED_ONE_IN  100 /* the tolerated share beyond that */
#define PASS_INTERVAL_MIN (2 * SEC)

typedef struct unknown {
    /* The log indexes of the last two barriers. A replica born before OLD_INDEX is
     * older than the upload timeout. */
    uint64_t old_index;
    uint64_t new_index;
    uint64_t new_at;
    uint64_t next; /* the time of the next page or pass */
    uint64_t accepted;
    chunk_walk_t walk; /* worker 0: no pass is running */
    uint64_t visited;
    uint64_t unexplained; /* unknown replicas that no operator has accepted */
    uint64_t future;
    core_reclaim_t items[COLLECT_MAX];
    size_t n_items;
} unknown_t;

const core_part_t unknown_part = {.size = sizeof (unknown_t)};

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

/* --- a pass, worker by worker --- */

/* Returns the lowest member ID above ID, or 0 if there is none. */
static uint32_t next_worker (const core_t *core, uint32_t id)
{
    size_t n;
    worker_t *const *all = members_all (core, &n);
    uint32_t next = 0;

    for (size_t i = 0; i < n; i++)
        if (all[i]->member.id > id && (next == 0 || all[i]->member.id < next))
            next = all[i]->member.id;
    return next;
}

static void begin_worker (core_t *core, uint32_t worker)
{
    unknown_t *self = core->unknown;
    uint64_t every = core->config.upload_timeout_ns;

    self->walk = (chunk_walk_t){.list = LIST_COPIES, .worker = worker};
    self->visited = self->unexplained = self->future = 0;
    self->n_items = 0;
    if (worker == 0)
        self->next =
            core->now + (every > PASS_INTERVAL_MIN ? every : PASS_INTERVAL_MIN);
}

static void hold (core_t *core, const char *name)
{
    unknown_t *self = core->unknown;
    dfs_error_t why;

    if (self->future > 0)
        fail_reason (&why, DFS_OK, REASON_PAUSE_NEWER_REPLICAS, name, self->future);
    else
        fail_reason (&why, DFS_OK, REASON_PAUSE_UNKNOWN_REPLICAS, self->unexplained,
                     self->visited, name);
    proposals_hold (core, &why, on_proposed);
    core_log (core, LOG_WARN, "reclaim_held", "why=\"%s\"", why.text);
}

static void end_worker (core_t *core)
{
    unknown_t *self = core->unknown;
    const worker_t *worker = members_find (core, self->walk.worker);

    if (worker &&
        (self->future > 0 || (self->unexplained > TOLERATED &&
                              self->unexplained * TOLERATED_ONE_IN > self->visited))) {
        hold (core, worker->member.name);
        begin_worker (core, 0);
        return;
    }
    for (size_t i = 0; i < self->n_items; i++)
        proposals_add (core, PROPOSE_CONDEMN, &self->items[i], on_proposed);
    begin_worker (core, next_worker (core, self->walk.worker));
}

/* Counts one replica or shard of CHUNK. */
static void count_copy (core_t *core, const core_chunk_t *chunk, uint64_t birth)
{
    unknown_t *self = core->unknown;

    self->visited++;
    if (birth > core->log_index && birth > self->accepted)
        self->future++;
    if (chunk->recorded || birth >= self->old_index || chunks_find (core, &chunk->key))
        return;
    self->unexplained +=
        birth > self->accepted && chunk->key.domain != TEST_CHUNK_DOMAIN;
    if (self->n_items < COLLECT_MAX)
        self->items[self->n_items++] =
            (core_reclaim_t){.key = chunk->key, .length = chunk->length};
}

static bool visit_chunk (core_t *core, const reclaim_row_t *row,
                         const core_chunk_t *chunk)
{
    uint32_t worker = core->unknown->walk.worker;

    for (uint32_t i = 0; row->key.part == 0 && i < chunk->n_copies; i++)
        if (chunk->copies[i].worker == worker && !chunk->copies[i].damaged)
            count_copy (core, chunk, chunk->copies[i].birth);
    for (uint32_t i = 0; i < chunk->n_shards; i++)
        if (chunk->shards[i].worker == worker &&
            chunk->shards[i].part == row->key.part && !chunk->shards[i].damaged)
            count_copy (core, chunk, chunk->shards[i].birth);
    return true;
}

static void scan_page (core_t *core)
{
    unknown_t *self = core->unknown;
    size_t visited;
    int code = walk_page (core, &self->walk, WALK_PAGE, &visited, visit_chunk);

    self->next = core->now + PAUSE;
    if (code < 0)
        begin_worker (core, 0);
    else if (code == WALK_END)
        end_worker (core);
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

uint64_t reclaim_unknown_step (core_t *core, uint64_t accepted)
{
    unknown_t *self = core->unknown;

    self->accepted = accepted;
    if (proposals_pending (core, on_proposed) + proposals_pending (core, on_barrier) >
        0)
        return UINT64_MAX;
    if (core->now >= self->new_at + core->config.upload_timeout_ns) {
        propose_barrier (core);
        return UINT64_MAX;
    }
    if (core->now < self->next)
        return self->next;
    if (self->walk.worker == 0)
        begin_worker (core, next_worker (core, 0));
    if (self->walk.worker > 0)
        scan_page (core);
    return self->next;
}
