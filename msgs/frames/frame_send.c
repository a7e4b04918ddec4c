/* SPDX-License-Identifier: MPL-2.0 */
/* Encrypts a frame if required, and sends it without blocking. */
#include "msgs/frames/frame_send.h"

#include <string.h>

static int seal (aead_t *aead, uint8_t *header, size_t len, zmq_msg_t *body,
                 bool shared)
{
    size_t n = zmq_msg_size (body);
    void *bytes = zmq_msg_data (body);
    zmq_msg_t copy;

    if (!shared) {
        aead_seal (aead, header, len, bytes, bytes, n);
        return DFS_OK;
    }
    if (zmq_msg_init_size (&copy, n) < 0)
        return DFS_EAGAIN;
    aead_seal (aead, header, len, bytes, zmq_msg_data (&copy), n);
    zmq_msg_move (body, &copy);
    zmq_msg_close (&copy);
    return DFS_OK;
}

int frame_send (void *socket, aead_t *aead, const frame_t *frame, zmq_msg_t *body,
                bool shared)
{
    uint8_t packed[FRAME_HEADER_MAX + AEAD_TRAILER];
    size_t len = frame_pack (frame, packed);
    zmq_msg_t header;

    if (aead && seal (aead, packed, len, body, shared) < 0)
        return DFS_EAGAIN;
    if (aead)
        len += AEAD_TRAILER;
    zmq_msg_init_size (&header, len);
    memcpy (zmq_msg_data (&header), packed, len);
    if (zmq_msg_send (&header, socket, ZMQ_SNDMORE | ZMQ_DONTWAIT) < 0) {
        zmq_msg_close (&header);
        return DFS_EAGAIN;
    }
    return zmq_msg_send (body, socket, ZMQ_DONTWAIT) < 0 ? DFS_EAGAIN : DFS_OK;
}
