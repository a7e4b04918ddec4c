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

#define MESSAGE_LIMIT_BYTES         (4 * 1024 * 1024) /* over twice any dfs message */
#define MESSAGE_LIMIT_INTERVAL      100000000ULL      /* ns between checks */
#define MESSAGE_LIMIT_IDLE_INTERVAL 500000000ULL      /* the same, when idle */

typedef struct message_limit message_limit_t;

/* SOCKET_NAME identifies the socket in the log, and is borrowed. */
message_limit_t *message_limit_new (const char *socket_name);
void message_limit_destroy (message_limit_t **self_p);
/* Processes an event of the socket's monitor. Pass every event. */
void message_limit_event (message_limit_t *self, const struct sock_event *event,
                          uint64_t now);
/* Records that a complete message was read from the connection FD. */
void message_limit_received (message_limit_t *self, int fd);
/* Shuts down the connection FD. libzmq has no function for this. */
void message_limit_disconnect (const message_limit_t *self, int fd);
/* Checks the connections if a check is due. Call it after reading from SOCK. */
void message_limit_check (message_limit_t *self, void *sock, uint64_t now);
/* Returns the latest time for the next message_limit_check, or UINT64_MAX if there are
 * no connections. */
uint64_t message_limit_next_check (const message_limit_t *self, uint64_t now);

#endif
