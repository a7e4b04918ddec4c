/* SPDX-License-Identifier: MPL-2.0 */
/* A pass visits the chunks that are old enough, in the groups that can be converted. It
 * first counts them from the index of the groups. If there is work, it then reads them,
 * as fast as conversions end. They wait in a batch while their holders report when they
 * were last read. Chunks to be coded at commit have a queue of their own. */
#include "broker/core/chunks/convert.h"

#include "broker/core/chunks/cold.h"
#include "broker/core/chunks/repair.h"
#include "broker/core/chunks/verify.h"
#include "broker/core/chunks/walk.h"
#include "broker/core/cluster/placement.h"

#define RUNNING_MAX  64
#define BATCH_MAX    64
#define FRESH_MAX    16384      /* a pass finds the chunks that do not fit */
#define RATE         (8 * MIB)  /* bytes/s per worker, unless coding is at commit */
#define BUSY_DIVISOR 8          /* divides that rate while clients are busy */
#define BACKLOG_PART 20         /* uploads wait above 1/20 of the disks' capacity */
#define PROGRESS_NS  (90 * SEC) /* but only so long after a conversion ended */
#define RETRY_DELAY  SEC
#define PASS_MIN     (10 * SEC)
#define PASS_FACTOR  20 /* passes are at least so many counting scans apart */

enum phase { PHASE_IDLE, PHASE_COUNT, PHASE_WORK };

typedef struct convert_tally {
    uint64_t queued;
    uint64_t eager_bytes;   /* of the queued chunks that are to be coded at commit */
    uint64_t starved_bytes; /* of such chunks that lack the space for their shards */
    uint64_t no_domains, no_room;
    uint64_t too_weak; /* the part of NO_DOMAINS that an acceptance would unblock */
    uint64_t bucket_queued, no_bucket;
} convert_tally_t;

typedef struct convert {
    enum phase phase;
    chunk_walk_t walk;
    bool wanted; /* the next pass follows at once */
    uint64_t pass_at, began, took;
    convert_tally_t counting, tally; /* of the running count, and of the last one */
    struct convert_candidate {
        copykey_t key;
        uint32_t rows; /* its copies in the peek */
        enum conversion kind;
        uint64_t after_ns;
        uint64_t code_after_ns; /* a chunk too warm for a bucket may still be coded */
    } batch[BATCH_MAX];
    size_t n_batch;
    core_verified_t rows[BATCH_MAX * STRIPE_SHARDS_MAX];
    size_t n_rows;
    bool peeking;
    uint64_t paced; /* no batch starts before this time */
    struct convert_fresh {
        copykey_t key;
        uint64_t length;
        enum conversion kind;
    } fresh[FRESH_MAX]; /* a ring buffer */
    size_t first, n_fresh;
    uint64_t fresh_bytes;
    uint64_t done, progress_at; /* when coding_done last changed */
    /* The last trial placement, which holds for its code during one step. */
    chunk_code_t tried;
    uint64_t tried_at;
    bool placeable, full, weak;
} convert_t;

const core_part_t convert_part = {.size = sizeof (convert_t)};

/* Returns the shortest delay of any policy, or UINT64_MAX. */
static uint64_t shortest_delay (const core_t *core)
{
    const core_policy_t *policy;
    uint64_t shortest = UINT64_MAX;
    size_t cursor = 0;

    while ((policy = map_next (core->policies, &cursor)))
        if (cold_first_delay (&policy->code) < shortest)
            shortest = cold_first_delay (&policy->code);
    return shortest;
}

void convert_wake (core_t *core)
{
    core->convert->wanted = true;
    core_ring (core, TIMER_CONVERT);
}

/* Moves the next pass forward, as far as the cost of a scan allows. */
static void pass_soon (core_t *core)
{
    convert_t *self = core->convert;
    uint64_t when = core->now + PASS_MIN + PASS_FACTOR * self->took;

    if (self->pass_at > when)
        self->pass_at = when;
    core_alarm (core, TIMER_CONVERT, self->pass_at);
}

void convert_worker_changed (core_t *core, const worker_t *worker)
{
    const convert_tally_t *tally = &core->convert->tally;

    /* Moves that failed with their bucket were not counted as blocked. */
    if (tally->no_domains + tally->no_room > 0 || worker->member.bucket)
        pass_soon (core);
}

void convert_regrouped (core_t *core, const event_t *event)
{
    const event_regrouped_t *regrouped = &event->u.regrouped;

    if (shortest_delay (core) != UINT64_MAX &&
        cold_any_reassigned (core, regrouped->keys, regrouped->n))
        convert_wake (core);
}

/* --- one chunk --- */

/* Returns whether the workers could take a stripe with the code of FOUND now. */
static bool is_placeable (core_t *core, const core_chunk_t *found)
{
    convert_t *self = core->convert;

    if (self->tried_at != core->now || self->tried.k != found->code.k ||
        self->tried.m != found->code.m ||
        self->tried.match_replicas != found->code.match_replicas) {
        const core_chunk_t empty = {.code = found->code, .replicas = found->replicas};
        shard_placement_t placement = {.found = &empty,
                                       .length = STRIPE_BYTES_MAX / found->code.k};
        bool fits = health_code_fits (core, &found->code);

        self->weak = fits && !members_keep_tolerance (core, &found->code) &&
                     !PLANTED (BUG_DOMAIN_CROWDED);
        fits &= !self->weak;
        self->tried = found->code;
        self->tried_at = core->now;
        self->placeable = fits && placement_choose_stripe (core, &placement);
        self->full = fits && (placement.full || members_full (core) > 0);
    }
    return self->placeable;
}

static bool can_start (core_t *core, const core_chunk_t *found, enum conversion kind)
{
    return kind == CONVERT_CODE ? is_placeable (core, found)
                                : placement_choose_bucket (core, found->length) != NULL;
}

/* Returns the conversion that is due for FOUND. A chunk goes straight to a bucket if it
 * can. Otherwise coding takes precedence over a move that is blocked. */
static enum conversion due_conversion (core_t *core, const core_chunk_t *found)
{
    bool bucket = cold_qualifies (core, found, CONVERT_BUCKET);

    if (bucket && can_start (core, found, CONVERT_BUCKET))
        return CONVERT_BUCKET;
    return cold_qualifies (core, found, CONVERT_CODE) ? CONVERT_CODE
           : bucket                                   ? CONVERT_BUCKET
                                                      : CONVERT_NONE;
}

/* Returns the bytes by which FOUND, which cannot start, makes uploads wait. */
static uint64_t starved_bytes (const core_t *core, const core_chunk_t *found,
                               enum conversion kind)
{
    return kind == CONVERT_CODE && core->convert->full && found->code.after_ns == 0
               ? found->length
               : 0;
}

/* Starts to convert KEY to KIND if it still qualifies. Returns its length, or 0. */
static uint64_t start (core_t *core, const copykey_t *key, enum conversion kind)
{
    core_chunk_t found;

    if (chunks_find (core, key) || chunks_lookup (core, key, &found) != DFS_OK) {
        pass_soon (core);
        return 0;
    }
    if (!cold_qualifies (core, &found, kind))
        return 0;
    if (!can_start (core, &found, kind)) {
        pass_soon (core); /* the pass counts the chunk as blocked */
        core->convert->tally.starved_bytes += starved_bytes (core, &found, kind);
        return 0;
    }
    repair_convert (core, chunks_get (core, key), &found, kind);
    return found.length;
}

static bool has_slot (const core_t *core)
{
    return core->figures.coding_running + core->figures.bucket_running +
               core->convert->n_batch <
           RUNNING_MAX;
}

/* --- read history --- */

static void on_peeked (core_t *core, const core_verified_t *rows)
{
    convert_t *self = core->convert;
    uint64_t bytes = 0, rate;
    size_t workers;

    for (size_t i = 0; i < self->n_batch; rows += self->batch[i++].rows) {
        const struct convert_candidate *candidate = &self->batch[i];

        if (cold_is_unread (core, rows, candidate->rows, candidate->after_ns))
            bytes += start (core, &candidate->key, candidate->kind);
        else if (candidate->kind == CONVERT_BUCKET &&
                 cold_is_unread (core, rows, candidate->rows, candidate->code_after_ns))
            bytes += start (core, &candidate->key, CONVERT_CODE);
    }
    members_eligible (core, &workers);
    rate = RATE * (workers > 0 ? workers : 1) /
           (repair_clients_busy (core) ? BUSY_DIVISOR : 1);
    self->paced = core->now + bytes * SEC / rate;
    self->n_batch = self->n_rows = 0;
    self->peeking = false;
    core_ring (core, TIMER_CONVERT);
}

/* Any copy may have recorded a read, because a gather marks the shard of its worker. */
static void add_to_batch (core_t *core, const core_chunk_t *found, enum conversion kind)
{
    convert_t *self = core->convert;
    core_verified_t *rows = self->rows + self->n_rows;
    worker_t *holders[CORE_REPLICAS];
    uint32_t n = health_replicas (core, found, FOR_READ, holders);

    n = n < STRIPE_SHARDS_MAX ? n : STRIPE_SHARDS_MAX;
    for (uint32_t i = 0; i < n; i++)
        rows[i] = (core_verified_t){.key = found->key, .worker = holders[i]->member.id};
    for (uint32_t i = 0; i < found->n_shards && n < STRIPE_SHARDS_MAX; i++) {
        const core_shard_t *shard = &found->shards[i];

        if (!health_shard (core, found, shard, FOR_READ))
            continue;
        rows[n] = (core_verified_t){.key = found->key, .worker = shard->worker};
        rows[n++].key.part = shard->part;
    }
    self->n_rows += n;
    self->batch[self->n_batch++] = (struct convert_candidate){
        found->key, n, kind, cold_delay (&found->code, kind), found->code.after_ns};
}

/* --- a pass --- */

static bool count_chunk (core_t *core, const reclaim_row_t *row,
                         const core_chunk_t *found)
{
    convert_t *self = core->convert;
    convert_tally_t *tally = &self->counting;

    (void)row;
    enum conversion kind = due_conversion (core, found);
    if (kind == CONVERT_NONE || chunks_find (core, &found->key))
        return true;
    if (kind == CONVERT_BUCKET) {
        ++*(can_start (core, found, kind) ? &tally->bucket_queued : &tally->no_bucket);
    } else if (!is_placeable (core, found)) {
        ++*(self->full ? &tally->no_room : &tally->no_domains);
        tally->too_weak += self->weak;
        tally->starved_bytes += starved_bytes (core, found, kind);
    } else {
        tally->queued++;
        tally->eager_bytes += found->code.after_ns == 0 ? found->length : 0;
    }
    return true;
}

static void subtract (uint64_t *counter, uint64_t amount)
{
    *counter -= amount < *counter ? amount : *counter;
}

static bool work_on_chunk (core_t *core, const reclaim_row_t *row,
                           const core_chunk_t *found)
{
    convert_t *self = core->convert;

    (void)row;
    if (!has_slot (core) || repair_load (core) >= REPAIR_LOAD_HALF)
        return false;
    enum conversion kind = due_conversion (core, found);
    if (kind == CONVERT_NONE || !can_start (core, found, kind))
        return true;
    subtract (kind == CONVERT_CODE ? &self->tally.queued : &self->tally.bucket_queued,
              1);
    if (cold_delay (&found->code, kind) > 0) {
        add_to_batch (core, found, kind);
    } else {
        subtract (&self->tally.eager_bytes, kind == CONVERT_CODE ? found->length : 0);
        start (core, &found->key, kind);
    }
    return true;
}

/* Selects the chunks that are due. The work leaves out those that are blocked. */
static uint64_t select_due (core_t *core, const core_group_t *group)
{
    uint64_t before = 0;

    for (enum conversion kind = CONVERT_CODE; kind <= CONVERT_BUCKET; kind++) {
        const uint64_t limit = cold_limit (core, &group->sample, kind);

        if (limit > before && (core->convert->phase == PHASE_COUNT ||
                               can_start (core, &group->sample, kind)))
            before = limit;
    }
    return before;
}

static void begin_phase (convert_t *self, enum phase phase)
{
    self->phase = phase;
    self->walk = (chunk_walk_t){
        .list = LIST_GROUP, .select = select_due, .samples = phase == PHASE_COUNT};
}

static void begin_pass (core_t *core, uint64_t delay)
{
    convert_t *self = core->convert;
    uint64_t every = delay / 4 + PASS_MIN + PASS_FACTOR * self->took;

    begin_phase (self, PHASE_COUNT);
    self->counting = (convert_tally_t){0};
    self->wanted = false;
    self->began = core->now;
    self->pass_at =
        core->now + (every < core->config.pass_ns ? every : core->config.pass_ns);
}

/* Scans one page. Returns false if the scan must wait. */
static bool scan_page (core_t *core)
{
    convert_t *self = core->convert;
    bool counting = self->phase == PHASE_COUNT;
    size_t visited;
    int code = walk_page (core, &self->walk, counting ? WALK_PAGE : BATCH_MAX, &visited,
                          counting ? count_chunk : work_on_chunk);

    if (self->n_batch > 0) {
        self->peeking = true;
        verify_peek (core, self->rows, self->n_rows, on_peeked);
    }
    if (code != WALK_END)
        return code == DFS_OK && visited > 0;
    if (counting) {
        self->tally = self->counting;
        self->took = core->now - self->began;
    } else {
        self->tally.starved_bytes += self->full ? self->tally.eager_bytes : 0;
        self->tally.queued = self->tally.bucket_queued = self->tally.eager_bytes = 0;
    }
    begin_phase (self, self->tally.queued + self->tally.bucket_queued > 0 ? PHASE_WORK
                                                                          : PHASE_IDLE);
    return true;
}

/* --- converting at commit --- */

void convert_committed (core_t *core, const event_t *event)
{
    const event_committed_t *committed = &event->u.committed;
    convert_t *self = core->convert;
    core_chunk_t found;

    if (!core->leader || committed->n == 0 || shortest_delay (core) > 0)
        return;
    for (size_t i = 0; i < committed->n && self->n_fresh < FRESH_MAX; i++) {
        if (chunks_lookup (core, &committed->keys[i], &found) != DFS_OK ||
            cold_first_delay (&found.code) > 0 || found.n_copies == 0 ||
            found.length < STRIPE_BYTES_MIN)
            continue;
        bool bucket = cold_delay (&found.code, CONVERT_CODE) > 0 ||
                      (cold_delay (&found.code, CONVERT_BUCKET) == 0 &&
                       can_start (core, &found, CONVERT_BUCKET));

        self->fresh[(self->first + self->n_fresh++) % FRESH_MAX] =
            (struct convert_fresh){found.key, found.length,
                                   bucket ? CONVERT_BUCKET : CONVERT_CODE};
        self->fresh_bytes += found.length;
    }
    core_ring (core, TIMER_CONVERT);
}

static void start_fresh (core_t *core)
{
    convert_t *self = core->convert;

    for (size_t i = 0; i < WALK_PAGE && self->n_fresh > 0 && has_slot (core); i++) {
        const struct convert_fresh fresh = self->fresh[self->first];

        self->first = (self->first + 1) % FRESH_MAX;
        self->n_fresh--;
        self->fresh_bytes -= fresh.length;
        start (core, &fresh.key, fresh.kind);
    }
    if (self->n_fresh > 0 && has_slot (core))
        core_alarm (core, TIMER_CONVERT, core->now + 1);
}

bool convert_congested (const core_t *core, const core_policy_t *policy)
{
    const convert_t *self = core->convert;
    uint64_t capacity = 0;
    size_t n;
    worker_t *const *all = members_all (core, &n);

    if (policy->code.k == 0 || policy->code.after_ns > 0 || self->done == 0 ||
        core->now > self->progress_at + PROGRESS_NS)
        return false;
    for (size_t i = 0; i < n; i++)
        if (worker_live (all[i]) && !all[i]->member.bucket)
            capacity += all[i]->beat.capacity;
    return self->fresh_bytes + self->tally.eager_bytes + self->tally.starved_bytes +
               core->figures.coding_running_bytes >
           capacity / BACKLOG_PART;
}

/* --- events --- */

void convert_hot (core_t *core, const event_t *event)
{
    core_chunk_t found;

    if (!core->leader || repair_load (core) >= REPAIR_LOAD_HALF ||
        chunks_lookup (core, &event->u.hot, &found) != DFS_OK)
        return;
    const chunk_health_t health = health_classify (core, &found, &(claim_t){0});
    if ((health.coded && found.code.after_ns > 0) ||
        (health.archived && found.code.bucket_after_ns > 0))
        repair_decode (core, chunks_get (core, &found.key), &found);
}

static void continue_pass (core_t *core)
{
    convert_t *self = core->convert;

    if (self->phase == PHASE_IDLE) {
        uint64_t delay = shortest_delay (core);

        if (delay == UINT64_MAX) {
            self->tally = (convert_tally_t){0};
            return;
        }
        if (!self->wanted && core->now < self->pass_at) {
            core_alarm (core, TIMER_CONVERT, self->pass_at);
            return;
        }
        begin_pass (core, delay);
    }
    if (self->phase == PHASE_WORK && core->now < self->paced)
        core_alarm (core, TIMER_CONVERT, self->paced);
    else if (!self->peeking)
        core_alarm (core, TIMER_CONVERT,
                    core->now + (scan_page (core) ? 1 : RETRY_DELAY));
}

void convert_flush (core_t *core)
{
    convert_t *self = core->convert;

    if (!core->leader || !core_rang (core, TIMER_CONVERT))
        return;
    if (self->done != core->figures.coding_done) {
        self->done = core->figures.coding_done;
        self->progress_at = core->now;
    }
    if (repair_settled (core)) {
        start_fresh (core);
        continue_pass (core);
    } else if (shortest_delay (core) != UINT64_MAX) {
        core_alarm (core, TIMER_CONVERT, core->now + RETRY_DELAY);
    }
}

void convert_status (const core_t *core, core_status_t *out)
{
    const convert_t *self = core->convert;

    out->coding_queued = self->tally.queued;
    out->bucket_queued = self->tally.bucket_queued;
    for (size_t i = 0; i < self->n_batch + self->n_fresh; i++) {
        enum conversion kind =
            i < self->n_batch
                ? self->batch[i].kind
                : self->fresh[(self->first + i - self->n_batch) % FRESH_MAX].kind;

        ++*(kind == CONVERT_CODE ? &out->coding_queued : &out->bucket_queued);
    }
    out->bucket_blocked = self->tally.no_bucket;
    out->coding_no_domains = self->tally.no_domains;
    out->coding_too_weak = self->tally.too_weak;
    out->coding_no_room = self->tally.no_room;
}
