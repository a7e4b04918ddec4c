/* SPDX-License-Identifier: MPL-2.0 */
/* The workers of the world in stripe_world.h. Each has one disk, and follows the
 * contract of the orders in control.proto. Transfers may be late or lost, and those of
 * an earlier leader still arrive. */
#include <stdlib.h>

#include "common/list.h"
#include "common/memory.h"
#include "t/sim/core/stripe_world.h"

#define LATENCY     (2 * MS)
#define WORK        (40 * MS)
#define LATE        (40 * SEC)
#define LATE_ONE_IN 3 /* of the transfers that seem to be lost */

static uint64_t length_of (const site_chunk_t *chunk, const site_copy_t *copy)
{
    const stripe_t stripe = {copy->part / 256U, copy->stripe.length};

    return copy->part ? stripe_shard_length (&stripe, copy->part % 256U)
                      : chunk->stored;
}

uint64_t site_used (const site_t *self, uint32_t worker)
{
    uint64_t used = self->workers[worker].ballast;

    for (const site_chunk_t *c = self->chunks; c < self->chunks + self->config.chunks;
         c++)
        for (uint32_t i = 0; i < c->disks.n; i++)
            used +=
                c->disks.of[i].worker == worker ? length_of (c, &c->disks.of[i]) : 0;
    return used;
}

static uint64_t capacity_of (const site_t *self, uint32_t id)
{
    return id == self->config.bucket ? 1ULL << 60 : self->config.capacity;
}

static core_store_t store_of (const site_t *self, uint32_t id)
{
    return (core_store_t){.id = {(uint8_t)id},
                          .incarnation = self->workers[id].incarnation,
                          .last_seq = self->workers[id].n_changes,
                          .capacity = capacity_of (self, id),
                          .used = site_used (self, id)};
}

/* --- connections and reports --- */

static void say_hello (site_t *self, const site_task_t *task)
{
    site_worker_t *worker = &self->workers[task->worker];
    const core_store_t store = store_of (self, task->worker);

    worker->conn = ++self->conns;
    worker->welcomed = false;
    site_feed (self, (event_t){.type = EVENT_WORKER_HELLO,
                               .u.hello = {.worker = task->worker,
                                           .conn = worker->conn,
                                           .incarnation = worker->process,
                                           .stores = &store,
                                           .n_stores = 1}});
}

void site_greet (site_t *self, uint32_t worker)
{
    site_later (self, 50 * MS,
                &(site_task_t){.fn = say_hello, .worker = worker, .term = self->term});
}

void site_start_worker (site_t *self, uint32_t worker)
{
    if (self->workers[worker].up)
        return;
    self->workers[worker].up = true;
    self->workers[worker].process++;
    site_greet (self, worker);
}

void site_stop_worker (site_t *self, uint32_t id)
{
    site_worker_t *worker = &self->workers[id];
    bool connected = worker->welcomed;

    worker->up = worker->welcomed = false;
    if (connected)
        site_feed (self, (event_t){.type = EVENT_WORKER_CLOSED,
                                   .u.worker = {id, worker->conn}});
}

void site_wipe_worker (site_t *self, uint32_t worker)
{
    site_stop_worker (self, worker);
    self->workers[worker].incarnation++;
    self->workers[worker].n_changes = 0;
    if (worker == self->config.bucket) {
        site_list_bucket (self);
        return;
    }
    for (uint32_t c = 0; c < self->config.chunks; c++) {
        site_remove (&self->chunks[c].disks, worker, -1);
        site_check_restorable (self, c);
    }
}

void site_heartbeats (site_t *self, const site_task_t *task)
{
    for (uint32_t w = 1; w <= self->config.workers; w++)
        if (self->workers[w].welcomed)
            site_feed (
                self, (event_t){.type = EVENT_HEARTBEAT,
                                .u.heartbeat = {
                                    .worker = w,
                                    .incarnation = self->workers[w].process,
                                    .condition = w == self->config.bucket &&
                                                         (self->fault == BUCKET_DOWN ||
                                                          self->fault == BUCKET_FOREIGN)
                                                     ? CONDITION_READ_ONLY
                                                     : CONDITION_OK,
                                    .capacity = capacity_of (self, w),
                                    .used = site_used (self, w)}});
    site_later (self, 500 * MS, task);
}

static void send_changes (site_t *self, const site_task_t *task)
{
    site_worker_t *worker = &self->workers[task->worker];
    size_t from = worker->sent;

    if (!worker->welcomed || from >= worker->n_changes)
        return;
    worker->sent = worker->n_changes;
    site_feed (self, (event_t){.type = EVENT_CHANGES,
                               .u.changes = {.worker = task->worker,
                                             .conn = worker->conn,
                                             .store = {(uint8_t)task->worker},
                                             .incarnation = worker->incarnation,
                                             .first_seq = from + 1,
                                             .items = worker->changes + from,
                                             .n = worker->sent - from}});
}

void site_report (site_t *self, int kind, uint32_t chunk, const site_copy_t *copy,
                  uint64_t upload)
{
    site_worker_t *worker = &self->workers[copy->worker];

    ARRAY_GROW (worker->changes, worker->cap_changes, worker->n_changes);
    worker->changes[worker->n_changes++] =
        (core_change_t){.kind = kind,
                        .key = site_key (chunk, copy->part),
                        .birth = copy->birth,
                        .length = self->chunks[chunk].length,
                        .upload = upload,
                        .stripe = copy->stripe};
    self->steps++;
    site_later (self, 5 * LATENCY,
                &(site_task_t){.fn = send_changes, .worker = copy->worker});
}

void site_damage (site_t *self, uint32_t chunk, uint32_t at)
{
    const site_copy_t copy = self->chunks[chunk].disks.of[at];

    site_report (self, CHANGE_DAMAGED, chunk, &copy, 0);
    site_remove (&self->chunks[chunk].disks, copy.worker, copy.part);
    site_check_restorable (self, chunk);
}

static void reply (site_t *self, uint32_t worker, uint64_t term, event_order_t result)
{
    result.worker = worker;
    if (term == self->term && self->workers[worker].welcomed)
        site_feed (self, (event_t){.type = EVENT_ORDER_RESULT, .u.order = result});
}

/* --- transfers --- */

static void store_copy (site_t *self, const site_task_t *task)
{
    site_chunk_t *chunk = &self->chunks[task->chunk];
    int at = site_find (&chunk->disks, task->worker, task->copy.part);
    site_copy_t copy = task->copy;
    int code = DFS_OK;

    if (at >= 0 && chunk->disks.of[at].birth > copy.birth) {
        if (chunk->disks.of[at].stripe.id != copy.stripe.id)
            return;
        copy.birth = chunk->disks.of[at].birth;
    }
    if (at < 0 && site_used (self, task->worker) + length_of (chunk, &copy) >
                      capacity_of (self, task->worker))
        code = DFS_ENOSPC;
    else if (task->worker == self->config.bucket)
        code = site_write_object (self, task->chunk, &copy);
    if (code != DFS_OK) {
        site_feed (self,
                   (event_t){.type = EVENT_REFUSED,
                             .u.refused = {.worker = task->worker,
                                           .key = site_key (task->chunk, copy.part),
                                           .code = code}});
        return;
    }
    site_put (&chunk->disks, &copy);
    site_check_restorable (self, task->chunk);
    site_report (self, CHANGE_STORED, task->chunk, &copy, task->upload);
}

void site_transfer (site_t *self, const grant_t *grant, uint32_t target,
                    site_copy_t copy)
{
    bool lost = grant->upload == 0 && rng_below (&self->rng, 100) < self->config.lost;

    copy.worker = target;
    copy.part = grant->key.part;
    copy.birth = grant->birth;
    if (lost && rng_below (&self->rng, LATE_ONE_IN) > 0)
        return;
    site_later (self, lost ? LATE : WORK,
                &(site_task_t){.fn = store_copy,
                               .worker = target,
                               .chunk = site_chunk_of (&grant->key),
                               .copy = copy,
                               .upload = grant->upload});
}

static void replicate (site_t *self, const site_task_t *task)
{
    const grant_t *grant = &task->action.u.replicate.grant;
    const site_copies_t *disks = &self->chunks[site_chunk_of (&grant->key)].disks;
    int at = site_find (disks, task->worker, grant->key.part);
    int code = at < 0 ? DFS_ENOENT : DFS_OK;

    if (task->worker == self->config.bucket)
        code = site_read_object (self, site_chunk_of (&grant->key));
    if (code == DFS_OK && !grant->gather)
        site_transfer (self, grant, grant->targets[0], disks->of[at]);
    reply (self, task->worker, grant->term,
           (event_order_t){.order = grant->order, .code = code});
}

/* Gathers the shards of a Recode into ROWS, and returns its result. */
static int gather (site_t *self, const site_task_t *task, core_verified_t *rows,
                   size_t *n)
{
    const action_recode_t *order = &task->action.u.recode;
    const site_copies_t *disks = &self->chunks[task->chunk].disks;
    uint32_t arrived = 0;
    int code = DFS_OK;

    for (uint32_t i = 0; i < STRIPE_SHARDS_MAX; i++) {
        uint16_t part = stripe_part (order->k, i);
        int at = site_find (disks, task->sources[i], part);
        core_verified_t *row = &rows[*n];

        if (!(order->shards >> i & 1))
            continue;
        rows[(*n)++] = (core_verified_t){.key = site_key (task->chunk, part)};
        if (at < 0 || !self->workers[task->sources[i]].up ||
            disks->of[at].stripe.id != order->from.id) {
            row->code = DFS_ETIMEOUT;
            continue;
        }
        /* A wrong shard among the first k only shows as a wrong SHA-256. */
        if (disks->of[at].wrong && arrived < order->k)
            code = DFS_EDAMAGED;
        else if (disks->of[at].wrong && order->check)
            row->code = DFS_EDAMAGED;
        arrived++;
    }
    return arrived < order->k ? DFS_EUNAVAIL : code;
}

static void recode (site_t *self, const site_task_t *task)
{
    const action_recode_t *order = &task->action.u.recode;
    const site_chunk_t *chunk = &self->chunks[task->chunk];
    core_verified_t rows[STRIPE_SHARDS_MAX];
    event_order_t result = {.order = order->order, .verified = rows};
    chunk_stripe_t stripe = order->from;
    size_t wrong = SIZE_MAX;

    if (stripe.id != 0) {
        result.code = gather (self, task, rows, &result.n);
    } else {
        stripe = (chunk_stripe_t){order->new_stripe, chunk->stored < chunk->length,
                                  (uint32_t)chunk->stored};
        result.code =
            site_find (&chunk->disks, task->worker, 0) < 0 ? DFS_ENOENT : DFS_OK;
        if (rng_below (&self->rng, 100) < self->config.wrong)
            wrong = rng_below (&self->rng, order->n);
    }
    for (size_t i = 0; result.code == DFS_OK && i < order->n; i++)
        site_transfer (self, &task->grants[i], task->grants[i].targets[0],
                       task->grants[i].key.part
                           ? (site_copy_t){.stripe = stripe, .wrong = i == wrong}
                           : (site_copy_t){0});
    self->steps++;
    reply (self, task->worker, task->term, result);
}

/* Finds the holders that the actions after AT order to feed the Recode in TASK. */
static void accept_recode (site_t *self, size_t at, site_task_t *task)
{
    const action_recode_t *order = &task->action.u.recode;
    const site_chunk_t *chunk =
        &self->chunks[task->chunk = site_chunk_of (&order->key)];

    for (size_t i = 0; i < order->n; i++)
        task->grants[i] = order->grants[i];
    for (uint32_t i = 0; i < STRIPE_SHARDS_MAX; i++)
        task->sources[i] = order->worker;
    while (++at < actions_count (self->actions)) {
        const action_t *next = actions_at (self->actions, at);
        const grant_t *grant = &next->u.replicate.grant;

        if (next->type != ACTION_REPLICATE || grant->order != order->order)
            break;
        REQUIRE (self, grant->gather && grant->targets[0] == order->worker);
        task->sources[grant->key.part % 256] = next->u.replicate.worker;
    }
    for (uint32_t i = 0; i < STRIPE_SHARDS_MAX; i++) {
        int known =
            site_find (&chunk->table, task->sources[i], stripe_part (order->k, i));

        REQUIRE (self, !(order->shards >> i & 1) ||
                           (known >= 0 &&
                            chunk->table.of[known].stripe.id == order->from.id));
    }
    REQUIRE (self, order->from.id
                       ? __builtin_popcount (order->shards) >= (int)order->k
                       : order->new_stripe != 0 && chunk->stored >= STRIPE_BYTES_MIN &&
                             chunk->stored <= STRIPE_BYTES_MAX);
    self->steps++;
    self->splits += order->from.id == 0 && task->grants[0].key.part > 0;
    self->checks += order->check;
    self->gathers += order->from.id != 0 && order->n > 0;
    self->read.recodes += order->keep;
    self->read.sources = (uint32_t)__builtin_popcount (order->shards);
}

/* --- other orders --- */

/* Answers a VerifyOrder or a DropOrder. */
static void verify_or_drop (site_t *self, const site_task_t *task)
{
    core_verified_t *rows = memory_zalloc (task->n * sizeof *rows);
    bool drop = task->action.type == ACTION_DROP_ORDER;

    for (size_t i = 0; i < task->n; i++) {
        uint32_t c = site_chunk_of (&task->rows[i].key);
        site_chunk_t *chunk = &self->chunks[c];
        int at = site_find (&chunk->disks, task->worker, task->rows[i].key.part);
        bool read = !chunk->read_part || chunk->read_part == task->rows[i].key.part;

        rows[i] = (core_verified_t){.key = task->rows[i].key,
                                    .code = at < 0 ? DFS_ENOENT : DFS_OK,
                                    .read_day = read ? chunk->read_day : 0,
                                    .read_days = read ? chunk->read_days : 0};
        if (task->worker == self->config.bucket && !drop &&
            !task->action.u.verify_order.peek)
            rows[i].code = site_read_object (self, c);
        if (at < 0 || !drop)
            continue;
        if (chunk->disks.of[at].birth >= task->rows[i].limit) {
            rows[i].code = DFS_ECONFLICT;
            continue;
        }
        site_report (self, CHANGE_GONE, c, &chunk->disks.of[at], 0);
        site_remove (&chunk->disks, task->worker, task->rows[i].key.part);
        site_check_restorable (self, c);
    }
    reply (self, task->worker, task->term,
           (event_order_t){.order = drop ? task->action.u.drop_order.order
                                         : task->action.u.verify_order.order,
                           .verified = rows,
                           .n = task->n});
    free (rows);
}

static void answer_probe (site_t *self, const site_task_t *task)
{
    const action_probe_t *probe = &task->action.u.probe;

    site_feed (self,
               (event_t){.type = EVENT_PROBE_RESULT,
                         .u.probe = {probe->worker, probe->probe,
                                     self->workers[probe->worker].up ? PROBE_OPEN
                                                                     : PROBE_REFUSED}});
}

static void accept_keys (site_task_t *task, const action_t *action)
{
    bool drop = action->type == ACTION_DROP_ORDER;

    task->worker = drop ? action->u.drop_order.worker : action->u.verify_order.worker;
    task->n = drop ? action->u.drop_order.n : action->u.verify_order.n;
    task->rows = memory_zalloc (task->n * sizeof *task->rows);
    for (size_t i = 0; i < task->n; i++)
        task->rows[i] = drop ? action->u.drop_order.items[i]
                             : (core_reclaim_t){.key = action->u.verify_order.keys[i]};
}

void site_worker_action (site_t *self, size_t at)
{
    const action_t *action = actions_at (self->actions, at);
    site_task_t task = {.term = self->term, .action = *action};

    switch (action->type) {
    case ACTION_WELCOME:
        task.worker = action->u.welcome.worker;
        self->workers[task.worker].welcomed = true;
        self->workers[task.worker].sent = action->u.welcome.marks[0].seq;
        task.fn = send_changes;
        break;
    case ACTION_PROBE:
        task.fn = answer_probe;
        break;
    case ACTION_REPLICATE:
        task.worker = action->u.replicate.worker;
        task.fn = replicate;
        break;
    case ACTION_STORE_ORDER:
        ++*(action->u.store.birth ? &self->stores : &self->lent);
        if (action->u.store.birth)
            site_transfer (
                self,
                &(grant_t){.key = action->u.store.key, .birth = action->u.store.birth},
                action->u.store.worker, (site_copy_t){0});
        return;
    case ACTION_RECODE:
        task.worker = action->u.recode.worker;
        task.fn = recode;
        accept_recode (self, at, &task);
        break;
    case ACTION_VERIFY_ORDER:
    case ACTION_DROP_ORDER:
        task.fn = verify_or_drop;
        accept_keys (&task, action);
        break;
    default:
        return;
    }
    site_later (self,
                task.fn == send_changes || task.fn == answer_probe ? LATENCY : WORK,
                &task);
}
