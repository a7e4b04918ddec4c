/* SPDX-License-Identifier: MPL-2.0 */
/* Asks all mounts to commit their buffered writes, and reports their progress. The
 * state belongs to the connections, so after a change of the leader the mounts register
 * again, and the next Flush starts a new round. The reactor thread runs the handlers.
 */
#include "broker/links/clients/frontend.h"
#include "broker/links/transport/locality.h"
#include "broker/links/transport/outbox.h"
#include "broker/links/transport/reply.h"
#include "common/net/peername.h"
#include "msgs/features.h"
#include "msgs/flush.h"

#define RESPONSE_TIMEOUT (10 * SEC)
#define RECONNECT_TIME   (3 * SEC) /* of the mounts, to a new leader */
#define ROWS_MAX         256

int frontend_mount_state (links_t *self, conn_t *conn, job_t *job)
{
    const Dfs__MountState *state = job->env->mount_state;
    Dfs__FlushOrder order = DFS__FLUSH_ORDER__INIT;
    uint8_t packed[FLUSH_HOST_MAX + FLUSH_PATH_MAX + 128];

    if (dfs__mount_state__get_packed_size (state) > sizeof packed)
        return fail (&job->err, DFS_EINVAL, "the description of the mount is too long");
    dfs__mount_state__free_unpacked (conn->mount, NULL);
    conn->mount =
        dfs__mount_state__unpack (NULL, dfs__mount_state__pack (state, packed), packed);
    order.round = self->flush_round;
    return reply_with (self, job, &order.base);
}

/* Rounds are log times, so that they also increase from one leader to the next. */
static void start_round (links_t *self)
{
    const uint64_t now = links_log_time (self);
    Dfs__FlushOrder order = DFS__FLUSH_ORDER__INIT;
    conn_t *conn;
    size_t pos = 0;

    self->flush_round = now > self->flush_round ? now : self->flush_round + 1;
    order.round = self->flush_round;
    while ((conn = map_next (self->front.by_number, &pos))) {
        Dfs__Envelope env = DFS__ENVELOPE__INIT;

        if (!conn->mount || !conn->session)
            continue;
        message_set (&env, session, conn->session->id);
        envelope_put (&env, &order.base);
        outbox_send (&self->front, conn, &env);
    }
}

/* A mount of an earlier release can be recognized only by its subscription. */
static bool is_mount (const conn_t *conn)
{
    return conn->session &&
           (conn->mount || (conn->watches && conn->session->level < FEATURE_FLUSH));
}

void frontend_peer_text (const conn_t *conn, char *text, size_t size)
{
    if (conn->relayed)
        locality_address_text (conn->address, text);
    else
        peername_text (conn->fd, text, size);
}

/* Adds the mounts that have committed everything (CLEAN), or the others. */
static void add_rows (links_t *self, const conn_t *requester, bool clean,
                      Dfs__FlushReply *reply)
{
    const conn_t *conn;
    size_t pos = 0;
    char peer[80];

    while ((conn = map_next (self->front.by_number, &pos))) {
        const bool done = conn->mount && conn->mount->flushed >= requester->flush_round;

        if (!is_mount (conn) || clean != (done && conn->mount->uncommitted == 0))
            continue;
        const bool responsive =
            conn->mount &&
            (links_time_since (self, requester->flush_started) < RESPONSE_TIMEOUT ||
             links_time_since (self, conn->session->last_seen) < RESPONSE_TIMEOUT);
        reply->pending |= responsive && !done;
        if (++reply->total > ROWS_MAX)
            continue;
        Dfs__MountRow *row = links_new_message (self, mount_row);
        frontend_peer_text (conn, peer, sizeof peer);
        row->peer = links_strdup (self, peer);
        row->state = conn->mount;
        row->done = done;
        row->responsive = responsive;
        links_add (self, reply, mounts, row);
    }
}

int frontend_flush (links_t *self, conn_t *conn, job_t *job)
{
    const uint32_t number = job->env->flush->number;
    Dfs__FlushReply *reply = links_new_message (self, flush_reply);

    if (number != 0 && number != conn->flush_number) {
        start_round (self);
        conn->flush_number = number;
        conn->flush_round = self->flush_round;
        conn->flush_started = self->now;
    }
    reply->pending = self->now - self->role_at < RECONNECT_TIME;
    add_rows (self, conn, false, reply);
    add_rows (self, conn, true, reply);
    return reply_with (self, job, &reply->base);
}
