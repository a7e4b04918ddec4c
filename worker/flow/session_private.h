/* SPDX-License-Identifier: MPL-2.0 */
/* The state of a session, which streams chunk data to one client. session.c manages its
 * lifetime and its queue of pieces, and session_send.c turns the pieces into frames. A
 * session belongs to the streams thread. */
#ifndef WORKER_FLOW_SESSION_PRIVATE_H
#define WORKER_FLOW_SESSION_PRIVATE_H

#include "msgs/frames/aead.h"
#include "msgs/transport/bad_peers.h"
#include "msgs/transport/message_limit.h"
#include "worker/flow/session.h"

/* A piece that has been sent. It counts as delivered when ZeroMQ returns its last
 * buffer. */
typedef struct in_flight {
    uint64_t piece;
    uint64_t last; /* sequence number of that buffer */
} in_flight_t;

struct session {
    const session_config_t *config;
    uint64_t id;
    char domain[32];
    void *socket;
    void *monitor;
    bad_peers_t bad_peers;
    message_limit_t *message_limit;
    uint16_t port;
    aead_key_t seal; /* the key that encrypts the frames */
    aead_t *aead;    /* NULL if frames use CURVE or security is off */
    share_t *share;
    int orderer;        /* the broker link that sent the last order */
    bool connected;     /* the client has connected to the socket */
    uint64_t announced; /* when the port was last announced, or 0 */
    uint64_t progress;  /* time of the last delivery, or of an order while idle */
    uint64_t returned;  /* share_returned at the last check */
    int fd;             /* of the client's connection, which libzmq owns, or -1 */
    uint64_t acked;     /* the bytes that it had acknowledged, soon after PROGRESS */
    uint64_t sampled_for; /* the value of PROGRESS that ACKED belongs to */

    stream_piece_t *queue; /* ring of SESSION_PIECES, allocated on first use */
    size_t head;
    size_t n;
    in_flight_t *in_flight; /* ring of SESSION_PIECES: sent, perhaps not delivered */
    size_t in_flight_head;
    size_t n_in_flight;
    uint64_t lent;   /* total number of buffers leased */
    uint64_t queued; /* total length of the queued pieces */
    size_t refusals; /* refusals that the socket may still hold; they use no buffer */
    uint64_t refused_at; /* value of `lent` when the last refusal was sent */

    bool started; /* the first queued piece has been opened */
    int failed;   /* read error of that piece, whose refusal is still to be sent */
    bool decompress; /* POSITION and END refer to the uncompressed bytes of the replica
                      */
    uint64_t started_at;
    uint64_t base; /* the offset of a shard in its chunk's stored form, or 0 */
    uint64_t position;
    uint64_t end;
    store_chunk_t *chunk; /* the last chunk read, kept open for further pieces */
    size_t read_ahead;    /* the number of later pieces to download from a bucket */
};

static inline stream_piece_t *piece_at (session_t *self, size_t i)
{
    return &self->queue[(self->head + i) % SESSION_PIECES];
}

static inline in_flight_t *in_flight_at (session_t *self, size_t i)
{
    return &self->in_flight[(self->in_flight_head + i) % SESSION_PIECES];
}

/* Removes the delivered pieces from the in-flight ring. */
static inline void drop_delivered (session_t *self)
{
    uint64_t returned = share_returned (self->share);
    while (self->n_in_flight && in_flight_at (self, 0)->last <= returned) {
        self->in_flight_head = (self->in_flight_head + 1) % SESSION_PIECES;
        self->n_in_flight--;
    }
}

static inline void piece_release (stream_piece_t *piece)
{
    cached_chunk_release (&piece->cached);
    store_close_chunk (&piece->ahead);
}

static inline void piece_done (session_t *self)
{
    piece_release (piece_at (self, 0));
    self->queued -= piece_at (self, 0)->length;
    self->head = (self->head + 1) % SESSION_PIECES;
    self->n--;
    self->started = false;
    self->failed = 0;
}

/* Returns true if the socket accepts a message now. */
bool session_writable (session_t *self);

#endif
