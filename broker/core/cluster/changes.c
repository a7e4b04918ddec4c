/* SPDX-License-Identifier: MPL-2.0 */
#include "broker/core/cluster/changes.h"

#include <stdlib.h>
#include <string.h>

#include "broker/core/cluster/members.h"
#include "broker/core/internal_event.h"

#define GAP_PATIENCE (2 * SEC) /* then the connection starts anew */
#define PAGES_MOST   4         /* of one listing on their way or at storage */
#define PAGES_MANY   64        /* of all listings that wait: each sends one then */
#define LATER_MOST   64        /* pieces that are done at once */

/* What listings say waits until nothing else needs the tables: a page takes
 * milliseconds, there may be thousands, and nobody misses one of them as a change is
 * missed. What comes behind it, of the same worker, keeps its order. */
typedef struct changes {
    list_t later; /* waiting_t */
    size_t pages; /* of listings, among those */
} changes_t;

typedef struct waiting {
    list_t node;
    event_changes_t said;
    core_change_t items[]; /* of SAID */
} waiting_t;

/* WAITING, which is the caller's now, waits no longer. */
static waiting_t *take_out (core_t *core, waiting_t *waiting)
{
    worker_t *worker = members_find (core, waiting->said.worker);

    core->changes->pages -= waiting->said.inventory;
    if (worker && worker->later > 0)
        worker->later--;
    list_remove (&waiting->node);
    return waiting;
}

static void end_changes (core_t *core)
{
    LIST_EACH (waiting_t, waiting, &core->changes->later, node)
        free (waiting);
}

const core_part_t changes_part = {.size = sizeof (changes_t), .end = end_changes};

static action_ack_t *acknowledge (core_t *core, const worker_t *worker,
                                  const store_state_t *store)
{
    action_t *action = actions_add (core->out, ACTION_CHANGES_ACK);
    action_ack_t *ack = &action->u.ack;

    ack->worker = worker->member.id;
    ack->conn = worker->conn;
    memcpy (ack->mark.id, store->store.id, sizeof ack->mark.id);
    ack->mark.incarnation = store->store.incarnation;
    ack->mark.seq = store->mark;
    return ack;
}

/* More pages of a listing may come as those that came are stored. */
static void give_pages (core_t *core, const worker_t *worker, store_state_t *store)
{
    uint64_t most = core->changes->pages < PAGES_MANY ? PAGES_MOST : 1;

    if (store->given < store->stored + most)
        store->given = store->stored + most;
    acknowledge (core, worker, store)->mark.pages = store->given;
}

static void count_gap (core_t *core, const worker_t *worker, store_state_t *store)
{
    bool behind = worker_behind (core, worker);

    store->gaps++;
    if (!behind && worker_behind (core, worker))
        core_log (core, LOG_WARN, "worker_behind", "node=%s gaps=%u mark=%llu",
                  worker->member.name, store->gaps, (unsigned long long)store->mark);
}

/* A hole before what came: the acknowledgement says from where to send again. */
static void gap (core_t *core, worker_t *worker, store_state_t *store)
{
    if (store->gap_since == 0) {
        store->gap_since = core->now;
        count_gap (core, worker, store);
        acknowledge (core, worker, store);
        core_log (core, LOG_WARN, "changes_gap", "node=%s sent=%llu mark=%llu",
                  worker->member.name, (unsigned long long)store->sent,
                  (unsigned long long)store->mark);
    } else if (core->now > store->gap_since + GAP_PATIENCE) {
        store->gap_since = core->now;
        count_gap (core, worker, store);
        members_close (core, worker->member.id, worker->conn);
    }
}

/* The pages before what came are not the whole. The worker begins anew on another
 * connection. */
static void fail_listing (core_t *core, const worker_t *worker, store_state_t *store)
{
    if (store->broken)
        return;
    store->broken = true;
    count_gap (core, worker, store);
    core_log (core, LOG_WARN, "inventory_failed", "node=%s pages=%llu",
              worker->member.name, (unsigned long long)store->pages);
    members_close (core, worker->member.id, worker->conn);
}

/* SAID is in the tables now (CODE), up to MARK. */
static void settle (core_t *core, worker_t *worker, store_state_t *store,
                    const event_changes_t *said, int code, uint64_t mark)
{
    if (code != DFS_OK && said->inventory) {
        fail_listing (core, worker, store);
        return;
    }
    if (code != DFS_OK) {
        store->mark = store->sent = mark;
        gap (core, worker, store);
        return;
    }
    store->mark = mark;
    store->moved = core->now;
    if (said->inventory_end)
        store->inventory = store->pages > 0;
    if (!said->inventory || said->inventory_end)
        store->gaps = 0;
    else
        store->stored++;
    if (!store->inventory)
        acknowledge (core, worker, store);
    else if (said->inventory && !said->inventory_end && store->counted)
        give_pages (core, worker, store);
    /* A listing may have taken copies away that nobody reported as gone. */
    core->any_lost |= said->inventory_end;
    worker_check_synced (core, worker);
}

static void apply (core_t *core, worker_t *worker, store_state_t *store,
                   const event_changes_t *said)
{
    const core_facts_t *facts = &core->config.facts;
    bool synced = worker->synced;
    uint64_t mark = 0;
    int code = facts->apply (facts->arg, said, &mark);

    settle (core, worker, store, said, code, mark);
    for (size_t i = 0; code == DFS_OK && i < said->n; i++)
        internal_event_add (core, (internal_event_t){.kind = INTERNAL_CHANGE,
                                 .key = said->items[i].key,
                                 .change = said->items[i].kind,
                                 .synced = synced,
                                 .worker = worker});
}

void changes_reset (core_t *core, const worker_t *worker, store_state_t *store)
{
    const core_facts_t *facts = &core->config.facts;
    event_changes_t said = {.worker = worker->member.id,
                            .incarnation = store->store.incarnation,
                            .inventory = true,
                            .inventory_begin = true,
                            .inventory_end = true};
    uint64_t mark;

    memcpy (said.store, store->store.id, sizeof said.store);
    if (facts->apply (facts->arg, &said, &mark) != DFS_OK)
        fail_listing (core, worker, store);
}

/* --- for later --- */

bool changes_pending (const core_t *core)
{
    return !list_empty (&core->changes->later);
}

static void wait_in_turn (core_t *core, worker_t *worker, const event_changes_t *said)
{
    waiting_t *waiting =
        memory_zalloc (sizeof *waiting + said->n * sizeof waiting->items[0]);

    waiting->said = *said;
    if (said->n > 0)
        memcpy (waiting->items, said->items, said->n * sizeof *said->items);
    waiting->said.items = waiting->items;
    list_push (&core->changes->later, &waiting->node);
    core->changes->pages += said->inventory;
    worker->later++;
}

void changes_idle (core_t *core, const event_t *event)
{
    list_t *later = &core->changes->later;

    (void)event;
    /* And what comes behind it, if that is no page: a worker that has listed all it has
     * is up to date soon. */
    for (int i = 0; i < LATER_MOST && !list_empty (later); i++) {
        waiting_t *waiting = LIST_OF (later->next, waiting_t, node);
        worker_t *worker = members_find (core, waiting->said.worker);
        store_state_t *store = NULL;

        if (waiting->said.inventory && i > 0)
            return;
        if (worker && worker->conn == waiting->said.conn)
            store =
                worker_store (worker, waiting->said.store, waiting->said.incarnation);
        take_out (core, waiting);
        if (store)
            apply (core, worker, store, &waiting->said);
        free (waiting);
    }
}

void changes_discard (core_t *core, const worker_t *worker)
{
    if (worker->later > 0)
        LIST_EACH (waiting_t, waiting, &core->changes->later, node)
            if (waiting->said.worker == worker->member.id)
                free (take_out (core, waiting));
}

/* --- what comes --- */

static void take (core_t *core, worker_t *worker, store_state_t *store,
                  const event_changes_t *changes, size_t skip)
{
    event_changes_t said = *changes;

    said.first_seq += skip;
    said.items += skip;
    said.n -= skip;
    said.inventory_end &= said.inventory;
    if (said.inventory) {
        said.inventory_begin = store->pages++ == 0;
        store->inventory = store->listing = true;
    }
    if (said.inventory_end) {
        store->sent = changes->first_seq;
        store->listing = false;
        store->pages = 0;
    } else if (!said.inventory)
        store->sent = changes->first_seq + changes->n - 1;
    if (said.inventory || worker->later > 0)
        wait_in_turn (core, worker, &said);
    else
        apply (core, worker, store, &said);
}

/* A page of a listing; false when it is none to be stored. */
static bool take_page (core_t *core, worker_t *worker, store_state_t *store,
                       const event_changes_t *changes)
{
    uint64_t page = changes->counted         ? changes->page
                    : changes->inventory_end ? store->pages
                                             : changes->first_seq;

    if (PLANTED (BUG_PAGE_MISSING))
        page = store->pages;
    if (page == 0 && store->pages > 0)
        store->pages = 0; /* the worker begins anew */
    if (page != store->pages) {
        fail_listing (core, worker, store);
        return false;
    }
    if (changes->counted && changes->n == 0 && !changes->inventory_end) {
        give_pages (core, worker, store);
        return false;
    }
    if (page == 0) {
        store->counted = changes->counted;
        store->stored = 0;
        store->given = CHANGES_INITIAL_PAGES;
    }
    return true;
}

void changes_event (core_t *core, const event_t *event)
{
    const event_changes_t *changes = &event->u.changes;
    worker_t *worker = members_find (core, changes->worker);
    store_state_t *store;
    uint64_t skip = 0;

    if (!worker || worker->conn != changes->conn || !worker->welcomed)
        return;
    store = worker_store (worker, changes->store, changes->incarnation);
    if (!store) {
        core_log (core, LOG_WARN, "changes_unknown_store", "node=%s",
                  worker->member.name);
        return;
    }
    if (store->broken)
        return;
    if (changes->unreadable) {
        if (changes->inventory)
            fail_listing (core, worker, store);
        else
            count_gap (core, worker, store);
        return;
    }
    if (changes->last_seq > store->store.last_seq)
        store->store.last_seq = changes->last_seq;
    if (!changes->inventory) {
        if (changes->n == 0)
            return;
        /* What happens during a listing is said again behind it. */
        if (store->listing)
            return;
        if (changes->first_seq > store->sent + 1) {
            gap (core, worker, store);
            return;
        }
        skip = store->sent + 1 - changes->first_seq;
        /* Sent again because the acknowledgement was lost. */
        if (skip >= changes->n) {
            if (!store->inventory)
                acknowledge (core, worker, store);
            return;
        }
    } else if (!take_page (core, worker, store, changes)) {
        return;
    }
    store->gap_since = 0;
    take (core, worker, store, changes, skip);
}
