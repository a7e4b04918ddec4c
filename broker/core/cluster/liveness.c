/* SPDX-License-Identifier: MPL-2.0 */
/* The failure detector. It changes the state of a worker on heartbeats, timeouts and
 * probe results, and damps a worker that flaps: such a worker gets no new chunks for a
 * while. This file is part of the members module and runs on the storage thread. */
#include <string.h>

#include "broker/core/cluster/members_private.h"

#define PROBE_EVERY      (200 * MS)
#define REFUSED_TIMEOUT  SEC /* a worker that refuses connections so long is dead */
#define FLAP_WINDOW      (60 * SEC)
#define FLAP_FREE        2 /* flaps that cause no damping */
#define FLAP_PENALTY     (2 * SEC)
#define FLAP_PENALTY_MAX (60 * SEC)

/* --- states --- */

/* Returns the time at which WORKER changes state unless a message arrives from it. */
static uint64_t timeout_at (const core_t *core, const worker_t *worker)
{
    const core_config_t *config = &core->config;
    uint64_t interval =
        worker->beat.interval_ns > 0 ? worker->beat.interval_ns : config->heartbeat_ns;

    switch (worker->state) {
    case WORKER_UP:
    case WORKER_DRAINING:
        return worker->heard + 2 * interval + interval / 4 + 1;
    case WORKER_JOINING:
        return worker->since + 2 * config->heartbeat_timeout_ns;
    case WORKER_SUSPECT:
        return worker->heard + config->heartbeat_timeout_ns;
    default:
        return UINT64_MAX;
    }
}

static bool wants_probe (const worker_t *worker)
{
    return worker->state == WORKER_SUSPECT && worker->conn == 0 && worker->probe == 0;
}

/* Returns the time at which WORKER must be checked next. */
static uint64_t next_check (const core_t *core, const worker_t *worker)
{
    uint64_t next = timeout_at (core, worker);

    if (worker->state == WORKER_DEAD)
        return worker_wait_check (core, worker);
    if (worker_live (worker) && worker->damped_until > core->now &&
        worker->damped_until < next)
        next = worker->damped_until;
    if (wants_probe (worker) && worker->probe_next < next)
        next = worker->probe_next;
    return next;
}

/* Returns the earliest check time of any live worker. All live workers are checked
 * then, so they need only one wakeup. */
static uint64_t next_round (core_t *core)
{
    members_t *self = core->members;

    if (self->round_at > core->now)
        return self->round_at;
    self->round_at = UINT64_MAX;
    for (size_t i = 0; i < self->n_all; i++) {
        uint64_t next =
            worker_live (self->all[i]) ? next_check (core, self->all[i]) : UINT64_MAX;

        if (next > core->now && next < self->round_at)
            self->round_at = next;
    }
    return self->round_at;
}

void members_set_timer (core_t *core, worker_t *worker)
{
    uint64_t next = next_check (core, worker);

    if (next == UINT64_MAX)
        return;
    if (next <= core->now)
        next = core->now + 1;
    /* An earlier timer is already set, and its handler will set the later one. */
    if (worker->timer > core->now && worker->timer <= next)
        return;
    if (worker_live (worker) && next_round (core) < next)
        next = core->members->round_at;
    worker->timer = next;
    core_timer (core, next, TIMER_WORKER, worker->member.id);
}

void members_set_state (core_t *core, worker_t *worker, int state)
{
    members_t *self = core->members;
    int before = worker->state;

    if (state == WORKER_UP && worker->member.draining)
        state = WORKER_DRAINING;
    if (state == before)
        return;
    self->in_state[before]--;
    self->in_state[state]++;
    worker->state = state;
    worker->since = core->now;
    worker->was_live =
        worker_live (worker) ||
        (worker->was_live && worker_uncertain (worker) && before != WORKER_DEAD);
    self->directory++;
    self->states_changed = true;
    members_schedule_announce (core);
    if (before == WORKER_DEAD || state == WORKER_DEAD)
        self->announce = true;
    core_log (core, state == WORKER_DEAD ? LOG_WARN : LOG_INFO, "worker_state",
              "worker=%s state=%s before=%s", worker->member.name,
              worker_state_name (state), worker_state_name (before));
    if (state == WORKER_SUSPECT) {
        worker->refused_since = 0;
        worker->probe_next = core->now;
        worker->flap_at = core->now;
        worker->flaps++;
    } else if (worker_live (worker)) {
        worker->restart_deadline = 0;
        worker->long_dead = false;
        worker->probe = 0;
        if (worker->flaps > FLAP_FREE) {
            uint64_t wait = FLAP_PENALTY << (worker->flaps - FLAP_FREE - 1 > 5
                                                 ? 5
                                                 : worker->flaps - FLAP_FREE - 1);

            worker->damped_until =
                core->now + (wait < FLAP_PENALTY_MAX ? wait : FLAP_PENALTY_MAX);
            core_log (core, LOG_WARN, "worker_flaps", "worker=%s times=%u",
                      worker->member.name, worker->flaps);
        }
    }
    members_update_eligible (core, worker);
    members_update_awaited (core, worker);
    members_set_timer (core, worker);
    members_notify (core, worker, before);
}

void members_send_probe (core_t *core, worker_t *worker)
{
    action_t *action = actions_add (core->out, ACTION_PROBE);
    const core_member_t *member = &worker->member;

    worker->probe = core_id (core);
    worker->probe_next = core->now + PROBE_EVERY;
    action->u.probe.worker = member->id;
    action->u.probe.probe = worker->probe;
    action->u.probe.host =
        actions_dup (core->out, member->host, strlen (member->host) + 1);
    action->u.probe.port = member->port;
    action->u.probe.timeout_ns = REFUSED_TIMEOUT / 2;
}

void members_timer (core_t *core, uint64_t id)
{
    worker_t *worker = members_find (core, (uint32_t)id);

    if (!worker || worker->timer > core->now)
        return;
    worker->timer = 0;
    if (members_update_eligible (core, worker))
        members_notify (core, worker, worker->state);
    if (members_update_awaited (core, worker))
        members_notify (core, worker, worker->state);
    if (core->now >= timeout_at (core, worker))
        members_set_state (core, worker,
                           worker_live (worker) ? WORKER_SUSPECT : WORKER_DEAD);
    else if (wants_probe (worker) && core->now >= worker->probe_next)
        members_send_probe (core, worker);
    members_set_timer (core, worker);
}

/* Time in which the broker was stalled does not count against the workers, because
 * their messages may be waiting to be read. The correction applies at most once per
 * heartbeat timeout, so a broker that is always late still detects failures. */
void members_compensate_delay (core_t *core, uint64_t late)
{
    const members_t *self = core->members;

    if (late < core->config.heartbeat_ns / 4 ||
        core->now < core->late_at + core->config.heartbeat_timeout_ns)
        return;
    core->late_at = core->now;
    for (size_t i = 0; i < self->n_all; i++) {
        worker_t *worker = self->all[i];

        if (worker->heard > 0)
            worker->heard +=
                core->now - worker->heard < late ? core->now - worker->heard : late;
        if (worker->state == WORKER_JOINING)
            worker->since += late;
        if (worker->refused_since > 0)
            worker->refused_since += late;
    }
}

void members_probe (core_t *core, const event_t *event)
{
    const event_probe_t *probe = &event->u.probe;
    worker_t *worker = members_find (core, probe->worker);

    if (!worker || worker->probe == 0 || worker->probe != probe->probe)
        return;
    worker->probe = 0;
    if (worker->state != WORKER_SUSPECT || worker->conn != 0)
        return;
    if (probe->outcome != PROBE_REFUSED)
        worker->refused_since = 0;
    else if (worker->refused_since == 0)
        /* The loss of the connection counts as the first refusal. */
        worker->refused_since = worker->since;
    if (worker->refused_since > 0 &&
        core->now >= worker->refused_since + REFUSED_TIMEOUT)
        members_set_state (core, worker, WORKER_DEAD);
    else
        members_set_timer (core, worker);
}

/* Records a message from WORKER, and revives it if it has a welcomed connection. */
static void mark_seen (core_t *core, worker_t *worker)
{
    worker->heard = core->now;
    if (worker->flaps > 0 && core->now > worker->flap_at + FLAP_WINDOW) {
        worker->flaps /= 2;
        worker->flap_at = core->now;
    }
    if (!worker->welcomed || worker->conn == 0 || worker_live (worker))
        return;
    members_set_state (core, worker, WORKER_UP);
    if (worker->synced)
        return;
    worker_must_sync (worker);
    worker_check_synced (core, worker);
}

void members_seen (core_t *core, uint32_t id)
{
    worker_t *worker = members_find (core, id);

    if (worker)
        mark_seen (core, worker);
}

/* Records whether the latest heartbeat of WORKER announced that it STOPS. The worker's
 * own estimate of its absence is a constant, so the setting decides. */
static void note_stop (core_t *core, worker_t *worker, bool stops)
{
    const uint64_t wait = core->config.restart_wait_ns;

    worker->restart_deadline = stops ? core->now + wait : 0;
    if (stops)
        core_log (core, LOG_INFO, "worker_stops", "worker=%s back_within=%llus",
                  worker->member.name, (unsigned long long)(wait / SEC));
    if (members_update_awaited (core, worker)) {
        members_notify (core, worker, worker->state);
        members_set_timer (core, worker);
    }
}

void members_heartbeat (core_t *core, const event_t *event)
{
    const event_heartbeat_t *beat = &event->u.heartbeat;
    worker_t *worker = members_find (core, beat->worker);

    if (!worker ||
        (worker->incarnation != 0 && beat->incarnation != worker->incarnation))
        return;
    /* The replicas on a failing worker stay readable but need replacements, so a change
     * in either direction requires a new count. */
    if ((worker->beat.condition == CONDITION_FAILING) !=
        (beat->condition == CONDITION_FAILING))
        core->any_lost = true;
    worker->beat = *beat;
    worker->beat.stores = NULL;
    worker->beat.n_stores = 0;
    if (worker->beat.interval_ns > core->config.heartbeat_timeout_ns)
        worker->beat.interval_ns = core->config.heartbeat_timeout_ns;
    worker->has_beat = true;
    if (worker_serving_reads (worker))
        worker->read_at = core->now;
    worker->ordered = worker->copied = 0;
    for (size_t i = 0; i < beat->n_stores && beat->stores; i++) {
        const core_store_t *reported = &beat->stores[i];
        store_state_t *store =
            worker_store (worker, reported->id, reported->incarnation);

        if (store && store->store.last_seq < reported->last_seq)
            store->store.last_seq = reported->last_seq;
    }
    mark_seen (core, worker);
    note_stop (core, worker, beat->away_ns > 0);
    members_set_condition (core, worker, beat->condition);
}
