/* SPDX-License-Identifier: MPL-2.0 */
/* The backend serves the ROUTER socket for workers and the socket for their heartbeats.
 * It authenticates workers, passes their messages to handlers, and sends them orders.
 * Every order carries an epoch, so a worker can refuse the orders of a deposed leader.
 * All functions run on the reactor thread. */
#ifndef BROKER_LINKS_WORKERS_BACKEND_H
#define BROKER_LINKS_WORKERS_BACKEND_H

#include "broker/links/context.h"

void backend_receive (links_t *self);
/* Removes the connections that the socket's monitor reports as closed. */
void backend_reap_closed (links_t *self);
void backend_receive_heartbeats (links_t *self);

/* Sends ENV to a worker. Returns DFS_EUNAVAIL if the worker has disconnected. */
int backend_send (links_t *self, conn_t *conn, Dfs__Envelope *env);
void backend_notify (links_t *self, conn_t *conn, const ProtobufCMessage *message);
/* Sends ORDER to WORKER if the worker is connected. The order carries the epoch in
 * which it was decided, and a worker that knows a higher epoch refuses it. SESSION,
 * which may be NULL, supplies the trace ID. */
void backend_order (links_t *self, uint32_t worker, const ProtobufCMessage *order,
                    const session_t *session);
/* Sends ORDER to every worker that has received its Welcome. */
void backend_order_all (links_t *self, const ProtobufCMessage *order);
/* Removes a worker's connection and reports that to the core. The worker must send a
 * new Hello. */
void backend_disconnect (links_t *self, conn_t *conn);
/* Asks a worker for a new Hello, and keeps its connection. */
void backend_recall (links_t *self, conn_t *conn);

link_handler_f backend_hello, backend_ping, backend_changes, backend_stream_ready,
    backend_send_refused, backend_yielded, backend_traced, backend_credit,
    backend_refused, backend_order_result, backend_backup;

/* Validates and converts the description of a worker's disk. */
int backend_parse_store (const Dfs__Store *in, core_store_t *out, dfs_error_t *err);
/* Sends a worker the backup data that the storage thread has read, and releases the
 * reference to JOB. */
void backend_backup_done (links_t *self, job_t *job);
/* Withholds the last piece of a copy of the namespace in the reply of JOB, until a
 * majority has confirmed that state. JOB may be any request of a client or a worker. */
void backend_backup_review (const links_t *self, job_t *job);
/* Tells the journal which entries the backups of the workers still need. */
void backend_backup_pin (links_t *self);
/* Makes the workers update their backups within a second. */
void backend_backup_hurry (links_t *self);
/* Returns a status note if no worker has a current metadata backup, or NULL. */
char *backend_backup_warning (const links_t *self);

#endif
