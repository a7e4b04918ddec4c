/* SPDX-License-Identifier: MPL-2.0 */
/* Decides which stream sends the next frame. The users take turns by deficit round
 * robin, with a quantum in proportion to their weights, and the streams of one user
 * take turns frame by frame. A user who cannot send forfeits the turn, so no capacity
 * is left unused. The streams thread owns this state. */
#ifndef WORKER_FLOW_STREAM_TURNS_H
#define WORKER_FLOW_STREAM_TURNS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/list.h"

/* The place of one stream in the rotation. It is zero at first. */
typedef struct stream_turn {
    list_t node;
    struct stream_user *user;
    bool active; /* set by the caller: the stream has data queued or in flight */
} stream_turn_t;

typedef struct stream_turns stream_turns_t;

/* Sends one frame of the stream at TURN, which is entitled to 1/DIVISOR of the buffers.
 * Returns false if the stream cannot send now. Sets *BYTES otherwise. */
typedef bool (stream_send_f) (stream_turn_t *turn, size_t divisor, size_t *bytes,
                              void *arg);

stream_turns_t *stream_turns_new (void);
/* All streams must have left. */
void stream_turns_destroy (stream_turns_t **self_p);
/* Makes TURN a stream of USER, who has WEIGHT from now on. */
void stream_turns_join (stream_turns_t *self, stream_turn_t *turn, uint32_t user,
                        uint32_t weight);
void stream_turns_leave (stream_turns_t *self, stream_turn_t *turn);
/* Calls SEND until MAX_FRAMES are sent, and then returns true. Returns false as soon as
 * every active stream has failed to send. */
bool stream_turns_run (stream_turns_t *self, size_t max_frames, stream_send_f *send,
                       void *arg);

#endif
