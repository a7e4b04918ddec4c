/* SPDX-License-Identifier: MPL-2.0 */
/* Inside of a session: session.c has its life and its queue, session_send.c makes
 * frames of what is queued. */
#ifndef WORKER_FLOW_SESSION_PRIVATE_H
#define WORKER_FLOW_SESSION_PRIVATE_H

#include "msgs/frames/aead.h"
#include "msgs/transport/bad_peers.h"
#include "msgs/transport/message_limit.h"
#include "worker/flow/session.h"

/* A piece is taken when its last buffer has come back. */
typedef struct flying {
    uint64_t piece;
    uint64_t last; /* number of that buffer */
} flying_t;

struct session {
    const session_config_t *config;
    uint64_t id;
    char domain[32];
    void *socket;
    void *monitor;
    bad_peers_t bad_peers;
    endless_t *endless;
    uint16_t port;
    aead_key_t seal; /* of the frames */
    aead_t *aead;    /* NULL: they go by CURVE, or there is no security */
    share_t *share;
    int orderer;        /* link that asked last */
    bool connected;     /* the client was seen on the socket */
    uint64_t announced; /* when its place was told, 0 never */
    uint64_t progress;  /* when something was last taken, or asked while idle */
    uint64_t returned;  /* of the share, as last looked at */

    stream_piece_t *queue; /* ring of SESSION_PIECES, made on first use */
    size_t head;
    size_t n;
    flying_t *flying; /* ring of SESSION_PIECES: sent whole, perhaps not taken yet */
    size_t flying_head;
    size_t n_flying;
    uint64_t lent;       /* buffers had so far */
    uint64_t queued;     /* bytes asked for by the queue */
    size_t refusals;     /* the socket may hold: they lend nothing */
    uint64_t refused_at; /* buffers had when the last of them was sent */

    bool started; /* of the piece at the head */
    int failed;   /* why it cannot be read; its refusal waits for its turn */
    uint64_t started_at;
    uint64_t position;
    uint64_t end;
    store_chunk_t *chunk; /* last one read; kept for a next piece of it */
};

static inline stream_piece_t *piece_at (session_t *self, size_t i)
{
    return &self->queue[(self->head + i) % SESSION_PIECES];
}

static inline flying_t *flying_at (session_t *self, size_t i)
{
    return &self->flying[(self->flying_head + i) % SESSION_PIECES];
}

/* Forgets flying pieces that were taken. */
static inline void land (session_t *self)
{
    uint64_t returned = share_returned (self->share);
    while (self->n_flying && flying_at (self, 0)->last <= returned) {
        self->flying_head = (self->flying_head + 1) % SESSION_PIECES;
        self->n_flying--;
    }
}

static inline void piece_done (session_t *self)
{
    self->queued -= piece_at (self, 0)->length;
    self->head = (self->head + 1) % SESSION_PIECES;
    self->n--;
    self->started = false;
    self->failed = 0;
}

/* The socket takes a message now. */
bool session_writable (session_t *self);

#endif
