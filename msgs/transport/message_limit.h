/* SPDX-License-Identifier: MPL-2.0 */
/* Disconnects peers that send an unbounded multipart message. libzmq limits the size of
 * each part and the number of queued messages, but it buffers any number of parts of an
 * incomplete message.
 *
 * The kernel counts the bytes of each connection. When the socket has nothing to read,
 * all bytes that a connection has delivered since its last complete message belong to
 * an incomplete one. Each listening socket has one message_limit_t, which belongs to
 * the socket's thread. */
#ifndef MSGS_TRANSPORT_MESSAGE_LIMIT_H
#define MSGS_TRANSPORT_MESSAGE_LIMIT_H

#include <stdint.h>

/* sock.h is not included here, because its names conflict with <sys/socket.h>. */
struct sock_event;

#define ENDLESS_MAX   (4 * 1024 * 1024) /* twice any dfs message */
#define ENDLESS_EVERY 100000000ULL      /* ns between checks */
#define ENDLESS_QUIET 500000000ULL      /* the same, when idle */

typedef struct endless endless_t;

/* SOCKET_NAME identifies the socket in the log, and is borrowed. */
endless_t *endless_new (const char *door);
void endless_destroy (endless_t **self_p);
/* Processes an event of the socket's monitor. Pass every event. */
void endless_event (endless_t *self, const struct sock_event *event, uint64_t now);
/* Records that a complete message was read from the connection FD. */
void endless_heard (endless_t *self, int fd);
/* Shuts down the connection FD. libzmq has no function for this. */
void endless_end (const endless_t *self, int fd);
/* Checks the connections if a check is due. Call it after reading from SOCK. */
void endless_look (endless_t *self, void *sock, uint64_t now);
/* Returns the latest time for the next message_limit_check, or UINT64_MAX if there are
 * no connections. */
uint64_t endless_next (const endless_t *self, uint64_t now);

#endif
