/* SPDX-License-Identifier: MPL-2.0 */
/* Keeps a result row for each replica of a request, and sends one order to each worker.
 * Positive codes mark the rows that have no result. */
#include "broker/core/chunks/verify.h"

#include <stdlib.h>
#include <string.h>

#include "broker/core/chunks/chunks.h"

#define PEEK_WAIT   (5 * SEC)
#define CLIENT_WAIT (60 * SEC)
#define HASH_WAIT   (120 * SEC) /* between replies, if no client waits */
#define WAITING     1           /* no result yet; no DFS_E code is positive */
#define DROPPING    2           /* likewise, and a log entry has dropped the replica */
#define OMITTED     3

#define DOUBT_DELAY (2 * SEC) /* a change that explains a missing copy arrives sooner  \
                               */
#define REFUTE_PAUSE (600 * SEC) /* between two inventories for missing copies */

/* One request, with a row for each replica. */
typedef struct verification {
    uint64_t id; /* also identifies its timer and the order to each worker */
    uint64_t session;
    uint64_t seq;
    uint32_t chunks;
    bool peek;
    verify_done_f *done; /* NULL: a client made the request */
    uint64_t deadline;
    size_t waiting; /* rows that have no result yet */
    core_verified_t *results;
    size_t n;
    size_t cap;
} verification_t;

static void free_verification (void *entry)
{
    verification_t *verification = entry;

    free (verification->results);
    free (verification);
}

const core_part_t verify_part = {.drop = free_verification};

static void reply (core_t *core, const verification_t *verification, int code)
{
    action_t *action = actions_add (core->out, ACTION_VERIFY_REPLY);
    action_verify_reply_t *out = &action->u.verify_reply;

    out->session = verification->session;
    out->seq = verification->seq;
    out->code = code;
    out->chunks = verification->chunks;
    out->n = verification->n;
    out->replicas = actions_dup (core->out, verification->results,
                                 verification->n * sizeof *verification->results);
}

/* --- replicas that are dropped during a verification --- */

void verify_dropped (core_t *core, const copykey_t *key, uint32_t worker)
{
    size_t cursor = 0;
    verification_t *verification;

    while ((verification = map_next (core->verify, &cursor)))
        for (size_t i = 0; i < verification->n; i++)
            if (verification->results[i].worker == worker &&
                verification->results[i].code == WAITING &&
                copykey_cmp (&verification->results[i].key, key) == 0)
                verification->results[i].code = DROPPING;
}

/* Returns the code for a replica that its worker does not have. A worker that is not
 * synced may have dropped the replica legitimately, under another leader. */
static int code_of_missing (const core_t *core, const core_verified_t *result)
{
    const worker_t *worker = members_find (core, result->worker);

    if (result->code == DROPPING)
        return OMITTED;
    return worker && worker->synced ? DFS_ENOENT : DFS_EAGAIN;
}

/* Removes the OMITTED rows. Returns false if too few rows of a chunk would remain,
 * which means that other replicas were created after the request began. */
static bool remove_omitted (verification_t *verification)
{
    size_t kept = 0;

    for (size_t i = 0; i < verification->n; i++) {
        uint32_t others = 0;

        for (size_t k = 0;
             verification->results[i].code == OMITTED && k < verification->n; k++)
            others += verification->results[k].code != OMITTED &&
                      copykey_cmp (&verification->results[k].key,
                                   &verification->results[i].key) == 0;
        if (verification->results[i].code == OMITTED &&
            others < verification->results[i].wanted)
            return false;
    }
    for (size_t i = 0; i < verification->n; i++)
        if (verification->results[i].code != OMITTED)
            verification->results[kept++] = verification->results[i];
    verification->n = kept;
    return true;
}

/* Returns whether the worker ID has only recently become unreachable. ID 0 means any
 * worker, and also one that is still reporting its replicas. */
static bool is_expected (const core_t *core, uint32_t id)
{
    size_t n;
    worker_t *const *all = members_all (core, &n);

    for (size_t i = 0; i < n; i++)
        if ((id == 0 || all[i]->member.id == id) && worker_uncertain (all[i]) &&
            core->now < all[i]->since + CLIENT_WAIT)
            return true;
    return id == 0 && n > 0 && members_uncertain (core) == 0 &&
           !members_caught_up (core);
}

/* Returns whether an unreachable replica may be on an expected worker. The client then
 * repeats the request until the worker is back or dead. */
static bool is_uncertain (const core_t *core, const verification_t *verification)
{
    for (size_t i = 0; i < verification->n && !verification->peek; i++)
        if (verification->results[i].code == DFS_EUNAVAIL &&
            is_expected (core, verification->results[i].worker))
            return true;
    return false;
}

static void finish (core_t *core, verification_t *verification)
{
    map_remove (core->verify, verification->id);
    if (verification->done) {
        verification->done (core, verification->results);
    } else {
        int code = remove_omitted (verification) && !is_uncertain (core, verification)
                       ? DFS_OK
                       : DFS_EAGAIN;

        if (code != DFS_OK)
            verification->n = 0;
        reply (core, verification, code);
    }
    free_verification (verification);
}

static bool is_waiting (const core_verified_t *result)
{
    return result->code == WAITING || result->code == DROPPING;
}

/* Sets each missing result of WORKER to CODE. WORKER 0 means all workers. */
static void settle (verification_t *verification, uint32_t worker, int code)
{
    for (size_t i = 0; i < verification->n; i++)
        if (is_waiting (&verification->results[i]) &&
            (worker == 0 || verification->results[i].worker == worker)) {
            verification->results[i].code = code;
            verification->waiting--;
        }
}

static void add_result (verification_t *verification, const core_chunk_t *chunk,
                        uint32_t worker, int code)
{
    ARRAY_GROW (verification->results, verification->cap, verification->n);
    verification->results[verification->n++] =
        (core_verified_t){.key = chunk->key,
                          .worker = worker,
                          .code = code,
                          .wanted = chunk->replicas > 0 ? chunk->replicas : 1};
    verification->waiting += code == WAITING;
}

static void send_order (core_t *core, verification_t *verification, uint32_t worker)
{
    action_t *action = actions_add (core->out, ACTION_VERIFY_ORDER);
    copykey_t *keys = actions_alloc (core->out, verification->n * sizeof *keys);
    size_t n = 0;

    for (size_t i = 0; i < verification->n; i++)
        if (verification->results[i].worker == worker &&
            verification->results[i].code == WAITING)
            keys[n++] = verification->results[i].key;
    action->u.verify_order.order = verification->id;
    action->u.verify_order.worker = worker;
    action->u.verify_order.keys = keys;
    action->u.verify_order.n = n;
    action->u.verify_order.peek = verification->peek;
}

/* Sends one order to each worker that has a WAITING row. WAIT is the timeout. */
static void send_orders (core_t *core, verification_t *verification, uint64_t wait)
{
    verification->id = core_id (core);
    verification->deadline = core->now + wait;
    map_put (core->verify, verification->id, verification);
    for (size_t i = 0; i < verification->n; i++) {
        size_t before = 0;

        if (verification->results[i].code != WAITING)
            continue;
        while (before < i && (verification->results[before].worker !=
                                  verification->results[i].worker ||
                              verification->results[before].code != WAITING))
            before++;
        if (before == i)
            send_order (core, verification, verification->results[i].worker);
    }
    if (verification->waiting == 0)
        finish (core, verification);
    else
        core_timer (core, verification->deadline, TIMER_VERIFY, verification->id);
}

/* Adds a row for each shard of VIEW. Shards that repair has replaced are left out. */
static void add_shards (core_t *core, verification_t *verification,
                        const core_chunk_t *chunk, const stripe_view_t *view)
{
    uint32_t live = 0;

    for (uint32_t i = 0; i < chunk->n_shards; i++)
        if (health_in_stripe (view, &chunk->shards[i]) &&
            health_shard (core, chunk, &chunk->shards[i], FOR_READ))
            live |= 1U << shard_index (&chunk->shards[i]);
    for (uint32_t i = 0; i < chunk->n_shards; i++) {
        const core_shard_t *shard = &chunk->shards[i];
        const worker_t *worker = members_find (core, shard->worker);

        if (!worker || !health_in_stripe (view, shard) ||
            shard_index (shard) >= STRIPE_SHARDS_MAX ||
            (live >> shard_index (shard) & 1 &&
             (worker->state == WORKER_DEAD || shard->damaged)))
            continue;
        add_result (verification, chunk, shard->worker,
                    worker_live (worker) ? WAITING : DFS_EUNAVAIL);
        verification->results[verification->n - 1].key.part = shard->part;
        verification->results[verification->n - 1].wanted = 1;
    }
}

static void add_replicas (core_t *core, verification_t *verification,
                          const core_chunk_t *chunk)
{
    /* If live workers have enough replicas, repair has already replaced the damaged
     * replicas and those on dead workers, so they are not reported. */
    uint32_t good = health_replicas (core, chunk, FOR_READ, NULL) +
                    (health_buckets (core, chunk, FOR_READ, NULL) ? BUCKET_WORTH : 0);
    bool replicated = good > 0 && good >= chunk->replicas;
    stripe_view_t view = health_stripe (core, chunk, FOR_READ);
    bool enough = replicated || (view.k > 0 && view.k == chunk->code.k &&
                                 view.n >= view.k + chunk->code.m);
    size_t rows = 0;

    for (uint32_t i = 0; i < chunk->n_copies && i < CORE_REPLICAS; i++) {
        uint32_t id = chunk->copies[i].worker;
        const worker_t *worker = members_find (core, id);

        if (!worker ||
            (enough && (worker->state == WORKER_DEAD || chunk->copies[i].damaged)))
            continue;
        rows++;
        add_result (verification, chunk, id,
                    worker_live (worker) ? WAITING : DFS_EUNAVAIL);
    }
    if (view.worth == 0)
        view = health_stripe (core, chunk, FOR_ANY);
    if (!replicated)
        add_shards (core, verification, chunk, &view);
    if (rows == 0 && view.worth == 0)
        add_result (verification, chunk, 0,
                    members_unreported (core) ? DFS_EUNAVAIL : DFS_ELOST);
}

static bool is_unknown (const core_t *core, const core_chunk_t *chunk)
{
    return health_redundancy (core, chunk, FOR_ANY) < chunk->replicas &&
           members_unlisted (core);
}

/* Handles a client's Verify request. */
void verify_event (core_t *core, const event_t *event)
{
    const event_verify_t *request = &event->u.verify;
    verification_t *verification = memory_zalloc (sizeof *verification);
    bool unknown = false;

    verification->session = request->session;
    verification->seq = request->seq;
    verification->chunks = (uint32_t)request->n;
    verification->peek = request->peek;
    if (request->n > CORE_VERIFY_KEYS || map_count (core->verify) >= CORE_REQUESTS) {
        reply (core, verification,
               request->n > CORE_VERIFY_KEYS ? DFS_ETOOBIG : DFS_EAGAIN);
        free_verification (verification);
        return;
    }
    for (size_t i = 0; i < request->n; i++) {
        core_chunk_t found;
        int code = chunks_lookup (core, &request->keys[i], &found);

        /* A carried chunk needs no replica. However, the client may have located it
         * before it was carried, and would take silence for a loss. */
        if (code == DFS_OK && found.carried &&
            health_replicas (core, &found, FOR_READ, NULL) == 0)
            continue;
        unknown |= code == DFS_EAGAIN || (code == DFS_OK && is_unknown (core, &found));
        if (code == DFS_OK)
            add_replicas (core, verification, &found);
        else
            add_result (verification, &found, 0, code);
    }
    if (unknown || is_uncertain (core, verification)) {
        reply (core, verification, DFS_EAGAIN);
        free_verification (verification);
        return;
    }
    send_orders (core, verification, verification->peek ? PEEK_WAIT : CLIENT_WAIT);
}

static void verify_rows (core_t *core, const core_verified_t *rows, size_t n, bool peek,
                         verify_done_f *done)
{
    verification_t *verification = memory_zalloc (sizeof *verification);

    verification->done = done;
    verification->peek = peek;
    verification->results = memory_zalloc (n * sizeof *rows);
    memcpy (verification->results, rows, n * sizeof *rows);
    verification->n = verification->waiting = n;
    for (size_t i = 0; i < n; i++)
        verification->results[i].code = WAITING;
    send_orders (core, verification, peek ? PEEK_WAIT : HASH_WAIT);
}

void verify_replicas (core_t *core, const core_verified_t *rows, size_t n,
                      verify_done_f *done)
{
    verify_rows (core, rows, n, false, done);
}

void verify_peek (core_t *core, const core_verified_t *rows, size_t n,
                  verify_done_f *done)
{
    verify_rows (core, rows, n, true, done);
}

/* --- copies that are listed, but missing --- */

void verify_doubt (core_t *core, uint32_t id, const copykey_t *key)
{
    worker_t *worker = members_find (core, id);

    if (!worker || worker->doubted_at != 0 ||
        (worker->refuted_at != 0 && core->now < worker->refuted_at + REFUTE_PAUSE))
        return;
    worker->doubted = *key;
    worker->doubted_at = core->now;
}

/* Returns whether the table relies on the copy KEY on WORKER. */
static bool is_listed (core_t *core, const worker_t *worker, const copykey_t *key)
{
    core_chunk_t found;

    return worker->synced && facts_chunk (core, key, &found) == DFS_OK &&
           (key->part ? health_has_shard (core, &found, worker->member.id, key->part)
                      : health_has_replica (core, &found, FOR_READ, worker->member.id));
}

/* The same cause has probably taken other copies, so all are listed again. */
static void on_doubt_peeked (core_t *core, const core_verified_t *row)
{
    worker_t *worker = members_find (core, row->worker);
    char name[COPYKEY_TEXT];

    if (row->code != DFS_ENOENT || !worker || !is_listed (core, worker, &row->key))
        return;
    core_log (core, LOG_WARN, "replica_missing", "worker=%s chunk=%s",
              worker->member.name, copykey_text (&row->key, name));
    worker->refuted_at = core->now;
    worker->doubted_at = 0;
    for (size_t i = 0; i < worker->n_stores; i++)
        worker->stores[i].refuted = true;
    members_recall (core, worker);
}

void verify_heartbeat (core_t *core, const event_t *event)
{
    worker_t *worker = members_find (core, event->u.heartbeat.worker);

    if (!worker || !worker->doubted_at || core->now < worker->doubted_at + DOUBT_DELAY)
        return;
    const core_verified_t row = {.key = worker->doubted, .worker = worker->member.id};

    worker->doubted_at = 0;
    if (core->leader && is_listed (core, worker, &row.key))
        verify_peek (core, &row, 1, on_doubt_peeked);
}

/* --- results --- */

bool verify_result (core_t *core, const event_order_t *event)
{
    verification_t *verification = map_get (core->verify, event->order);

    if (!verification)
        return false;
    if (verification->done && !verification->peek && event->n > 0)
        verification->deadline = core->now + HASH_WAIT;
    for (size_t i = 0; i < event->n; i++)
        for (size_t k = 0; k < verification->n; k++) {
            core_verified_t *result = &verification->results[k];

            if (!is_waiting (result) || result->worker != event->worker ||
                copykey_cmp (&result->key, &event->verified[i].key) != 0)
                continue;
            if (event->verified[i].code == DFS_ENOENT)
                result->code = code_of_missing (core, result);
            else
                result->code =
                    event->verified[i].code <= 0 ? event->verified[i].code : DFS_EPROTO;
            if (result->code == DFS_ENOENT)
                verify_doubt (core, result->worker, &result->key);
            result->bytes = event->verified[i].bytes;
            result->verified_at = event->verified[i].verified_at;
            result->read_day = event->verified[i].read_day;
            result->read_days = event->verified[i].read_days;
            verification->waiting--;
        }
    if (event->code != DFS_OK)
        settle (verification, event->worker,
                event->code < 0 ? event->code : DFS_EPROTO);
    if (verification->waiting == 0)
        finish (core, verification);
    return true;
}

void verify_timer (core_t *core, uint64_t id)
{
    verification_t *verification = map_get (core->verify, id);

    if (!verification)
        return;
    if (core->now < verification->deadline) {
        core_timer (core, verification->deadline, TIMER_VERIFY, id);
        return;
    }
    settle (verification, 0, DFS_ETIMEOUT);
    finish (core, verification);
}

void verify_worker_down (core_t *core, const worker_t *worker)
{
    size_t cursor = 0;
    verification_t *verification;

    while ((verification = map_next (core->verify, &cursor))) {
        settle (verification, worker->member.id, DFS_EUNAVAIL);
        if (verification->waiting > 0)
            continue;
        finish (core, verification);
        cursor = 0;
    }
}
