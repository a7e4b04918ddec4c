/* SPDX-License-Identifier: MPL-2.0 */
/* Handles the start and the end of a worker's connection. The reply to a hello tells
 * the worker which changes of each store the broker has applied. A worker has at most
 * one connection. This file is part of the members module and runs on the storage
 * thread. */
#include <string.h>

#include "broker/core/cluster/changes.h"
#include "broker/core/cluster/members_private.h"

#define RECALL_EVERY (2 * SEC)

void members_closed (core_t *core, const event_t *event)
{
    worker_t *worker = members_find (core, event->u.worker.id);

    if (!worker || worker->conn != event->u.worker.conn)
        return;
    worker->conn = 0;
    worker->welcomed = false;
    if (worker_live (worker))
        members_set_state (core, worker, WORKER_SUSPECT);
    if (worker->state == WORKER_SUSPECT && worker->probe == 0)
        members_send_probe (core, worker);
    members_set_timer (core, worker);
}

void members_close (core_t *core, uint32_t id, uint64_t conn)
{
    action_t *action = actions_add (core->out, ACTION_CLOSE);

    action->u.close.worker = id;
    action->u.close.conn = conn;
}

void members_recall (core_t *core, worker_t *worker)
{
    if (worker->recall_at == 0)
        for (size_t i = 0; i < worker->n_stores; i++)
            worker->stores[i].progress_at = core->now;
    worker->welcomed = worker->synced = worker->synced_in_term = false;
    worker->recall_at = core->now + RECALL_EVERY;
    changes_discard (core, worker);
    members_notify (core, worker, worker->state);
    core->any_lost = true;
    if (worker->conn != 0)
        actions_add (core->out, ACTION_CLOSE)->u.close =
            (action_close_t){worker->member.id, worker->conn, true};
}

void members_table_lost (core_t *core, const event_t *event)
{
    (void)event;
    for (size_t i = 0; i < core->members->n_all; i++) {
        worker_t *worker = core->members->all[i];

        for (size_t k = 0; k < worker->n_stores && !PLANTED (BUG_TABLE_TRUSTED); k++)
            worker->stores[k] = (store_state_t){.store = worker->stores[k].store,
                                                .progress_at = core->now};
        members_recall (core, worker);
    }
}

static void update_address (core_t *core, worker_t *worker, const event_hello_t *hello)
{
    core_member_t before = worker->member;

    if (hello->host[0])
        memcpy (worker->member.host, hello->host, sizeof hello->host);
    if (hello->port > 0)
        worker->member.port = hello->port;
    worker->member.sealed_port = hello->sealed_port;
    worker->member.cipher = hello->cipher;
    worker->located = hello->location[0] != 0;
    if (worker->located)
        memcpy (worker->member.location, hello->location, sizeof hello->location);
    members_set_location (core, worker);
    if (strcmp (before.host, worker->member.host) == 0 &&
        before.port == worker->member.port &&
        before.sealed_port == hello->sealed_port && before.cipher == hello->cipher &&
        strcmp (before.location, worker->member.location) == 0)
        return;
    core->members->directory++;
    core->members->directory_changed = true;
}

/* Replaces WORKER's stores with those in HELLO. A known store keeps its count of
 * gaps, and the results of its comparisons. */
static void update_stores (core_t *core, worker_t *worker, const event_hello_t *hello)
{
    store_state_t stores[CORE_STORES] = {0};
    size_t kept = 0;

    for (size_t i = 0; i < hello->n_stores; i++) {
        const core_store_t *reported = &hello->stores[i];
        const store_state_t *old =
            worker_store (worker, reported->id, reported->incarnation);

        kept += old != NULL;
        stores[i].store = *reported;
        stores[i].goal = reported->last_seq;
        stores[i].gaps = old ? old->gaps : 0;
        stores[i].refuted = old && old->refuted;
        stores[i].claim_error = old ? old->claim_error : 0;
        stores[i].progress_at = stores[i].gaps > 0 ? old->progress_at : core->now;
        /* Repair must not wait forever for an inventory that keeps restarting. */
        stores[i].gaps += old && old->inventory && !old->broken;
        worker->beat.capacity += reported->capacity;
        worker->beat.used += reported->used;
        worker->beat.chunks += reported->chunks;
    }
    /* A store from the previous hello is missing or has lost its content. */
    if (kept < worker->n_stores) {
        core->any_lost = true;
        core_log (core, LOG_WARN, "worker_lost_store", "worker=%s", worker->member.name);
    }
    memcpy (worker->stores, stores, sizeof stores);
    worker->n_stores = hello->n_stores;
}

/* Removes the stores that WORKER did not list from the location table, and sends the
 * worker the applied sequence number of each remaining store. */
static void welcome (core_t *core, worker_t *worker)
{
    const core_facts_t *facts = &core->config.facts;
    core_mark_t *marks = actions_alloc (core->out, worker->n_stores * sizeof *marks);
    core_store_t stores[CORE_STORES];
    action_t *action;

    for (size_t i = 0; i < worker->n_stores; i++)
        stores[i] = worker->stores[i].store;
    const int code =
        facts->keep (facts->arg, worker->member.id, stores, worker->n_stores, marks);
    if (code == DFS_EAGAIN)
        return; /* the worker is recalled when there is a table again */
    if (code != DFS_OK) {
        /* Starting from an empty table would discard replicas whose records are only
         * temporarily unreadable. */
        members_close (core, worker->member.id, worker->conn);
        return;
    }
    for (size_t i = 0; i < worker->n_stores; i++) {
        store_state_t *store = &worker->stores[i];

        marks[i].pages = store->page_limit = CHANGES_INITIAL_PAGES;
        store->mark = store->sent = marks[i].seq;
        store->known = true;
        store->blank = marks[i].seq == 0;
        /* If the table is ahead of the store, the store was rolled back. The table then
         * describes a different history, and only an inventory can correct it. */
        store->refuted |= store->mark > store->store.last_seq;
        store->refuted &= !store->blank;
        changes_claim (core, worker, store, &store->store);
        store->listing = store->refuted;
        if (store->listing)
            marks[i].incarnation = 0;
    }
    action = actions_add (core->out, ACTION_WELCOME);
    action->u.welcome = (action_welcome_t){.worker = worker->member.id,
                                           .conn = worker->conn,
                                           .marks = marks,
                                           .n = worker->n_stores};
    worker->welcomed = true;
    /* Discard the replicas that an earlier incarnation of an unknown store had. */
    for (size_t i = 0; i < worker->n_stores; i++)
        if (worker->stores[i].mark == 0)
            changes_reset (core, worker, &worker->stores[i]);
    if (!worker_live (worker))
        members_set_state (core, worker, WORKER_UP);
    worker_check_synced (core, worker);
}

void members_hello (core_t *core, const event_t *event)
{
    const event_hello_t *hello = &event->u.hello;
    worker_t *worker = members_find (core, hello->worker);

    if (!worker || hello->n_stores > CORE_STORES) {
        members_close (core, hello->worker, hello->conn);
        return;
    }
    if (worker->conn != 0 && worker->conn != hello->conn)
        members_close (core, hello->worker, worker->conn);
    /* A restarted worker has lost its grants and streams. */
    if (worker->incarnation != 0 && worker->incarnation != hello->incarnation &&
        worker_live (worker))
        members_set_state (core, worker, WORKER_SUSPECT);
    worker->conn = hello->conn;
    worker->recall_at = 0;
    worker->welcomed = false;
    update_address (core, worker, hello);
    worker->incarnation = hello->incarnation;
    if (!worker->has_beat)
        memset (&worker->beat, 0, sizeof worker->beat);
    worker->beat.capacity = worker->beat.used = worker->beat.chunks = 0;
    worker->beat.usage = (tier_usage_t){0}; /* until its first heartbeat */
    worker->beat.has_usage = false;
    update_stores (core, worker, hello);
    worker->heard = core->now;
    worker->has_hello = true;
    worker->synced = false;

    changes_discard (core, worker);
    welcome (core, worker);
    members_set_timer (core, worker);
}
