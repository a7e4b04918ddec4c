/* SPDX-License-Identifier: MPL-2.0 */
/* Runs one sweep at a time, with at most a page of chunks in each step. Sweeps of
 * single workers go before a full sweep. This file also pauses repair after a mass
 * failure. */
#include "broker/core/chunks/sweep.h"

#include <stdlib.h>
#include <string.h>

#include "broker/core/chunks/repair.h"
#include "broker/core/cluster/policies.h"
#include "broker/core/chunks/walk.h"

#define CHECKS_MAX 4096 /* beyond this, a full sweep replaces the single checks */

#define RETRY_DELAY (1 * SEC)
#define DOUBT_AFTER (10 * SEC) /* then status says that a needed sweep is not done */

/* The delay after which a full sweep refreshes outdated counts, unless one runs earlier
 * for another reason. */
#define RECOUNT_AFTER  (3 * SEC)
#define WEAK_AFTER     (10 * SEC) /* weak stripes wait for space without a job */
#define RESCAN_AFTER   (60 * SEC)
#define RECOUNT_FACTOR 20 /* the delay grows by so many durations of a sweep */

/* The counts that a full sweep collects. */
typedef struct pass_tally {
    uint64_t surplus, weak;
    uint64_t crowded[DOMAIN_DEPTH];
} pass_tally_t;

typedef struct sweep {
    size_t n_workers; /* workers that are unswept */
    bool all_wanted;  /* a full sweep is due after those of the workers */
    bool sweeping_all;
    bool skipped;      /* chunks were skipped because repair was full */
    bool known;        /* all workers have caught up once under this leader */
    chunk_walk_t walk; /* the position of the running sweep */
    bool started;
    uint64_t retry_at; /* when to retry a page that could not be read */
    /* The single chunks to check. */
    copykey_t *checks;
    size_t n_checks;
    size_t cap_checks;
    /* The pause of repair after a mass failure. */
    bool deaths;  /* a worker died in this step */
    bool changes; /* a worker changed in this step */
    bool held;
    uint64_t held_until;
    uint64_t deaths_after; /* earlier deaths do not count toward a pause */
    /* Full sweeps. */
    pass_tally_t tally;  /* the counts of the running sweep */
    bool counted;        /* one has been completed under this leader */
    uint64_t doubted_at; /* of the first possible loss that none has covered, or 0 */
    uint64_t began;
    uint64_t took;                 /* the duration of the last sweep */
    uint64_t pass_at;              /* the time of the next periodic sweep */
    uint64_t recount_at;           /* the time of a sweep to refresh counts; 0: none */
    repair_totals_t totals_before; /* at the start of the last sweep */
} sweep_t;

static void end_sweeps (core_t *core)
{
    free (core->sweep->checks);
}

const core_part_t sweep_part = {.size = sizeof (sweep_t), .end = end_sweeps};

/* --- one chunk --- */

static void check_chunk (core_t *core, const core_chunk_t *found)
{
    static const claim_t none = {0};
    sweep_t *self = core->sweep;
    chunk_t *chunk = chunks_find (core, &found->key);
    chunk_health_t health =
        health_classify (core, found, chunk ? &chunk->claim : &none);

    if (self->sweeping_all) {
        self->tally.surplus += health.next == NEXT_TRIM;
        self->tally.weak += health.weak;
        for (uint32_t level = 0; level < DOMAIN_DEPTH; level++)
            self->tally.crowded[level] += health.crowded >> level & 1;
    }
    if ((chunk && chunk->job) || health.next == NEXT_TRIM) {
        repair_schedule (core, chunks_get (core, &found->key), found);
    } else if (health.missing > 0 || health.next == NEXT_CHECK) {
        /* An under-replicated chunk with at most one live replica gets a job at any
         * load. */
        if (repair_load (core) >= REPAIR_LOAD_FULL &&
            (health.live > 1 || !health.repair))
            self->skipped = true;
        else
            repair_schedule (core, chunks_get (core, &found->key), found);
    }
}

static bool visit_chunk (core_t *core, const reclaim_row_t *row,
                         const core_chunk_t *found)
{
    (void)row;
    check_chunk (core, found);
    return true;
}

void sweep_check (core_t *core, const copykey_t *key)
{
    sweep_t *self = core->sweep;

    if (self->n_checks >= CHECKS_MAX) {
        self->all_wanted = true;
        return;
    }
    ARRAY_GROW (self->checks, self->cap_checks, self->n_checks);
    self->checks[self->n_checks++] = *key;
}

static void run_checks (core_t *core)
{
    sweep_t *self = core->sweep;
    size_t n = self->n_checks < WALK_PAGE ? self->n_checks : WALK_PAGE;
    copykey_t keys[WALK_PAGE];
    core_chunk_t found;

    memcpy (keys, self->checks, n * sizeof *keys);
    self->n_checks -= n;
    memmove (self->checks, self->checks + n, self->n_checks * sizeof *self->checks);
    for (size_t i = 0; i < n; i++)
        if (chunks_lookup (core, &keys[i], &found) == DFS_OK)
            check_chunk (core, &found);
        else
            self->all_wanted = true;
}

/* --- a sweep --- */

/* Sets whether the replicas of WORKER need a sweep. */
static void set_unswept (core_t *core, worker_t *worker, bool unswept)
{
    core->sweep->n_workers += unswept;
    core->sweep->n_workers -= worker->unswept;
    worker->unswept = unswept;
}

/* Ends the running sweep. COMPLETE means that it visited every page. */
static void end_sweep (core_t *core, bool complete)
{
    sweep_t *self = core->sweep;
    worker_t *worker =
        self->walk.worker > 0 ? members_find (core, self->walk.worker) : NULL;

    if (worker && worker->member.draining)
        worker->drain_scanned = complete;
    if (worker)
        set_unswept (core, worker, false);
    if (self->sweeping_all) {
        self->sweeping_all = false;
        self->took = core->now - self->began;
        self->pass_at = core->now + core->config.pass_ns;
        if (complete) {
            self->counted = true;
            self->doubted_at = self->all_wanted && self->doubted_at ? self->began : 0;
            core->figures.surplus = self->tally.surplus;
            core->figures.stripes_weak = self->tally.weak;
            memcpy (core->figures.crowded, self->tally.crowded,
                    sizeof core->figures.crowded);
        }
    }
    self->started = false;
    self->walk.worker = 0;
}

/* Checks up to MAX more chunks, and returns their number. */
static size_t scan_page (core_t *core, size_t max)
{
    sweep_t *self = core->sweep;
    size_t visited;
    int code = walk_page (core, &self->walk, max, &visited, visit_chunk);

    if (code == WALK_END)
        end_sweep (core, true);
    else if (code < 0) {
        core_log (core, LOG_WARN, "scan_failed", "worker=%u code=%d", self->walk.worker,
                  code);
        self->retry_at = core->now + RETRY_DELAY;
        core_timer (core, self->retry_at, TIMER_SWEEP, 0);
    }
    return visited;
}

/* --- scheduling sweeps --- */

void sweep_begin (core_t *core)
{
    worker_t *const *all;
    size_t n;

    core->sweep->all_wanted = true;
    all = members_all (core, &n);
    for (size_t i = 0; i < n; i++)
        if (!worker_live (all[i]) || all[i]->state == WORKER_DRAINING)
            sweep_worker_changed (core, all[i], WORKER_UP);
}

/* Cancels the pending or running sweep of WORKER's replicas. */
static void cancel_worker_sweep (core_t *core, worker_t *worker)
{
    set_unswept (core, worker, false);
    if (core->sweep->started && core->sweep->walk.worker == worker->member.id)
        end_sweep (core, false);
}

static uint32_t next_unswept (const core_t *core)
{
    size_t n, i = 0;
    worker_t *const *all = members_all (core, &n);

    while (!all[i]->unswept)
        i++;
    return all[i]->member.id;
}

void sweep_worker_changed (core_t *core, worker_t *worker, int before)
{
    sweep_t *self = core->sweep;

    self->changes = true;
    if (!worker->member.draining)
        worker->drain_scanned = false;
    /* A returning worker changes the counts of surplus and crowded replicas. */
    if (worker_live (worker) &&
        (before == WORKER_DEAD || before == WORKER_JOINING ||
         (before == WORKER_DRAINING && worker->state == WORKER_UP)))
        self->all_wanted = true;
    if (worker->state == WORKER_REMOVED) {
        /* The location table discards the worker's replicas, so only a full sweep can
         * find the chunks that were not yet checked. */
        self->all_wanted |= worker->unswept || before != WORKER_DEAD;
        cancel_worker_sweep (core, worker);
    } else if (worker->state == WORKER_DEAD ||
               (worker->state == WORKER_DRAINING && !worker->drain_scanned)) {
        self->deaths |= worker->state == WORKER_DEAD;
        set_unswept (core, worker, true);
    } else if (worker_live (worker)) {
        cancel_worker_sweep (core, worker); /* the worker is back */
    }
}

/* Returns whether some domain has no eligible worker, so that new replicas may have to
 * share a domain. */
static bool domains_short (core_t *core)
{
    for (uint32_t level = 0; level < DOMAIN_DEPTH; level++)
        if (members_domains (core, level) > members_eligible_domains (core, level))
            return true;
    return false;
}

static void recount (core_t *core, uint64_t after)
{
    sweep_t *self = core->sweep;

    if (self->recount_at > 0)
        return;
    self->recount_at = core->now + after + RECOUNT_FACTOR * self->took;
    core_timer (core, self->recount_at, TIMER_SWEEP, 0);
}

void sweep_committed (core_t *core, const event_t *event)
{
    const event_committed_t *committed = &event->u.committed;
    core->any_lost |= committed->policy;
    if (committed->n > 0 && domains_short (core))
        recount (core, RECOUNT_AFTER);
    if (members_in_state (core, WORKER_DRAINING) == 0 && map_count (core->policies) < 2)
        return;
    for (size_t i = 0; i < committed->n; i++)
        sweep_check (core, &committed->keys[i]);
}

/* Returns whether replicas that were created or trimmed since the start of the last
 * full sweep may have outdated its counts. */
static bool counts_are_stale (core_t *core)
{
    const sweep_t *self = core->sweep;

    if (!self->known || self->sweeping_all || !repair_idle (core))
        return false;
    if (repair_totals (core).trimmed != self->totals_before.trimmed &&
        repair_surplus (core) == 0)
        return true;
    if (repair_totals (core).made == self->totals_before.made)
        return false;
    for (uint32_t level = 0; level < DOMAIN_DEPTH; level++)
        if (core->figures.crowded[level] > 0)
            return true;
    return domains_short (core);
}

/* Returns whether chunks were skipped because repair was full, and repair has since
 * made enough progress to justify another sweep. Without progress, a sweep is scheduled
 * for later. */
static bool should_rescan (core_t *core)
{
    const sweep_t *self = core->sweep;

    if (!self->skipped || self->sweeping_all || repair_load (core) >= REPAIR_LOAD_HALF)
        return false;
    if (repair_totals (core).made == self->totals_before.made)
        recount (core, RESCAN_AFTER);
    return repair_totals (core).made != self->totals_before.made;
}

/* Starts a sweep if one is due and none is running. Returns whether a sweep may proceed
 * now. */
static bool begin_sweep (core_t *core)
{
    sweep_t *self = core->sweep;

    if (core->now < self->retry_at)
        return false;
    self->all_wanted |= should_rescan (core);
    if (self->n_workers == 0 && !self->all_wanted && !self->sweeping_all && self->known)
        return false;
    if (!members_caught_up (core))
        return false;
    if (!self->known)
        self->known = self->all_wanted = true;
    if (!self->started && self->n_workers > 0) {
        self->walk = (chunk_walk_t){.list = LIST_COPIES, .worker = next_unswept (core)};
    } else if (!self->started) {
        self->walk = (chunk_walk_t){.list = LIST_CHUNKS};
        self->all_wanted = self->skipped = false;
        self->sweeping_all = true;
        self->tally = (pass_tally_t){0};
        self->totals_before = repair_totals (core);
        self->began = core->now;
        self->recount_at = 0;
    }
    self->started = true;
    return repair_load (core) < REPAIR_LOAD_OVERFULL;
}

/* --- pausing repair --- */

/* Pauses repair if many failure domains fail at once, which suggests a network fault
 * rather than lost disks. */
static void check_hold (core_t *core)
{
    sweep_t *self = core->sweep;
    uint64_t window = 2 * core->config.heartbeat_timeout_ns;
    uint64_t since = core->now > window ? core->now - window : 0;
    size_t gone, all;

    members_failed_domains (
        core, since > self->deaths_after ? since : self->deaths_after + 1, &gone, &all);
    if (gone <= 1 || gone * 3 <= all)
        return;
    if (!self->held)
        core_log (core, LOG_WARN, "repair_held", "vanished=%zu domains=%zu", gone, all);
    self->held = true;
    self->held_until = core->now + core->config.repair_hold_ns;
    repair_hold (core, self->held_until);
}

/* Ends the pause when enough of the failed domains have returned. */
static void check_hold_end (core_t *core)
{
    sweep_t *self = core->sweep;
    size_t gone, all;

    members_failed_domains (core, self->deaths_after + 1, &gone, &all);
    if (gone > 1 && gone * 3 > all)
        return;
    self->held = false;
    repair_hold (core, 0);
}

void sweep_resume (core_t *core, const event_t *event)
{
    (void)event;
    core->sweep->held = false;
    core->sweep->deaths_after = core->now;
    repair_hold (core, 0);
}

static void flush_hold (core_t *core)
{
    sweep_t *self = core->sweep;

    if (self->held && core->now >= self->held_until)
        sweep_resume (core, NULL);
    if (self->deaths)
        check_hold (core);
    else if (self->held && self->changes)
        check_hold_end (core);
    self->deaths = self->changes = false;
}

/* --- end of a step --- */

bool sweep_idle (const core_t *core)
{
    const sweep_t *self = core->sweep;

    return self->known && self->n_workers == 0 && !self->all_wanted &&
           !self->sweeping_all && !self->skipped && self->n_checks == 0;
}

void sweep_status (const core_t *core, core_status_t *out)
{
    const sweep_t *self = core->sweep;

    /* Chunks that wait for a check may need repair. */
    out->repair_queued += self->n_checks;
    out->knows = self->known;
    out->unchecked = core->leader &&
                     (!self->counted ||
                      (self->doubted_at && core->now > self->doubted_at + DOUBT_AFTER));
}

void sweep_flush (core_t *core)
{
    sweep_t *self = core->sweep;
    size_t visited = 0;

    if (!core->leader)
        return;
    flush_hold (core);
    if (core->any_lost || (self->pass_at > 0 && core->now >= self->pass_at)) {
        self->pass_at = 0;
        self->all_wanted = true;
    }
    if (core->any_lost && !self->doubted_at)
        self->doubted_at = core->now;
    core->any_lost = false;
    /* Stripes on any worker may have become too weak for the new failure domains. */
    self->all_wanted |= core->domains_changed && policies_have_code (core);
    core->domains_changed = false;
    if (counts_are_stale (core))
        recount (core, RECOUNT_AFTER);
    if (repair_totals (core).forgotten != self->totals_before.forgotten)
        recount (core, RESCAN_AFTER);
    if (core->figures.stripes_weak > 0 && !self->sweeping_all)
        recount (core, WEAK_AFTER);
    if (self->recount_at > 0 && core->now >= self->recount_at && self->known) {
        self->recount_at = 0;
        self->all_wanted = true;
    }
    if (self->n_checks > 0)
        run_checks (core);
    /* An empty page counts as well, which keeps the step short. */
    while (visited < WALK_PAGE && begin_sweep (core))
        visited += scan_page (core, WALK_PAGE - visited) + 1;
    if (visited >= WALK_PAGE || self->n_checks > 0)
        core_timer (core, core->now + 1, TIMER_SWEEP, 0);
}
