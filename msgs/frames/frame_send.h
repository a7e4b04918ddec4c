/* SPDX-License-Identifier: MPL-2.0 */
/* Sends a chunk frame as one ZeroMQ message of two parts, the header and the data. The
 * caller must be the thread that owns the socket. */
#ifndef MSGS_FRAMES_FRAME_SEND_H
#define MSGS_FRAMES_FRAME_SEND_H

#include <stdbool.h>
#include <zmq.h>

#include "msgs/frames/aead.h"
#include "msgs/frames/frame.h"

/* Sends FRAME and BODY to SOCKET, which must be a writable PUSH socket, and takes over
 * BODY. The high-water mark counts complete messages, so the socket accepts the body
 * once it has accepted the header.
 *
 * Unless AEAD is NULL, the body is encrypted: in place, or in a copy if SHARED says
 * that other code may still read it. After DFS_EAGAIN, nothing was sent, and the caller
 * may only pass BODY to zmq_msg_close. */
int frame_send (void *socket, aead_t *aead, const frame_t *frame, zmq_msg_t *body,
                bool shared);

#endif
