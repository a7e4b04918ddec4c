/* SPDX-License-Identifier: MPL-2.0 */
/* A bundle is a frame whose body holds several short frames, each as a packed header
 * followed by its data. The frames share one message, one encryption and the thread
 * wake-ups along the way. Only AEAD connections carry bundles, because both ends of
 * such a connection are known to support them. A bundle belongs to one thread. */
#ifndef MSGS_FRAMES_BUNDLE_H
#define MSGS_FRAMES_BUNDLE_H

#include <stdbool.h>
#include <zmq.h>

#include "msgs/frames/frame.h"

#define BUNDLE_FRAME_MAX ((size_t)32 * 1024) /* longest data of a bundled frame */

/* A bundle that is being filled. The caller owns the memory. */
typedef struct bundle {
    uint8_t *data;
    size_t cap, len;
} bundle_t;

/* Returns the most bytes that a frame with LENGTH bytes of data takes in a bundle. */
size_t bundle_frame_size (size_t length);
/* Returns true if a frame with LENGTH bytes of data may be bundled and fits. */
bool bundle_fits (const bundle_t *self, size_t length);
void bundle_add (bundle_t *self, const frame_t *frame, const void *bytes);
/* Returns the header of the frame that carries the bundle. */
frame_t bundle_header (const bundle_t *self);

/* Reads the frame at offset *AT of BODY, which has LEN bytes, and advances *AT. Returns
 * 1 after copying the frame's data into BYTES, which must be initialized. Returns 0 at
 * the end. After a negative result, the rest of BODY must not be read. */
int bundle_next (const void *body, size_t len, size_t *at, frame_t *frame,
                 zmq_msg_t *bytes, dfs_error_t *err);

#endif
