/* SPDX-License-Identifier: MPL-2.0 */
/* Receives messages from a ROUTER socket and passes them to their handlers. The
 * frontend and the backend each supply a table of handlers and an access check. Every
 * message gets a job, which a handler must reference if it replies later. This code
 * runs on the reactor thread. */
#ifndef BROKER_LINKS_TRANSPORT_DISPATCH_H
#define BROKER_LINKS_TRANSPORT_DISPATCH_H

#include "broker/links/context.h"

/* Checks whether CONN may send the message in JOB. CONN is NULL if the peer has sent no
 * Hello. LINK_TAKEN means that the check has taken over the message. */
enum { LINK_TAKEN = 1 };
typedef int (link_check_f) (links_t *self, conn_t *conn, job_t *job,
                            const link_handler_entry_t *row);
/* Returns the table entry for a message type, or NULL if the socket does not accept
 * that type. */
typedef const link_handler_entry_t *(link_find_f)(Dfs__Envelope__BodyCase body);
/* Receives up to DRAIN_MAX messages from LINK, and passes each message that CHECK
 * accepts to its handler. Any failure is sent as the reply. */
void dispatch_messages (links_t *self, link_t *link, link_find_f *find,
                        link_check_f *check);

#endif
