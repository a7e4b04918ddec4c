/* SPDX-License-Identifier: MPL-2.0 */
/* Passes the chunk to the store with one store_put. */
#include "worker/flow/single_frame.h"

#include "common/clock.h"
#include "msgs/frames/cells.h"

static int verify (digest_t *digest, const frame_t *frame, const void *data,
                   dfs_error_t *err)
{
    uint8_t sum[DIGEST_LEN];
    int rc = DFS_OK;

    digest_start (digest);
    if (frame->encoding == ENCODING_CELLS) {
        cells_stream_t *stream = cells_stream_new (frame->true_len, frame->stored_len);
        rc = cells_stream_hash (stream, data, frame->length, digest, err);
        cells_stream_destroy (&stream);
    } else
        digest_update (digest, data, frame->length);
    digest_finish (digest, sum);
    return rc < 0 ? rc : admit_sum (sum, &frame->key, err);
}

int single_frame_store (const assemble_config_t *config, digest_t *digest,
                        const frame_t *frame, const grant_t *grant, zmq_msg_t *body,
                        dfs_error_t *err)
{
    const void *data = zmq_msg_data (body);
    int rc = frame_check (frame, data, zmq_msg_size (body), err);
    if (rc == DFS_OK && admit_must_hash (frame, grant))
        rc = verify (digest, frame, data, err);
    if (rc < 0)
        return rc;
    settle_t *settle = settle_arriving (config->settler, frame, grant);
    /* The chunk is verified, so it may be forwarded before it is durable here. The
     * commit thread may own SETTLE after store_put, so the item is removed from it
     * first. */
    forward_item_t *item = NULL;
    if (settle->item && forward_item_reserve (settle->item)) {
        item = settle->item;
        settle->item = NULL;
        forward_item_keep (item, body, frame);
    }
    store_new_t chunk = admit_describe (frame, grant);
    settle->whole_at = clock_mono ();
    rc = store_put (config->store, &chunk, data, frame->crcs, settle_cookie (settle),
                    err);
    if (rc == DFS_EEXIST)
        settle_had (&settle);
    else if (rc < 0 && rc != DFS_EAGAIN) {
        settle_destroy (&settle);
        forward_item_destroy (&item);
        return rc;
    }
    settler_forward (config->settler, &item);
    return DFS_OK;
}
