/* SPDX-License-Identifier: MPL-2.0 */
/* Messages of clients and workers go to their handlers, and what those say goes back;
 * what clients hear unasked. Reactor thread. */
#ifndef BROKER_LINKS_TRANSPORT_REPLY_H
#define BROKER_LINKS_TRANSPORT_REPLY_H

#include "broker/links/context.h"

/* May CONN (NULL: it has said no hello) send JOB? */
typedef int (link_check_f) (links_t *self, conn_t *conn, job_t *job,
                            const link_handler_entry_t *row);
/* Tells what becomes of a kind of message; NULL: nobody sends that there. */
typedef const link_handler_entry_t *(link_find_f)(Dfs__Envelope__BodyCase body);
/* Takes what has come on LINK, a few messages at a time. */
void dispatch_messages (links_t *self, link_t *link, link_find_f *find, link_check_f *check);

/* Sends JOB->answer to where JOB came from; a peer that is gone (DFS_EUNAVAIL) or slow
 * loses it. */
int reply_send (links_t *self, job_t *job);
/* Answers with MESSAGE; DFS_OK. */
int reply_with (links_t *self, job_t *job, const ProtobufCMessage *message);
/* Answers with CODE. What no peer of ours sends (DFS_EPROTO) gets a line in the log,
 * and an answer only if it was a question. */
void reply_error (links_t *self, job_t *job, int code, const char *text);
/* Fails for JOB because another broker leads, or nobody. */
int reply_not_leader (const links_t *self, job_t *job);
/* Answers that what the admin asked for has happened; DFS_OK. */
int reply_admin_done (links_t *self, job_t *job);
/* Sends to a session's connection, if it has one. */
void reply_to_session (links_t *self, session_t *session, Dfs__Envelope *env);
/* Sends MESSAGE to SESSION, if there is one, as an answer to the question SEQ if that
 * is not 0. */
void reply_to_session_id (links_t *self, uint64_t session, uint64_t seq,
                 const ProtobufCMessage *message);
/* Ends a session: its grace is over. */
void links_end_session (links_t *self, session_t *session);
/* This broker does not lead any more: every client is told, and its session ends. */
void reply_end_all_sessions (links_t *self);

#endif
