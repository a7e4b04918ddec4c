/* SPDX-License-Identifier: MPL-2.0 */
/* Sends pieces of chunks to clients: one thread pumps all stream sessions in turn
 * (stream_turns.h), from one window of buffers. Orders come from any thread. */
#ifndef WORKER_FLOW_STREAM_SERVER_H
#define WORKER_FLOW_STREAM_SERVER_H

#include "worker/flow/session.h"

typedef struct streams stream_server_t;

typedef struct stream_server_config {
    void *ctx;
    const sock_identity_t *identity;
    zap_t *zap;
    store_t *store;
    chunk_cache_t *cache;
    notes_t *notes;
    const char *bind;
    uint16_t port_lo; /* 0: the kernel picks */
    uint16_t port_hi;
} stream_server_config_t;

/* An order to send pieces of chunks to one session, or to stop that. */
typedef struct stream_order {
    bool cancel;    /* only these pieces; the whole session when there are none */
    uint64_t yield; /* no session's: give back so many bytes that wait */
    int orderer;    /* number of the link it came from */
    uint64_t session;
    bool has_key;
    uint32_t cipher; /* client's best for sealed frames; 0: it knows none */
    uint8_t client_key[32];
    uint32_t user, weight; /* as in SendOrder */
    size_t n;
    stream_piece_t pieces[];
} stream_order_t;

typedef struct stream_server_stats {
    uint64_t bytes;  /* sent since the start */
    uint64_t sealed; /* of those */
    uint64_t queued;
    uint32_t sessions;
} stream_server_stats_t;

/* Starts the thread. What CONFIG points to is borrowed until destroy. */
stream_server_t *stream_server_new (const stream_server_config_t *config,
                                    dfs_error_t *err);
/* Closes all sessions and ends the thread. */
void stream_server_destroy (stream_server_t **self_p);

/* Returns owned, room for N pieces, zeroed. */
stream_order_t *stream_order_new (size_t n);
/* Takes the order. Any thread. */
void stream_server_order (stream_server_t *self, stream_order_t **order_p);
/* Any thread. */
void stream_server_stats (stream_server_t *self, stream_server_stats_t *stats);

#endif
