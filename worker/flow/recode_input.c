/* SPDX-License-Identifier: MPL-2.0 */
/* Obtains the chunk of a Recode from a replica or from shards, and verifies its
 * SHA-256. These functions run on the recoder's threads. A job has a chunk only if that
 * chunk was verified in exactly the stored form from which the outputs are made. */
#include <stdlib.h>
#include <string.h>

#include "common/clock.h"
#include "common/memory.h"
#include "msgs/frames/cells.h"
#include "worker/flow/recode_private.h"

static bool matches_key (const link_recode_t *order, const uint8_t *form,
                         uint64_t length, uint8_t encoding)
{
    digest_t *digest = digest_new ();
    uint8_t sum[DIGEST_LEN];
    dfs_error_t err = {0};
    int rc = DFS_OK;

    digest_start (digest);
    if (encoding == ENCODING_CELLS) {
        cells_stream_t *cells = cells_stream_new (order->true_len, length);
        rc = cells_stream_hash (cells, form, length, digest, &err);
        cells_stream_destroy (&cells);
    } else
        digest_update (digest, form, length);
    digest_finish (digest, sum);
    digest_destroy (&digest);
    return rc >= 0 && memcmp (sum, order->key.digest, DIGEST_LEN) == 0;
}

/* Reads all stored bytes of CHUNK, and checks their CRCs. Returns owned, or NULL. */
static uint8_t *read_copy (store_chunk_t *chunk, dfs_error_t *err)
{
    uint64_t length = store_chunk_info (chunk)->stored_len;
    uint8_t *data = memory_zalloc (length);

    for (uint64_t at = 0; at < length; at += FRAME_MAX) {
        size_t n = length - at < FRAME_MAX ? length - at : FRAME_MAX;
        if (store_read (chunk, at, data + at, n, NULL, true, err) < 0) {
            free (data);
            return NULL;
        }
    }
    return data;
}

/* --- splits --- */

static bool is_codable (uint64_t length)
{
    return length >= STRIPE_BYTES_MIN && length <= STRIPE_BYTES_MAX;
}

static int refuse_size (uint64_t length, dfs_error_t *err)
{
    return fail (
        err, DFS_EINVAL,
        "the stored form has %llu bytes, but an erasure code needs 1 to 16 MiB",
        (unsigned long long)length);
}

/* Replaces the plain *FORM by the compressed one, if that can be coded. */
static void compress_form (uint8_t **form, store_info_t *info)
{
    size_t length;
    uint8_t *compressed =
        cells_compress (&(struct iovec){*form, info->true_len}, 1, &length);

    if (!compressed || !is_codable (length)) {
        free (compressed);
        return;
    }
    free (*form);
    *form = compressed;
    info->stored_len = length;
    info->encoding = ENCODING_CELLS;
}

int recode_read_replica (recoder_t *self, recode_job_t *job, dfs_error_t *err)
{
    const link_recode_t *order = &job->order;
    store_chunk_t *chunk = store_open_chunk (self->config.store, &order->key, err);
    uint8_t *form = NULL;
    uint64_t bytes;

    if (!chunk)
        return err->code;
    store_info_t info = *store_chunk_info (chunk);
    bool compress = order->compress && info.encoding == ENCODING_PLAIN &&
                    info.true_len <= RECODE_COMPRESS_MAX;
    if (info.true_len != order->true_len)
        fail (err, DFS_EINVAL, "the recode order is for a different chunk length");
    else if (!compress && !is_codable (info.stored_len))
        refuse_size (info.stored_len, err);
    else
        form = read_copy (chunk, err);
    store_close_chunk (&chunk);
    if (!form)
        return err->code;
    if (compress)
        compress_form (&form, &info);
    if (!is_codable (info.stored_len)) {
        free (form);
        return refuse_size (info.stored_len, err);
    }
    if (!matches_key (order, form, info.stored_len, info.encoding)) {
        free (form);
        /* This call quarantines the replica, and reports the damage. */
        store_verify (self->config.store, &order->key, &bytes, err);
        return fail (err, DFS_EDAMAGED,
                     "the SHA-256 of the replica does not match the chunk ID");
    }
    job->chunk = form;
    job->label = (stripe_label_t){order->new_stripe, (uint32_t)info.stored_len};
    job->encoding = info.encoding;
    return DFS_OK;
}

/* --- gathers --- */

/* Leaves *SHARD without data and without a code if this worker has no such shard. */
static void read_local_shard (recoder_t *self, const link_recode_t *order,
                              unsigned index, recode_shard_t *shard)
{
    const stripe_t stripe = {order->k, order->from.length};
    copykey_t key = order->key;
    dfs_error_t err = {0};

    key.part = stripe_part (order->k, index);
    store_chunk_t *chunk = store_open_chunk (self->config.store, &key, &err);
    if (!chunk) {
        shard->code = err.code == DFS_EDAMAGED ? err.code : 0;
        return;
    }
    const store_info_t *info = store_chunk_info (chunk);
    *shard = (recode_shard_t){.length = info->stored_len,
                              .k = order->k,
                              .label = info->stripe,
                              .encoding = info->encoding};
    if (recode_shard_matches (shard, order) &&
        shard->length == stripe_shard_length (&stripe, index)) {
        shard->data = read_copy (chunk, &err);
        shard->received = shard->data ? shard->length : 0;
        shard->code = shard->data ? 0 : err.code;
        if (order->keep)
            notes_client_read (self->config.notes, chunk);
    }
    store_close_chunk (&chunk);
}

void recode_read_local_shards (recoder_t *self, recode_job_t *job)
{
    for (unsigned i = 0; i < STRIPE_SHARDS_MAX; i++) {
        recode_shard_t shard = {0};

        if (!(job->order.shards & 1U << i))
            continue;
        read_local_shard (self, &job->order, i, &shard);
        pthread_mutex_lock (&self->lock);
        if (!job->shards[i].data && (shard.data || shard.code))
            job->shards[i] = shard;
        else
            recode_free_shard (&shard);
        pthread_mutex_unlock (&self->lock);
    }
}

/* The subsets are tried in numerical order. Data shards therefore come first, and one
 * wrong shard costs at most k more attempts. */
int recode_decode (recoder_t *self, recode_job_t *job, unsigned complete)
{
    const link_recode_t *order = &job->order;
    const stripe_t stripe = {order->k, order->from.length};
    uint64_t deadline = clock_mono () + RECODE_TIMEOUT;
    uint8_t *form = memory_zalloc (stripe.length);
    int rc = 0;

    for (unsigned subset = 0; rc == 0 && (subset = (subset - complete) & complete);) {
        const uint8_t *shards[STRIPE_SHARDS_MAX];

        if ((unsigned)__builtin_popcount (subset) != order->k ||
            !(subset & ~job->tried))
            continue;
        for (unsigned i = 0; i < STRIPE_SHARDS_MAX; i++)
            shards[i] = subset & 1U << i ? job->shards[i].data : NULL;
        if (stripe_decode (&stripe, shards, form, NULL) == DFS_OK &&
            matches_key (order, form, stripe.length, order->encoding)) {
            job->chunk = form;
            job->label = order->from;
            job->encoding = order->encoding;
            return (int)subset;
        }
        if (atomic_load (&self->stopping) || clock_mono () > deadline)
            rc = DFS_ETIMEOUT;
    }
    free (form);
    return rc;
}

static bool shard_is_right (const recode_job_t *job, unsigned index)
{
    const stripe_t stripe = {job->order.k, job->label.length};
    const recode_shard_t *shard = &job->shards[index];
    uint8_t *parity[STRIPE_PARITY_MAX] = {0};

    if (index < stripe.k)
        return memcmp (shard->data, job->chunk + stripe_shard_offset (&stripe, index),
                       shard->length) == 0;
    uint8_t *expected = parity[index - stripe.k] = memory_zalloc (shard->length);
    stripe_encode (&stripe, job->chunk, parity);
    bool right = memcmp (shard->data, expected, shard->length) == 0;
    free (expected);
    return right;
}

void recode_compare (recode_job_t *job, unsigned used)
{
    unsigned complete = recode_complete (job);

    for (unsigned i = 0; i < STRIPE_SHARDS_MAX; i++) {
        unsigned bit = 1U << i;

        if (complete & bit) {
            if ((used & bit && !job->order.check) || shard_is_right (job, i))
                job->good |= bit;
            else
                job->shards[i].code = DFS_EDAMAGED;
        }
        recode_free_shard (&job->shards[i]);
    }
}
