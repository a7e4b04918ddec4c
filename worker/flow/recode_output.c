/* SPDX-License-Identifier: MPL-2.0 */
/* Turns the verified chunk of a Recode into its outputs, on the recoder's threads. An
 * output for this worker goes directly to the store. The others go to the forwarder,
 * which borrows the job's buffers, so the job ends only after all of them were sent. */
#include <string.h>

#include "common/clock.h"
#include "common/memory.h"
#include "worker/flow/admit.h"
#include "worker/flow/recode_private.h"

int recode_open_grants (recoder_t *self, const link_recode_t *order, grant_t *grants,
                        dfs_error_t *err)
{
    unsigned shards = 0;

    for (size_t i = 0; i < order->n_grants; i++) {
        grant_t *grant = &grants[i];
        unsigned k, index;
        int rc = admit_open_grant (self->config.directory, order->grants[i].bytes,
                                   order->grants[i].length, grant, err);
        if (rc < 0)
            return rc;
        copykey_t chunk = grant->key;
        chunk.part = 0;
        bool is_shard =
            stripe_split_part (grant->key.part, &k, &index) && k == order->k;
        if (grant->n_targets == 0 || grant->order == 0 || grant->gather ||
            grant->length != order->true_len ||
            copykey_cmp (&chunk, &order->key) != 0 ||
            (grant->key.part != 0 && !is_shard))
            return fail (err, DFS_EPROTO,
                         "an upload grant does not match the recode order");
        if (is_shard)
            shards |= 1U << index;
    }
    return __builtin_popcount (shards >> order->k);
}

static void compute_parity (recode_job_t *job)
{
    const stripe_t stripe = {job->order.k, job->label.length};

    for (size_t i = 0; i < job->order.n_grants; i++) {
        unsigned k, index;
        if (stripe_split_part (job->grants[i].key.part, &k, &index) && index >= k &&
            !job->parity[index - k])
            job->parity[index - k] = memory_zalloc (stripe_shard_length (&stripe, k));
    }
    stripe_encode (&stripe, job->chunk, job->parity);
}

/* Fills FIRST as the first frame of output I would be filled, and returns its bytes. */
static const uint8_t *describe_output (recoder_t *self, const recode_job_t *job,
                                       size_t i, frame_t *first)
{
    stripe_t stripe = {.length = job->label.length};
    unsigned index;

    *first = (frame_t){.session = directory_session (self->config.directory),
                       .trace = job->order.trace,
                       .key = job->grants[i].key,
                       .encoding = job->encoding,
                       .true_len = job->order.true_len,
                       .stored_len = job->label.length,
                       .grant_len = job->order.grants[i].length};
    memcpy (first->grant, job->order.grants[i].bytes, first->grant_len);
    if (!stripe_split_part (first->key.part, &stripe.k, &index))
        return job->chunk;
    first->stripe = job->label;
    first->stored_len = stripe_shard_length (&stripe, index);
    return index < stripe.k ? job->chunk + stripe_shard_offset (&stripe, index)
                            : job->parity[index - stripe.k];
}

static int write_all (store_append_t *append, const uint8_t *data, uint64_t length,
                      dfs_error_t *err)
{
    uint32_t crcs[FRAME_BLOCKS];
    int rc = DFS_OK;

    for (uint64_t at = 0; rc == DFS_OK && at < length; at += FRAME_MAX) {
        size_t n = length - at < FRAME_MAX ? length - at : FRAME_MAX;
        digest_blocks (data + at, n, crcs);
        rc = store_write (append, at, data + at, n, crcs, err);
    }
    return rc;
}

/* The settle reports the outcome of the commit, as it does for a chunk from ingest. */
static int store_output (recoder_t *self, const frame_t *first, const grant_t *grant,
                         const uint8_t *data, dfs_error_t *err)
{
    const store_new_t copy = admit_describe (first, grant);
    settle_t *settle = settle_arriving (self->config.settler, first, grant);
    store_append_t *append =
        store_begin (self->config.store, &copy, settle_cookie (settle), err);

    if (!append && err->code == DFS_EEXIST) {
        settle_had (&settle);
        return DFS_OK;
    }
    if (!append && err->code == DFS_EAGAIN) /* the renewal has taken the settle */
        return DFS_OK;
    int rc = append ? write_all (append, data, copy.stored_len, err) : err->code;
    if (rc < 0) {
        store_abort (&append);
        settle_destroy (&settle);
        return rc;
    }
    settle->whole_at = clock_mono ();
    store_seal (&append);
    return DFS_OK;
}

/* A failure after the end of the job is reported under the order that the grant names,
 * as for a Replicate. */
static void output_ended (const forward_item_t *item, int code, const char *text)
{
    recoder_t *self = item->ended_arg;
    recode_job_t *owner = NULL;

    pthread_mutex_lock (&self->lock);
    LIST_EACH (recode_job_t, job, &self->jobs, link)
        if (job->serial == item->ended_id)
            owner = job;
    if (owner) {
        if (code < 0)
            recode_set_error (owner, code, text);
        if (item->data && --owner->unsent == 0)
            recode_wake (self);
    } else if (code < 0)
        notes_order (self->config.notes, item->orderer, item->order, item->trace, code,
                     text);
    pthread_mutex_unlock (&self->lock);
}

static void queue_output (recoder_t *self, recode_job_t *job, const frame_t *first,
                          const grant_t *grant, const uint8_t *data)
{
    forward_item_t *item = forward_item_new ();

    *item = (forward_item_t){.target = grant->targets[0],
                             .orderer = job->order.link,
                             .upload = grant->upload,
                             .order = grant->order,
                             .trace = first->trace,
                             .key = first->key,
                             .grant_len = first->grant_len,
                             .encoding = first->encoding,
                             .true_len = first->true_len,
                             .stored_len = first->stored_len,
                             .stripe = first->stripe,
                             .data = data,
                             .ended = output_ended,
                             .ended_arg = self,
                             .ended_id = job->serial};
    memcpy (item->grant, first->grant, first->grant_len);
    pthread_mutex_lock (&self->lock);
    job->unsent++;
    pthread_mutex_unlock (&self->lock);
    forward_queue (self->config.forward, &item);
}

void recode_produce (recoder_t *self, recode_job_t *job)
{
    uint32_t worker = directory_self (self->config.directory);

    if (job->cached) {
        const store_info_t info = {.key = job->order.key,
                                   .true_len = job->order.true_len,
                                   .stored_len = job->label.length,
                                   .encoding = job->encoding};
        cached_chunk_fill (job->cached, &info, job->chunk);
        job->chunk_is_cached = true;
    }
    compute_parity (job);
    for (size_t i = 0; i < job->order.n_grants; i++) {
        const grant_t *grant = &job->grants[i];
        dfs_error_t err = {0};
        frame_t first;
        const uint8_t *data = describe_output (self, job, i, &first);

        if (grant->targets[0] != worker)
            queue_output (self, job, &first, grant, data);
        else if (store_output (self, &first, grant, data, &err) < 0) {
            pthread_mutex_lock (&self->lock);
            recode_set_error (job, err.code, err.text);
            pthread_mutex_unlock (&self->lock);
        }
    }
}
