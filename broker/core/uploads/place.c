/* SPDX-License-Identifier: MPL-2.0 */
/* Handles Place requests. Each chunk gets exactly one reply: the cluster has it, a
 * grant, or an error. Chunks that must wait are answered in later parts of the reply.
 * This file runs on the storage thread. */
#include "broker/core/uploads/uploads.h"

#include <stdlib.h>
#include <string.h>

#include "broker/core/chunks/convert.h"

#define CHUNK_MAX       (64 * MIB)
#define CONGESTED_DELAY (50 * MS)
#define NOTICE_INTERVAL (500 * MS)

/* A Place request that is not yet completely answered. */
typedef struct place_request {
    uint64_t session;
    uint64_t seq;
    uint64_t upload;
    size_t waiting;       /* pins that have no reply yet */
    core_placed_t *ready; /* replies to send in this step */
    size_t n_ready;
    size_t cap_ready;
    bool notice; /* send a reply in this step even if it is empty */
    list_t in_session;
    list_t dirty; /* linked while the request has something to send */
} place_request_t;

static void free_request (core_t *core, place_request_t *request)
{
    core->place->requests--;
    list_remove (&request->in_session);
    list_remove (&request->dirty);
    free (request->ready);
    free (request);
}

static void free_requests (core_t *core, core_session_t *session)
{
    LIST_EACH (place_request_t, request, &session->requests, in_session)
        free_request (core, request);
}

static void end_place (core_t *core)
{
    core_session_t *session;
    size_t cursor = 0;

    while ((session = map_next (core->sessions, &cursor)))
        free_requests (core, session);
    map_destroy (&core->place->uploaders, free);
}

static void begin_place (core_t *core)
{
    core->place->uploaders = map_new (0);
}

const core_part_t place_part = {
    .size = sizeof (core_place_t), .begin = begin_place, .end = end_place};

/* --- replies --- */

static void make_dirty (core_t *core, place_request_t *request)
{
    if (list_empty (&request->dirty))
        list_push (&core->place->dirty, &request->dirty);
}

static core_placed_t *add_reply (core_t *core, place_request_t *request,
                                 const copykey_t *key, uint64_t length)
{
    core_placed_t *placed;

    ARRAY_GROW (request->ready, request->cap_ready, request->n_ready);
    placed = &request->ready[request->n_ready++];
    memset (placed, 0, sizeof *placed);
    placed->key = *key;
    placed->length = length;
    placed->index = core->log_index;
    make_dirty (core, request);
    return placed;
}

/* Takes PIN out of the wait queue, and returns its reply for the caller to fill in. */
static core_placed_t *reply (core_t *core, pin_t *pin)
{
    place_request_t *request = pin->request;

    wait_queue_remove (core, pin);
    pin->request = NULL;
    request->waiting--;
    return add_reply (core, request, &pin->chunk->key, pin->length);
}

void place_forget (core_t *core, pin_t *pin)
{
    wait_queue_remove (core, pin);
    if (pin->request) {
        pin->request->waiting--;
        make_dirty (core, pin->request);
        pin->request = NULL;
    }
}

/* TEMPORARY says that the return of absent workers can remove the cause. */
static void refuse (core_t *core, pin_t *pin, int code, bool temporary)
{
    core_placed_t *placed = reply (core, pin);

    placed->code = code;
    placed->copies = temporary;
    uploads_unpin (core, pin);
}

static void flush_request (core_t *core, place_request_t *request)
{
    action_t *action = actions_add (core->out, ACTION_PLACED);
    action_placed_t *placed = &action->u.placed;
    core_address_t *workers;
    uint64_t reply_id = core_id (core);
    size_t n = 0, cap = 0;

    for (size_t i = 0; i < request->n_ready; i++)
        cap += request->ready[i].grant.n_targets;
    workers = actions_alloc (core->out, cap * sizeof *workers);
    for (size_t i = 0; i < request->n_ready; i++) {
        const grant_t *grant = &request->ready[i].grant;

        for (uint32_t k = 0; k < grant->n_targets; k++) {
            worker_t *worker = members_find (core, grant->targets[k]);

            if (!worker || worker->last_reply == reply_id)
                continue;
            worker->last_reply = reply_id;
            workers[n++] = (core_address_t){worker->member, worker->state};
        }
    }
    placed->session = request->session;
    placed->seq = request->seq;
    placed->upload = request->upload;
    placed->items = actions_dup (core->out, request->ready,
                                 request->n_ready * sizeof *request->ready);
    placed->n = request->n_ready;
    placed->workers = workers;
    placed->n_workers = n;
    placed->last = request->waiting == 0;
    request->n_ready = 0;
}

void place_flush (core_t *core)
{
    LIST_EACH (place_request_t, request, &core->place->dirty, dirty) {
        list_remove (&request->dirty);
        if (request->n_ready > 0 || request->waiting == 0 || request->notice)
            flush_request (core, request);
        request->notice = false;
        if (request->waiting == 0)
            free_request (core, request);
    }
}

/* --- deciding --- */

/* Returns how long a pin waits for workers before it fails because there are too
 * few. */
static uint64_t workers_wait (const core_t *core)
{
    return 2 * core->config.heartbeat_timeout_ns + core->config.heartbeat_ns;
}

/* Reports COPIES replicas to the client. Until the commit, the chunk is repaired
 * urgently if it is worth fewer than PROMISE replicas. */
static void have (core_t *core, pin_t *pin, uint32_t copies, uint32_t promise)
{
    core_placed_t *placed = reply (core, pin);

    placed->have = true;
    placed->copies = copies;
    pin->promise = promise;
    uploads_pin_durable (core, pin);
}

/* Makes the existing holders targets of a client that must prove possession. Holders
 * hash the incoming data like any other target, and the grant has the usual number of
 * targets. */
static void add_holders (core_t *core, const core_chunk_t *found,
                         placement_t *placement, uint32_t replicas, uint32_t *live)
{
    worker_t *holders[CORE_REPLICAS], *chosen[GRANT_TARGETS];
    uint32_t n_holders = health_replicas (core, found, FOR_HAVE, holders);
    size_t n = 0;

    for (uint32_t i = 0; i < n_holders && n < replicas && n < GRANT_TARGETS; i++)
        chosen[n++] = holders[i];
    for (size_t i = 0; i < placement->n_chosen && n < replicas && n < GRANT_TARGETS;
         i++)
        chosen[n++] = placement->chosen[i];
    memcpy (placement->chosen, chosen, n * sizeof *chosen);
    placement->n_chosen = n;
    *live = 0;
}

/* Looks up PIN's chunk. The lookup is skipped while the chunk is known to be absent,
 * because any change of its replicas clears that flag. */
static int lookup_replicas (core_t *core, pin_t *pin, core_chunk_t *found)
{
    int code = DFS_OK;

    if (pin->nowhere)
        *found = (core_chunk_t){.key = pin->chunk->key};
    else
        code = chunks_lookup (core, &pin->chunk->key, found);
    pin->nowhere =
        code == DFS_OK && !found->recorded && found->n_copies + found->n_shards == 0;
    return code;
}

/* Queues PIN to wait for workers (WORKERS) or for credit, and returns false. */
static bool wait (core_t *core, pin_t *pin, core_session_t *session, bool workers)
{
    if (workers)
        core_alarm (core, TIMER_PLACE, pin->since + workers_wait (core));
    wait_queue_add (core, pin, session);
    return false;
}

/* Queues PIN because its user has its share of the credit. With a low priority that can
 * take long, so the session gets empty replies, which it counts as progress. */
static bool wait_for_turn (core_t *core, pin_t *pin, core_session_t *session)
{
    if (core->now >= pin->since + NOTICE_INTERVAL && core->now >= session->notice_at) {
        session->notice_at = core->now + NOTICE_INTERVAL;
        LIST_EACH (place_request_t, request, &session->requests, in_session) {
            request->notice = true;
            make_dirty (core, request);
        }
    }
    core_alarm (core, TIMER_PLACE, core->now + NOTICE_INTERVAL);
    return wait (core, pin, session, false);
}

/* A test chunk goes to the worker that the client has named, regardless of policies. */
static bool place_test_chunk (core_t *core, pin_t *pin, core_session_t *session,
                              placement_t *placement)
{
    worker_t *worker = members_find (core, pin->test_worker);

    if (!worker || !worker_live (worker) || worker->member.bucket)
        refuse (core, pin, DFS_EUNAVAIL, false);
    else if (worker->condition == CONDITION_FULL ||
             worker_free_space (worker) < pin->length)
        refuse (core, pin, DFS_ENOSPC, false);
    else if (worker->condition != CONDITION_OK)
        refuse (core, pin, DFS_EIO, false);
    else if (!credit_fits (core, worker, placement->class, placement->credit))
        return wait (core, pin, session, false);
    else {
        placement->chosen[placement->n_chosen++] = worker;
        pin->promise = 1;
        grants_issue (core, pin, session, placement, reply (core, pin));
    }
    return true;
}

bool place_try (core_t *core, pin_t *pin, core_session_t *session)
{
    const core_policy_t *policy = uploads_policy (core, pin);
    bool may_wait = core->now < pin->since + workers_wait (core);
    size_t active = wait_queue_divisor (core, session);
    worker_t *holders[CORE_REPLICAS];
    uint32_t taken[CORE_REPLICAS];
    core_chunk_t found;
    uint32_t live, total;
    placement_t placement = {
        .length = pin->length,
        .credit = credit_share (core, pin->length, active),
        .class = credit_class_of (pin->length),
        .client = session->host,
        .taken = taken,
        .avoid = pin->avoid,
        .n_avoid = pin->n_avoid,
    };
    int code = lookup_replicas (core, pin, &found);

    if (pin->unsendable && proofs_contain (core, pin->upload->id, &pin->chunk->key)) {
        pin->prove = false;
        pin->proved = true;
    }
    if (code == DFS_OK && !pin->prove && health_length_differs (&found, pin->length))
        code = DFS_EINVAL;
    if (code == DFS_EAGAIN) /* the new location table triggers a retry */
        return wait (core, pin, session, false);
    if (code != DFS_OK) {
        refuse (core, pin, code == DFS_EINVAL ? code : DFS_EUNAVAIL, false);
        return true;
    }
    live = health_replicas (core, &found, FOR_HAVE, NULL);
    if (live >= policy->replicas && !pin->prove) {
        have (core, pin, live, live);
        return true;
    }
    /* The promise is at most the policy's, so that the loss of a spare shard does not
     * break it. A policy without a bucket must not depend on an object. */
    const uint32_t worth = policy->code.bucket || pin->unsendable
                               ? health_redundancy (core, &found, FOR_HAVE)
                               : health_stripe (core, &found, FOR_HAVE).worth;
    if (!pin->prove && (worth >= policy->replicas ||
                        health_meets_code (core, &found, &policy->code, FOR_HAVE))) {
        have (core, pin, policy->replicas,
              worth < policy->replicas ? worth : policy->replicas);
        return true;
    }
    /* A holder that has just returned is not synced yet, but soon will be. */
    if (may_wait && !pin->prove &&
        health_replicas (core, &found, FOR_READ, NULL) > live)
        return wait (core, pin, session, true);
    if ((pin->query_only || pin->unsendable) && (live == 0 || pin->prove)) {
        if (pin->unsendable && may_wait) /* A worker may still report the chunk. */
            return wait (core, pin, session, true);
        refuse (core, pin, DFS_ENOENT, !pin->prove && health_may_exist (core, &found));
        return true;
    }
    if (convert_congested (core, policy)) {
        core_alarm (core, TIMER_PLACE, core->now + CONGESTED_DELAY);
        return wait (core, pin, session, false);
    }
    if (!wait_queue_user_fits (core, session,
                               credit_load (pin->length, policy->replicas)))
        return wait_for_turn (core, pin, session);
    if (!sessions_window_is_open (core, session, pin->length) ||
        (session->n_grants > 0 &&
         session->outstanding + placement.credit > credit_session_cap (core, active)))
        return wait (core, pin, session, false);
    if (pin->test_worker)
        return place_test_chunk (core, pin, session, &placement);
    placement.n_taken = health_replicas (core, &found, FOR_ANY, holders);
    for (size_t i = 0; i < placement.n_taken; i++)
        taken[i] = holders[i]->member.id;
    placement.n = live < policy->replicas ? policy->replicas - live : 0;
    placement_choose (core, &placement);
    if (pin->prove && !placement.starved)
        add_holders (core, &found, &placement, policy->replicas, &live);
    if (placement.starved)
        return wait (core, pin, session, false);
    total = live + (uint32_t)placement.n_chosen;
    if (total < policy->replicas) {
        /* A replica on a flapping worker is better than none. */
        if (members_end_damping (core))
            return place_try (core, pin, session);
        if (may_wait && members_uncertain (core) > 0)
            return wait (core, pin, session, true);
        if (!policy_enough (core, policy, total)) {
            uint64_t slow_until = members_slow_disk_deadline (core);

            if (may_wait && members_dead_but_connected (core))
                return wait (core, pin, session, true);
            if (slow_until > 0) {
                core_alarm (core, TIMER_PLACE, slow_until);
                return wait (core, pin, session, false);
            }
            if (members_unlisted (core) ||
                policy_enough (core, policy,
                               total + members_freeing (core, pin->length))) {
                core_alarm (core, TIMER_PLACE, core->now + CONGESTED_DELAY);
                return wait (core, pin, session, false);
            }
            /* Report a lack of space if the full workers would have sufficed. */
            bool full = placement.full ||
                        policy_enough (core, policy, total + members_full (core));
            refuse (core, pin, full ? DFS_ENOSPC : DFS_ENOREPLICAS,
                    placement_lacks_absent (core, &placement, policy, total));
            return true;
        }
        if (placement.n_chosen == 0 && !pin->prove) {
            have (core, pin, live, live);
            return true;
        }
    }
    placement_order_chain (core, &placement, &session->path);
    pin->promise = total;
    grants_issue (core, pin, session, &placement, reply (core, pin));
    return true;
}

static void try_or_wait (core_t *core, pin_t *pin)
{
    core_session_t *session = sessions_find (core, pin->upload->session);

    if (!session)
        return;
    if (core->place->waiting >= core->config.max_waiting) {
        refuse (core, pin, DFS_EAGAIN, false);
        return;
    }
    /* Earlier pins of the same session and class go first. */
    if (!pin->query_only &&
        !list_empty (&session->waiting[credit_class_of (pin->length)]))
        wait_queue_add (core, pin, session);
    else
        place_try (core, pin, session);
}

/* --- events --- */

/* Returns the pin of ITEM, ready for a decision, or NULL if the item needs none. */
static pin_t *start_item (core_t *core, place_request_t *request, upload_t *upload,
                          const event_place_item_t *item, const event_place_t *event)
{
    pin_t *pin = uploads_find_pin (core, upload, &item->key);

    /* A client may never send a shard, because no worker could verify it. */
    if (item->key.part != 0 || item->length == 0 || item->length > CHUNK_MAX) {
        add_reply (core, request, &item->key, item->length)->code = DFS_EINVAL;
        return NULL;
    }
    if (pin && pin->request == request)
        return NULL; /* a chunk that is listed twice gets one reply */
    if (!pin)
        pin = uploads_pin_new (core, upload, &item->key, item->length);
    if (!pin) {
        add_reply (core, request, &item->key, item->length)->code = DFS_EAGAIN;
        return NULL;
    }
    bool proved_before = pin->proved && pin->state == PIN_DURABLE;
    /* A repeated request replaces the pin's earlier request and grant. */
    place_forget (core, pin);
    grants_avoided (core, pin, item->avoid, item->n_avoid);
    grants_end (core, pin);
    list_remove (&pin->queue);
    pin->length = item->length;
    pin->state = PIN_NEW;
    pin->since = core->now;
    pin->nowhere = false;
    pin->query_only = event->look;
    pin->unsendable = item->unsendable;
    pin->test_worker = event->test_worker;
    pin->prove = event->prove && !proved_before;
    pin->proved = proved_before;
    memcpy (pin->avoid, item->avoid, sizeof pin->avoid);
    pin->n_avoid = item->n_avoid;
    pin->request = request;
    request->waiting++;
    return pin;
}

/* Replies for KEY, or queues its pin. */
static void decide (core_t *core, place_request_t *request, const copykey_t *key)
{
    upload_t *upload = uploads_find (core, request->session, request->upload);
    pin_t *pin = upload ? uploads_find_pin (core, upload, key) : NULL;

    if (pin && pin->request == request && pin->state == PIN_NEW)
        try_or_wait (core, pin);
}

void place_event (core_t *core, const event_t *event)
{
    const event_place_t *place = &event->u.place;
    core_session_t *session = sessions_find (core, place->session);
    place_request_t *request = memory_zalloc (sizeof *request);
    int code = !core->leader                            ? DFS_ENOTLEADER
               : !session                               ? DFS_ESTALE
               : place->n > CORE_PLACE_ITEMS            ? DFS_ETOOBIG
               : !policies_find (core, place->policy)   ? DFS_EINVAL
               : core->place->requests >= CORE_REQUESTS ? DFS_EAGAIN
                                                        : DFS_OK;
    upload_t *upload;
    copykey_t *keys;
    size_t n = 0;

    request->session = place->session;
    request->seq = place->seq;
    request->upload = place->upload;
    core->place->requests++;
    make_dirty (core, request);
    for (size_t i = 0; code != DFS_OK && i < place->n; i++)
        add_reply (core, request, &place->items[i].key, place->items[i].length)->code =
            code;
    if (code != DFS_OK)
        return;
    wait_queue_set_user (core, session, place->user, place->weight);
    list_push (&session->requests, &request->in_session);
    upload = uploads_get (core, session, place->upload, place->policy);
    keys = actions_alloc (core->out, place->n * sizeof *keys);
    for (size_t i = 0; i < place->n; i++)
        if (start_item (core, request, upload, &place->items[i], place))
            keys[n++] = place->items[i].key;
    uploads_release (core, upload);
    for (size_t i = 0; i < n; i++)
        decide (core, request, &keys[i]);
}

void place_session_gone (core_t *core, core_session_t *session)
{
    free_requests (core, session);
    wait_queue_leave (core, session);
}
