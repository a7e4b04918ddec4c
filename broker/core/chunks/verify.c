/* SPDX-License-Identifier: MPL-2.0 */
#include "broker/core/chunks/verify.h"

#include <stdlib.h>
#include <string.h>

#include "broker/core/chunks/chunks.h"

#define PEEK_WAIT   (5 * SEC)
#define CLIENT_WAIT (60 * SEC)
#define HASH_WAIT   (120 * SEC) /* for the next answer, where no client waits */
#define WAITING     1           /* no DFS_E code is positive */
#define LEAVING     2           /* the same of a copy that goes by an entry */
#define LEFT_OUT    3

/* One request, with a row for each copy. */
typedef struct verification {
    uint64_t id; /* of its timer, and of the order to each worker */
    uint64_t session;
    uint64_t seq;
    uint32_t chunks;
    bool peek;
    verify_done_f *ended; /* NULL: a client asked */
    uint64_t deadline;
    size_t waiting; /* results */
    core_verified_t *results;
    size_t n;
    size_t cap;
} verification_t;

static void free_whole (void *entry)
{
    verification_t *whole = entry;

    free (whole->results);
    free (whole);
}

const core_part_t verify_part = {.drop = free_whole};

static void reply (core_t *core, const verification_t *whole, int code)
{
    action_t *action = actions_add (core->out, ACTION_VERIFY_REPLY);
    action_verify_reply_t *out = &action->u.verify_reply;

    out->session = whole->session;
    out->seq = whole->seq;
    out->code = code;
    out->chunks = whole->chunks;
    out->n = whole->n;
    out->replicas =
        actions_dup (core->out, whole->results, whole->n * sizeof *whole->results);
}

/* --- copies that go --- */

void verify_dropped (core_t *core, const copykey_t *key, uint32_t worker)
{
    size_t cursor = 0;
    verification_t *whole;

    while ((whole = map_next (core->verify, &cursor)))
        for (size_t i = 0; i < whole->n; i++)
            if (whole->results[i].worker == worker &&
                whole->results[i].code == WAITING &&
                copykey_cmp (&whole->results[i].key, key) == 0)
                whole->results[i].code = LEAVING;
}

/* The code of a copy that its worker does not have. One that catches up may have lost
 * it by an entry that was confirmed under another leader. */
static int code_of_missing (const core_t *core, const core_verified_t *result)
{
    const worker_t *worker = members_find (core, result->worker);

    if (result->code == LEAVING)
        return LEFT_OUT;
    return worker && worker->synced ? DFS_ENOENT : DFS_EAGAIN;
}

/* Takes out the rows that are LEFT_OUT; false when too few stay of a chunk: others were
 * made since. */
static bool leave_out (verification_t *whole)
{
    size_t kept = 0;

    for (size_t i = 0; i < whole->n; i++) {
        uint32_t others = 0;

        for (size_t k = 0; whole->results[i].code == LEFT_OUT && k < whole->n; k++)
            others += whole->results[k].code != LEFT_OUT &&
                      copykey_cmp (&whole->results[k].key, &whole->results[i].key) == 0;
        if (whole->results[i].code == LEFT_OUT && others < whole->results[i].wanted)
            return false;
    }
    for (size_t i = 0; i < whole->n; i++)
        if (whole->results[i].code != LEFT_OUT)
            whole->results[kept++] = whole->results[i];
    whole->n = kept;
    return true;
}

/* What a worker has that was heard a moment ago is not out of reach yet: it is asked
 * for again when it has come back, or is dead. */
static bool is_unsure (const core_t *core, const verification_t *whole)
{
    for (size_t i = 0; i < whole->n && !whole->peek; i++) {
        const worker_t *worker = members_find (core, whole->results[i].worker);

        if (whole->results[i].code == DFS_EUNAVAIL && worker &&
            worker_uncertain (worker) && core->now < worker->since + CLIENT_WAIT)
            return true;
    }
    return false;
}

static void finish (core_t *core, verification_t *whole)
{
    map_remove (core->verify, whole->id);
    if (whole->ended) {
        whole->ended (core, whole->results);
    } else {
        int code = leave_out (whole) && !is_unsure (core, whole) ? DFS_OK : DFS_EAGAIN;

        if (code != DFS_OK)
            whole->n = 0;
        reply (core, whole, code);
    }
    free_whole (whole);
}

static bool is_waiting (const core_verified_t *result)
{
    return result->code == WAITING || result->code == LEAVING;
}

/* Every result of WORKER (0: of all) that is still missing becomes CODE. */
static void settle (verification_t *whole, uint32_t worker, int code)
{
    for (size_t i = 0; i < whole->n; i++)
        if (is_waiting (&whole->results[i]) &&
            (worker == 0 || whole->results[i].worker == worker)) {
            whole->results[i].code = code;
            whole->waiting--;
        }
}

static void add_result (verification_t *whole, const core_chunk_t *chunk,
                        uint32_t worker, int code)
{
    ARRAY_ROOM (whole->results, whole->cap, whole->n);
    whole->results[whole->n++] =
        (core_verified_t){.key = chunk->key,
                          .worker = worker,
                          .code = code,
                          .wanted = chunk->replicas > 0 ? chunk->replicas : 1};
    whole->waiting += code == WAITING;
}

static void send_order (core_t *core, verification_t *whole, uint32_t worker)
{
    action_t *action = actions_add (core->out, ACTION_VERIFY_ORDER);
    copykey_t *keys = actions_alloc (core->out, whole->n * sizeof *keys);
    size_t n = 0;

    for (size_t i = 0; i < whole->n; i++)
        if (whole->results[i].worker == worker && whole->results[i].code == WAITING)
            keys[n++] = whole->results[i].key;
    action->u.verify_order.order = whole->id;
    action->u.verify_order.worker = worker;
    action->u.verify_order.keys = keys;
    action->u.verify_order.n = n;
    action->u.verify_order.peek = whole->peek;
}

/* One for each worker that can answer, within WAIT. */
static void send_orders (core_t *core, verification_t *whole, uint64_t wait)
{
    whole->id = core_id (core);
    whole->deadline = core->now + wait;
    map_put (core->verify, whole->id, whole);
    for (size_t i = 0; i < whole->n; i++) {
        size_t before = 0;

        if (whole->results[i].code != WAITING)
            continue;
        while (before < i &&
               (whole->results[before].worker != whole->results[i].worker ||
                whole->results[before].code != WAITING))
            before++;
        if (before == i)
            send_order (core, whole, whole->results[i].worker);
    }
    if (whole->waiting == 0)
        finish (core, whole);
    else
        core_timer (core, whole->deadline, TIMER_VERIFY, whole->id);
}

static void add_copies (core_t *core, verification_t *whole, const core_chunk_t *chunk)
{
    /* The copies that it shall have are on live workers: what is known to be bad, or is
     * on a dead worker, has been made good. */
    uint32_t good = health_replicas (core, chunk, FOR_READ, NULL);
    bool enough = good > 0 && good >= chunk->replicas;
    size_t rows = 0;

    for (uint32_t i = 0; i < chunk->n_copies && i < CORE_REPLICAS; i++) {
        uint32_t id = chunk->copies[i].worker;
        const worker_t *worker = members_find (core, id);

        if (!worker ||
            (enough && (worker->state == WORKER_DEAD || chunk->copies[i].damaged)))
            continue;
        rows++;
        add_result (whole, chunk, id, worker_live (worker) ? WAITING : DFS_EUNAVAIL);
    }
    if (rows == 0)
        add_result (whole, chunk, 0, DFS_ELOST);
}

/* A row of results for each copy; one order per worker that can answer. */
void verify_event (core_t *core, const event_t *event)
{
    const event_verify_t *ask = &event->u.verify;
    verification_t *whole = memory_zalloc (sizeof *whole);

    whole->session = ask->session;
    whole->seq = ask->seq;
    whole->chunks = (uint32_t)ask->n;
    whole->peek = ask->peek;
    if (ask->n > CORE_VERIFY_KEYS || map_count (core->verify) >= CORE_REQUESTS) {
        reply (core, whole, ask->n > CORE_VERIFY_KEYS ? DFS_ETOOBIG : DFS_EAGAIN);
        free_whole (whole);
        return;
    }
    for (size_t i = 0; i < ask->n; i++) {
        core_chunk_t found;
        int code = chunks_lookup (core, &ask->keys[i], &found);

        if (code == DFS_OK)
            add_copies (core, whole, &found);
        else
            add_result (whole, &found, 0, code);
    }
    if (is_unsure (core, whole)) {
        reply (core, whole, DFS_EAGAIN);
        free_whole (whole);
        return;
    }
    send_orders (core, whole, whole->peek ? PEEK_WAIT : CLIENT_WAIT);
}

void verify_replicas (core_t *core, const core_verified_t *rows, size_t n,
                    verify_done_f *ended)
{
    verification_t *whole = memory_zalloc (sizeof *whole);

    whole->ended = ended;
    whole->results = memory_zalloc (n * sizeof *rows);
    memcpy (whole->results, rows, n * sizeof *rows);
    whole->n = whole->waiting = n;
    for (size_t i = 0; i < n; i++)
        whole->results[i].code = WAITING;
    send_orders (core, whole, HASH_WAIT);
}

bool verify_result (core_t *core, const event_order_t *event)
{
    verification_t *whole = map_get (core->verify, event->order);

    if (!whole)
        return false;
    if (whole->ended && event->n > 0)
        whole->deadline = core->now + HASH_WAIT;
    for (size_t i = 0; i < event->n; i++)
        for (size_t k = 0; k < whole->n; k++) {
            core_verified_t *result = &whole->results[k];

            if (!is_waiting (result) || result->worker != event->worker ||
                copykey_cmp (&result->key, &event->verified[i].key) != 0)
                continue;
            if (event->verified[i].code == DFS_ENOENT)
                result->code = code_of_missing (core, result);
            else
                result->code =
                    event->verified[i].code <= 0 ? event->verified[i].code : DFS_EPROTO;
            result->bytes = event->verified[i].bytes;
            result->verified_at = event->verified[i].verified_at;
            whole->waiting--;
        }
    if (event->code != DFS_OK)
        settle (whole, event->worker, event->code < 0 ? event->code : DFS_EPROTO);
    if (whole->waiting == 0)
        finish (core, whole);
    return true;
}

void verify_timer (core_t *core, uint64_t id)
{
    verification_t *whole = map_get (core->verify, id);

    if (!whole)
        return;
    if (core->now < whole->deadline) {
        core_timer (core, whole->deadline, TIMER_VERIFY, id);
        return;
    }
    settle (whole, 0, DFS_ETIMEOUT);
    finish (core, whole);
}

void verify_worker_down (core_t *core, const worker_t *worker)
{
    size_t cursor = 0;
    verification_t *whole;

    while ((whole = map_next (core->verify, &cursor))) {
        settle (whole, worker->member.id, DFS_EUNAVAIL);
        if (whole->waiting > 0)
            continue;
        finish (core, whole);
        cursor = 0;
    }
}
