/* SPDX-License-Identifier: MPL-2.0 */
/* Tracks the sequence numbers and inventory pages of each store, and defers inventory
 * pages until the storage thread is idle. */
#include "broker/core/cluster/changes.h"

#include <stdlib.h>
#include <string.h>

#include "broker/core/cluster/members.h"
#include "broker/core/internal_event.h"

#define GAP_TIMEOUT     (2 * SEC) /* a gap that lasts longer closes the connection */
#define PAGE_WINDOW     4         /* pages of one inventory in flight or deferred */
#define PAGES_CONGESTED 64        /* with so many deferred pages, each window is 1 */
#define IDLE_BATCH      64        /* deferred reports applied in one step */

/* Inventory pages are deferred until nothing else needs the tables: a page takes
 * milliseconds, there may be thousands, and a late page matters less than a late
 * change. Later reports of the same worker queue behind its pages to keep their
 * order. */
typedef struct changes {
    list_t deferred; /* deferred_report_t */
    size_t pages;    /* the number of inventory pages in DEFERRED */
} changes_t;

typedef struct deferred_report {
    list_t node;
    event_changes_t report;
    core_change_t items[]; /* the items of REPORT */
} deferred_report_t;

/* Removes ITEM from the queue and passes its ownership to the caller. */
static deferred_report_t *dequeue (core_t *core, deferred_report_t *item)
{
    worker_t *worker = members_find (core, item->report.worker);

    core->changes->pages -= item->report.inventory;
    if (worker && worker->deferred > 0)
        worker->deferred--;
    list_remove (&item->node);
    return item;
}

static void end_changes (core_t *core)
{
    LIST_EACH (deferred_report_t, item, &core->changes->deferred, node)
        free (item);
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

/* Advances the window of inventory pages as the received pages are stored. */
static void grant_pages (core_t *core, const worker_t *worker, store_state_t *store)
{
    uint64_t window = core->changes->pages < PAGES_CONGESTED ? PAGE_WINDOW : 1;

    if (store->page_limit < store->stored + window)
        store->page_limit = store->stored + window;
    acknowledge (core, worker, store)->mark.pages = store->page_limit;
}

static void count_gap (core_t *core, const worker_t *worker, store_state_t *store)
{
    bool behind = worker_behind (core, worker);

    store->gaps++;
    if (!behind && worker_behind (core, worker))
        core_log (core, LOG_WARN, "worker_behind", "worker=%s gaps=%u mark=%llu",
                  worker->member.name, store->gaps, (unsigned long long)store->mark);
}

/* Handles a gap in the sequence. The acknowledgment tells the worker where to
 * resume. */
static void handle_gap (core_t *core, worker_t *worker, store_state_t *store)
{
    if (store->gap_since == 0) {
        store->gap_since = core->now;
        count_gap (core, worker, store);
        acknowledge (core, worker, store);
        core_log (core, LOG_WARN, "changes_gap", "worker=%s sent=%llu mark=%llu",
                  worker->member.name, (unsigned long long)store->sent,
                  (unsigned long long)store->mark);
    } else if (core->now > store->gap_since + GAP_TIMEOUT) {
        store->gap_since = core->now;
        count_gap (core, worker, store);
        members_close (core, worker->member.id, worker->conn);
    }
}

/* Abandons an incomplete inventory. The worker starts again on a new connection. */
static void fail_inventory (core_t *core, const worker_t *worker, store_state_t *store)
{
    if (store->broken)
        return;
    store->broken = true;
    count_gap (core, worker, store);
    core_log (core, LOG_WARN, "inventory_failed", "worker=%s pages=%llu",
              worker->member.name, (unsigned long long)store->pages);
    members_close (core, worker->member.id, worker->conn);
}

/* --- the comparison of digests --- */

static void compare (core_t *core, worker_t *worker, store_state_t *store)
{
    const core_facts_t *facts = &core->config.facts;
    const bool corrected = store->corrected;
    uint64_t digest;

    if (!store->claimed || store->mark < store->claim_seq)
        return;
    store->claimed = false;
    /* At the number 0, the table is emptied anyway. */
    if (store->mark != store->claim_seq || store->mark == 0 || store->refuted ||
        store->inventory || PLANTED (BUG_MARK_ALONE) ||
        !facts->digest (facts->arg, worker->member.id, store->store.id, &digest))
        return;
    store->corrected = false;
    if (store->claim == digest || store->claim == digest + store->claim_error)
        return;
    core_log (core, LOG_WARN, corrected ? "worker_digest_wrong" : "locations_differ",
              "worker=%s disk=%d mark=%llu", worker->member.name,
              (int)(store - worker->stores), (unsigned long long)store->mark);
    if (corrected) { /* another inventory would have the same result */
        store->claim_error = store->claim - digest;
        return;
    }
    store->refuted = true;
    if (worker->welcomed)
        members_recall (core, worker);
}

void changes_claim (core_t *core, worker_t *worker, store_state_t *store,
                    const core_store_t *reported)
{
    if (!reported->has_digest || store->claimed ||
        reported->last_seq < store->claim_seq)
        return;
    store->claimed = true;
    store->claim = reported->digest;
    store->claim_seq = reported->last_seq;
    compare (core, worker, store);
}

void changes_heartbeat (core_t *core, const event_t *event)
{
    const event_heartbeat_t *beat = &event->u.heartbeat;
    worker_t *worker = members_find (core, beat->worker);

    if (!worker || beat->incarnation != worker->incarnation)
        return;
    if (worker->recall_at != 0 && core->now >= worker->recall_at)
        members_recall (core, worker);
    for (size_t i = 0; i < beat->n_stores && beat->stores && worker->welcomed; i++) {
        const core_store_t *reported = &beat->stores[i];
        store_state_t *store =
            worker_store (worker, reported->id, reported->incarnation);

        if (store)
            changes_claim (core, worker, store, reported);
    }
}

/* --- applying --- */

/* The pages may include changes up to the worker's latest number, so the table matches
 * no earlier digest. */
static void end_inventory (store_state_t *store)
{
    store->inventory = store->pages > 0;
    store->corrected = store->refuted;
    store->claimed = store->refuted = false;
    store->claim_seq = store->store.last_seq;
}

/* Updates STORE after the table has processed REPORT with the result CODE. MARK is the
 * applied sequence number. */
static void finish_apply (core_t *core, worker_t *worker, store_state_t *store,
                          const event_changes_t *report, int code, uint64_t mark)
{
    if (code == DFS_EAGAIN)
        return; /* EVENT_TABLE_LOST follows */
    if (code != DFS_OK && report->inventory) {
        fail_inventory (core, worker, store);
        return;
    }
    if (code != DFS_OK) {
        store->mark = store->sent = mark;
        handle_gap (core, worker, store);
        return;
    }
    store->mark = mark;
    store->progress_at = core->now;
    if (report->inventory_end)
        end_inventory (store);
    if (!report->inventory || report->inventory_end)
        store->gaps = 0;
    else
        store->stored++;
    if (!store->inventory)
        acknowledge (core, worker, store);
    else if (report->inventory && !report->inventory_end && store->numbered)
        grant_pages (core, worker, store);
    /* An inventory may have removed replicas that were never reported as gone. */
    core->any_lost |= report->inventory_end;
    compare (core, worker, store);
    worker_check_synced (core, worker);
}

static void apply_part (core_t *core, worker_t *worker, store_state_t *store,
                        const event_changes_t *report)
{
    const core_facts_t *facts = &core->config.facts;
    bool synced = worker->synced;
    uint64_t mark = 0;
    int code = facts->apply (facts->arg, report, &mark);

    finish_apply (core, worker, store, report, code, mark);
    for (size_t i = 0; code == DFS_OK && i < report->n; i++)
        internal_event_add (core, (internal_event_t){.kind = INTERNAL_CHANGE,
                                                     .key = report->items[i].key,
                                                     .change = report->items[i].kind,
                                                     .synced = synced,
                                                     .worker = worker});
}

/* Stops at the number of a claim on the way, so that a busy disk is compared too. */
static void apply (core_t *core, worker_t *worker, store_state_t *store,
                   const event_changes_t *report)
{
    event_changes_t part = *report;

    if (!report->inventory && store->claimed && store->claim_seq >= report->first_seq &&
        store->claim_seq - report->first_seq < report->n)
        part.n = store->claim_seq - report->first_seq + 1;
    apply_part (core, worker, store, &part);
    part.first_seq += part.n;
    if (part.n == report->n || store->mark + 1 != part.first_seq)
        return;
    part.items += part.n;
    part.n = report->n - part.n;
    apply_part (core, worker, store, &part);
}

void changes_reset (core_t *core, const worker_t *worker, store_state_t *store)
{
    const core_facts_t *facts = &core->config.facts;
    event_changes_t report = {.worker = worker->member.id,
                              .incarnation = store->store.incarnation,
                              .inventory = true,
                              .inventory_begin = true,
                              .inventory_end = true};
    uint64_t mark;

    memcpy (report.store, store->store.id, sizeof report.store);
    const int code = facts->apply (facts->arg, &report, &mark);
    if (code != DFS_OK && code != DFS_EAGAIN)
        fail_inventory (core, worker, store);
}

/* --- deferred reports --- */

bool changes_pending (const core_t *core)
{
    return !list_empty (&core->changes->deferred);
}

static void defer (core_t *core, worker_t *worker, const event_changes_t *report)
{
    deferred_report_t *item =
        memory_zalloc (sizeof *item + report->n * sizeof item->items[0]);

    item->report = *report;
    if (report->n > 0)
        memcpy (item->items, report->items, report->n * sizeof *report->items);
    item->report.items = item->items;
    list_push (&core->changes->deferred, &item->node);
    core->changes->pages += report->inventory;
    worker->deferred++;
}

void changes_idle (core_t *core, const event_t *event)
{
    list_t *deferred = &core->changes->deferred;

    (void)event;
    /* Apply the first report, and also the following ones up to the next inventory
     * page. A worker thus becomes synced soon after its inventory ends. */
    for (int i = 0; i < IDLE_BATCH && !list_empty (deferred); i++) {
        deferred_report_t *item = LIST_OF (deferred->next, deferred_report_t, node);
        worker_t *worker = members_find (core, item->report.worker);
        store_state_t *store = NULL;

        if (item->report.inventory && i > 0)
            return;
        if (worker && worker->conn == item->report.conn)
            store = worker_store (worker, item->report.store, item->report.incarnation);
        dequeue (core, item);
        if (store)
            apply (core, worker, store, &item->report);
        free (item);
    }
}

void changes_discard (core_t *core, const worker_t *worker)
{
    if (worker->deferred > 0)
        LIST_EACH (deferred_report_t, item, &core->changes->deferred, node)
            if (item->report.worker == worker->member.id)
                free (dequeue (core, item));
}

/* --- incoming reports --- */

static void accept_report (core_t *core, worker_t *worker, store_state_t *store,
                           const event_changes_t *changes, size_t skip)
{
    event_changes_t report = *changes;

    report.first_seq += skip;
    report.items += skip;
    report.n -= skip;
    report.inventory_end &= report.inventory;
    if (report.inventory) {
        report.inventory_begin = store->pages++ == 0;
        store->inventory = store->listing = true;
    }
    if (report.inventory_end) {
        store->sent = changes->first_seq;
        store->listing = false;
        store->pages = 0;
    } else if (!report.inventory)
        store->sent = changes->first_seq + changes->n - 1;
    if (report.inventory || worker->deferred > 0)
        defer (core, worker, &report);
    else
        apply (core, worker, store, &report);
}

/* Checks the number of an inventory page. Returns false if the page must not be
 * stored. */
static bool accept_page (core_t *core, worker_t *worker, store_state_t *store,
                         const event_changes_t *changes)
{
    uint64_t page = changes->counted         ? changes->page
                    : changes->inventory_end ? store->pages
                                             : changes->first_seq;

    if (PLANTED (BUG_PAGE_MISSING))
        page = store->pages;
    if (page == 0 && store->pages > 0)
        store->pages = 0; /* the worker has restarted its inventory */
    if (page != store->pages) {
        fail_inventory (core, worker, store);
        return false;
    }
    if (changes->counted && changes->n == 0 && !changes->inventory_end) {
        grant_pages (core, worker, store);
        return false;
    }
    if (page == 0) {
        store->numbered = changes->counted;
        store->stored = 0;
        store->page_limit = CHANGES_INITIAL_PAGES;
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
        core_log (core, LOG_WARN, "changes_unknown_store", "worker=%s",
                  worker->member.name);
        return;
    }
    if (store->broken)
        return;
    if (changes->unreadable) {
        if (changes->inventory)
            fail_inventory (core, worker, store);
        else
            count_gap (core, worker, store);
        return;
    }
    if (changes->last_seq > store->store.last_seq)
        store->store.last_seq = changes->last_seq;
    if (!changes->inventory) {
        if (changes->n == 0)
            return;
        /* The worker repeats changes made during an inventory after the inventory. */
        if (store->listing)
            return;
        if (changes->first_seq > store->sent + 1) {
            handle_gap (core, worker, store);
            return;
        }
        skip = store->sent + 1 - changes->first_seq;
        /* The worker repeated the report because the acknowledgment was lost. */
        if (skip >= changes->n) {
            if (!store->inventory)
                acknowledge (core, worker, store);
            return;
        }
    } else if (!accept_page (core, worker, store, changes)) {
        return;
    }
    store->gap_since = 0;
    accept_report (core, worker, store, changes, skip);
}
