/* SPDX-License-Identifier: MPL-2.0 */
/* The workers' ROUTER: their connections, what they may say, and who takes it; and the
 * socket of their heartbeats. Reactor thread. */
#ifndef BROKER_LINKS_WORKERS_BACKEND_H
#define BROKER_LINKS_WORKERS_BACKEND_H

#include "broker/links/context.h"

void back_drain (links_t *self);
/* Connections that ended. */
void back_closed (links_t *self);
void pulse_drain (links_t *self);

/* DFS_EUNAVAIL: the connection is gone. */
int back_send (links_t *self, conn_t *conn, Dfs__Envelope *env);
void back_tell (links_t *self, conn_t *conn, const ProtobufCMessage *message);
/* Sends WORKER, if it is there, an order under the epoch in which it was decided: one
 * that knows a higher one refuses. It is for SESSION (NULL: for none). */
void back_order (links_t *self, uint32_t worker, const ProtobufCMessage *order,
                 const session_t *session);
/* The same to all that were welcomed. */
void back_order_all (links_t *self, const ProtobufCMessage *order);
/* Ends a worker's connection. */
void back_forget (links_t *self, conn_t *conn);
/* Where copies are is not known any more: each worker says hello again, and then all
 * that it holds. */
void back_forget_all (links_t *self);

link_handler_f back_hello, back_ping, back_changes, back_stream_ready,
    back_send_refused, back_yielded, back_traced, back_credit, back_refused,
    back_order_result, back_backup;

/* What a message says of a disk. */
int back_store (const Dfs__Store *in, core_store_t *out, dfs_error_t *err);
/* What a worker asked for came back; gives up the reference to JOB. */
void back_answered (links_t *self, job_t *job);
/* What to say when no worker keeps the names; NULL: some do. */
char *back_names_late (const links_t *self);

#endif
