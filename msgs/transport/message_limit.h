/* SPDX-License-Identifier: MPL-2.0 */
/* Ends connections that send a message without end. libzmq bounds each part of a
 * message and how many messages wait, but not the parts of one that is not whole yet,
 * and it holds them all.
 *
 * What a connection has brought when its socket has nothing to read, since a message of
 * its own was read, belongs to one that is not whole. The kernel counts the bytes. One
 * endless_t for each listening socket; threads: that of the socket. */
#ifndef MSGS_TRANSPORT_MESSAGE_LIMIT_H
#define MSGS_TRANSPORT_MESSAGE_LIMIT_H

#include <stdint.h>

/* sock.h; not included here: it and <sys/socket.h> name the same things. */
struct sock_event;

#define ENDLESS_MAX   (4 * 1024 * 1024) /* no message of dfs is half as long */
#define ENDLESS_EVERY 100000000ULL      /* ns between two looks … */
#define ENDLESS_QUIET 500000000ULL      /* … while hardly anything is on its way */

typedef struct endless endless_t;

/* DOOR names the socket in the log; it is borrowed. */
endless_t *endless_new (const char *door);
void endless_destroy (endless_t **self_p);
/* Takes each event of the socket's monitor. */
void endless_event (endless_t *self, const struct sock_event *event, uint64_t now);
/* A whole message was read that came by the connection FD. */
void endless_heard (endless_t *self, int fd);
/* Ends the connection FD: libzmq has no call for that. */
void endless_end (const endless_t *self, int fd);
/* To be called after SOCK was read: looks when it is time. */
void endless_look (endless_t *self, void *sock, uint64_t now);
/* When to call it next at the latest; UINT64_MAX while nobody is connected. */
uint64_t endless_next (const endless_t *self, uint64_t now);

#endif
