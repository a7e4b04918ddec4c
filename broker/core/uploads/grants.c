/* SPDX-License-Identifier: MPL-2.0 */
/* Tracks each grant until its targets have stored the chunk, refused it or timed out. A
 * grant holds credit on each target whose result is still open. This file runs on the
 * storage thread. */
#include "broker/core/uploads/grants_private.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "broker/core/chunks/repair.h"

#define GRANT_WAIT         (5 * SEC) /* the base timeout of a grant */
#define GRANT_RATE         MIB       /* the slowest expected sender, in bytes/s */
#define TIMEOUT_FACTOR_MAX 64

const core_part_t grants_part = {.drop = free};

/* --- issuing and ending grants --- */

/* Counts ACTIVE toward the inflow of the target whose turn it is. */
static void update_receiver (core_t *core, active_grant_t *active)
{
    const uint32_t previous = active->receiver;
    worker_t *worker = members_find (core, previous);
    uint32_t i = 0;

    if (worker)
        worker->inflow -= active->credit;
    while (i < active->n && active->slots[i].state != SLOT_WAITING)
        i++;
    active->receiver = i < active->n ? active->slots[i].worker : 0;
    if (!(worker = members_find (core, active->receiver)))
        return;
    worker->inflow += active->credit;
    if (active->receiver != previous)
        active->inflow = inflow_begin (core, worker);
}

void grants_issue (core_t *core, pin_t *pin, core_session_t *session,
                   const placement_t *chosen, core_placed_t *reply)
{
    active_grant_t *active =
        memory_zalloc (sizeof *active + chosen->n_chosen * sizeof *active->slots);
    grant_t *grant = &reply->grant;

    assert (!pin->grant);
    active->id = core_id (core);
    active->pin = pin;
    active->credit = chosen->credit;
    active->load = credit_load (pin->length, chosen->n_chosen);
    active->timeout_factor = session->timeout_factor;
    active->timeout =
        (GRANT_WAIT + pin->length * SEC / GRANT_RATE) * session->timeout_factor;
    active->issued_at = core->now;
    active->deadline = core->now + (pin->unsendable ? 0 : active->timeout);
    active->n = (uint32_t)chosen->n_chosen;
    memcpy (grant->client_key, session->client_key, sizeof grant->client_key);
    grant->upload = pin->upload->id;
    grant->key = pin->chunk->key;
    grant->length = pin->length;
    grant->birth = core->log_index;
    grant->expiry_ns = core->log_time + active->timeout + INFLOW_WAIT_MAX;
    grant->incarnation = core->incarnation;
    grant->term = core->term;
    grant->n_targets = active->n;
    for (uint32_t i = 0; i < active->n; i++) {
        worker_t *worker = chosen->chosen[i];
        grant_slot_t *slot = &active->slots[i];

        slot->grant = active;
        slot->worker = worker->member.id;
        credit_acquire (worker, active->credit);
        list_push (&worker->slots, &slot->in_worker);
        grant->targets[i] = slot->worker;
    }
    update_receiver (core, active);
    reply->credit = active->credit < grant->length ? active->credit : 0;
    reply->copies = pin->promise;
    reply->compress = uploads_policy (core, pin)->compress;
    pin->grant = active;
    pin->state = PIN_SENT;
    session->outstanding += active->credit;
    session->n_grants++;
    sessions_granted (session, pin->length);
    place_update_active (core, session);
    session->load += active->load;
    session->uploader->load += active->load;
    map_put (core->grants, active->id, active);
    active->session_load = session->load;
    core_timer (core, grants_next_check (core, active), TIMER_GRANT, active->id);
}

/* Moves a waiting SLOT to STATE and releases its credit. */
static void settle (core_t *core, grant_slot_t *slot, enum slot_state state)
{
    worker_t *worker = members_find (core, slot->worker);

    if (slot->state != SLOT_WAITING)
        return;
    slot->state = state;
    slot->settled_at = core->now;
    if (worker)
        credit_release (worker, slot->grant->credit);
    if (worker && state == SLOT_STORED) {
        worker->refusals = 0;
        inflow_end (core, &slot->grant->inflow, worker, slot->grant->pin->length);
    }
    if (state == SLOT_STORED)
        grants_extend (core, slot->grant);
    update_receiver (core, slot->grant);
    core_ring (core, TIMER_PLACE);
}

void grants_end (core_t *core, pin_t *pin)
{
    active_grant_t *active = pin->grant;
    core_session_t *session;

    if (!active)
        return;
    for (uint32_t i = 0; i < active->n; i++) {
        settle (core, &active->slots[i], SLOT_LOST);
        list_remove (&active->slots[i].in_worker);
    }
    session = sessions_find (core, pin->upload->session);
    if (session) {
        session->outstanding -= active->credit;
        session->load -= active->load;
        session->uploader->load -= active->load;
        session->n_grants--;
        sessions_grant_ended (session, pin->length);
        place_update_active (core, session);
        core_ring (core, TIMER_PLACE);
    }
    map_remove (core->grants, active->id);
    free (active);
    pin->grant = NULL;
}

/* --- notifying clients --- */

static void notify_client (core_t *core, const pin_t *pin, uint32_t copies, int code)
{
    core_session_t *session = sessions_find (core, pin->upload->session);

    if (!session)
        return;
    if (session->n_durables == 0)
        list_push (&core->place->notify, &session->notify);
    ARRAY_GROW (session->durables, session->cap_durables, session->n_durables);
    session->durables[session->n_durables++] =
        (core_durable_t){.upload = pin->upload->id,
                         .key = pin->chunk->key,
                         .copies = copies,
                         .code = code};
}

void grants_flush (core_t *core)
{
    LIST_EACH (core_session_t, session, &core->place->notify, notify) {
        action_durable_t *out = &actions_add (core->out, ACTION_DURABLE)->u.durable;
        size_t size = session->n_durables * sizeof *session->durables;

        out->session = session->id;
        out->items = actions_dup (core->out, session->durables, size);
        out->n = session->n_durables;
        session->n_durables = 0;
        list_remove (&session->notify);
    }
}

void grants_fail (core_t *core, pin_t *pin, int code)
{
    notify_client (core, pin, 0, code);
    uploads_unpin (core, pin);
}

static void durable (core_t *core, pin_t *pin, uint32_t copies)
{
    core_session_t *session = sessions_find (core, pin->upload->session);

    notify_client (core, pin, copies, DFS_OK);
    if (session && pin->grant)
        grants_learn (core, pin->grant, session);
    if (session && session->timeout_factor > 1)
        session->timeout_factor /= 2;
    pin->promise = copies;
    uploads_pin_durable (core, pin);
}

/* --- the outcome of a grant --- */

/* Settles the slots whose workers have stored the chunk, and returns the number of
 * slots that still wait. */
static uint32_t waiting (core_t *core, active_grant_t *active,
                         const core_chunk_t *found)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < active->n; i++) {
        grant_slot_t *slot = &active->slots[i];

        if (slot->state == SLOT_WAITING &&
            health_has_replica (core, found, FOR_ANY, slot->worker))
            settle (core, slot, SLOT_STORED);
        n += slot->state == SLOT_WAITING;
    }
    return n;
}

void grants_check (core_t *core, pin_t *pin, const core_chunk_t *found)
{
    chunk_t *chunk = pin->chunk;
    uint32_t live;

    if (pin->state != PIN_SENT && pin->state != PIN_REPLICATING)
        return;
    if (pin->prove && !pin->proved) {
        if (pin->state != PIN_SENT || pin->grant->slots[0].state == SLOT_LOST)
            grants_fail (core, pin, DFS_EAGAIN);
        return;
    }
    if (health_length_differs (found, pin->length)) {
        grants_fail (core, pin, DFS_EINVAL);
        return;
    }
    const bool waits = pin->state == PIN_SENT && waiting (core, pin->grant, found) > 0;

    live = health_replicas (core, found, FOR_HAVE, NULL);
    if (live >= pin->promise && live > 0) {
        durable (core, pin, live);
        return;
    }
    if (waits)
        return;
    if (live == 0) {
        grants_fail (core, pin, DFS_EAGAIN);
        return;
    }
    if (pin->state == PIN_SENT) {
        grants_end (core, pin);
        pin->state = PIN_REPLICATING;
    }
    if (uploads_update_claim (core, chunk) || !chunk->job)
        repair_schedule (core, chunk, found);
}

/* Checks PIN against the tables. A chunk whose lookup fails counts as having no
 * replica. */
static void recheck (core_t *core, pin_t *pin)
{
    core_chunk_t found;

    if (chunks_lookup (core, &pin->chunk->key, &found) != DFS_OK)
        found = (core_chunk_t){.key = pin->chunk->key};
    grants_check (core, pin, &found);
}

/* Gives up on target I, and thus on all later targets in the chain. */
static void lose (core_t *core, active_grant_t *active, uint32_t i)
{
    for (; i < active->n; i++)
        settle (core, &active->slots[i], SLOT_LOST);
}

void grants_check_worker (core_t *core, worker_t *worker, bool lost)
{
    list_t all = {0};

    /* Checking a pin may end its grant, which removes the slot from the list. */
    list_move_all (&all, &worker->slots);
    while (!list_empty (&all)) {
        grant_slot_t *slot = LIST_OF (all.next, grant_slot_t, in_worker);
        active_grant_t *active = slot->grant;

        list_remove (&slot->in_worker);
        if (worker->state != WORKER_REMOVED)
            list_push (&worker->slots, &slot->in_worker);
        if (lost)
            lose (core, active, (uint32_t)(slot - active->slots));
        recheck (core, active->pin);
    }
}

/* Grants that are late together, such as all those of one worker, double the factor
 * only once. */
static void wait_longer (core_session_t *session, const active_grant_t *active)
{
    if (session->timeout_factor < TIMEOUT_FACTOR_MAX &&
        active->timeout_factor >= session->timeout_factor)
        session->timeout_factor *= 2;
}

void grants_timer (core_t *core, uint64_t id)
{
    active_grant_t *active = map_get (core->grants, id);

    if (!active || PLANTED (BUG_GRANT_EVER))
        return;
    /* A chunk that is not sent says nothing about the speed of its session. */
    core_session_t *session = active->pin->unsendable
                                  ? NULL
                                  : sessions_find (core, active->pin->upload->session);

    if (session)
        grants_allow_time (core, active, session);
    if (core->now >= active->deadline) {
        if (session) {
            grants_blame (core, active, session);
            wait_longer (session, active);
        }
        lose (core, active, 0);
        recheck (core, active->pin);
    } else if (session && grants_should_move (core, active, session)) {
        wait_longer (session, active);
        grants_fail (core, active->pin, DFS_ETIMEOUT);
    } else {
        core_timer (core, grants_next_check (core, active), TIMER_GRANT, id);
    }
}

void grants_progress (core_t *core, const event_t *event)
{
    const event_progress_t *progress = &event->u.progress;
    upload_t *upload = uploads_find (core, progress->session, progress->upload);
    pin_t *pin = upload ? uploads_find_pin (core, upload, &progress->key) : NULL;

    /* Only new bytes extend the deadline, so late messages cannot keep a grant alive
     * forever. */
    if (!pin || !pin->grant || progress->consumed <= pin->grant->consumed)
        return;
    pin->grant->consumed = progress->consumed;
    grants_extend (core, pin->grant);
}

/* --- refusals --- */

static int condition_of (int code)
{
    switch (code) {
    case DFS_ENOSPC:
        return CONDITION_FULL;
    case DFS_EROFS:
        return CONDITION_READ_ONLY;
    case DFS_EIO:
        return CONDITION_FAILING;
    default:
        return CONDITION_OK;
    }
}

/* Returns whether CODE blames the data that was sent, which no other target would
 * accept either. */
static bool sender_is_wrong (int code)
{
    return code == DFS_EDAMAGED || code == DFS_EINVAL || code == DFS_EPROTO;
}

/* Overload passes, and disks and the network have their own conditions. */
static void count_refusal (core_t *core, const event_refused_t *event)
{
    worker_t *worker = members_find (core, event->worker);

    if (!worker || event->code == DFS_EAGAIN || event->code == DFS_EUNAVAIL ||
        condition_of (event->code) != CONDITION_OK)
        return;
    worker->refusals++;
    worker->refused_at = core->now;
}

static void refused_pin (core_t *core, pin_t *pin, const event_refused_t *event)
{
    active_grant_t *active = pin->grant;

    for (uint32_t i = 0; active && i < active->n; i++) {
        if (active->slots[i].worker != event->worker ||
            active->slots[i].state != SLOT_WAITING)
            continue;
        if (i == 0 && sender_is_wrong (event->code)) {
            grants_fail (core, pin, pin->prove ? DFS_EDAMAGED : event->code);
            return;
        }
        count_refusal (core, event);
        lose (core, active, i);
        recheck (core, pin);
        return;
    }
}

void grants_refused (core_t *core, const event_t *event)
{
    const event_refused_t *refused = &event->u.refused;
    chunk_t *chunk = chunks_find (core, &refused->key);
    worker_t *worker = members_find (core, refused->worker);

    if (!chunk || !worker)
        return;
    chunk->held++;
    if (condition_of (refused->code) != CONDITION_OK &&
        worker->condition == CONDITION_OK)
        members_set_condition (core, worker, condition_of (refused->code));
    LIST_EACH (pin_t, pin, &chunk->pins, in_chunk) {
        if (refused->key.part == 0 &&
            (refused->session == 0 || pin->upload->session == refused->session) &&
            (refused->upload == 0 || pin->upload->id == refused->upload))
            refused_pin (core, pin, refused);
    }
    repair_refused (core, chunk, refused->key.part, refused->worker);
    chunk->held--;
    chunks_release (core, chunk);
}
