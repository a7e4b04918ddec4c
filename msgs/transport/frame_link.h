/* SPDX-License-Identifier: MPL-2.0 */
/* The way of chunk frames to one ingest: a CURVE connection and, when both ends know
 * how, a sealed one beside it, whose key the first brings. Frames go by the better of
 * the two; which it is does not change while a connection lasts. One thread. */
#ifndef MSGS_TRANSPORT_FRAME_LINK_H
#define MSGS_TRANSPORT_FRAME_LINK_H

#include <stdbool.h>
#include <zmq.h>

#include "msgs/frames/frame.h"
#include "msgs/frames/frame_send.h"
#include "msgs/transport/sock.h"

#define FRAME_LINK_ITEMS 4 /* to poll, at most */

typedef struct frame_link frame_link_t;

/* Where an ingest is. */
typedef struct frame_peer {
    const char *host; /* numeric */
    uint16_t port;
    const uint8_t *key;   /* 32 bytes; NULL without security */
    uint16_t sealed_port; /* 0: none */
    uint32_t cipher;      /* its best */
} frame_peer_t;

/* KIND: SOCK_UPLINK or SOCK_FORWARD. */
frame_link_t *frame_link_new (void *ctx, enum sock_kind kind, const sock_identity_t *id,
                              const frame_peer_t *peer, dfs_error_t *err);
void frame_link_destroy (frame_link_t **self_p);

/* 1 with the next event of a connection that its owner has to know of: the handshake is
 * over (ZMQ_EVENT_HANDSHAKE_SUCCEEDED), or why there is no connection. 0: none. */
int frame_link_event (frame_link_t *self, sock_event_t *event, uint64_t now);
/* Takes a frame now. Also goes on with the handshake, so call it when something
 * happened, and every 10 ms while frame_link_waits. */
bool frame_link_writable (frame_link_t *self, uint64_t now);
/* As frame_send, but short frames may wait for each other until frame_link_flush. */
int frame_link_send (frame_link_t *self, const frame_t *frame, zmq_msg_t *body,
                     bool shared);
/* To be called before its owner sleeps. */
void frame_link_flush (frame_link_t *self);
/* Frames go sealed. */
bool frame_link_sealed (const frame_link_t *self);
/* The way is not decided yet. */
bool frame_link_waits (const frame_link_t *self);
/* What to poll: WRITE when frames wait for it to become writable. */
int frame_link_poll (const frame_link_t *self, bool write, zmq_pollitem_t *items);

#endif
