/* SPDX-License-Identifier: MPL-2.0 */
/* Receives frames from the streams of workers, and passes them to the downloads that
 * requested them. This runs in the I/O thread. Receiving pauses while too many frames
 * wait for a job, and frames of other sessions are dropped. */
#include "client/lib/get/get.h"
#include "msgs/frames/bundle.h"

#define BURST 64 /* messages in one turn of the loop */

bool get_receives (const dfs_t *dfs)
{
    return loop_transfers (dfs, TRANSFER_GET) > 0
               ? dfs->gets->frames_queued < get_window (dfs) / 4 * 3
               : prefetch_any_expected (&dfs->prefetches);
}

/* Decrypts the bundle in BYTES, and dispatches its frames. Returns 1 or an error. */
static int receive_bundle (dfs_t *dfs, zmq_msg_t *bytes, const aead_body_t *encryption,
                           dfs_error_t *err)
{
    static const aead_body_t plaintext = {.key.cipher = AEAD_NONE};
    uint8_t *data = zmq_msg_data (bytes);
    size_t len = zmq_msg_size (bytes), at = 0;
    frame_t frame;
    zmq_msg_t payload;

    if (aead_open_body (encryption, data, len, err) < 0)
        return DFS_EAUTH;
    zmq_msg_init (&payload);
    int rc;
    while ((rc = bundle_next (data, len, &at, &frame, &payload, err)) == 1)
        if (frame.session == dfs->session)
            get_frame (dfs, &frame, &payload, &plaintext);
    zmq_msg_close (&payload);
    return rc < 0 ? rc : 1;
}

void get_receive (dfs_t *dfs)
{
    dfs_error_t err = {0};
    aead_body_t body;
    frame_t frame;

    for (int i = 0; i < BURST && get_receives (dfs); i++) {
        zmq_msg_t bytes;
        zmq_msg_init (&bytes);
        int rc = streams_recv (dfs->streams, &frame, &bytes, &body, &err);
        if (rc == 1 && frame.kind == FRAME_BUNDLE)
            rc = receive_bundle (dfs, &bytes, &body, &err);
        else if (rc == 1 && frame.session == dfs->session)
            get_frame (dfs, &frame, &bytes, &body);
        if (rc < 0)
            client_log (dfs, LOG_WARN, "bad_frame err=\"%s\"", err.text);
        zmq_msg_close (&bytes);
        if (rc == 0)
            break;
    }
}
