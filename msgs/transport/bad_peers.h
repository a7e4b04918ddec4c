/* SPDX-License-Identifier: MPL-2.0 */
/* Logs connections to a listening socket that send an invalid handshake or close in the
 * middle of one. The module only reports them: it logs bad_peer with a running total,
 * at most once a second for each socket. It runs on the thread that reads the socket's
 * monitor.
 *
 * libzmq reports most such failures. For bytes that are no greeting at all, however, it
 * reports only that a connection opened and closed, and it never says which connection
 * completed a handshake. The module therefore counts connections of unknown outcome
 * against successful handshakes. A connection that closes while no success is
 * unaccounted for was bad. If several connections overlap, the logged address may
 * belong to another one of them, but the count is correct. */
#ifndef MSGS_TRANSPORT_BAD_PEERS_H
#define MSGS_TRANSPORT_BAD_PEERS_H

#include <stdint.h>

/* sock.h is not included here, because its names conflict with <sys/socket.h>. */
struct sock_event;

#define BAD_PEERS_OPEN 64 /* most tracked connections of unknown outcome */

typedef struct bad_peers {
    struct {
        int fd;
        char from[64]; /* numeric address and port */
    } open[BAD_PEERS_OPEN];
    unsigned n_open;
    unsigned succeeded; /* successful handshakes among those in `open` */
    const char *why;    /* failure of the next connection to close, or NULL */
    uint64_t bad;       /* total of bad connections */
    uint64_t logged_at; /* clock_mono of the last log line, or 0 */
} bad_peers_t;

/* The events to which the monitor of the listening socket must subscribe. */
#define BAD_PEERS_EVENTS                                                               \
    (ZMQ_EVENT_ACCEPTED | ZMQ_EVENT_DISCONNECTED | ZMQ_EVENT_HANDSHAKE_SUCCEEDED |     \
     ZMQ_EVENT_HANDSHAKE_FAILED_AUTH | ZMQ_EVENT_HANDSHAKE_FAILED_PROTOCOL |           \
     ZMQ_EVENT_HANDSHAKE_FAILED_NO_DETAIL | ZMQ_EVENT_LISTENING)

/* Processes a monitor event. Pass every event, in order. A zeroed bad_peers_t is ready
 * for use. SOCKET_NAME identifies the socket in the log. */
void bad_peers_event (bad_peers_t *self, const char *socket_name,
                      const struct sock_event *event, uint64_t now);
/* Reads and processes all pending events of a monitor that has no other reader. */
void bad_peers_drain (bad_peers_t *self, const char *socket_name, void *monitor,
                      uint64_t now);

#endif
