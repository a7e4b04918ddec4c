/* SPDX-License-Identifier: MPL-2.0 */
/* Every socket of the system, by kind: one table holds its ZeroMQ type and options
 * (high water marks, linger, message bound, reconnect, keepalive, CURVE, ZAP domain),
 * so that no caller sets one by hand. Sockets are plain libzmq sockets of the context
 * given; each belongs to one thread. */
#ifndef MSGS_TRANSPORT_SOCK_H
#define MSGS_TRANSPORT_SOCK_H

#include <stdbool.h>
#include <stdint.h>
#include <zmq.h>

#include "common/error.h"
#include "msgs/auth/keys.h"

enum sock_kind {
    SOCK_FRONT,         /* broker ROUTER, bind: clients */
    SOCK_BACK,          /* broker ROUTER, bind: workers */
    SOCK_PULSE,         /* broker SUB, bind: heartbeats */
    SOCK_ANNOUNCE,      /* broker PUB, bind */
    SOCK_PEERS,         /* broker ROUTER, bind: brokers */
    SOCK_PEER,          /* broker DEALER, connect: another broker */
    SOCK_CLIENT,        /* client DEALER, connect: front */
    SOCK_RELAY,         /* follower DEALER, connect: the front of the leader */
    SOCK_WORKER,        /* worker DEALER, connect: back */
    SOCK_WORKER_PULSE,  /* worker PUB, connect: pulse */
    SOCK_LISTEN,        /* worker or client SUB, connect: announce */
    SOCK_INGEST,        /* worker PULL, bind */
    SOCK_STREAM,        /* worker PUSH, bind, one per client session */
    SOCK_FORWARD,       /* worker PUSH, connect: an ingest */
    SOCK_UPLINK,        /* client PUSH, connect: an ingest */
    SOCK_STREAM_CLIENT, /* client PULL, connect: streams */
    /* The same for sealed frames (msgs/frames/aead.h): no CURVE, a token lets in. */
    SOCK_SEALED_STREAM,
    SOCK_SEALED_STREAM_CLIENT,
    SOCK_SEALED_INGEST,
    SOCK_SEALED_PUSH, /* of a worker or a client */
    SOCK_KINDS
};

/* What a process is on the wire. SECURE false: no CURVE at all (security = none). */
typedef struct sock_identity {
    bool secure;
    keypair_t keys; /* own */
} sock_identity_t;

/* Makes a socket with the options of KIND. Binding sockets get the ZAP domain DOMAIN
 * (NULL: the kind's own name: "front", "back", …). Returns owned (zmq_close), NULL on
 * failure. */
void *sock_new (void *ctx, enum sock_kind kind, const sock_identity_t *id,
                const char *domain, dfs_error_t *err);
/* Binds to HOST ("*": all, else a numeric address) and PORT (0: the kernel picks);
 * *BOUND gets the port. DFS_EINUSE names host and port. */
int sock_bind (void *sock, const char *host, uint16_t port, uint16_t *bound,
               dfs_error_t *err);
/* Connects to HOST (numeric) and PORT; SERVER_KEY is the peer's CURVE key (NULL without
 * security). May be called again with another peer where the pattern allows it. */
int sock_connect (void *sock, const sock_identity_t *id, const char *host,
                  uint16_t port, const uint8_t server_key[32], dfs_error_t *err);
/* As sock_connect, from a socket for sealed frames: TOKEN (aead_token) lets in. */
int sock_connect_sealed (void *sock, const char *host, uint16_t port,
                         const uint8_t token[32], dfs_error_t *err);
/* Closes and NULLs; NULL is fine. */
void sock_close (void **sock_p);
/* Undoes the last sock_bind or sock_connect. Call this before closing a socket that
 * both sends messages and receives multipart ones: see "Closing" in
 * doc/design/network.md. A server passes a MONITOR that reports ZMQ_EVENT_CLOSED,
 * and the call then waits at most a second until the port is closed; pending events are
 * discarded. A client passes NULL. SOCK may be NULL. */
void sock_detach (void *sock, void *monitor);
/* ZAP domain of a kind. */
const char *sock_domain (enum sock_kind kind);

/* As zmq_poll, but each socket is asked once before the wait, and after it only when
 * something came for it: about half the system calls. */
int sock_poll (zmq_pollitem_t *items, int n, long timeout_ms);
/* The same for who has something to do sooner than in a millisecond. */
int sock_poll_ns (zmq_pollitem_t *items, int n, int64_t timeout_ns);

/* Returns the item that polls SOCK for input. DRAINED means that the last call on SOCK
 * was a receive that found no message. The item is then a plain descriptor, which saves
 * the system calls of a query. It may become readable without a message. */
zmq_pollitem_t sock_input_item (void *sock, bool drained);
/* Returns true if sock_poll has found an event for any of the N ITEMS. */
bool sock_any_ready (const zmq_pollitem_t *items, int n);

/* Monitoring: a PAIR that delivers the socket's events (borrowed until
 * sock_monitor_close). Read with sock_monitor_read until it gives 0. SOCK is neither
 * bound nor connected yet; else the pair is read once before anybody waits for it. */
void *sock_monitor (void *ctx, void *sock, int events, dfs_error_t *err);
/* What to poll for a monitor (NULL: nothing): its plain descriptor, as libzmq makes two
 * to four system calls for each socket that it polls. It is readable once for all that
 * has come, and at times for nothing: who wakes by it reads until there is no more. */
zmq_pollitem_t sock_monitor_item (void *pair);
void sock_monitor_close (void *sock, void **pair_p);
typedef struct sock_event {
    int event; /* ZMQ_EVENT_… */
    int value; /* fd, errno, or ZAP status */
    char endpoint[128];
} sock_event_t;
/* 1 when an event was read (does not block), 0 when there is none. */
int sock_monitor_read (void *pair, sock_event_t *event);

#endif
