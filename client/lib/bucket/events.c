/* SPDX-License-Identifier: MPL-2.0 */
/* Reads and acknowledges object events. Any thread may call these functions. */
#include <string.h>

#include "client/lib/dfs_events.h"
#include "client/lib/internal.h"
#include "client/lib/session/at.h"
#include "msgs/transport/envelope.h"

typedef struct batch {
    dfs_events_t events;
    arena_t *arena;         /* holds the batch */
    Dfs__EventsReply *reply; /* holds the texts */
} batch_t;

static const char *text_of (const char *text)
{
    return text ? text : "";
}

static dfs_object_event_t take_event (const Dfs__ObjectEvent *from)
{
    return (dfs_object_event_t){.sequence = from->sequence,
                                .time_ns = from->time_ns,
                                .kind = from->kind,
                                .bucket = text_of (from->bucket_path),
                                .key = text_of (from->key),
                                .version_id = text_of (from->version_id),
                                .user = text_of (from->user),
                                .rule = text_of (from->rule),
                                .size = from->size,
                                .version = from->version,
                                .serial = from->serial,
                                .headers = text_of (from->headers),
                                .content = text_of (from->content),
                                .encrypted = from->withheld};
}

static dfs_events_t *query (dfs_t *dfs, Dfs__Events *request, uint64_t after,
                            unsigned wait_ms, dfs_error_t *err)
{
    Dfs__EventsReply *reply;

    message_tell (request, after, after);
    message_tell (request, wait_ms, wait_ms);
    if (client_ask (dfs, request, &reply, err) < 0)
        return NULL;
    arena_t *arena = arena_new (SIZE_MAX);
    dfs_object_event_t **items =
        arena_need (arena, (reply->n_events + 1) * sizeof *items);
    batch_t *batch = arena_need (arena, sizeof *batch);

    for (size_t i = 0; i < reply->n_events; i++) {
        items[i] = arena_need (arena, sizeof **items);
        *items[i] = take_event (reply->events[i]);
    }
    *batch =
        (batch_t){{items, reply->n_events, reply->next, reply->lost}, arena, reply};
    return &batch->events;
}

dfs_events_t *dfs_events_watch (dfs_t *dfs, const char *bucket, uint64_t after,
                                unsigned wait_ms, dfs_error_t *err)
{
    return query (dfs, MESSAGE (Events, events, WITH (path, BYTES (bucket))), after,
                  wait_ms, err);
}

dfs_events_t *dfs_events_read (dfs_t *dfs, const char *target, uint64_t after,
                               unsigned wait_ms, unsigned lease_ms, dfs_error_t *err)
{
    Dfs__Events request = DFS__EVENTS__INIT;

    request.target = (char *)(uintptr_t)text_of (target);
    message_tell (&request, lease_ms, lease_ms);
    if (lease_ms > 0 && at_check (dfs, NULL) == 0)
        client_hold (dfs); /* the lease belongs to the session */
    return query (dfs, &request, after, wait_ms, err);
}

/* Returns the code of a request that reads no event of TARGET. */
static int probe (dfs_t *dfs, const char *target, bool only_check, dfs_error_t *err)
{
    Dfs__Events request = DFS__EVENTS__INIT;
    dfs_error_t why = {0};

    request.target = (char *)(uintptr_t)text_of (target);
    message_tell (&request, check, only_check);
    dfs_events_t *none = query (dfs, &request, UINT64_MAX, 0, &why);
    const int rc = none ? 0 : fail_from (err, why.code, &why);
    dfs_events_destroy (&none);
    return rc;
}

int dfs_events_check_target (dfs_t *dfs, const char *target, dfs_error_t *err)
{
    return probe (dfs, target, true, err);
}

void dfs_events_destroy (dfs_events_t **events_p)
{
    if (!*events_p)
        return;
    batch_t batch = *(batch_t *)*events_p;

    message_free (&batch.reply);
    arena_destroy (&batch.arena);
    *events_p = NULL;
}

static void take_remaining (void *arg, const Dfs__OpResult *result)
{
    *(uint64_t *)arg = result->size;
}

/* Repeats OP until the brokers have finished it. */
static int change (dfs_t *dfs, const Dfs__Op *op, dfs_error_t *err)
{
    uint64_t remaining = 1;
    call_t call;
    int rc = call_begin (&call, dfs, err);

    if (rc < 0)
        return rc;
    while (rc == 0 && remaining > 0)
        rc = call_change (&call, op, take_remaining, &remaining, err);
    call_end (&call);
    return rc;
}

int dfs_events_register (dfs_t *dfs, const char *target, uint32_t limit,
                         dfs_error_t *err)
{
    return change (
        dfs, OP (event_queue, .target = message_text (target), WITH (limit, limit)),
        err);
}

int client_events_finish (dfs_t *dfs, const char *target, uint64_t sequence,
                          bool refused, dfs_error_t *err)
{
    return change (dfs,
                   OP (event_queue, .target = message_text (target),
                       WITH (acknowledged, sequence), NONZERO (refused, refused)),
                   err);
}

int dfs_events_acknowledge (dfs_t *dfs, const char *target, uint64_t sequence,
                            dfs_error_t *err)
{
    return client_events_finish (dfs, target, sequence, false, err);
}

int dfs_events_remove (dfs_t *dfs, const char *target, dfs_error_t *err)
{
    const Dfs__Op *op =
        OP (event_queue, .target = message_text (target), WITH (remove, true));
    const int rc = probe (dfs, target, false, err);

    return rc < 0 ? rc : change (dfs, op, err);
}
