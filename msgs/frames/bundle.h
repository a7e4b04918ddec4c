/* SPDX-License-Identifier: MPL-2.0 */
/* A bundle: short frames in the body of one, each its packed header and then its bytes.
 * They share a message, a seal and the wake-ups on their way. Only sealed connections
 * carry bundles: both their ends know them. Plain functions. */
#ifndef MSGS_FRAMES_BUNDLE_H
#define MSGS_FRAMES_BUNDLE_H

#include <stdbool.h>
#include <zmq.h>

#include "msgs/frames/frame.h"

#define BUNDLE_MEMBER ((size_t)32 * 1024) /* bytes of a frame in a bundle, at most */

/* One that is being filled, in memory of its owner. */
typedef struct bundle {
    uint8_t *data;
    size_t cap, len;
} bundle_t;

/* The room that a frame of LENGTH bytes needs at most. */
size_t bundle_room (size_t length);
/* A frame of LENGTH bytes is short, and there is room for it. */
bool bundle_takes (const bundle_t *self, size_t length);
void bundle_add (bundle_t *self, const frame_t *frame, const void *bytes);
/* The header that goes with it. */
frame_t bundle_header (const bundle_t *self);

/* The frame at *AT of the LEN bytes of a bundle's BODY; *AT goes behind it. 1: BYTES,
 * which is initialised, has a copy of its bytes. 0: that was all. Else the rest is not
 * to be read. */
int bundle_next (const void *body, size_t len, size_t *at, frame_t *frame,
                 zmq_msg_t *bytes, dfs_error_t *err);

#endif
