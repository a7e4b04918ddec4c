/* SPDX-License-Identifier: MPL-2.0 */
/* A round serves one urgency after another. It keeps a cursor in each of many groups
 * and takes chunks from them in turn, so that all their workers serve as sources. Each
 * group has a share of the jobs, and gets another job when one of its chunks has made
 * progress. A group whose repair is blocked therefore costs no more than its share. */
#include "broker/core/scan/backlog.h"

#include <stdlib.h>
#include <string.h>

#include "broker/core/chunks/repair.h"
#include "broker/core/chunks/walk.h"
#include "broker/core/cluster/policies.h"

#define CHECKS_MAX 4096 /* beyond this, a round replaces the single checks */
#define WINDOW_MIN                                                                     \
    4096 /* jobs that a round may keep ready, unless max_repairs is less */
#define SHARE_MIN 4
#define LOOKUPS   (2 * WALK_COLD_PAGE) /* chunks that get a job in one step */

#define RETRY_DELAY (1 * SEC)
#define STALL_LIMIT (10 * SEC) /* then groups without progress make way for others */
#define ROUND_DELAY                                                                    \
    (60 * SEC) /* before chunks that were left behind are tried again                  \
                */

/* The position of a round in one group. */
typedef struct backlog_cursor {
    uint32_t group; /* 0: the cursor is free */
    bool begun;     /* the next chunk follows AFTER */
    reclaim_row_t after;
    uint64_t taken; /* the value of repair_completed once all its chunks are done */
} backlog_cursor_t;

typedef struct backlog {
    copykey_t *checks;
    size_t n_checks;
    size_t cap_checks;
    bool claims_due; /* the chunks of running uploads need a check */
    /* The running round. */
    uint32_t urgencies; /* a bit for each urgency that is left; the lowest is served */
    uint32_t after;     /* the last group that was examined for this urgency */
    bool all_opened;    /* no group follows it */
    backlog_cursor_t cursors[REPAIR_ACCOUNTS];
    size_t n_cursors;
    size_t turn;          /* the cursor that is served next */
    uint64_t progress_at; /* when a cursor last advanced */
    uint64_t retry_at;    /* when to retry a page that could not be read */
    /* The next round. */
    bool skipped;           /* chunks were left without a job for lack of time */
    uint64_t round_at;      /* when to return to blocked chunks; 0: there are none */
    repair_totals_t totals; /* at the start of this round */
} backlog_t;

static void end_backlog (core_t *core)
{
    free (core->backlog->checks);
}

const core_part_t backlog_part = {.size = sizeof (backlog_t), .end = end_backlog};

static enum urgency urgency_of (core_t *core, const core_chunk_t *found,
                                const chunk_t *chunk)
{
    const chunk_health_t health =
        health_classify (core, found, chunk ? &chunk->claim : &(claim_t){0});

    return health_urgency (&health);
}

/* A chunk with at most one live replica gets a job at a higher load than others. */
static bool admits (const core_t *core, enum urgency urgency)
{
    if (urgency == URGENCY_TRIM)
        return repair_surplus (core) < core->config.max_repairs;
    return repair_load (core) <
           (urgency == URGENCY_ONE ? REPAIR_LOAD_OVERFULL : REPAIR_LOAD_FULL);
}

/* --- single chunks --- */

static void add_check (backlog_t *self, const copykey_t *key)
{
    ARRAY_GROW (self->checks, self->cap_checks, self->n_checks);
    self->checks[self->n_checks++] = *key;
}

void backlog_check (core_t *core, const copykey_t *key)
{
    backlog_t *self = core->backlog;

    if (self->n_checks >= CHECKS_MAX) {
        self->skipped = true;
        return;
    }
    add_check (self, key);
}

void backlog_worker_changed (core_t *core, const worker_t *worker, int before)
{
    core->backlog->claims_due |= worker->state != before
                                     ? !worker_uncertain (worker)
                                     : worker->synced != worker->repair_view.synced;
}

/* No file refers to the chunks of a running upload yet, so their groups need nothing.
 * Their clients rely on the promised replicas, and may be unable to send them again. */
static void check_claims (core_t *core)
{
    const chunk_t *chunk;
    size_t cursor = 0;

    core->backlog->claims_due = false;
    while ((chunk = map_next (core->chunks, &cursor)))
        if (chunk->claim.promised + chunk->claim.waited > 0)
            add_check (core->backlog, &chunk->key);
}

void backlog_regrouped (core_t *core, const event_t *event)
{
    for (size_t i = 0; i < event->u.regrouped.n; i++)
        backlog_check (core, &event->u.regrouped.keys[i]);
}

static void check_chunk (core_t *core, const copykey_t *key)
{
    const chunk_t *chunk = chunks_find (core, key);
    core_chunk_t found;

    if (chunks_lookup (core, key, &found) != DFS_OK) {
        core->backlog->skipped = true;
        return;
    }
    const chunk_health_t health =
        health_classify (core, &found, chunk ? &chunk->claim : &(claim_t){0});
    const enum urgency urgency = health_urgency (&health);

    core->any_lost |= health_is_lost (&health);
    core->backlog->skipped |= health.weak; /* only the rounds retry weak stripes */
    if ((chunk && chunk->job) || health.urgent ||
        (urgency != URGENCY_NONE && admits (core, urgency)))
        repair_schedule (core, chunks_get (core, &found.key), &found);
    else if (urgency != URGENCY_NONE)
        core->backlog->skipped = true;
}

static void run_checks (core_t *core)
{
    backlog_t *self = core->backlog;
    size_t n = self->n_checks < WALK_PAGE ? self->n_checks : WALK_PAGE;
    copykey_t keys[WALK_PAGE];

    memcpy (keys, self->checks, n * sizeof *keys);
    self->n_checks -= n;
    memmove (self->checks, self->checks + n, self->n_checks * sizeof *self->checks);
    for (size_t i = 0; i < n; i++)
        check_chunk (core, &keys[i]);
}

/* --- a round --- */

static enum urgency served (const backlog_t *self)
{
    return (enum urgency)__builtin_ctz (self->urgencies);
}

static void close_cursors (backlog_t *self)
{
    for (size_t i = 0; i < REPAIR_ACCOUNTS && self->n_cursors > 0; i++) {
        self->n_cursors -= self->cursors[i].group != 0;
        self->cursors[i].group = 0;
    }
}

void backlog_start (core_t *core, uint32_t urgencies)
{
    backlog_t *self = core->backlog;

    close_cursors (self);
    self->urgencies = urgencies & ~(1U << URGENCY_NONE);
    self->after = 0;
    self->all_opened = self->skipped = false;
    self->round_at = 0;
    self->progress_at = core->now;
    self->totals = repair_totals (core);
}

/* Gives the free cursors to the next groups of the urgency that is served. It examines
 * at most a page of groups. Returns DFS_OK or an error. */
static int open_cursors (core_t *core)
{
    backlog_t *self = core->backlog;
    size_t at = 0;

    for (size_t i = 0;
         i < WALK_PAGE && !self->all_opened && self->n_cursors < REPAIR_ACCOUNTS; i++) {
        core_group_t group;
        int code = walk_next_group (core, self->after, &group);

        if (code < 0)
            return code;
        self->all_opened = code == 0;
        if (self->all_opened)
            break;
        self->after = group.id;
        if (urgency_of (core, &group.sample, NULL) != served (self))
            continue;
        while (self->cursors[at].group != 0)
            at++;
        self->cursors[at] =
            (backlog_cursor_t){.group = group.id, .taken = repair_completed (core, at)};
        self->n_cursors++;
        self->progress_at = core->now;
    }
    return DFS_OK;
}

/* Returns the number of chunks that each open group may have in progress. Surplus
 * replicas wait before they are trimmed, so they need more jobs for the same rate. */
static uint64_t share (const core_t *core)
{
    const backlog_t *self = core->backlog;
    size_t workers;

    members_all (core, &workers);
    uint64_t window = 4 * (uint64_t)core->config.repair_per_worker * workers;

    if (window < WINDOW_MIN)
        window = WINDOW_MIN;
    if (window > core->config.max_repairs || served (self) == URGENCY_TRIM)
        window = core->config.max_repairs;
    return window / self->n_cursors > SHARE_MIN ? window / self->n_cursors : SHARE_MIN;
}

/* Gives KEY a job that counts for ACCOUNT, if it still needs one. Returns the number of
 * lookups, or an error. */
static int take_chunk (core_t *core, const copykey_t *key, size_t account)
{
    backlog_t *self = core->backlog;
    chunk_t *chunk = chunks_find (core, key);
    core_chunk_t found;

    if (repair_assign (core, key, served (self), account)) {
        self->cursors[account].taken++;
        return 0;
    }
    int code = chunks_lookup (core, key, &found);

    if (code != DFS_OK)
        return code;
    if ((chunk && chunk->job) || urgency_of (core, &found, chunk) != URGENCY_NONE) {
        repair_schedule (core, chunks_get (core, key), &found);
        self->cursors[account].taken +=
            repair_assign (core, key, served (self), account);
    }
    return 1;
}

/* Takes up to MAX more chunks from the group of cursor AT, within its share. It adds
 * its work to *ROWS and *LOOKUPS. Returns DFS_OK or an error. */
static int advance (core_t *core, size_t at, size_t max, size_t *rows, size_t *lookups)
{
    const core_facts_t *facts = &core->config.facts;
    backlog_t *self = core->backlog;
    backlog_cursor_t *cursor = &self->cursors[at];
    const uint64_t limit = repair_completed (core, at) + share (core);
    reclaim_row_t page[LOOKUPS];

    if (cursor->taken >= limit)
        return DFS_OK;
    if (max > limit - cursor->taken)
        max = limit - cursor->taken;
    int n = facts->rows (facts->arg, LIST_GROUP, cursor->group,
                         cursor->begun ? &cursor->after : NULL, page, max);

    if (n < 0)
        return n;
    for (int i = 0; i < n; i++) {
        int code = take_chunk (core, &page[i].key, at);

        if (code < 0)
            return code;
        *lookups += (size_t)code;
        cursor->after = page[i];
        cursor->begun = true;
    }
    *rows += (size_t)n + 1;
    self->progress_at = core->now;
    if ((size_t)n < max) {
        cursor->group = 0;
        self->n_cursors--;
    }
    return DFS_OK;
}

/* Serves the open cursors in turn. Returns 1 if one has advanced, 0 or an error. */
static int serve_cursors (core_t *core)
{
    backlog_t *self = core->backlog;
    size_t rows = 0, lookups = 0;

    for (size_t i = 0;
         i < REPAIR_ACCOUNTS && self->n_cursors > 0 && lookups < LOOKUPS &&
         rows < WALK_PAGE && admits (core, served (self));
         i++) {
        size_t at = self->turn++ % REPAIR_ACCOUNTS, slice = LOOKUPS / self->n_cursors;

        if (self->cursors[at].group == 0)
            continue;
        int code =
            advance (core, at, slice > SHARE_MIN ? slice : SHARE_MIN, &rows, &lookups);

        if (code < 0)
            return code;
    }
    return rows > 0;
}

/* Returns whether the open groups are blocked, and keep other chunks waiting. */
static bool is_stalled (const core_t *core)
{
    const backlog_t *self = core->backlog;

    if (served (self) == URGENCY_TRIM)
        return repair_surplus (core) == 0;
    return repair_idle (core) || core->now >= self->progress_at + STALL_LIMIT;
}

/* Continues the round. Returns 1 if it can go on at once, 0 or an error. */
static int continue_round (core_t *core)
{
    backlog_t *self = core->backlog;
    int code = open_cursors (core);

    if (code == DFS_OK)
        code = serve_cursors (core);
    if (code < 0)
        return code;
    if (code == 0 && self->n_cursors > 0 && is_stalled (core)) {
        close_cursors (self);
        self->round_at = core->now + ROUND_DELAY;
    }
    if (self->n_cursors == 0 && self->all_opened) {
        self->urgencies &= self->urgencies - 1;
        self->after = 0;
        self->all_opened = false;
    }
    return self->urgencies != 0 &&
           (code > 0 || (!self->all_opened && self->n_cursors < REPAIR_ACCOUNTS));
}

bool backlog_wants_round (core_t *core)
{
    backlog_t *self = core->backlog;
    const repair_totals_t totals = repair_totals (core);

    if (self->round_at == 0 && totals.forgotten != self->totals.forgotten)
        self->round_at = core->now + ROUND_DELAY;
    if (self->skipped && repair_load (core) < REPAIR_LOAD_FULL &&
        (self->round_at == 0 || self->round_at > core->now + RETRY_DELAY))
        self->round_at = core->now + RETRY_DELAY;
    if (self->round_at == 0)
        return false;
    /* Chunks that were left behind need not wait once repair has caught up. */
    if (core->now < self->round_at &&
        (self->urgencies != 0 || totals.made == self->totals.made ||
         !repair_idle (core))) {
        core_alarm (core, TIMER_BACKLOG, self->round_at);
        return false;
    }
    self->round_at = 0;
    self->skipped = false;
    self->totals = totals;
    return true;
}

void backlog_flush (core_t *core)
{
    backlog_t *self = core->backlog;
    int code = 0;

    if (!core->leader)
        return;
    if (self->claims_due && self->n_checks < CHECKS_MAX)
        check_claims (core);
    if (self->n_checks > 0)
        run_checks (core);
    /* A step goes on with the next urgency when it has completed one. */
    for (uint32_t before = 0; self->urgencies != 0 && self->urgencies != before &&
                              core->now >= self->retry_at;) {
        before = self->urgencies;
        code = continue_round (core);
    }
    if (code < 0) {
        core_log (core, LOG_WARN, "scan_failed", "worker=0 code=%d", code);
        self->retry_at = core->now + RETRY_DELAY;
    }
    if (code > 0 || self->n_checks > 0 || core->any_lost)
        core_alarm (core, TIMER_BACKLOG, core->now + 1);
    else if (self->urgencies != 0)
        core_alarm (core, TIMER_BACKLOG, core->now + RETRY_DELAY);
}
