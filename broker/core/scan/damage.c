/* SPDX-License-Identifier: MPL-2.0 */
/* A pass classifies all groups, one page in each step. Passes begin when a worker or a
 * policy changes, and periodically. While chunks are damaged, further passes keep the
 * counts current. Passes wait until the workers have caught up. */
#include "broker/core/scan/damage.h"

#include <stdlib.h>
#include <string.h>

#include "broker/core/chunks/repair.h"
#include "broker/core/chunks/walk.h"
#include "broker/core/scan/backlog.h"

#define RETRY_DELAY (1 * SEC)
#define DOUBT_AFTER (10 * SEC) /* then status says that a needed pass is not done */
#define WEAK_DELAY  (10 * SEC) /* weak stripes wait for space without a job */

/* The pause before a pass that is not urgent. It grows with the number of groups. */
#define PAUSE_MIN       (100 * MS)
#define PAUSE_PER_GROUP (MS / 50)

#define LOST_GROUPS 4096

/* The result of a pass. */
typedef struct damage_count {
    uint64_t groups;
    uint64_t under_replicated, lost, lost_objects, surplus, moves;
    uint64_t degraded, exposed, weak;
    uint64_t crowded[DOMAIN_DEPTH];
    uint64_t queued, queued_bytes; /* repair can proceed */
    uint64_t waiting;              /* it cannot, partly for the following reasons */
    uint64_t waiting_few[CORE_REPLICAS + 1], waiting_moves, waiting_room;
    uint32_t urgencies;    /* a bit for each urgency that some group has */
    uint64_t lost_hash;    /* changes with the groups that are lost */
    uint32_t *lost_groups; /* owned; the first LOST_GROUPS */
    size_t n_lost_groups, cap_lost_groups;
    map_t *leaving; /* owned; a uint64_t for each draining worker, or NULL */
} damage_count_t;

typedef struct damage {
    damage_count_t shown, running;
    bool known;     /* all workers have caught up once under this leader */
    bool counted;   /* an exact pass has been completed under this leader */
    bool counting;  /* a pass is running */
    bool exact;     /* the groups were exact when it began */
    bool feeds;     /* a round of the backlog follows it */
    uint32_t after; /* the last group that it has counted */
    uint64_t began;
    uint64_t doubted_at; /* of the first failure that no pass has covered, or 0 */
    bool doubted_again;  /* another one has followed since the pass began */
    uint64_t due_at;     /* when the next pass begins; 0: none is scheduled */
    bool due_feeds;
    uint64_t periodic_at;
    uint64_t retry_at; /* when to retry a page that could not be read */
    uint64_t progress; /* the value of `progress` when the last pass began */
} damage_t;

static void clear_count (damage_count_t *count)
{
    free (count->lost_groups);
    if (count->leaving)
        map_destroy (&count->leaving, free);
    *count = (damage_count_t){0};
}

static void end_damage (core_t *core)
{
    clear_count (&core->damage->shown);
    clear_count (&core->damage->running);
}

const core_part_t damage_part = {.size = sizeof (damage_t), .end = end_damage};

/* --- one group --- */

static void count_lost (damage_count_t *count, const core_group_t *group,
                        const chunk_health_t *health)
{
    count->lost += group->chunks;
    count->lost_objects += health->lost_object ? group->chunks : 0;
    count->lost_hash += map_hash (group->chunks << 32 ^ group->id);
    if (count->n_lost_groups == LOST_GROUPS)
        return;
    ARRAY_GROW (count->lost_groups, count->cap_lost_groups, count->n_lost_groups);
    count->lost_groups[count->n_lost_groups++] = group->id;
}

static void count_leaving (const core_t *core, damage_count_t *count,
                           const core_group_t *group)
{
    uint32_t holders[CORE_REPLICAS + CORE_SHARDS];

    for (size_t i = walk_holders (&group->sample, holders); i-- > 0;) {
        const worker_t *worker = members_find (core, holders[i]);
        uint64_t *chunks;

        if (!worker || !worker->member.draining)
            continue;
        if (!count->leaving)
            count->leaving = map_new (0);
        if (!(chunks = map_get (count->leaving, holders[i]))) {
            chunks = memory_zalloc (sizeof *chunks);
            map_put (count->leaving, holders[i], chunks);
        }
        *chunks += group->chunks;
    }
}

/* Counts a group whose chunks lack replicas or shards. They all have the same holders,
 * so the job of the first chunk shows whether their repair is blocked. */
static void count_missing (core_t *core, damage_count_t *count,
                           const core_group_t *group, const chunk_health_t *health)
{
    const core_facts_t *facts = &core->config.facts;
    enum repair_block block = BLOCK_OTHER;
    reclaim_row_t first;

    if (health_urgency (health) != URGENCY_NONE)
        block = facts->rows (facts->arg, LIST_GROUP, group->id, NULL, &first, 1) == 1
                    ? repair_blocked (core, &first.key)
                    : BLOCK_NONE;
    if (block == BLOCK_NONE) {
        count->queued += group->chunks;
        count->queued_bytes += group->bytes;
        return;
    }
    count->waiting += group->chunks;
    if (block == BLOCK_NO_WORKER)
        count->waiting_few[health->want < CORE_REPLICAS ? health->want
                                                        : CORE_REPLICAS] +=
            group->chunks;
    count->waiting_moves += block == BLOCK_MOVE ? group->chunks : 0;
    count->waiting_room += block == BLOCK_NO_SPACE ? group->chunks : 0;
}

static void count_group (core_t *core, damage_count_t *count, const core_group_t *group)
{
    const chunk_health_t health = health_classify (core, &group->sample, &(claim_t){0});
    const uint64_t n = group->chunks;

    count->groups++;
    count->urgencies |= 1U << health_urgency (&health);
    count->under_replicated += health.repair ? n : 0;
    count->surplus += health.next == NEXT_TRIM ? n : 0;
    count->degraded += health.coded && health.repair ? n : 0;
    count->exposed += health.exposed ? n : 0;
    count->weak += health.weak ? n : 0;
    for (uint32_t level = 0; level < DOMAIN_DEPTH; level++)
        count->crowded[level] += health.crowded >> level & 1 ? n : 0;
    if (health.missing == 0 || health_is_optional (&health))
        return;
    count->moves += health.repair ? 0 : n;
    count_leaving (core, count, group);
    if (health_is_lost (&health))
        count_lost (count, group, &health);
    else
        count_missing (core, count, group, &health);
}

/* Adds a page of groups after *AFTER to COUNT. Returns DFS_OK, WALK_END or an error. */
static int count_page (core_t *core, damage_count_t *count, uint32_t *after)
{
    for (size_t i = 0; i < WALK_PAGE; i++) {
        core_group_t group;
        int code = walk_next_group (core, *after, &group);

        if (code <= 0)
            return code < 0 ? code : WALK_END;
        count_group (core, count, &group);
        *after = group.id;
    }
    return DFS_OK;
}

/* Makes COUNT the one that status shows, and takes over its memory. */
static void publish (core_t *core, damage_count_t *count)
{
    clear_count (&core->damage->shown);
    core->damage->shown = *count;
    *count = (damage_count_t){0};
}

/* --- passes --- */

static bool groups_are_exact (const core_t *core)
{
    return core->config.facts.exact (core->config.facts.arg);
}

/* Returns a number that changes whenever chunks may have changed their groups. */
static uint64_t progress (const core_t *core)
{
    return core->log_index + core->changes_applied;
}

/* Schedules a pass for WHEN at the latest. FEEDS means that there may be new work. */
static void schedule (core_t *core, uint64_t when, bool feeds)
{
    damage_t *self = core->damage;

    if (self->due_at == 0 || when < self->due_at)
        self->due_at = when > 0 ? when : 1;
    self->due_feeds |= feeds;
}

static void schedule_paced (core_t *core, bool feeds)
{
    schedule (core,
              core->now + PAUSE_MIN + core->damage->shown.groups * PAUSE_PER_GROUP,
              feeds);
}

/* Records that the counts may miss a failure. */
static void doubt (core_t *core)
{
    damage_t *self = core->damage;

    if (self->doubted_at == 0)
        self->doubted_at = core->now > 0 ? core->now : 1;
    self->doubted_again = true;
    schedule (core, core->now, true);
}

void damage_begin (core_t *core)
{
    doubt (core);
}

/* A change of eligibility alone starts no pass. Nearly full workers have many, and
 * blocked jobs notice them by themselves. */
void damage_worker_changed (core_t *core, const worker_t *worker, int before)
{
    if (worker->state != before || worker->member.draining)
        doubt (core);
    else if (worker->state == WORKER_DEAD ||
             worker->synced != worker->repair_view.synced)
        schedule_paced (core, true);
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

void damage_regrouped (core_t *core, const event_t *event)
{
    (void)event;
    if (core->damage->shown.groups >= WALK_PAGE && domains_short (core))
        schedule_paced (core, false);
}

static void begin_pass (core_t *core)
{
    damage_t *self = core->damage;

    self->known = self->counting = true;
    self->exact = groups_are_exact (core);
    self->feeds = self->due_feeds;
    self->began = core->now;
    self->progress = progress (core);
    self->after = 0;
    self->due_at = 0;
    self->due_feeds = self->doubted_again = false;
}

static void end_pass (core_t *core)
{
    damage_t *self = core->damage;

    self->counting = false;
    publish (core, &self->running);
    if (self->feeds) {
        backlog_start (core, self->shown.urgencies);
        self->periodic_at =
            core->now + (self->shown.weak > 0 ? WEAK_DELAY : core->config.pass_ns);
    }
    if (!self->exact || !groups_are_exact (core)) {
        self->doubted_at = self->doubted_at ? self->doubted_at : self->began;
        schedule_paced (core, true);
        return;
    }
    self->counted = true;
    self->doubted_at = self->doubted_again ? self->began : 0;
}

/* Returns whether a pass is needed to keep the counts current. If the groups fit in one
 * page, damage_refresh does that on demand. */
static bool is_outdated (core_t *core)
{
    const damage_t *self = core->damage;
    const damage_count_t *shown = &self->shown;
    uint64_t damaged = shown->under_replicated + shown->surplus + shown->moves +
                       shown->exposed + shown->weak + repair_jobs (core);

    for (uint32_t level = 0; level < DOMAIN_DEPTH; level++)
        damaged += shown->crowded[level];
    return shown->groups >= WALK_PAGE && damaged > 0 &&
           self->progress != progress (core);
}

void damage_flush (core_t *core)
{
    damage_t *self = core->damage;

    if (!core->leader)
        return;
    if (core->any_lost)
        doubt (core);
    if (core->domains_changed || backlog_wants_round (core) ||
        (self->periodic_at > 0 && core->now >= self->periodic_at)) {
        self->periodic_at = 0;
        schedule (core, core->now, true);
    }
    core->any_lost = core->domains_changed = false;
    if (!self->counting && is_outdated (core))
        schedule_paced (core, false);
    if (!self->counting && self->due_at > 0 && core->now >= self->due_at &&
        members_caught_up (core))
        begin_pass (core);
    if (self->counting && core->now >= self->retry_at) {
        int code = count_page (core, &self->running, &self->after);

        if (code == WALK_END)
            end_pass (core);
        if (code < 0) {
            core_log (core, LOG_WARN, "scan_failed", "worker=0 code=%d", code);
            self->retry_at = core->now + RETRY_DELAY;
        }
    }
    if (self->counting)
        core_alarm (core, TIMER_DAMAGE,
                    self->retry_at > core->now ? self->retry_at : core->now + 1);
    else if (self->due_at > core->now)
        core_alarm (core, TIMER_DAMAGE, self->due_at);
}

/* --- status --- */

bool damage_refresh (core_t *core)
{
    damage_t *self = core->damage;
    damage_count_t count = {0};
    uint32_t after = 0;

    if (!self->known || self->shown.groups >= WALK_PAGE)
        return false;
    if (count_page (core, &count, &after) == WALK_END) {
        publish (core, &count);
        return true;
    }
    clear_count (&count);
    schedule (core, core->now, false);
    return false;
}

bool damage_known (const core_t *core)
{
    return core->damage->counted && core->damage->doubted_at == 0 && !core->any_lost &&
           groups_are_exact (core);
}

uint64_t damage_leaving (const core_t *core, uint32_t worker)
{
    const map_t *leaving = core->damage->shown.leaving;
    const uint64_t *chunks = leaving ? map_get (leaving, worker) : NULL;

    return chunks ? *chunks : 0;
}

bool damage_lost (const core_t *core, copykey_t *out, size_t max, size_t *n)
{
    const core_facts_t *facts = &core->config.facts;
    const damage_count_t *shown = &core->damage->shown;
    reclaim_row_t rows[WALK_PAGE];

    *n = 0;
    if (!damage_known (core) || shown->lost > max ||
        shown->n_lost_groups == LOST_GROUPS)
        return false;
    for (size_t i = 0; i < shown->n_lost_groups; i++) {
        reclaim_row_t last;

        for (int got = WALK_PAGE, page = 0; got == WALK_PAGE; page++) {
            got = facts->rows (facts->arg, LIST_GROUP, shown->lost_groups[i],
                               page > 0 ? &last : NULL, rows, WALK_PAGE);
            if (got < 0 || *n + (size_t)got > max)
                return false;
            for (int k = 0; k < got; k++) {
                last = rows[k];
                out[(*n)++] = last.key;
            }
        }
    }
    return true;
}

void damage_status (const core_t *core, core_status_t *out)
{
    const damage_t *self = core->damage;
    const damage_count_t *shown = &self->shown;

    out->under_replicated = shown->under_replicated;
    out->lost = shown->lost;
    out->lost_changes = shown->lost_hash;
    out->bucket_damaged = shown->lost_objects;
    out->surplus = shown->surplus;
    out->moves += shown->moves;
    out->stripes_degraded = shown->degraded;
    out->stripes_exposed = shown->exposed;
    out->stripes_weak = shown->weak;
    memcpy (out->crowded, shown->crowded, sizeof out->crowded);
    memcpy (out->waiting_few, shown->waiting_few, sizeof out->waiting_few);
    out->waiting_moves = shown->waiting_moves;
    out->waiting_room = shown->waiting_room;
    out->repair_waiting = shown->waiting;
    repair_status (core, shown->queued, shown->queued_bytes, out);
    out->knows = self->known;
    out->unchecked = core->leader &&
                     (!self->counted || !groups_are_exact (core) ||
                      (self->doubted_at && core->now > self->doubted_at + DOUBT_AFTER));
}

bool damage_moves_pending (const core_t *core)
{
    return core->damage->shown.moves > 0;
}
