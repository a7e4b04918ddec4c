/* SPDX-License-Identifier: MPL-2.0 */
/* A pass scans all chunks twice. The first scan counts the chunks that are old enough
 * and those that are blocked. The second one runs only if there is work, and advances
 * as fast as conversions end. Old chunks wait in a batch while their holders report
 * when they were last read. Chunks to be coded at commit have a queue of their own. */
#include "broker/core/chunks/convert.h"

#include "broker/core/chunks/repair.h"
#include "broker/core/chunks/verify.h"
#include "broker/core/chunks/walk.h"
#include "broker/core/cluster/placement.h"

#define RUNNING_MAX  64
#define BATCH_MAX    64
#define FRESH_MAX    16384      /* a pass finds the chunks that do not fit */
#define RATE         (8 * MIB)  /* bytes/s per worker, unless coding is at commit */
#define BUSY_DIVISOR 8          /* divides that rate while clients are busy */
#define BACKLOG_PART 20         /* uploads wait above 1/20 of the capacity */
#define PROGRESS_NS  (30 * SEC) /* but only if a conversion ended so recently */
#define RETRY_DELAY  SEC
#define PASS_MIN     (10 * SEC)
#define PASS_FACTOR  20 /* passes are at least so many counting scans apart */
#define DAY          (24 * 3600 * SEC)
#define HOT_DAYS     3 /* of the last 8 */

enum phase { PHASE_IDLE, PHASE_COUNT, PHASE_WORK };

typedef struct convert_tally {
    uint64_t queued;
    uint64_t eager_bytes; /* of the queued chunks that are to be coded at commit */
    uint64_t no_domains, no_room;
    uint64_t audits;
} convert_tally_t;

typedef struct convert {
    enum phase phase;
    chunk_walk_t walk;
    bool wanted; /* the next pass follows at once */
    uint64_t pass_at, began, took;
    convert_tally_t counting, tally; /* of the running count, and of the last one */
    /* The pass checks the stripes that became due in this span of log time. */
    uint64_t audit_from, audit_to;
    struct convert_candidate {
        copykey_t key;
        uint32_t rows; /* its replicas in the peek */
        uint64_t after_ns;
    } batch[BATCH_MAX];
    size_t n_batch;
    core_verified_t rows[BATCH_MAX * REPLICAS_MAX];
    size_t n_rows;
    bool peeking;
    uint64_t paced; /* no batch starts before this time */
    struct convert_fresh {
        copykey_t key;
        uint64_t length;
    } fresh[FRESH_MAX]; /* a ring buffer */
    size_t first, n_fresh;
    uint64_t fresh_bytes;
    uint64_t done, progress_at; /* when coding_done last changed */
    /* The last trial placement, which holds for its code during one step. */
    chunk_code_t tried;
    uint64_t tried_at;
    bool placeable, full;
} convert_t;

const core_part_t convert_part = {.size = sizeof (convert_t)};

/* Returns the shortest delay of any policy with a code, or UINT64_MAX. */
static uint64_t shortest_delay (const core_t *core)
{
    const core_policy_t *policy;
    uint64_t shortest = UINT64_MAX;
    size_t cursor = 0;

    while ((policy = map_next (core->policies, &cursor)))
        if (policy->code.k > 0 && policy->code.after_ns < shortest)
            shortest = policy->code.after_ns;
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

void convert_worker_changed (core_t *core)
{
    if (core->convert->tally.no_domains + core->convert->tally.no_room > 0)
        pass_soon (core);
}

/* --- one chunk --- */

static chunk_health_t classify (core_t *core, const core_chunk_t *found)
{
    static const claim_t none = {0};

    return health_classify (core, found, &none);
}

/* Returns whether FOUND is fully replicated, and its size and age qualify it. */
static bool is_candidate (core_t *core, const core_chunk_t *found)
{
    const core_facts_t *facts = &core->config.facts;
    uint64_t oldest = UINT64_MAX;
    chunk_health_t health;

    if (found->code.k == 0)
        return false;
    for (uint32_t i = 0; i < found->n_copies; i++)
        if (health_codable (core, found, &found->copies[i]) > 0 &&
            found->copies[i].birth < oldest)
            oldest = found->copies[i].birth;
    if (oldest == UINT64_MAX)
        return false;
    health = classify (core, found);
    if (health.next != NEXT_NOTHING || health.coded)
        return false;
    /* A birth is the index of an earlier entry, so only a later entry proves the age.
     */
    return found->code.after_ns == 0 ||
           (!core->clock_off && core->log_time > found->code.after_ns &&
            oldest <
                facts->index_at (facts->arg, core->log_time - found->code.after_ns));
}

/* Returns whether the workers could take a stripe with the code of FOUND now. */
static bool is_placeable (core_t *core, const core_chunk_t *found)
{
    convert_t *self = core->convert;

    if (self->tried_at != core->now || self->tried.k != found->code.k ||
        self->tried.m != found->code.m) {
        const core_chunk_t empty = {.code = found->code};
        shard_placement_t placement = {.found = &empty,
                                       .length = STRIPE_BYTES_MAX / found->code.k};
        bool fits = health_code_fits (core, &found->code);

        self->tried = found->code;
        self->tried_at = core->now;
        self->placeable = fits && placement_choose_stripe (core, &placement);
        self->full = fits && (placement.full || members_full (core) > 0);
    }
    return self->placeable;
}

/* Each stripe has a fixed time within the period, which follows from its key. The
 * checks are thus spread evenly, and need no record. */
static bool is_audit_due (core_t *core, const core_chunk_t *found)
{
    const convert_t *self = core->convert;
    uint64_t period = core->config.stripe_check_ns;
    uint64_t offset = map_hash (copykey_hash (&found->key)) % period;

    return found->n_shards > 0 &&
           (self->audit_to + offset) / period != (self->audit_from + offset) / period &&
           classify (core, found).coded;
}

/* Starts to convert KEY if it still qualifies. Returns its length, or 0. */
static uint64_t start (core_t *core, const copykey_t *key)
{
    core_chunk_t found;

    if (chunks_find (core, key) || chunks_lookup (core, key, &found) != DFS_OK) {
        pass_soon (core);
        return 0;
    }
    if (!is_candidate (core, &found))
        return 0;
    if (!is_placeable (core, &found)) {
        pass_soon (core); /* the pass counts the chunk as blocked */
        return 0;
    }
    repair_encode (core, chunks_get (core, key), &found);
    return found.length;
}

static bool has_slot (const core_t *core)
{
    return core->figures.coding_running + core->convert->n_batch < RUNNING_MAX;
}

/* --- read history --- */

/* Returns whether the N ROWS show no read for AFTER_NS. Reads are recorded by the day,
 * so a shorter delay only requires that the chunk is not hot. */
static bool is_cold (const core_t *core, const core_verified_t *rows, uint32_t n,
                     uint64_t after_ns)
{
    uint64_t today = core->log_time / DAY;
    uint32_t days = 0;

    for (uint32_t i = 0; i < n; i++) {
        uint64_t last = rows[i].read_day, ago = today > last ? today - last : 0;

        if (rows[i].code != DFS_OK || (last > 0 && after_ns >= DAY &&
                                       (last + 1) * DAY + after_ns > core->log_time))
            return false;
        days |= ago < 8 ? rows[i].read_days << ago : 0;
    }
    return __builtin_popcount (days & 0xff) < HOT_DAYS;
}

static void on_peeked (core_t *core, const core_verified_t *rows)
{
    convert_t *self = core->convert;
    uint64_t bytes = 0, rate;
    size_t workers;

    for (size_t i = 0; i < self->n_batch; rows += self->batch[i++].rows)
        if (is_cold (core, rows, self->batch[i].rows, self->batch[i].after_ns))
            bytes += start (core, &self->batch[i].key);
    members_eligible (core, &workers);
    rate = RATE * (workers > 0 ? workers : 1) /
           (repair_clients_busy (core) ? BUSY_DIVISOR : 1);
    self->paced = core->now + bytes * SEC / rate;
    self->n_batch = self->n_rows = 0;
    self->peeking = false;
    core_ring (core, TIMER_CONVERT);
}

static void add_to_batch (core_t *core, const core_chunk_t *found)
{
    convert_t *self = core->convert;
    worker_t *holders[CORE_REPLICAS];
    uint32_t n = health_replicas (core, found, FOR_READ, holders);

    n = n < REPLICAS_MAX ? n : REPLICAS_MAX;
    for (uint32_t i = 0; i < n; i++)
        self->rows[self->n_rows++] =
            (core_verified_t){.key = found->key, .worker = holders[i]->member.id};
    self->batch[self->n_batch++] =
        (struct convert_candidate){found->key, n, found->code.after_ns};
}

/* --- a pass --- */

static bool count_chunk (core_t *core, const reclaim_row_t *row,
                         const core_chunk_t *found)
{
    convert_t *self = core->convert;
    convert_tally_t *tally = &self->counting;

    (void)row;
    tally->audits += is_audit_due (core, found);
    if (!is_candidate (core, found) || chunks_find (core, &found->key))
        return true;
    if (!is_placeable (core, found)) {
        ++*(self->full ? &tally->no_room : &tally->no_domains);
        return true;
    }
    tally->queued++;
    tally->eager_bytes += found->code.after_ns == 0 ? found->length : 0;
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
    if (is_audit_due (core, found))
        repair_audit (core, chunks_get (core, &found->key), found);
    if (!is_candidate (core, found) || !is_placeable (core, found))
        return true;
    subtract (&self->tally.queued, 1);
    if (found->code.after_ns > 0) {
        add_to_batch (core, found);
    } else {
        subtract (&self->tally.eager_bytes, found->length);
        start (core, &found->key);
    }
    return true;
}

static void begin_pass (core_t *core, uint64_t delay)
{
    convert_t *self = core->convert;
    uint64_t every = delay / 4 + PASS_MIN + PASS_FACTOR * self->took;

    self->phase = PHASE_COUNT;
    self->walk = (chunk_walk_t){.list = LIST_CHUNKS};
    self->counting = (convert_tally_t){0};
    self->wanted = false;
    self->began = core->now;
    self->pass_at =
        core->now + (every < core->config.pass_ns ? every : core->config.pass_ns);
    /* A new leader repeats the span that the previous one may not have finished. */
    self->audit_from = self->audit_to;
    if (self->audit_to == 0 && core->log_time > core->config.pass_ns)
        self->audit_from = core->log_time - core->config.pass_ns;
    self->audit_to = core->log_time;
}

/* Scans one page. Returns false if the scan must wait. */
static bool scan_page (core_t *core)
{
    convert_t *self = core->convert;
    bool counting = self->phase == PHASE_COUNT;
    size_t visited;
    int code = walk_page (core, &self->walk, WALK_PAGE, &visited,
                          counting ? count_chunk : work_on_chunk);

    if (self->n_batch > 0) {
        self->peeking = true;
        verify_peek (core, self->rows, self->n_rows, on_peeked);
    }
    if (code != WALK_END)
        return code == DFS_OK && visited > 0;
    self->walk.begun = false;
    if (counting) {
        self->tally = self->counting;
        self->took = core->now - self->began;
    } else {
        self->tally.queued = self->tally.eager_bytes = self->tally.audits = 0;
    }
    self->phase = self->tally.queued + self->tally.audits > 0 ? PHASE_WORK : PHASE_IDLE;
    return true;
}

/* --- coding at commit --- */

void convert_committed (core_t *core, const event_t *event)
{
    const event_committed_t *committed = &event->u.committed;
    convert_t *self = core->convert;
    core_chunk_t found;

    if (committed->policy)
        convert_wake (core);
    if (!core->leader || committed->n == 0 || shortest_delay (core) > 0)
        return;
    for (size_t i = 0; i < committed->n && self->n_fresh < FRESH_MAX; i++) {
        if (chunks_lookup (core, &committed->keys[i], &found) != DFS_OK ||
            found.code.k == 0 || found.code.after_ns > 0 || found.n_copies == 0 ||
            found.length < STRIPE_BYTES_MIN)
            continue;
        self->fresh[(self->first + self->n_fresh++) % FRESH_MAX] =
            (struct convert_fresh){found.key, found.length};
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
        start (core, &fresh.key);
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
        capacity += worker_live (all[i]) ? all[i]->beat.capacity : 0;
    return self->fresh_bytes + self->tally.eager_bytes > capacity / BACKLOG_PART;
}

/* --- events --- */

void convert_hot (core_t *core, const event_t *event)
{
    core_chunk_t found;

    if (core->leader && repair_load (core) < REPAIR_LOAD_HALF &&
        chunks_lookup (core, &event->u.hot, &found) == DFS_OK &&
        found.code.after_ns > 0 && classify (core, &found).coded)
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

    out->coding_queued = self->tally.queued + self->n_batch + self->n_fresh;
    out->coding_no_domains = self->tally.no_domains;
    out->coding_no_room = self->tally.no_room;
}
