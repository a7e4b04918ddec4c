/* SPDX-License-Identifier: MPL-2.0 */
/* Non-blocking sends on a ROUTER socket. If a peer's ZeroMQ queue is full, the message
 * waits in a bounded queue of the connection and is retried shortly afterward. The
 * messages to each peer stay in order. Only the reactor thread uses this module. */
#ifndef BROKER_LINKS_TRANSPORT_OUTBOX_H
#define BROKER_LINKS_TRANSPORT_OUTBOX_H

#include "broker/links/transport/session.h"

#define OUTBOX_MESSAGES 4096 /* queue limits for each connection */
#define OUTBOX_BYTES    (8 * 1024 * 1024)

/* Sends or queues ENV. Returns DFS_EAGAIN and drops the message if the queue is full,
 * which means that the peer is not reading. Returns DFS_EUNAVAIL if the peer has
 * disconnected, and DFS_ETOOBIG if the message is too large. */
int outbox_send (link_t *link, conn_t *conn, Dfs__Envelope *env);
/* Retries the queued messages of LINK. Returns true if some remain queued. */
bool outbox_retry (link_t *link);
/* Discards the queued messages of a connection that is being removed. */
void outbox_clear (conn_t *conn);

#endif
