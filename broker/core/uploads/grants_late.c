/* SPDX-License-Identifier: MPL-2.0 */
/* Finds the grants that take much longer than the other grants of their session. The
 * comparison within a session keeps a slow client from being mistaken for a slow
 * worker. This file runs on the storage thread. */
#include "broker/core/uploads/grants_private.h"

#include <sys/param.h>

#define LATE_MIN    (500 * MS)
#define LATE_FACTOR 3 /* times the usual latency, and half of that on a slow path */
#define CHECK_EVERY (100 * MS)
#define USUAL_MAX   (30 * SEC)

static uint64_t age (const core_t *core, const active_grant_t *active)
{
    return core->now - active->issued_at;
}

uint64_t grants_next_check (const core_t *core, const active_grant_t *active)
{
    const uint64_t pause = members_on_several_hosts (core)
                               ? MAX (CHECK_EVERY, age (core, active) / 8)
                               : INFLOW_PERIOD;
    const uint64_t next = core->now + MIN (pause, INFLOW_PERIOD);

    return MIN (MAX (next, active->issued_at + LATE_MIN), active->deadline);
}

/* Returns the hop to target I. Its TO is NULL if a worker has been removed. */
static hop_t hop_of (const core_t *core, const active_grant_t *active,
                     const core_session_t *session, uint32_t i)
{
    const worker_t *from =
        i > 0 ? members_find (core, active->slots[i - 1].worker) : NULL;

    return (hop_t){session->host, from,
                   i > 0 && !from ? NULL
                                  : members_find (core, active->slots[i].worker)};
}

static uint64_t usual_latency (active_grant_t *active, const core_session_t *session)
{
    active->session_load = MAX (active->session_load, session->load);
    return MAX (sessions_usual_latency (session, active->session_load),
                LATE_MIN / LATE_FACTOR);
}

void grants_extend (const core_t *core, active_grant_t *active)
{
    active->deadline = MAX (active->deadline, core->now + active->timeout);
    active->pin->upload->touched = core->now;
}

void grants_allow_time (core_t *core, active_grant_t *active,
                        const core_session_t *session)
{
    const uint64_t usual = usual_latency (active, session);
    const uint64_t allowed = session->n_samples > 0 ? LATE_FACTOR * usual : usual;

    active->deadline =
        MAX (active->deadline, active->issued_at + MIN (allowed, USUAL_MAX));
    if (!inflow_advances (core, &active->inflow, members_find (core, active->receiver)))
        return;
    grants_extend (core, active);
    /* An empty reply restarts the timers of the client. */
    actions_add (core->out, ACTION_PLACED)->u.placed =
        (action_placed_t){.session = session->id, .upload = active->pin->upload->id};
}

void grants_learn (core_t *core, active_grant_t *active, core_session_t *session)
{
    const bool prompt = age (core, active) <= usual_latency (active, session);

    for (uint32_t i = 0; prompt && i < active->n; i++) {
        const hop_t hop = hop_of (core, active, session, i);

        if (hop.to && active->slots[i].state == SLOT_STORED)
            paths_prompt (core, &hop);
    }
    sessions_delivered (core, session, active->pin->length);
    sessions_add_sample (session,
                         (latency_sample_t){age (core, active), active->session_load});
}

/* Returns the hop that has taken the longest so far. */
static hop_t slowest_hop (const core_t *core, const active_grant_t *active,
                          const core_session_t *session)
{
    uint64_t begun = active->issued_at, longest = 0;
    uint32_t slowest = 0;

    for (uint32_t i = 0; i < active->n; i++) {
        const grant_slot_t *slot = &active->slots[i];
        const uint64_t ended =
            slot->state == SLOT_WAITING ? core->now : MAX (slot->settled_at, begun);

        if (ended - begun > longest) {
            longest = ended - begun;
            slowest = i;
        }
        begun = ended;
    }
    return hop_of (core, active, session, slowest);
}

void grants_blame (core_t *core, const active_grant_t *active,
                   const core_session_t *session)
{
    const hop_t hop = slowest_hop (core, active, session);

    if (hop.to)
        paths_late (core, &hop);
}

void grants_avoided (core_t *core, const pin_t *pin, const uint32_t *workers, size_t n)
{
    const core_session_t *session = sessions_find (core, pin->upload->session);

    if (session && pin->grant && pin->grant->slots[0].state == SLOT_WAITING &&
        is_among (pin->grant->slots[0].worker, workers, n))
        grants_blame (core, pin->grant, session);
}

/* Returns whether the replicas that ACTIVE still lacks can be placed with less than
 * PENALTY. Placement puts failure domains first, so a move never costs one. */
static bool has_better_route (core_t *core, const active_grant_t *active,
                              const core_session_t *session, uint32_t penalty)
{
    const pin_t *pin = active->pin;
    worker_t *holders[CORE_REPLICAS];
    uint32_t taken[CORE_REPLICAS];
    core_chunk_t found;

    if (pin->test_worker || chunks_lookup (core, &pin->chunk->key, &found) != DFS_OK)
        return false;
    const uint32_t live = health_replicas (core, &found, FOR_HAVE, NULL);
    placement_t placement = {
        .length = pin->length,
        .credit = active->credit,
        .class = credit_class_of (pin->length),
        .client = session->host,
        .taken = taken,
        .n_taken = health_replicas (core, &found, FOR_ANY, holders),
        .n = live < pin->promise ? pin->promise - live : 0,
    };

    for (size_t i = 0; i < placement.n_taken; i++)
        taken[i] = holders[i]->member.id;
    if (placement.n == 0) { /* the client only proves that it has the chunk */
        for (size_t i = 0; i < placement.n_taken; i++)
            if (paths_chain_penalty (core, session->host, &holders[i], 1) < penalty)
                return true;
        return false;
    }
    placement_choose (core, &placement);
    return placement.n_chosen == placement.n &&
           paths_chain_penalty (core, session->host, placement.chosen, placement.n) <
               penalty;
}

bool grants_should_move (core_t *core, active_grant_t *active,
                         const core_session_t *session)
{
    const hop_t hop = slowest_hop (core, active, session);

    if (!hop.to || age (core, active) < LATE_MIN * active->timeout_factor)
        return false;
    const uint64_t usual = usual_latency (active, session), limit = LATE_FACTOR * usual;
    const worker_t *receiver = members_find (core, active->receiver);
    const double rate = session->n_samples > 0 ? (double)active->session_load /
                                                     active->n * SEC / (double)usual
                                               : 0;

    if (age (core, active) < (paths_penalty (core, &hop) ? limit / 2 : limit))
        return false;
    /* A worker that receives faster than the session usually sends is only busy. */
    if (receiver && inflow_is_fast (core, &active->inflow, receiver, rate))
        return false;
    paths_late (core, &hop);
    return has_better_route (core, active, session, paths_penalty (core, &hop));
}
