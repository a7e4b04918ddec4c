/* SPDX-License-Identifier: MPL-2.0 */
/* Messages of clients and workers go to their handlers, and what those say goes back;
 * what clients hear unasked. Reactor thread. */
#ifndef BROKER_LINKS_TRANSPORT_REPLY_H
#define BROKER_LINKS_TRANSPORT_REPLY_H

#include "broker/links/context.h"

/* May CONN (NULL: it has said no hello) send JOB? */
typedef int (link_check_f) (links_t *self, conn_t *conn, job_t *job,
                            const link_row_t *row);
/* Tells what becomes of a kind of message; NULL: nobody sends that there. */
typedef const link_row_t *(link_find_f)(Dfs__Envelope__BodyCase body);
/* Takes what has come on LINK, a few messages at a time. */
void answer_link (links_t *self, link_t *link, link_find_f *find, link_check_f *check);

/* Sends JOB->answer to where JOB came from; a peer that is gone (DFS_EUNAVAIL) or slow
 * loses it. */
int front_reply (links_t *self, job_t *job);
/* Answers with MESSAGE; DFS_OK. */
int front_answer (links_t *self, job_t *job, const ProtobufCMessage *message);
/* Answers with CODE. What no peer of ours sends (DFS_EPROTO) gets a line in the log,
 * and an answer only if it was a question. */
void front_refuse (links_t *self, job_t *job, int code, const char *text);
/* Fails for JOB because another broker leads, or nobody. */
int front_not_leader (const links_t *self, job_t *job);
/* Answers that what the admin asked for has happened; DFS_OK. */
int front_admin_done (links_t *self, job_t *job);
/* Sends to a session's connection, if it has one. */
void front_send (links_t *self, session_t *session, Dfs__Envelope *env);
/* Sends MESSAGE to SESSION, if there is one, as an answer to the question SEQ if that
 * is not 0. */
void front_tell (links_t *self, uint64_t session, uint64_t seq,
                 const ProtobufCMessage *message);
/* Ends a session: its grace is over. */
void front_forget (links_t *self, session_t *session);
/* This broker does not lead any more: every client is told, and its session ends. */
void front_leave (links_t *self);

#endif
