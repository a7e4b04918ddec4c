/* SPDX-License-Identifier: MPL-2.0 */
#include "broker/core/core.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "broker/core/chunks/balance.h"
#include "broker/core/chunks/convert.h"
#include "broker/core/chunks/offload.h"
#include "broker/core/chunks/repair.h"
#include "broker/core/cluster/changes.h"
#include "broker/core/cluster/paths.h"
#include "broker/core/chunks/drops.h"
#include "broker/core/chunks/gather_load.h"
#include "broker/core/proposals.h"
#include "broker/core/cluster/policies.h"
#include "broker/core/chunks/reclaim.h"
#include "broker/core/reads/route.h"
#include "broker/core/scan/backlog.h"
#include "broker/core/scan/damage.h"
#include "broker/core/scan/stripe_audit.h"
#include "broker/core/uploads/uploads.h"
#include "broker/core/chunks/verify.h"

static uint64_t or_else (uint64_t value, uint64_t otherwise)
{
    return value > 0 ? value : otherwise;
}

static core_config_t with_defaults (const core_config_t *given)
{
    core_config_t config = *given;

    config.heartbeat_ns = or_else (given->heartbeat_ns, 500 * MS);
    config.heartbeat_timeout_ns = or_else (given->heartbeat_timeout_ns, 2500 * MS);
    config.upload_timeout_ns = or_else (given->upload_timeout_ns, 3600 * SEC);
    config.repair_hold_ns = or_else (given->repair_hold_ns, 600 * SEC);
    config.reclaim_grace_ns =
        or_else (given->reclaim_grace_ns, config.upload_timeout_ns);
    config.pass_ns = or_else (given->pass_ns, 3600 * SEC);
    config.carry_delay_ns = or_else (given->carry_delay_ns, SEC);
    config.trim_delay_ns = or_else (given->trim_delay_ns, 60 * SEC);
    config.stripe_check_ns = or_else (given->stripe_check_ns, SEC * 3600 * 24 * 91);
    config.max_fill_percent = (uint32_t)or_else (given->max_fill_percent, 90);
    config.ingest_window = or_else (given->ingest_window, 96 * MIB);
    config.session_window = or_else (given->session_window, 16 * MIB);
    config.max_pins = (uint32_t)or_else (given->max_pins, 131072);
    config.max_waiting = (uint32_t)or_else (given->max_waiting, 65536);
    config.max_repairs = (uint32_t)or_else (given->max_repairs, 65536);
    config.repair_per_worker = (uint32_t)or_else (given->repair_per_worker, 64);
    return config;
}

#define PART(name)                                                                     \
    {                                                                                  \
        offsetof (core_t, name), &name##_part                                          \
    }
#define PARTS   (sizeof parts / sizeof parts[0])
#define LASTING 4 /* of them know what a term does not change */

/* Where each part of the core is kept. */
static const struct {
    size_t at;
    const core_part_t *part;
} parts[] = {
    PART (members), PART (changes), PART (policies), PART (proofs),
    PART (sessions), PART (chunks),
    PART (uploads), PART (place),   PART (grants),   PART (care),     PART (copying),
    PART (damage),  PART (steal),   PART (verify),   PART (drops),    PART (reclaim),
    PART (unknown), PART (balance), PART (convert),  PART (gathers),  PART (entries),
    PART (backlog), PART (stripe_audit), PART (paths), PART (offload),
};

static void begin_part (core_t *core, size_t i)
{
    const core_part_t *part = parts[i].part;
    void *memory = part->size > 0 ? memory_zalloc (part->size)
                   : part->match  ? map_new_keyed (part->match)
                                  : map_new (0);

    memcpy ((char *)core + parts[i].at, &memory, sizeof memory);
    if (part->begin)
        part->begin (core);
}

static void end_part (core_t *core, size_t i)
{
    const core_part_t *part = parts[i].part;
    void *memory;

    if (part->end)
        part->end (core);
    memcpy (&memory, (char *)core + parts[i].at, sizeof memory);
    if (part->size > 0) {
        free (memory);
    } else {
        map_t *map = memory;

        map_destroy (&map, part->drop);
    }
}

core_t *core_new (const core_config_t *config)
{
    core_t *self = memory_zalloc (sizeof *self);

    self->config = with_defaults (config);
    rng_seed (&self->rng, config->seed);
    self->timers = timer_heap_new ();
    self->now = config->now;
    for (size_t i = 0; i < PARTS; i++)
        begin_part (self, i);
    return self;
}

void core_destroy (core_t **self_p)
{
    core_t *self = *self_p;

    if (!self)
        return;
    for (size_t i = PARTS; i-- > 0;)
        end_part (self, i);
    timer_heap_destroy (&self->timers);
    free (self->notes);
    free (self);
    *self_p = NULL;
}

void core_log (core_t *core, int level, const char *event, const char *fmt, ...)
{
    char text[512];
    action_t *action;
    va_list args;

    va_start (args, fmt);
    vsnprintf (text, sizeof text, fmt, args);
    va_end (args);
    action = actions_add (core->out, ACTION_LOG);
    action->u.log.level = level;
    action->u.log.event = event;
    action->u.log.text = actions_dup (core->out, text, strlen (text) + 1);
}

/* --- events --- */

/* What a leader's term began ends with it: grants, orders, what clients wait for. Who
 * the workers are, and what they hold, is known as before. Clients ask again whoever
 * leads; pins are soft; what is under way at workers ends by itself. */
static void forget_work (core_t *core)
{
    for (size_t i = PARTS; i-- > LASTING;)
        end_part (core, i);
    members_reset_work (core);
    memset (core->alarms, 0, sizeof core->alarms);
    memset (core->rang, 0, sizeof core->rang);
    memset (&core->figures, 0, sizeof core->figures);
    core->uploading = 0;
    for (size_t i = LASTING; i < PARTS; i++)
        begin_part (core, i);
}

static void on_role (core_t *core, const event_t *event)
{
    const event_role_t *role = &event->u.role;
    bool other = core->term != role->term || core->leader != role->leader;

    if (other && (core->leader || role->leader) && core->term > 0)
        forget_work (core);
    core->leader = role->leader;
    core->incarnation = role->incarnation;
    core->term = role->term;
    if (role->leader) {
        if (other)
            members_term (core);
        drops_wake (core);
        reclaim_begin (core);
        balance_begin (core);
        convert_wake (core);
    }
    if (other)
        members_role (core);
    if (role->leader)
        damage_begin (core);
}

static void on_policy (core_t *core, const event_t *event)
{
    const core_policy_t *policy = &event->u.policy;
    const core_policy_t *old = policies_find (core, policy->id);
    uint32_t before = old ? old->replicas : 0;
    const chunk_code_t code = old ? old->code : (chunk_code_t){0};

    policies_set (core, policy);
    bool reformed = code.k != policy->code.k || code.m != policy->code.m ||
                    code.bucket != policy->code.bucket ||
                    (code.k > 0 && code.match_replicas != policy->code.match_replicas);
    core->any_lost |= old && reformed;
    if (reformed || code.after_ns != policy->code.after_ns ||
        code.bucket_after_ns != policy->code.bucket_after_ns)
        convert_wake (core);
    /* More copies of what is there already, or some that are too many now. */
    if (before > 0 && before != policies_find (core, policy->id)->replicas)
        core->any_lost = true;
    core_ring (core, TIMER_PLACE);
}

static void on_order (core_t *core, const event_t *event)
{
    const event_order_t *order = &event->u.order;

    gather_end (core, order);
    route_gather_ended (core, order);
    if (!verify_result (core, order) && !drops_result (core, order))
        repair_result (core, order);
}

static void on_session_gone (core_t *core, const event_t *event)
{
    core_session_t *session = map_remove (core->sessions, event->u.session.id);

    if (!session)
        return;
    uploads_session_gone (core, session);
    place_session_gone (core, session);
    route_session_gone (core, session);
    sessions_part.drop (session);
}

/* What an entry did to a chunk, or to reclaim. */
static void on_effect (core_t *core, const reclaim_effect_t *effect)
{
    chunk_t *chunk;

    switch (effect->kind) {
    case EFFECT_CONDEMNED:
    case EFFECT_LIFTED:
        chunk = chunks_find (core, &effect->key);
        if (!chunk)
            break;
        internal_event_add (
            core, (internal_event_t){.kind = INTERNAL_CHUNK, .key = effect->key});
        if (effect->kind == EFFECT_CONDEMNED)
            uploads_condemned (core, chunk);
        break;
    case EFFECT_DROP:
        verify_dropped (core, &effect->key, effect->worker);
        drops_added (core, effect->index);
        internal_event_add (
            core, (internal_event_t){.kind = INTERNAL_CHUNK, .key = effect->key});
        break;
    case EFFECT_HOLD:
        reclaim_wake (core);
        drops_wake (core);
        break;
    default:
        break;
    }
}

static void on_effects (core_t *core, const event_t *event)
{
    for (size_t i = 0; i < event->u.effects.n; i++)
        on_effect (core, &event->u.effects.items[i]);
}

static void on_proposed (core_t *core, const event_t *event)
{
    proposals_result (core, event);
    core_ring (core, TIMER_RECLAIM);
}

#define HEARERS 4

/* Who hears of an event, in this order. */
static core_event_f *const hearers[][HEARERS] = {
    [EVENT_ROLE] = {on_role},
    [EVENT_MEMBER] = {members_member},
    [EVENT_POLICY] = {on_policy},
    [EVENT_WORKER_HELLO] = {members_hello},
    [EVENT_WORKER_CLOSED] = {members_closed},
    [EVENT_HEARTBEAT] = {members_heartbeat, changes_heartbeat, steal_heartbeat,
                         verify_heartbeat},
    [EVENT_PROBE_RESULT] = {members_probe},
    [EVENT_CHANGES] = {changes_event, uploads_proved},
    [EVENT_REFUSED] = {grants_refused, offload_refused},
    [EVENT_PROGRESS] = {grants_progress},
    [EVENT_ORDER_RESULT] = {on_order},
    [EVENT_YIELDED] = {steal_yielded},
    [EVENT_SESSION_OPEN] = {sessions_open},
    [EVENT_SESSION_GONE] = {on_session_gone},
    [EVENT_PLACE] = {place_event},
    [EVENT_COMMITTED] = {uploads_committed, convert_committed},
    [EVENT_FETCH] = {route_fetch},
    [EVENT_CANCEL] = {route_cancel},
    [EVENT_VERIFY] = {verify_event},
    [EVENT_IDLE] = {changes_idle},
    [EVENT_TABLE_LOST] = {members_table_lost},
    [EVENT_EFFECTS] = {on_effects},
    [EVENT_REGROUPED] = {damage_regrouped, backlog_regrouped, convert_regrouped},
    [EVENT_PROPOSED] = {on_proposed},
    [EVENT_CONFIRMED] = {drops_confirmed},
    [EVENT_REPAIR_RESUME] = {repair_resume, members_end_restart_waits},
    [EVENT_REBALANCE] = {balance_request},
    [EVENT_HOT] = {convert_hot},
};

static void on_event (core_t *core, const event_t *event)
{
    /* Those begin with the worker's id. */
    if (event->type == EVENT_WORKER_HEARD ||
        (event->type >= EVENT_CHANGES && event->type <= EVENT_YIELDED))
        members_seen (core, event->u.worker.id);
    for (size_t i = 0; i < HEARERS && hearers[event->type][i]; i++)
        hearers[event->type][i](core, event);
}

/* Who hears of a deadline that is about one thing. */
static core_timer_f *const deadlines[] = {
    [TIMER_WORKER] = members_timer,
    [TIMER_GRANT] = grants_timer,
    [TIMER_ORDER] = repair_order_timer,
    [TIMER_VERIFY] = verify_timer,
};

static void on_timer (core_t *core, uint32_t kind, uint64_t id)
{
    if (kind > ALARMS) {
        deadlines[kind](core, id);
    } else if (core->alarms[kind] <=
               core->now) { /* else an earlier one was set since */
        core->alarms[kind] = 0;
        core_ring (core, kind);
    }
}

/* --- news --- */

static void tell_of_worker (core_t *core, worker_t *worker, int before)
{
    if (worker->state != before && !worker_live (worker)) {
        grants_check_worker (core, worker, true);
        verify_worker_down (core, worker);
        repair_trim_worker_down (core, worker);
    }
    /* A worker with a hung disk reports itself as read-only, and cannot refuse the
     * chunks that it has already accepted. */
    if (worker_live (worker) && worker->synced)
        grants_check_worker (core, worker, worker->condition == CONDITION_READ_ONLY);
    damage_worker_changed (core, worker, before);
    backlog_worker_changed (core, worker, before);
    drops_worker_changed (core, worker);
    reclaim_worker_changed (core, worker);
    convert_worker_changed (core, worker);
    offload_worker_changed (core, worker);
    repair_worker_changed (core, worker, before);
    core_ring (core, TIMER_PLACE);
}

static void tell_of_change (core_t *core, const internal_event_t *note,
                            const chunk_t *chunk)
{
    core->changes_applied++;
    if (note->change == CHANGE_STORED || note->change == CHANGE_RENEWED)
        offload_answered (core, &note->key);
    if (note->change == CHANGE_GONE && note->synced) {
        note->worker->deleted_at = core->now;
        drops_gone (core, &note->key, note->worker->member.id);
    }
    /* One that nobody waits for any more may be one too many. */
    if (note->change == CHANGE_GONE || note->change == CHANGE_DAMAGED ||
        (!chunk && note->change == CHANGE_STORED && note->synced))
        backlog_check (core, &note->key);
}

static void tell_of_chunk (core_t *core, const internal_event_t *note)
{
    chunk_t *chunk = chunks_find (core, &note->key);

    if (note->kind == INTERNAL_CHANGE)
        tell_of_change (core, note, chunk);
    if (chunk && chunk->job)
        repair_chunk_changed (core, chunk, note);
    if (chunk && !list_empty (&chunk->pins))
        uploads_chunk_changed (core, chunk);
}

/* Hands out the notes of this step; those that come of it as well. */
static void hand_out (core_t *core)
{
    for (size_t i = 0; i < core->n_notes; i++) {
        const internal_event_t note = core->notes[i];

        if (note.kind == INTERNAL_WORKER)
            tell_of_worker (core, note.worker, note.before);
        else if (note.kind != INTERNAL_STUCK)
            tell_of_chunk (core, &note);
        else if (chunks_find (core, &note.key))
            uploads_repair_stuck (core, chunks_find (core, &note.key));
    }
    core->n_notes = 0;
}

void core_step (core_t *self, const event_t *event, actions_t *actions)
{
    uint32_t kind;
    uint64_t id, late;

    assert (event->now >= self->now);
    late = core_wake (self) < event->now ? event->now - core_wake (self) : 0;
    self->now = event->now;
    self->log_time = event->log_time;
    self->log_index = event->log_index;
    self->tentative = event->tentative;
    self->clock_off = event->clock_off;
    self->out = actions;
    members_compensate_delay (self, late);
    /* The event first: a sign of life that is here already beats a deadline. */
    on_event (self, event);
    while (timer_heap_pop (self->timers, self->now, &kind, &id))
        on_timer (self, kind, id);
    uploads_expire (self);
    hand_out (self);
    repair_dispatch (self);
    hand_out (self);
    drops_flush (self);
    repair_trim (self);
    reclaim_flush (self);
    balance_flush (self);
    convert_flush (self);
    offload_flush (self);
    stripe_audit_flush (self);
    repair_check_hold (self);
    damage_flush (self);
    backlog_flush (self);
    repair_dispatch (self);
    hand_out (self);
    place_retry (self);
    place_flush (self);
    grants_flush (self);
    proposals_flush (self);
    members_flush (self);
    self->out = NULL;
}

bool core_waits (const core_t *self)
{
    return changes_pending (self);
}

uint64_t core_wake (const core_t *self)
{
    return timer_heap_next (self->timers);
}
