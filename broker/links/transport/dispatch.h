/* SPDX-License-Identifier: MPL-2.0 */
/* Receives messages from a ROUTER socket and passes them to their handlers. Every
 * message gets a job, which a handler must reference if it replies later. This code
 * runs on the reactor thread. */
#ifndef BROKER_LINKS_TRANSPORT_DISPATCH_H
#define BROKER_LINKS_TRANSPORT_DISPATCH_H

#include "broker/links/context.h"

#define NOT_ACCEPTED_TEXT "this type of message is not accepted on this port"

/* Receives up to DRAIN_MAX messages from LINK, and passes each one to SERVE, whose CONN
 * is NULL if the peer has sent no Hello. Any failure is sent as the reply. */
void dispatch_messages (links_t *self, link_t *link, link_handler_f *serve);

#endif
