/* SPDX-License-Identifier: MPL-2.0 */
/* Walks the drop list and fills one order for each worker. Each worker has at most one
 * order in flight. */
#include "broker/core/chunks/drops.h"

#include <stdlib.h>

#include "broker/core/chunks/walk.h"
#include "broker/core/proposals.h"

#define ORDER_TIMEOUT (10 * SEC) /* for an order and its confirming change */
#define ORDER_SLOW    SEC        /* the walk waits only so long for one worker */
#define RETRY_DELAY   (2 * SEC)
#define HELD_DELAY    (10 * SEC)
#define DONE_MAX      256      /* pending rows that a walk confirms without an order */
#define ADDED_MAX     131072   /* new drops allowed since the last walk began */
#define SKIP_COST     (5 * MS) /* of delay, for each row that a walk skips */
#define NEVER         UINT64_MAX

/* One batch of drops for one worker. */
typedef struct drop_order {
    uint64_t id; /* 0: the order is still being filled */
    uint64_t sent;
    uint32_t worker;
    size_t n; /* items that are not yet confirmed */
    reclaim_row_t items[CORE_DROP_ITEMS];
} drop_order_t;

typedef struct drops {
    map_t *orders; /* by worker */
    chunk_walk_t walk;
    bool walking;
    bool waits;           /* the walk waits for a worker's reply */
    bool stopped;         /* reclaim is suspended, so only trims proceed */
    bool unknown_workers; /* the walk skipped workers that may be members */
    size_t held;          /* trims that it skipped to protect a last replica */
    uint64_t skipped;     /* rows that it skipped, because their workers are absent */
    uint64_t ended;       /* the time at which the last walk ended */
    uint64_t again;       /* the time at which the next walk is due */
    uint64_t added;       /* drops added since the walk began */
    uint64_t confirmed;   /* a majority has the rows up to this log index */
    uint64_t requested;   /* the highest index whose confirmation was requested */
    uint64_t awaited;     /* the next walk waits for the confirmation of this index */
} drops_t;

static void begin_drops (core_t *core)
{
    core->drops->orders = map_new (0);
    core->drops->walk.list = LIST_DROPS;
    core->drops->again = NEVER;
}

static void end_drops (core_t *core)
{
    map_destroy (&core->drops->orders, free);
}

const core_part_t drops_part = {
    .size = sizeof (drops_t), .begin = begin_drops, .end = end_drops};

static void walk_again (core_t *core, uint64_t when)
{
    if (core->drops->again > when)
        core->drops->again = when;
    core_alarm (core, TIMER_DROPS, when);
}

void drops_wake (core_t *core)
{
    core->drops->again = core->now;
    core_ring (core, TIMER_DROPS);
}

static bool has_majority (const drops_t *self, uint64_t index)
{
    return index <= self->confirmed || PLANTED (BUG_NO_MAJORITY);
}

/* The next walk waits only for the first new row, so later ones cannot postpone it. */
static void request_majority (core_t *core, uint64_t index)
{
    drops_t *self = core->drops;

    if (self->awaited == 0)
        self->awaited = index;
    if (index <= self->requested)
        return;
    self->requested = index;
    actions_add (core->out, ACTION_CONFIRM)->u.confirm = index;
}

void drops_confirmed (core_t *core, const event_t *event)
{
    if (core->leader && event->u.confirmed > core->drops->confirmed)
        core->drops->confirmed = event->u.confirmed;
    core_ring (core, TIMER_DROPS);
}

/* A walk reads the rows of absent workers too. If there are many, it waits until it has
 * as many new rows to order, or until its cost is small compared with the pause. */
void drops_added (core_t *core, uint64_t index)
{
    drops_t *self = core->drops;
    const uint64_t due =
        (self->walking ? core->now : self->ended) + self->skipped * SKIP_COST;

    if (core->leader)
        request_majority (core, index);
    if (++self->added >= self->skipped || self->skipped <= WALK_PAGE ||
        drops_full (core) || due <= core->now)
        drops_wake (core);
    else
        walk_again (core, due);
}

bool drops_full (const core_t *core)
{
    return core->drops->added >= ADDED_MAX;
}

/* --- confirmations --- */

/* If the entry was rejected, its rows stay on the list, and another walk must find
 * them. */
static void on_proposed (core_t *core, int code)
{
    core_ring (core, TIMER_DROPS);
    if (code != DFS_OK)
        walk_again (core, core->now + RETRY_DELAY);
}

static void add_done (core_t *core, const reclaim_row_t *row)
{
    proposals_add (
        core, PROPOSE_DROPPED,
        &(core_reclaim_t){.key = row->key, .worker = row->worker, .limit = row->limit},
        on_proposed);
}

size_t drops_count (const core_t *core)
{
    size_t cursor = 0, n = proposals_pending (core, on_proposed);
    const drop_order_t *order;

    while ((order = map_next (core->drops->orders, &cursor)))
        n += order->n;
    return n;
}

static void end_order (core_t *core, drop_order_t *order)
{
    map_remove (core->drops->orders, order->worker);
    free (order);
    core_ring (core, TIMER_DROPS);
}

/* Ends ORDER. A later walk orders its unconfirmed drops again. */
static void fail_order (core_t *core, drop_order_t *order)
{
    end_order (core, order);
    walk_again (core, core->now + RETRY_DELAY);
}

/* Queues a log entry row for KEY, whose deletion the worker has confirmed. */
static void confirm (core_t *core, drop_order_t *order, const copykey_t *key)
{
    for (size_t i = 0; i < order->n; i++)
        if (copykey_cmp (&order->items[i].key, key) == 0) {
            add_done (core, &order->items[i]);
            order->items[i] = order->items[--order->n];
            break;
        }
}

/* Returns whether the worker of ORDER still has a replica of KEY that ORDER must
 * delete. A chunk is on two disks of one worker while it moves between tiers, and each
 * disk reports its own deletion. */
static bool is_still_stored (core_t *core, const drop_order_t *order,
                             const copykey_t *key)
{
    core_chunk_t found;
    size_t at = 0;

    while (at < order->n && copykey_cmp (&order->items[at].key, key) != 0)
        at++;
    if (at == order->n)
        return false;
    if (facts_chunk (core, key, &found) != DFS_OK)
        return true; /* the order times out and is repeated */
    for (uint32_t i = 0; i < found.n_shards + found.n_shards_dropped; i++)
        if (found.shards[i].worker == order->worker &&
            found.shards[i].part == key->part && !found.shards[i].damaged &&
            found.shards[i].birth < order->items[at].limit)
            return true;
    for (uint32_t i = 0; key->part == 0 && i < found.n_copies + found.n_dropped; i++)
        if (found.copies[i].worker == order->worker && !found.copies[i].damaged &&
            found.copies[i].birth < order->items[at].limit)
            return true;
    return false;
}

void drops_gone (core_t *core, const copykey_t *key, uint32_t worker)
{
    drop_order_t *order = map_get (core->drops->orders, worker);

    if (!order || order->id == 0 || is_still_stored (core, order, key))
        return;
    confirm (core, order, key);
    if (order->n == 0)
        end_order (core, order);
}

bool drops_result (core_t *core, const event_order_t *event)
{
    drop_order_t *order = map_get (core->drops->orders, event->worker);

    if (!order || order->id == 0 || order->id != event->order)
        return false;
    for (size_t i = 0; event->code == DFS_OK && i < event->n; i++) {
        int code = event->verified[i].code;

        /* These codes mean that the worker has no such replica, or only a younger one.
         * A replica that it has just quarantined is confirmed by the change that
         * follows once the deletion is durable. */
        if (PLANTED (BUG_NO_CONFIRMATION) || code == DFS_ENOENT ||
            code == DFS_ECONFLICT || code == DFS_EDAMAGED)
            confirm (core, order, &event->verified[i].key);
    }
    if (event->code != DFS_OK)
        fail_order (core, order);
    else if (order->n == 0)
        end_order (core, order);
    return true;
}

void drops_worker_changed (core_t *core, worker_t *worker)
{
    drop_order_t *order = map_get (core->drops->orders, worker->member.id);

    if (order && !worker_live (worker))
        fail_order (core, order);
    if (worker->state == WORKER_REMOVED ||
        (worker_live (worker) && worker->synced &&
         (worker->drops_skipped || core->drops->unknown_workers))) {
        worker->drops_skipped = false;
        drops_wake (core);
    }
}

/* --- orders --- */

static void send_order (core_t *core, drop_order_t *order)
{
    core_reclaim_t *items = actions_alloc (core->out, order->n * sizeof *items);
    action_t *action = actions_add (core->out, ACTION_DROP_ORDER);

    for (size_t i = 0; i < order->n; i++)
        items[i] = (core_reclaim_t){.key = order->items[i].key,
                                    .limit = order->items[i].limit +
                                             (PLANTED (BUG_LIMIT_TOO_HIGH) ? 1000 : 0)};
    order->id = core_id (core);
    order->sent = core->now;
    core_alarm (core, TIMER_DROPS, core->now + ORDER_TIMEOUT);
    action->u.drop_order = (action_drop_order_t){
        .order = order->id, .worker = order->worker, .items = items, .n = order->n};
}

static void send_orders (core_t *core)
{
    size_t cursor = 0;
    drop_order_t *order;

    while ((order = map_next (core->drops->orders, &cursor)))
        if (order->id == 0)
            send_order (core, order);
}

/* Adds ROW to its worker's order. Returns false if the walk must wait for the
 * worker. */
static bool order_drop (core_t *core, const reclaim_row_t *row)
{
    drops_t *self = core->drops;
    drop_order_t *order = map_get (self->orders, row->worker);

    if (order && order->id > 0) {
        self->waits = core->now < order->sent + ORDER_SLOW;
        if (!self->waits)
            walk_again (core, core->now + RETRY_DELAY);
        return !self->waits;
    }
    if (!order) {
        order = memory_zalloc (sizeof *order);
        order->worker = row->worker;
        map_put (self->orders, row->worker, order);
    }
    order->items[order->n++] = *row;
    if (order->n == CORE_DROP_ITEMS)
        send_order (core, order);
    return true;
}

/* Returns whether the replica or shard in ROW must be kept because the live workers
 * could not restore the chunk without it. It was surplus when the entry was applied,
 * but others may have been lost since. A tentative entry may have removed the last
 * reference. */
static bool is_last (core_t *core, const reclaim_row_t *row)
{
    core_chunk_t found;

    if (facts_chunk (core, &row->key, &found) != DFS_OK)
        return true;
    return (found.refs > 0 || core->tentative) &&
           health_stripe (core, &found, FOR_HAVE).worth == 0 &&
           health_copies (core, &found, FOR_HAVE, NULL) <=
               (row->key.part == 0 &&
                health_has_replica (core, &found, FOR_HAVE, row->worker));
}

static bool visit_drop (core_t *core, const reclaim_row_t *row,
                        const core_chunk_t *found)
{
    drops_t *self = core->drops;
    worker_t *worker = members_find (core, row->worker);

    (void)found;
    /* The replicas of a removed worker do not count, so they need no order. */
    if (!worker && members_living_synced (core)) {
        if (proposals_pending (core, on_proposed) < DONE_MAX)
            add_done (core, row);
        else
            walk_again (core, core->now + 1);
        return true;
    }
    if (!worker) {
        self->unknown_workers = true;
    } else if (!worker_live (worker) || !worker->synced) {
        worker->drops_skipped = true;
        self->skipped++;
    } else if (!has_majority (self, row->index)) {
        drops_added (core, row->index); /* it is left to the next walk */
    } else if (row->trim && is_last (core, row)) {
        self->held++;
    } else if (row->trim || !self->stopped) {
        return order_drop (core, row);
    }
    return true;
}

/* --- the walk --- */

static void end_walk (core_t *core)
{
    drops_t *self = core->drops;

    self->walking = false;
    self->ended = core->now;
    if (self->held == 0)
        return;
    core_log (core, LOG_WARN, "trim_held", "chunks=%zu", self->held);
    walk_again (core, core->now + HELD_DELAY);
}

static void scan_page (core_t *core)
{
    drops_t *self = core->drops;
    size_t visited;
    int code;

    self->waits = false;
    self->stopped = facts_held (core, NULL);
    code = walk_page (core, &self->walk, WALK_PAGE, &visited, visit_drop);
    if (code == WALK_END)
        end_walk (core);
    if (code == WALK_END || self->waits)
        send_orders (core);
    if (self->walking)
        core_alarm (core, TIMER_DROPS,
                    core->now + (code < 0      ? RETRY_DELAY
                                 : self->waits ? ORDER_SLOW
                                               : 1));
}

/* Starts a walk if one is due. Rows stay on the list until a log entry removes them, so
 * the orders and entries of the previous walk must have ended. */
static void begin_walk (core_t *core)
{
    drops_t *self = core->drops;

    if (core->now < self->again) {
        if (self->again != NEVER)
            core_alarm (core, TIMER_DROPS, self->again);
        return;
    }
    if (map_count (self->orders) > 0 || proposals_pending (core, on_proposed) > 0 ||
        !has_majority (self, self->awaited))
        return;
    self->walking = true;
    self->walk.begun = self->unknown_workers = false;
    self->held = self->added = self->skipped = self->awaited = 0;
    self->again = NEVER;
}

static void end_late_orders (core_t *core)
{
    size_t cursor = 0;
    drop_order_t *order;

    while ((order = map_next (core->drops->orders, &cursor))) {
        uint64_t late = order->id > 0 ? order->sent + ORDER_TIMEOUT : NEVER;

        if (core->now >= late) {
            fail_order (core, order);
            cursor = 0;
        } else if (late != NEVER) {
            core_alarm (core, TIMER_DROPS, late);
        }
    }
}

void drops_flush (core_t *core)
{
    if (!core->leader || !core_rang (core, TIMER_DROPS))
        return;
    end_late_orders (core);
    if (!core->drops->walking)
        begin_walk (core);
    if (core->drops->walking)
        scan_page (core);
}
