/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the send queues. A connection is in its link's `blocked` list exactly
 * while it has queued messages. */
#include "broker/links/transport/outbox.h"

#include <errno.h>
#include <stdlib.h>
#include <zmq.h>

#include "common/memory.h"

struct out_message {
    list_t node;
    size_t len;
    uint8_t data[];
};

static struct out_message *first (const conn_t *conn)
{
    return LIST_OF (conn->queue.next, struct out_message, node);
}

static void drop_first (conn_t *conn)
{
    struct out_message *message = first (conn);

    list_remove (&message->node);
    conn->n_queued--;
    conn->queued_bytes -= message->len;
    free (message);
}

void outbox_clear (conn_t *conn)
{
    while (conn->n_queued > 0)
        drop_first (conn);
    list_remove (&conn->blocked);
}

static int enqueue (link_t *link, conn_t *conn, Dfs__Envelope *env)
{
    size_t len = dfs__envelope__get_packed_size (env);

    if (len > ENVELOPE_MAX)
        return DFS_ETOOBIG;
    if (conn->n_queued >= OUTBOX_MESSAGES || conn->queued_bytes + len > OUTBOX_BYTES)
        return DFS_EAGAIN;
    struct out_message *message = memory_alloc (sizeof *message + len);
    message->len = len;
    env->version = ENVELOPE_VERSION;
    dfs__envelope__pack (env, message->data);
    list_push (&conn->queue, &message->node);
    if (conn->n_queued++ == 0)
        list_push (&link->blocked, &conn->blocked);
    conn->queued_bytes += len;
    return DFS_OK;
}

int outbox_send (link_t *link, conn_t *conn, Dfs__Envelope *env)
{
    if (conn->n_queued > 0)
        return enqueue (link, conn, env);
    int rc = envelope_send (link->sock, &conn->route, 0, env);
    return rc == DFS_EAGAIN ? enqueue (link, conn, env) : rc;
}

/* Sends the oldest queued message. Returns false if the peer's ZeroMQ queue is still
 * full. */
static bool send_first (link_t *link, conn_t *conn)
{
    const struct out_message *message = first (conn);

    if (zmq_send (link->sock, conn->route.id, conn->route.len,
                  ZMQ_SNDMORE | ZMQ_DONTWAIT) < 0)
        return errno != EAGAIN; /* disconnected: the monitor will report it */
    zmq_send (link->sock, message->data, message->len, ZMQ_DONTWAIT);
    return true;
}

bool outbox_retry (link_t *link)
{
    LIST_EACH (conn_t, conn, &link->blocked, blocked) {
        while (conn->n_queued > 0 && send_first (link, conn))
            drop_first (conn);
        if (conn->n_queued == 0)
            list_remove (&conn->blocked);
    }
    return !list_empty (&link->blocked);
}
