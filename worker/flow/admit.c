/* SPDX-License-Identifier: MPL-2.0 */
#include <inttypes.h>
#include <string.h>

#include "msgs/control.pb-c.h"
#include "msgs/features.h"
#include "msgs/frames/cells.h"
#include "msgs/transport/sock.h"
#include "worker/flow/admit.h"

uint32_t sender_slot (const sender_t *sender, uint32_t slots)
{
    uint32_t number = (uint32_t)sender->fd;
    if (sender->has_key)
        memcpy (&number, sender->key, sizeof number);
    return number % slots;
}

static int check_sender (const admit_t *self, const frame_t *frame,
                         const grant_t *grant, const sender_t *sender, dfs_error_t *err)
{
    if (!self->secure)
        return DFS_OK;
    if (!sender->has_key)
        return fail (err, DFS_EAUTH, "the sender is not authenticated");
    int role = zap_lookup (self->zap, sock_domain (SOCK_INGEST), sender->key, NULL, 0);
    if (admit_must_hash (frame, grant)) {
        if (memcmp (grant->client_key, sender->key, 32) != 0)
            return fail (err, DFS_EAUTH,
                         "the upload grant was issued to another client");
        if (role == DFS__ROLE__ROLE_NONE) /* its connection is older than that */
            return fail (err, DFS_EAUTH, "the sender's key has been revoked");
        return DFS_OK;
    }
    if (role != DFS__ROLE__ROLE_WORKER)
        return fail (err, DFS_EAUTH, "only a worker may forward this chunk");
    return DFS_OK;
}

static int check_epoch (const admit_t *self, const grant_t *grant, uint64_t now,
                        dfs_error_t *err)
{
    /* A grant outlives the term of the leader that gave it: what counts in the end is
     * decided when the chunk is referenced. It does not outlive the cluster. */
    uint32_t incarnation;
    uint64_t term;
    epoch_get (self->epoch, &incarnation, &term);
    if (grant->incarnation < incarnation)
        return fail (
            err, DFS_ESTALE,
            "the upload grant was issued by an earlier incarnation of the cluster");
    uint64_t log_time = directory_log_time (self->directory, now);
    if (grant->expiry_ns && log_time > grant->expiry_ns)
        return fail (err, DFS_ESTALE, "the upload grant has expired");
    return DFS_OK;
}

int admit_open_grant (directory_t *directory, const uint8_t *data, size_t len,
                      grant_t *grant, dfs_error_t *err)
{
    uint32_t key_id;
    uint8_t key[32];
    if (grant_key_id (data, len, &key_id) < 0)
        return fail (err, DFS_EPROTO, "malformed upload grant");
    if (!directory_key (directory, key_id, key))
        return fail (err, DFS_EAUTH, "the upload grant is signed with an unknown key");
    return grant_unpack (data, len, key, grant, err);
}

int admit_frame (const admit_t *self, const frame_t *frame, const sender_t *sender,
                 uint64_t now, grant_t *grant, dfs_error_t *err)
{
    if (frame->grant_len == 0 || frame->offset != 0)
        return fail (err, DFS_EPROTO,
                     "the first frame of the chunk has no upload grant");
    uint32_t worker = directory_self (self->directory);
    if (worker == 0 || directory_n_keys (self->directory) == 0)
        return fail (err, DFS_EUNAVAIL,
                     "this worker has not registered with a broker yet");
    int rc =
        admit_open_grant (self->directory, frame->grant, frame->grant_len, grant, err);
    if (rc < 0)
        return rc;
    if (frame->hop >= grant->n_targets || grant->targets[frame->hop] != worker)
        return fail (err, DFS_EAUTH, "the upload grant is for another worker");
    if (copykey_cmp (&grant->key, &frame->key) != 0)
        return fail (err, DFS_EAUTH, "the upload grant is for another chunk");
    if (grant->length != frame->true_len || frame->stored_len == 0)
        return fail (err, DFS_EAUTH,
                     "the upload grant is for a different chunk length");
    /* No worker can check a shard against the chunk's name, so no client may send one.
     */
    if (frame->key.part != 0 && grant->order == 0)
        return fail (err, DFS_EAUTH, "only a worker with an order may send a shard");
    if (grant->gather && frame->key.part == 0)
        return fail (err, DFS_EPROTO, "only shards can be gathered");
    /* The sender tries again, because the news of an upgrade may still be on its way.
     */
    if ((frame->encoding != ENCODING_PLAIN || frame->key.part != 0) &&
        directory_level (self->directory) < FEATURE_STORAGE_SETTINGS)
        return fail (err, DFS_EAGAIN, "this worker accepts %s only at format level 3",
                     frame->key.part ? "shards" : "compressed chunks");
    rc = check_epoch (self, grant, now, err);
    return rc < 0 ? rc : check_sender (self, frame, grant, sender, err);
}

bool admit_must_hash (const frame_t *frame, const grant_t *grant)
{
    return frame->hop == 0 && grant->order == 0;
}

store_new_t admit_describe (const frame_t *frame, const grant_t *grant)
{
    return (store_new_t){.key = frame->key,
                         .true_len = frame->true_len,
                         .stored_len = frame->stored_len,
                         .birth = grant->birth,
                         .upload = grant->upload,
                         .stripe = frame->stripe,
                         .encoding = frame->encoding,
                         .more = frame->flags & FRAME_MORE};
}

int admit_sum (const uint8_t sum[DIGEST_LEN], const copykey_t *key, dfs_error_t *err)
{
    if (memcmp (sum, key->digest, DIGEST_LEN) != 0)
        return fail (err, DFS_EDAMAGED,
                     "the SHA-256 of the received data does not match the chunk ID");
    return DFS_OK;
}
