/* SPDX-License-Identifier: MPL-2.0 */
/* The workers' ROUTER: their connections, what they may say, and who takes it; and the
 * socket of their heartbeats. Reactor thread. */
#ifndef BROKER_LINKS_WORKERS_BACKEND_H
#define BROKER_LINKS_WORKERS_BACKEND_H

#include "broker/links/context.h"

void backend_receive (links_t *self);
/* Connections that ended. */
void backend_reap_closed (links_t *self);
void backend_receive_heartbeats (links_t *self);

/* DFS_EUNAVAIL: the connection is gone. */
int backend_send (links_t *self, conn_t *conn, Dfs__Envelope *env);
void backend_notify (links_t *self, conn_t *conn, const ProtobufCMessage *message);
/* Sends WORKER, if it is there, an order under the epoch in which it was decided: one
 * that knows a higher one refuses. It is for SESSION (NULL: for none). */
void backend_order (links_t *self, uint32_t worker, const ProtobufCMessage *order,
                 const session_t *session);
/* The same to all that were welcomed. */
void backend_order_all (links_t *self, const ProtobufCMessage *order);
/* Ends a worker's connection. */
void backend_disconnect (links_t *self, conn_t *conn);
/* Where copies are is not known any more: each worker says hello again, and then all
 * that it holds. */
void backend_disconnect_all (links_t *self);

link_handler_f backend_hello, backend_ping, backend_changes, backend_stream_ready,
    backend_send_refused, backend_yielded, backend_traced, backend_credit, backend_refused,
    backend_order_result, backend_backup;

/* What a message says of a disk. */
int backend_parse_store (const Dfs__Store *in, core_store_t *out, dfs_error_t *err);
/* What a worker asked for came back; gives up the reference to JOB. */
void backend_backup_done (links_t *self, job_t *job);
/* What to say when no worker keeps the names; NULL: some do. */
char *backend_backup_warning (const links_t *self);

#endif
