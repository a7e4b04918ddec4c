/* SPDX-License-Identifier: MPL-2.0 */
/* Maintains the table of workers and answers queries about it. members_private.h lists
 * the other files of the module. */
#include "broker/core/cluster/members.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "broker/core/cluster/members_private.h"

#define READ_BACKLOG_MIN (1 * MIB) /* the read-ahead of a large file exceeds this */
#define GAPS_MAX         8
#define BEHIND_TIMEOUT   (60 * SEC) /* without a report that could be applied */
/* A disk that stays read-only for longer than this is not just slow. */
#define SLOW_DISK_TIMEOUT (30 * SEC)

void members_notify (core_t *core, worker_t *worker, int before)
{
    internal_event_add (core, (internal_event_t){.kind = INTERNAL_WORKER,
                                                 .worker = worker,
                                                 .before = before});
}

static void begin_members (core_t *core)
{
    core->members->by_id = map_new (0);
    core_alarm (core, TIMER_ANNOUNCE, core->now + core->config.heartbeat_ns);
}

static void end_members (core_t *core)
{
    members_t *self = core->members;

    members_free_removed (self);
    domains_clear (&self->eligible_domains);
    domains_clear (&self->member_domains);
    map_destroy (&self->verdicts, NULL);
    free (self->sites.sites);
    map_destroy (&self->by_id, free);
    free (self->all);
    free (self->eligible);
}

const core_part_t members_part = {
    .size = sizeof (members_t), .begin = begin_members, .end = end_members};

/* --- queries --- */

worker_t *members_find (const core_t *core, uint32_t id)
{
    return map_get (core->members->by_id, id);
}

store_state_t *worker_store (worker_t *worker, const uint8_t id[16],
                             uint64_t incarnation)
{
    for (size_t i = 0; i < worker->n_stores; i++) {
        store_state_t *store = &worker->stores[i];

        if (memcmp (store->store.id, id, sizeof store->store.id) == 0 &&
            store->store.incarnation == incarnation)
            return store;
    }
    return NULL;
}

bool worker_live (const worker_t *worker)
{
    return worker->state == WORKER_UP || worker->state == WORKER_DRAINING;
}

bool worker_uncertain (const worker_t *worker)
{
    return worker->state == WORKER_SUSPECT || worker->state == WORKER_JOINING;
}

bool worker_evacuating (const worker_t *worker)
{
    return worker->member.draining || worker->beat.condition == CONDITION_FAILING;
}

static bool store_caught_up (const store_state_t *store)
{
    return store->known && !store->inventory && !store->listing && !store->refuted &&
           store->mark >= store->goal;
}

bool worker_caught_up (const worker_t *worker)
{
    for (size_t i = 0; i < worker->n_stores; i++)
        if (!store_caught_up (&worker->stores[i]))
            return false;
    return worker->has_hello;
}

void worker_check_synced (core_t *core, worker_t *worker)
{
    if (worker->synced || !worker->welcomed || !worker_caught_up (worker))
        return;
    worker->synced = worker->synced_in_term = true;
    for (size_t i = 0; i < worker->n_stores; i++)
        worker->stores[i].blank = false;
    members_notify (core, worker, worker->state);
}

/* Changes that the worker has announced but not yet reported may include lost
 * replicas. */
void worker_must_sync (worker_t *worker)
{
    for (size_t i = 0; i < worker->n_stores; i++) {
        store_state_t *store = &worker->stores[i];

        if (store->goal < store->store.last_seq)
            store->goal = store->store.last_seq;
        if (store->mark < store->goal)
            worker->synced = false;
    }
}

/* A worker that is not live when a term begins must sync again when it returns, even on
 * the same connection. */
static void term_begins (worker_t *worker)
{
    worker->synced = worker->synced && worker_live (worker);
    worker_must_sync (worker);
    worker->synced_in_term = worker->synced;
}

void members_term (core_t *core)
{
    const members_t *self = core->members;

    for (size_t i = 0; i < self->n_all; i++)
        term_begins (self->all[i]);
}

static bool are_synced (const members_t *self, bool with_dead)
{
    for (size_t i = 0; i < self->n_all; i++) {
        const worker_t *worker = self->all[i];

        if ((!worker->synced_in_term && (with_dead || worker->state != WORKER_DEAD)) ||
            (worker_live (worker) && !worker_caught_up (worker)))
            return false;
    }
    return self->n_all > 0;
}

bool members_all_synced (const core_t *core)
{
    return are_synced (core->members, true);
}

bool members_living_synced (const core_t *core)
{
    return are_synced (core->members, false);
}

bool worker_behind (const core_t *core, const worker_t *worker)
{
    for (size_t i = 0; i < worker->n_stores; i++) {
        const store_state_t *store = &worker->stores[i];

        if (!store_caught_up (store) &&
            (store->gaps >= GAPS_MAX ||
             core->now > store->progress_at + BEHIND_TIMEOUT))
            return true;
    }
    return false;
}

bool worker_unlisted (const worker_t *worker)
{
    /* A worker also times out while a failing table prevents its welcome. */
    if (worker->synced ||
        (worker->state == WORKER_DEAD && (worker->conn == 0 || worker->welcomed)))
        return false;
    for (size_t i = 0; i < worker->n_stores; i++) {
        const store_state_t *store = &worker->stores[i];

        if (!store->known || store->refuted ||
            (store->store.chunks > 0 && (store->blank || store->inventory)))
            return true;
    }
    return false;
}

bool members_unlisted (const core_t *core)
{
    const members_t *self = core->members;

    for (size_t i = 0; i < self->n_all; i++)
        if (worker_unlisted (self->all[i]) && !worker_behind (core, self->all[i]))
            return true;
    return false;
}

bool members_caught_up (const core_t *core)
{
    const members_t *self = core->members;

    for (size_t i = 0; i < self->n_all; i++)
        if (self->all[i]->state != WORKER_DEAD && !worker_caught_up (self->all[i]) &&
            !worker_behind (core, self->all[i]))
            return false;
    return self->n_all > 0 && !members_unlisted (core);
}

bool members_unreported (const core_t *core)
{
    const members_t *self = core->members;

    for (size_t i = 0; i < self->n_all; i++)
        if (self->all[i]->state == WORKER_DEAD && !self->all[i]->synced_in_term)
            return true;
    return members_uncertain (core) > 0 || !members_caught_up (core);
}

uint64_t worker_read_backlog (const worker_t *worker)
{
    return worker->beat.stream_queued + worker->ordered;
}

bool worker_serving_reads (const worker_t *worker)
{
    return worker_read_backlog (worker) >= READ_BACKLOG_MIN;
}

worker_t *const *members_all (const core_t *core, size_t *n)
{
    *n = core->members->n_all;
    return core->members->all;
}

size_t members_in_state (const core_t *core, enum worker_state state)
{
    return core->members->in_state[state];
}

size_t members_uncertain (const core_t *core)
{
    return core->members->in_state[WORKER_SUSPECT] +
           core->members->in_state[WORKER_JOINING];
}

bool members_dead_but_connected (const core_t *core)
{
    const members_t *self = core->members;

    for (size_t i = 0; i < self->n_all; i++)
        if (self->all[i]->state == WORKER_DEAD && self->all[i]->conn != 0)
            return true;
    return false;
}

bool members_end_damping (core_t *core)
{
    const members_t *self = core->members;
    size_t before = self->n_eligible;

    for (size_t i = 0; i < self->n_all && self->n_damped > 0; i++) {
        worker_t *worker = self->all[i];

        if (!worker->damped)
            continue;
        worker->damped_until = core->now;
        if (members_update_eligible (core, worker))
            members_notify (core, worker, worker->state);
    }
    return self->n_eligible > before;
}

uint64_t members_slow_disk_deadline (const core_t *core)
{
    const members_t *self = core->members;
    uint64_t earliest = 0;

    for (size_t i = 0; i < self->n_all; i++) {
        const worker_t *worker = self->all[i];
        uint64_t until = worker->condition_since + SLOW_DISK_TIMEOUT;

        if (worker->state == WORKER_UP && worker->condition == CONDITION_READ_ONLY &&
            !worker->member.bucket && core->now < until &&
            (earliest == 0 || until < earliest))
            earliest = until;
    }
    return earliest;
}

/* --- eligibility for new chunks --- */

static bool has_space (const worker_t *worker)
{
    return worker_has_spare (worker, worker->beat.used);
}

static bool is_not_full (const worker_t *worker)
{
    return worker->condition != CONDITION_FULL && has_space (worker);
}

static bool is_eligible (const core_t *core, const worker_t *worker)
{
    return worker->state == WORKER_UP && worker->condition == CONDITION_OK &&
           !worker->member.bucket && core->now >= worker->damped_until &&
           is_not_full (worker);
}

uint32_t members_full (const core_t *core)
{
    const members_t *self = core->members;
    uint32_t n = 0;

    for (size_t i = 0; i < self->n_all; i++)
        n += self->all[i]->state == WORKER_UP && self->all[i]->beat.capacity > 0 &&
             !self->all[i]->member.bucket && !is_not_full (self->all[i]);
    return n;
}

bool members_update_eligible (core_t *core, worker_t *worker)
{
    members_t *self = core->members;
    bool should = is_eligible (core, worker);
    bool damped = worker->state == WORKER_UP && core->now < worker->damped_until;

    self->n_damped += damped;
    self->n_damped -= worker->damped;
    worker->damped = damped;
    if (worker->eligible == should)
        return false;
    if (should)
        eligible_add (core, worker);
    else
        eligible_remove (core, worker);
    return true;
}

void members_set_condition (core_t *core, worker_t *worker, int condition)
{
    /* A worker that gets no new chunks for lack of space counts as full, even if it
     * would still accept some. */
    if (condition == CONDITION_OK && worker->beat.capacity > 0 && !has_space (worker))
        condition = CONDITION_FULL;
    bool changed = worker->condition != condition;
    if (changed) {
        core_log (core, LOG_WARN, "worker_condition", "worker=%s condition=%s",
                  worker->member.name, worker_condition_name (condition));
        worker->condition_since = core->now;
    }
    worker->condition = condition;
    /* A bucket is never eligible, but moves and repairs wait for its recovery. */
    if (members_update_eligible (core, worker) || (changed && worker->member.bucket))
        members_notify (core, worker, worker->state);
}

void members_reset_work (core_t *core)
{
    const members_t *self = core->members;

    for (size_t i = 0; i < self->n_all; i++) {
        worker_t *worker = self->all[i];

        list_init (&worker->slots);
        worker->granted = worker->inflow = worker->ordered = worker->copying_bytes = 0;
        worker->copying_from = worker->copying_to = 0;
        worker->moving = 0;
    }
}

/* --- membership --- */

static worker_t *add_worker (core_t *core, const core_member_t *member)
{
    members_t *self = core->members;
    worker_t *worker = memory_zalloc (sizeof *worker);

    worker->member = *member;
    worker->state = WORKER_JOINING;
    worker->since = core->now;
    ARRAY_GROW (self->all, self->cap_all, self->n_all);
    self->all[self->n_all++] = worker;
    self->in_state[worker->state]++;
    map_put (self->by_id, member->id, worker);
    return worker;
}

static void remove_worker (core_t *core, worker_t *worker)
{
    members_t *self = core->members;
    uint32_t id = worker->member.id;

    self->stale = core->domains_changed = true;

    if (worker->conn != 0) {
        members_close (core, id, worker->conn);
        worker->conn = 0;
    }
    members_set_state (core, worker, WORKER_REMOVED);
    self->in_state[WORKER_REMOVED]--;
    map_remove (self->by_id, id);
    for (size_t i = 0; i < self->n_all; i++)
        if (self->all[i] == worker) {
            self->all[i] = self->all[--self->n_all];
            break;
        }
    worker->next_removed = self->removed;
    self->removed = worker;
    members_derive_domains (core);
}

void members_free_removed (members_t *self)
{
    while (self->removed) {
        worker_t *worker = self->removed;

        assert (list_empty (&worker->slots));
        self->removed = worker->next_removed;
        free (worker);
    }
}

static bool same_member (const core_member_t *a, const core_member_t *b)
{
    return strcmp (a->name, b->name) == 0 && strcmp (a->host, b->host) == 0 &&
           strcmp (a->location, b->location) == 0 && a->port == b->port &&
           memcmp (a->key, b->key, sizeof a->key) == 0 && a->removed == b->removed &&
           a->draining == b->draining && a->bucket == b->bucket &&
           a->maintenance_until == b->maintenance_until;
}

void members_member (core_t *core, const event_t *event)
{
    const core_member_t *member = &event->u.member;
    worker_t *worker = members_find (core, member->id);
    core_member_t next = *member;

    members_schedule_announce (core); /* the format level may have changed as well */
    if (member->removed && !worker)
        return;
    /* The address from the running process is newer than that in the member record. */
    if (worker && worker->conn != 0) {
        memcpy (next.host, worker->member.host, sizeof next.host);
        next.port = worker->member.port;
        next.sealed_port = worker->member.sealed_port;
        next.cipher = worker->member.cipher;
        if (worker->located)
            memcpy (next.location, worker->member.location, sizeof next.location);
    }
    /* The event repeats all members whenever any of them changes, so most are
     * unchanged. */
    if (worker && same_member (&worker->member, &next))
        return;
    core->members->directory++;
    core->members->directory_changed = true;
    if (member->removed) {
        remove_worker (core, worker);
        return;
    }
    if (!worker)
        worker = add_worker (core, member);
    worker->member = next;
    members_set_location (core, worker);
    if (worker->state == WORKER_DRAINING && !member->draining)
        members_set_state (core, worker, WORKER_UP);
    else if (worker->state == WORKER_UP && member->draining)
        members_set_state (core, worker, WORKER_DRAINING);
    if (members_update_awaited (core, worker))
        members_notify (core, worker, worker->state);
    members_set_timer (core, worker);
}
