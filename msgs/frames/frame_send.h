/* SPDX-License-Identifier: MPL-2.0 */
/* A chunk frame on its way out: header and bytes as one message. Plain function. */
#ifndef MSGS_FRAMES_FRAME_SEND_H
#define MSGS_FRAMES_FRAME_SEND_H

#include <stdbool.h>
#include <zmq.h>

#include "msgs/frames/aead.h"
#include "msgs/frames/frame.h"

/* Sends FRAME's header and BODY (taken) to SOCKET, a PUSH that is writable: it counts
 * whole messages against its mark, so the second part goes where the first went. Sealed
 * by AEAD unless that is NULL: in place, or in a copy when somebody may read BODY's
 * bytes later (SHARED). DFS_EAGAIN: nothing was sent, and what BODY holds now is only
 * good for zmq_msg_close. */
int frame_send (void *socket, aead_t *aead, const frame_t *frame, zmq_msg_t *body,
                bool shared);

#endif
