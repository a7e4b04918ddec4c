/* SPDX-License-Identifier: MPL-2.0 */
/* Sends replies to clients and workers, and notifications to client sessions. Sending
 * never blocks: a message to a peer that has disconnected or does not read is dropped.
 * These functions run on the reactor thread. */
#ifndef BROKER_LINKS_TRANSPORT_REPLY_H
#define BROKER_LINKS_TRANSPORT_REPLY_H

#include "broker/links/context.h"

/* Sends JOB->answer to the sender of JOB. The reply is lost if the peer is too slow or
 * has disconnected (DFS_EUNAVAIL). */
int reply_send (links_t *self, job_t *job);
/* Replies with MESSAGE. Always returns DFS_OK, so that a handler can return the
 * result. */
int reply_with (links_t *self, job_t *job, const ProtobufCMessage *message);
/* Replies with the error CODE. A protocol violation (DFS_EPROTO) is also logged, and
 * gets a reply only if the message was a request. */
void reply_error (links_t *self, job_t *job, int code, const char *text);
/* Sets JOB->err to the reason why this broker does not serve, and returns
 * DFS_ENOTLEADER. The caller sends the reply. */
int reply_not_leader (const links_t *self, job_t *job);
/* Does the same without a request. */
int reply_why_not_leader (const links_t *self, dfs_error_t *err);
/* Replies that an administrator's request has succeeded. Always returns DFS_OK. */
int reply_admin_done (links_t *self, job_t *job);
/* Sends ENV to SESSION, unless the session is disconnected. */
void reply_to_session (links_t *self, session_t *session, Dfs__Envelope *env);
/* Sends MESSAGE to the session with the ID SESSION, if it exists. A nonzero SEQ makes
 * the message the reply to that request. */
void reply_to_session_id (links_t *self, uint64_t session, uint64_t seq,
                          const ProtobufCMessage *message);
/* Notifies every client that this broker is no longer the leader, and removes all
 * sessions. */
void reply_end_all_sessions (links_t *self);

#endif
