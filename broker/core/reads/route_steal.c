/* SPDX-License-Identifier: MPL-2.0 */
/* Work stealing for reads, as described in route.h. A heartbeat from an idle worker
 * makes the busiest worker yield half of the difference between their queues. */
#include "broker/core/reads/route.h"

#define BUSY_BYTES (8 * MIB) /* a shorter queue is not worth a message */
#define BUSY_PART  4         /* an idle worker has less than 1/4 of the busy queue */
#define BUSY_NS    (2 * SEC) /* how long a reported queue length is valid */

typedef struct steal {
    /* The busiest worker in recent heartbeats that has not been ordered to yield. */
    uint32_t busy;
    uint64_t busy_bytes;
    uint64_t busy_at;
} steal_t;

const core_part_t steal_part = {.size = sizeof (steal_t)};

void steal_heartbeat (core_t *core, const event_t *event)
{
    uint32_t id = event->u.heartbeat.worker;
    steal_t *self = core->steal;
    const worker_t *worker = members_find (core, id);
    action_t *action;

    if (!worker || !core->leader)
        return;
    uint64_t queued = worker->beat.stream_queued;
    bool old = self->busy != 0 && core->now - self->busy_at > BUSY_NS;

    if (self->busy == id || old)
        self->busy = 0;
    if (queued >= BUSY_BYTES && (self->busy == 0 || queued > self->busy_bytes)) {
        self->busy = id;
        self->busy_bytes = queued;
        self->busy_at = core->now;
        return;
    }
    if (self->busy == 0 || !worker_live (worker) ||
        queued >= self->busy_bytes / BUSY_PART)
        return;
    action = actions_add (core->out, ACTION_YIELD_ORDER);
    action->u.yield.worker = self->busy;
    action->u.yield.bytes = (self->busy_bytes - queued) / 2;
    self->busy = 0; /* until its next heartbeat shows that it is still busy */
}

/* Tells the client which pieces now come from another worker. */
static void notify_client (core_t *core, const event_yielded_t *yielded,
                           const uint32_t *to)
{
    core_fetching_t *replies = actions_alloc (core->out, yielded->n * sizeof *replies);
    size_t n = 0;
    action_t *action;

    for (size_t i = 0; i < yielded->n; i++)
        if (to[i] != yielded->worker)
            replies[n++] =
                (core_fetching_t){.piece = yielded->pieces[i].piece, .worker = to[i]};
    core->figures.reads_stolen += n;
    if (n == 0)
        return;
    action = actions_add (core->out, ACTION_FETCHING);
    action->u.fetching.session = yielded->session;
    action->u.fetching.pieces = replies;
    action->u.fetching.n = n;
}

void steal_yielded (core_t *core, const event_t *event)
{
    const event_yielded_t *yielded = &event->u.yielded;
    worker_t *from = members_find (core, yielded->worker);
    core_session_t *session = sessions_find (core, yielded->session);
    core_send_piece_t *pieces;
    uint32_t *to;

    if (!from || !session || yielded->n == 0 || yielded->n > CORE_FETCH_PIECES)
        return; /* the client will time out and request the pieces again */
    pieces = actions_dup (core->out, yielded->pieces, yielded->n * sizeof *pieces);
    to = actions_alloc (core->out, yielded->n * sizeof *to);
    for (size_t i = 0; i < yielded->n; i++) {
        event_piece_t piece = {.avoid = {yielded->worker}, .n_avoid = 1};
        uint64_t length = yielded->pieces[i].length;
        uint64_t *queued = &from->beat.stream_queued;
        worker_t *other = NULL;
        core_chunk_t found;
        int code;

        *queued -= length < *queued ? length : *queued;
        /* Only a range of a replica means the same on another worker. */
        if (pieces[i].key.part == 0 && !pieces[i].gathered &&
            facts_chunk (core, &yielded->pieces[i].key, &found) == DFS_OK)
            other = route_pick (core, session, &piece, &found, &code);
        if (!other) /* no alternative: the original worker sends the piece */
            other = from;
        to[i] = other->member.id;
        other->ordered += length;
        pieces[i].keep = true;
    }
    route_order (core, session, pieces, to, yielded->n);
    notify_client (core, yielded, to);
}
