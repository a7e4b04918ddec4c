/* SPDX-License-Identifier: MPL-2.0 */
/* What brokers send each other: a ROUTER that hears the others and one
 * DEALER for each of them, which only sends. A message comes from the broker whose key
 * its connection has proved. Nothing is promised: what cannot be sent now, or is too
 * much for a peer, is dropped, and the consensus core asks again.
 *
 * The engine thread owns the sockets, and polls them in its own loop. Any thread may
 * call peers_port, peers_key_refused, peers_set and peers_answer. */
#ifndef BROKER_JOURNAL_TRANSPORT_PEERS_H
#define BROKER_JOURNAL_TRANSPORT_PEERS_H

#include <zmq.h>

#include "broker/journal/journal.h"

typedef struct peers peers_t;

#define PEERS_BYTES_MAX (1024 * 1024 + 256 * 1024) /* of one message */
#define PEERS_ROUTE     16

#define PEERS_POLL_ITEMS 67

enum peers_kind {
    PEERS_PACKET = 1, /* of the consensus core */
    PEERS_HELLO = 2,
    PEERS_ASK = 3,   /* for a piece of a state: comes on a connection of its own... */
    PEERS_PIECE = 4, /* ...and is answered there */
    PEERS_KEY = 5,   /* for datagrams.h; only to those who know it */
};

/* Where an answer goes. */
typedef struct peers_route {
    uint8_t id[PEERS_ROUTE];
    size_t len;
} peers_route_t;

typedef struct peers_message {
    enum peers_kind kind;
    char name[JOURNAL_NAME]; /* of the sender, proved */
    char address[64];        /* numeric, of its connection; "": not known */
    int fd;                  /* of its connection, which may be closed by now */
    peers_route_t route;
    uint8_t *bytes; /* owned by the receiver (free) */
    size_t len;
} peers_message_t;

typedef struct peers_config {
    journal_peers_t peers; /* strings and list are copied */
    const char *name;      /* own */
    void (*received) (peers_message_t *message, void *arg);
    void *arg;
} peers_config_t;

/* Binds the port. Messages are delivered only within peers_work. */
peers_t *peers_new (const peers_config_t *config, dfs_error_t *err);
void peers_destroy (peers_t **self_p);
uint16_t peers_port (const peers_t *self);
bool peers_key_refused (const peers_t *self);
/* Another list of brokers. */
void peers_set (peers_t *self, const journal_broker_t *brokers, size_t n);

/* Fills at most PEERS_POLL_ITEMS ITEMS for sock_poll, and returns their number. */
int peers_poll_items (peers_t *self, zmq_pollitem_t *items);
/* Returns the time, in monotonic ms, by which peers_work must run, or UINT64_MAX. */
uint64_t peers_deadline (const peers_t *self);
/* Handles the events in ITEMS after the poll. */
void peers_work (peers_t *self, const zmq_pollitem_t *items);

/* Returns true if the connection for sending to broker NAME is established. */
bool peers_connected (peers_t *self, const char *name);
/* BYTES are copied. */
void peers_send (peers_t *self, const char *name, enum peers_kind kind,
                 const void *bytes, size_t len);
void peers_answer (peers_t *self, const peers_route_t *route, enum peers_kind kind,
                   const void *bytes, size_t len);

/* The frames of a message, for a socket of one's own (the lane). 0, or -1 with errno
 * EAGAIN: not now. */
int peers_send_on (void *sock, const char *own_name, enum peers_kind kind,
                   const void *bytes, size_t len);
/* The next message of a DEALER, without waiting: 1, 0 none, -1 one that is malformed
 * and gone. */
int peers_receive_on (void *sock, peers_message_t *message);

#endif
