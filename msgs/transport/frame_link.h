/* SPDX-License-Identifier: MPL-2.0 */
/* Sends chunk frames to the ingest port of one worker. A link always has a CURVE
 * connection. If both ends support it, the link sends a key over that connection and
 * opens a faster AEAD connection (the sealed connection). Frames use the better of the
 * two, and the choice does not change while a connection lasts. A link belongs to one
 * thread. */
#ifndef MSGS_TRANSPORT_FRAME_LINK_H
#define MSGS_TRANSPORT_FRAME_LINK_H

#include <stdbool.h>
#include <zmq.h>

#include "msgs/frames/frame.h"
#include "msgs/frames/frame_send.h"
#include "msgs/transport/sock.h"

#define FRAME_LINK_ITEMS 4 /* most items that frame_link_poll fills */
/* Chunks up to this size overtake larger ones on a second link. */
#define FRAME_EXPRESS_MAX (256 * 1024)

typedef struct frame_link frame_link_t;

/* The address and capabilities of a worker's ingest. */
typedef struct frame_peer {
    const char *host; /* numeric address */
    uint16_t port;
    const uint8_t *key;   /* 32 bytes; NULL without security */
    uint16_t sealed_port; /* 0 if the worker has no AEAD port */
    uint32_t cipher;      /* the worker's preferred cipher */
} frame_peer_t;

/* KIND is SOCK_UPLINK or SOCK_FORWARD. */
frame_link_t *frame_link_new (void *ctx, enum sock_kind kind, const sock_identity_t *id,
                              const frame_peer_t *peer, dfs_error_t *err);
void frame_link_destroy (frame_link_t **self_p);

/* Returns 1 and the next connection event that concerns the owner: either
 * ZMQ_EVENT_HANDSHAKE_SUCCEEDED or the reason why there is no connection. Returns 0 if
 * no event is pending. */
int frame_link_event (frame_link_t *self, sock_event_t *event, uint64_t now);
/* Returns true if the link accepts a frame now. The call also advances the handshake,
 * so make it after every event, and every 10 ms while frame_link_connecting is true. */
bool frame_link_writable (frame_link_t *self, uint64_t now);
/* Like frame_send, but may hold short frames in a bundle until frame_link_flush. */
int frame_link_send (frame_link_t *self, const frame_t *frame, zmq_msg_t *body,
                     bool shared);
/* Sends the pending bundle. The owner must call this before it sleeps. */
void frame_link_flush (frame_link_t *self);
/* Returns true if frames use the AEAD connection. */
bool frame_link_sealed (const frame_link_t *self);
/* Returns true while the AEAD connection is being established. */
bool frame_link_connecting (const frame_link_t *self);
/* Fills ITEMS with the sockets to poll, and returns their number. Set WRITE if frames
 * are waiting for the link to become writable. */
int frame_link_poll (const frame_link_t *self, bool write, zmq_pollitem_t *items);

#endif
