/* SPDX-License-Identifier: MPL-2.0 */
/* Where chunk bytes come in: a PULL for sealed frames and one for CURVE, connected to
 * the stream of each worker that serves us and never reconnected by themselves; their
 * monitors tell which stream ended. One thread. */
#ifndef CLIENT_LIB_SESSION_STREAMS_H
#define CLIENT_LIB_SESSION_STREAMS_H

#include <stdbool.h>
#include <stdint.h>
#include <zmq.h>

#include "common/error.h"
#include "msgs/control.pb-c.h"
#include "msgs/frames/aead.h"
#include "msgs/frames/frame.h"
#include "msgs/transport/sock.h"

typedef struct streams streams_t;

/* Borrows CTX and ID. */
streams_t *streams_new (void *ctx, const sock_identity_t *id);
void streams_destroy (streams_t **self_p);
/* A worker says where its stream is; connects unless it is connected there. */
int streams_open (streams_t *self, const Dfs__StreamReady *ready, dfs_error_t *err);
/* 1 with a checked header and BYTES (initialised by the caller, who closes it), 0 when
 * nothing is there, DFS_EPROTO for what is no frame (dropped). BODY opens the bytes
 * when its cipher is not AEAD_NONE. */
int streams_recv (streams_t *self, frame_t *frame, zmq_msg_t *bytes, aead_body_t *body,
                  dfs_error_t *err);
/* Id of a worker whose stream ended since (read all frames first), or 0. */
uint32_t streams_ended (streams_t *self);
/* Returns "; " and the cause if a stream could not be connected recently, or else "".
 * The text is meant for the end of an error. */
const char *streams_trouble (const streams_t *self);
/* Returns the highest rate of the last second in bytes per second, or 0 unless several
 * workers have sent data. The rate of a single worker may be the limit of that worker.
 */
uint64_t streams_rate (streams_t *self, uint64_t now);
/* Returns whether any byte has arrived from WORKER during the last PERIOD. */
bool streams_flows (const streams_t *self, uint32_t worker, uint64_t period);
/* Append at most 2 poll items each, for streams_recv and for streams_ended. */
int streams_poll_frames (const streams_t *self, zmq_pollitem_t *items);
int streams_poll_monitors (const streams_t *self, zmq_pollitem_t *items);

#endif
