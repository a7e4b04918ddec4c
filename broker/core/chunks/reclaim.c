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
#define OPEN_MAX      WALK_PAGE

typedef struct abandoned {
    copykey_t key;
    uint64_t due;
} abandoned_t;

struct reclaim {
    uint64_t since; /* when this broker became the leader */
    uint64_t next;  /* the start of the next round */
    bool idle;      /* between two rounds */
    chunk_walk_t walk;
    /* Marked chunks that only wait for absent workers are not visited again until one
     * of those returns. The walk starts after SKIP_TO, and OPEN lists the few earlier
     * rows that need another visit. */
    chunk_walk_t skip_to;
    reclaim_row_t open[OPEN_MAX];
    size_t n_open;
    size_t n_opening;       /* further rows in OPEN, which follow SKIP_TO */
    bool skipping;          /* SKIP_TO still follows the walk */
    bool records_kept;      /* skipped rows wait until all workers have synced */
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

/* Makes the next round visit all marked chunks. */
static void stop_skipping (reclaim_t *self)
{
    if (PLANTED (BUG_PASSED_OVER))
        return;
    self->skip_to.begun = self->skipping = self->records_kept = false;
    self->n_open = self->n_opening = 0;
}

void reclaim_worker_changed (core_t *core, worker_t *worker)
{
    if (!worker->reclaim_skipped ||
        !(worker_live (worker) || worker->state == WORKER_REMOVED))
        return;
    worker->reclaim_skipped = false;
    stop_skipping (core->reclaim);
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

    return chunk && ((!list_empty (&chunk->pins) && !PLANTED (BUG_PINS_IGNORED)) ||
                     repair_in_flight (chunk));
}

/* The progress of a marked chunk. */
typedef struct dropping {
    const core_chunk_t *found;
    uint64_t index; /* of the mark */
    bool proposed;  /* some drops were proposed */
    bool absent;    /* a worker that is not live has a replica or a shard */
} dropping_t;

/* Proposes to drop COPY, which is PART of the chunk, unless it is DROPPED already. */
static void drop_copy (core_t *core, dropping_t *chunk, const core_replica_t *copy,
                       uint16_t part, bool dropped)
{
    worker_t *worker = members_find (core, copy->worker);
    core_reclaim_t row = {
        .key = chunk->found->key, .worker = copy->worker, .limit = chunk->index};

    if (!worker || copy->damaged || copy->birth >= chunk->index)
        return;
    if (!worker_live (worker)) {
        worker->reclaim_skipped = chunk->absent = true;
    } else if (!dropped) {
        row.key.part = part;
        add_row (core, PROPOSE_DROP, row);
        chunk->proposed = true;
    }
}

/* Drops the replicas and shards of FOUND that were born before INDEX and are on live
 * workers. The others are dropped when their workers return. */
static dropping_t drop_replicas (core_t *core, const core_chunk_t *found,
                                 uint64_t index)
{
    dropping_t chunk = {.found = found,
                        .index = PLANTED (BUG_SHORT_LIMIT) ? (uint32_t)index : index};

    for (uint32_t i = 0; i < found->n_copies + found->n_dropped; i++)
        drop_copy (core, &chunk, &found->copies[i], 0, i >= found->n_copies);
    for (uint32_t i = 0; i < found->n_shards + found->n_shards_dropped; i++) {
        const core_shard_t *shard = &found->shards[i];
        const core_replica_t copy = {
            .worker = shard->worker, .birth = shard->birth, .damaged = shard->damaged};

        drop_copy (core, &chunk, &copy, shard->part, i >= found->n_shards);
    }
    return chunk;
}

/* Returns whether records must stay, because a dead worker may have replicas that the
 * location table lacks. Without their records, they would look like lost metadata. */
static bool keeps_records (core_t *core)
{
    if (members_all_synced (core) || PLANTED (BUG_FORGET_EARLY))
        return false;
    core->reclaim->records_kept = true;
    return true;
}

/* Takes the next step for a marked chunk whose grace period has ended. Returns false if
 * there is nothing more to do until a worker returns or is removed. */
static bool advance (core_t *core, const reclaim_row_t *row, const core_chunk_t *found)
{
    const core_reclaim_t item = {.key = row->key, .length = found->length};

    if (in_use (core, &row->key))
        return true;
    switch (health_classify_marked (core, found, row->index)) {
    case NEXT_CONDEMN:
        add_row (core, PROPOSE_CONDEMN, item);
        return true;
    case NEXT_FORGET:
        if (keeps_records (core))
            return false;
        add_row (core, PROPOSE_FORGET, item);
        return true;
    default:
        break;
    }
    const dropping_t chunk = drop_replicas (core, found, row->index);

    return chunk.proposed || !(chunk.absent || keeps_records (core));
}

/* Marks an unreferenced chunk for deletion, or advances a marked one. */
static bool visit_chunk (core_t *core, const reclaim_row_t *row,
                         const core_chunk_t *found)
{
    reclaim_t *self = core->reclaim;

    if (!found) {
        if (!in_use (core, &row->key))
            add_row (core, PROPOSE_CONDEMN, (core_reclaim_t){.key = row->key});
        return true;
    }
    if (row->time_ns + core->config.reclaim_grace_ns > core->log_time &&
        !PLANTED (BUG_NO_GRACE)) {
        self->idle = true; /* all later rows are in their grace period, too */
        return false;
    }
    if (!advance (core, row, found) || !self->skipping)
        return true;
    if (self->n_open + self->n_opening < OPEN_MAX)
        self->open[self->n_open + self->n_opening++] = *row;
    else
        self->skipping = false;
    return true;
}

/* Advances the open rows before SKIP_TO, and keeps those that need another visit. */
static void visit_open (core_t *core)
{
    reclaim_t *self = core->reclaim;
    size_t kept = 0;

    for (size_t i = 0; i < self->n_open; i++) {
        const reclaim_row_t row = self->open[i];
        core_chunk_t found;

        if (chunks_lookup (core, &row.key, &found) != DFS_OK ||
            (found.recorded && found.refs == 0 && found.condemned == row.index &&
             advance (core, &row, &found)))
            self->open[kept++] = row;
    }
    self->n_open = kept;
}

static void begin_list (core_t *core, enum chunk_list list)
{
    reclaim_t *self = core->reclaim;

    self->walk = (chunk_walk_t){.list = list};
    self->idle = false;
    if (list != LIST_CONDEMNED)
        return;
    if (self->records_kept && members_all_synced (core))
        stop_skipping (self);
    if (self->skip_to.begun)
        self->walk = self->skip_to;
    self->skipping = true;
    visit_open (core);
}

/* Processes the next page of the round. Returns false between two rounds. */
static bool scan_page (core_t *core)
{
    reclaim_t *self = core->reclaim;
    size_t visited;
    int code;

    if (self->idle)
        return false;
    self->n_opening = 0;
    code = walk_page (core, &self->walk, WALK_PAGE, &visited, visit_chunk);
    if (code < 0)
        abort_round (core);
    else if (self->walk.list == LIST_FREE && code == WALK_END)
        begin_list (core, LIST_CONDEMNED);
    else if (self->walk.list == LIST_CONDEMNED) {
        if (self->skipping) {
            self->skip_to = self->walk;
            self->n_open += self->n_opening;
        }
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
         !members_living_synced (core) || core->clock_off);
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
    if (members_living_synced (core) && (!core->clock_off || PLANTED (BUG_CLOCK)))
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
        begin_list (core, LIST_FREE);
    }
    core_alarm (core, TIMER_RECLAIM, self->next);
    if (!check_abandoned (core) && !scan_page (core)) {
        core_alarm (core, TIMER_RECLAIM, reclaim_unknown_step (core, accepted));
        return;
    }
    if (proposals_pending (core, on_proposed) == 0)
        core_alarm (core, TIMER_RECLAIM, core->now + 1);
}
