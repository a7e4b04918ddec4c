/* SPDX-License-Identifier: MPL-2.0 */
/* Reclaim runs in rounds. Each round walks the unreferenced chunks, and then the chunks
 * that are marked for deletion. Chunks of abandoned uploads have a separate queue. */
#include "broker/core/chunks/reclaim.h"

#include <stdlib.h>

#include "broker/core/chunks/repair.h"
#include "broker/core/chunks/drops.h"
#include "broker/core/proposals.h"
#include "broker/core/chunks/walk.h"

#define ROUND_MAX     (60 * SEC)
#define ROUND_MIN     SEC
#define RETRY_DELAY   SEC
#define ABANDONED_MAX 65536

typedef struct abandoned {
    copykey_t key;
    uint64_t due;
} abandoned_t;

struct reclaim {
    uint64_t since; /* when this broker became the leader */
    uint64_t next;  /* the start of the next round */
    bool idle;      /* between two rounds */
    chunk_walk_t walk;
    /* The oldest marked chunks may all wait for workers that are not live. Rounds skip
     * these chunks until a worker changes its state or becomes synced. */
    bool all_blocked;       /* this walk has seen only such chunks */
    chunk_walk_t skip_to;   /* the position after those chunks */
    abandoned_t *abandoned; /* a ring buffer */
    size_t first, n_abandoned;
};

static void begin_reclaim (core_t *core)
{
    core->reclaim->abandoned = memory_zalloc (ABANDONED_MAX * sizeof (abandoned_t));
    core->reclaim->idle = true;
}

static void end_reclaim (core_t *core)
{
    free (core->reclaim->abandoned);
}

const core_part_t reclaim_part = {
    .size = sizeof (reclaim_t), .begin = begin_reclaim, .end = end_reclaim};

void reclaim_wake (core_t *core)
{
    core_ring (core, TIMER_RECLAIM);
    core->reclaim->next = core->now;
}

void reclaim_worker_changed (core_t *core)
{
    if (PLANTED (BUG_PASSED_OVER))
        return;
    core->reclaim->skip_to.begun = core->reclaim->all_blocked = false;
}

static uint64_t round_every (const core_t *core)
{
    uint64_t every = core->config.reclaim_grace_ns / 4;

    return every < ROUND_MIN ? ROUND_MIN : every > ROUND_MAX ? ROUND_MAX : every;
}

/* Ends the round after a failure, and schedules the next one. */
static void abort_round (core_t *core)
{
    reclaim_t *self = core->reclaim;

    self->idle = true;
    self->next = core->now + round_every (core);
    core_alarm (core, TIMER_RECLAIM, self->next);
}

/* --- log entries --- */

static void on_proposed (core_t *core, int code)
{
    core_ring (core, TIMER_RECLAIM);
    if (code != DFS_OK)
        abort_round (core);
}

static void add_row (core_t *core, enum core_proposal what, core_reclaim_t row)
{
    proposals_add (core, what, &row, on_proposed);
}

/* --- a round --- */

/* Returns whether the chunk is pinned by an upload or is being replicated. */
static bool in_use (const core_t *core, const copykey_t *key)
{
    const chunk_t *chunk = chunks_find (core, key);

    return chunk && (!list_empty (&chunk->pins) || repair_in_flight (chunk));
}

/* Drops the replicas and shards of FOUND that were born before INDEX and are on live
 * workers. The others are dropped when their workers return. Returns false if only
 * those are left. */
static bool drop_replicas (core_t *core, const core_chunk_t *found, uint64_t index)
{
    bool progress = false;

    index = PLANTED (BUG_SHORT_LIMIT) ? (uint32_t)index : index;
    for (uint32_t i = 0; i < found->n_copies + found->n_dropped; i++) {
        const core_replica_t *copy = &found->copies[i];
        const worker_t *worker = members_find (core, copy->worker);

        if (!worker || !worker_live (worker) || copy->damaged || copy->birth >= index)
            continue;
        progress = true;
        if (i < found->n_copies)
            add_row (core, PROPOSE_DROP,
                     (core_reclaim_t){
                         .key = found->key, .worker = copy->worker, .limit = index});
    }
    for (uint32_t i = 0; i < found->n_shards + found->n_shards_dropped; i++) {
        const core_shard_t *shard = &found->shards[i];
        const worker_t *worker = members_find (core, shard->worker);
        core_reclaim_t row = {
            .key = found->key, .worker = shard->worker, .limit = index};

        if (!worker || !worker_live (worker) || shard->damaged || shard->birth >= index)
            continue;
        progress = true;
        row.key.part = shard->part;
        if (i < found->n_shards)
            add_row (core, PROPOSE_DROP, row);
    }
    return progress;
}

/* Marks an unreferenced chunk for deletion, or takes the next step for a marked chunk
 * whose grace period has ended. */
static bool visit_chunk (core_t *core, const reclaim_row_t *row,
                         const core_chunk_t *found)
{
    reclaim_t *self = core->reclaim;
    core_reclaim_t item = {.key = row->key, .length = found ? found->length : 0};
    bool progress = true;

    if (found && row->time_ns + core->config.reclaim_grace_ns > core->log_time &&
        !PLANTED (BUG_NO_GRACE)) {
        self->idle = true; /* all later rows are in their grace period, too */
        return false;
    }
    switch (in_use (core, &row->key) ? NEXT_NOTHING
            : found                  ? health_classify_marked (core, found, row->index)
                                     : NEXT_CONDEMN) {
    case NEXT_NOTHING:
        break;
    case NEXT_CONDEMN:
        add_row (core, PROPOSE_CONDEMN, item);
        break;
    case NEXT_FORGET:
        add_row (core, PROPOSE_FORGET, item);
        break;
    default:
        progress = drop_replicas (core, found, row->index);
    }
    self->all_blocked &= !progress;
    return true;
}

static void begin_list (reclaim_t *self, enum chunk_list list)
{
    self->walk = (chunk_walk_t){.list = list};
    if (list == LIST_CONDEMNED && self->skip_to.begun)
        self->walk = self->skip_to;
    self->all_blocked = true;
    self->idle = false;
}

/* Processes the next page of the round. Returns false between two rounds. */
static bool scan_page (core_t *core)
{
    reclaim_t *self = core->reclaim;
    size_t visited;
    int code;

    if (self->idle)
        return false;
    code = walk_page (core, &self->walk, WALK_PAGE, &visited, visit_chunk);
    if (code < 0)
        abort_round (core);
    else if (self->walk.list == LIST_FREE && code == WALK_END)
        begin_list (self, LIST_CONDEMNED);
    else if (self->walk.list == LIST_CONDEMNED) {
        if (visited > 0 && self->all_blocked)
            self->skip_to = self->walk;
        self->idle |= code == WALK_END || drops_full (core);
    }
    return true;
}

/* --- abandoned uploads --- */

void reclaim_abandoned (core_t *core, const copykey_t *key, bool in_flight)
{
    reclaim_t *self = core->reclaim;
    uint64_t due = core->now + (in_flight ? core->config.upload_timeout_ns : 0);

    if (!core->leader || self->n_abandoned == ABANDONED_MAX)
        return;
    self->abandoned[(self->first + self->n_abandoned++) % ABANDONED_MAX] =
        (abandoned_t){*key, due};
}

/* Marks the abandoned chunks that are due and have no record. Returns false if none was
 * due. */
static bool check_abandoned (core_t *core)
{
    reclaim_t *self = core->reclaim;
    size_t visited = 0;

    /* The queue is first in, first out, so a chunk that is not yet due delays later
     * ones. */
    for (; self->n_abandoned > 0 && visited < WALK_PAGE; visited++) {
        const copykey_t key = self->abandoned[self->first].key;
        core_chunk_t found;

        if (self->abandoned[self->first].due > core->now)
            break;
        self->first = (self->first + 1) % ABANDONED_MAX;
        self->n_abandoned--;
        if (facts_chunk (core, &key, &found) == DFS_OK && !found.recorded &&
            found.n_copies + found.n_shards > 0 && !in_use (core, &key))
            add_row (core, PROPOSE_CONDEMN,
                     (core_reclaim_t){.key = key, .length = found.length});
    }
    return visited > 0;
}

void reclaim_begin (core_t *core)
{
    reclaim_t *self = core->reclaim;

    self->since = core->now;
    core_ring (core, TIMER_RECLAIM);
    reclaim_unknown_begin (core);
}

void reclaim_status (const core_t *core, core_status_t *out)
{
    out->reclaim_waits =
        core->leader && !facts_held (core, NULL) &&
        (core->now < core->reclaim->since + core->config.upload_timeout_ns ||
         !members_all_synced (core) || core->clock_off);
}

/* Returns whether the leader knows enough to be sure that a chunk is unreferenced, and
 * where its replicas are. Otherwise it schedules another attempt. */
static bool may_act (core_t *core)
{
    uint64_t from = core->reclaim->since + core->config.upload_timeout_ns;

    if (core->now < from) {
        core_alarm (core, TIMER_RECLAIM, from);
        return false;
    }
    if (members_all_synced (core) && (!core->clock_off || PLANTED (BUG_CLOCK)))
        return true;
    core_alarm (core, TIMER_RECLAIM, core->now + RETRY_DELAY);
    return false;
}

void reclaim_flush (core_t *core)
{
    reclaim_t *self = core->reclaim;
    uint64_t accepted;

    if (!core->leader || !core_rang (core, TIMER_RECLAIM))
        return;
    if (proposals_pending (core, on_proposed) > 0 || facts_held (core, &accepted) ||
        !may_act (core))
        return;
    if (self->idle && core->now >= self->next) {
        self->next = core->now + round_every (core);
        begin_list (self, LIST_FREE);
    }
    core_alarm (core, TIMER_RECLAIM, self->next);
    if (!check_abandoned (core) && !scan_page (core)) {
        core_alarm (core, TIMER_RECLAIM, reclaim_unknown_step (core, accepted));
        return;
    }
    if (proposals_pending (core, on_proposed) == 0)
        core_alarm (core, TIMER_RECLAIM, core->now + 1);
}
