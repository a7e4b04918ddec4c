/* SPDX-License-Identifier: MPL-2.0 */
/* Collects the shards that other workers send for a Recode. The ingest thread copies
 * each frame into the job under the recoder's mutex.
 *
 * A shard may arrive before its order. It then creates an early job, which reserves the
 * memory for the shards that it holds. A shard may also arrive after its order
 * has ended, so the recoder remembers those orders for a while. */
#include <stdlib.h>
#include <string.h>

#include "common/clock.h"
#include "common/memory.h"
#include "worker/flow/recode_private.h"

/* The chunk is decoded next to all shards. The data shards are then freed, and each
 * parity shard is computed once more for comparison. The outputs come last. */
uint64_t recode_gather_bytes (const stripe_t *stripe, unsigned shards,
                              unsigned n_parity)
{
    unsigned compared = (unsigned)__builtin_popcount (shards >> stripe->k) + 1;
    uint64_t parity = (compared > n_parity ? compared : n_parity) *
                      stripe_shard_length (stripe, stripe->k);
    uint64_t inputs = 0;

    for (unsigned i = 0; i < STRIPE_SHARDS_MAX; i++)
        if (shards & 1U << i)
            inputs += stripe_shard_length (stripe, i);
    return stripe->length + (inputs > parity ? inputs : parity);
}

recode_ended_t *recode_find_ended (recoder_t *self, uint64_t order,
                                   const copykey_t *key)
{
    uint64_t now = clock_mono ();

    for (recode_ended_t *ended = self->ended; ended < self->ended + RECODE_ENDED;
         ended++)
        if (ended->order == order && now < ended->until &&
            copykey_cmp (&ended->key, key) == 0)
            return ended;
    return NULL;
}

void recode_mark_ended (recoder_t *self, uint64_t order, const copykey_t *key,
                        bool refused)
{
    recode_ended_t *ended = recode_find_ended (self, order, key);

    if (!ended)
        ended = &self->ended[self->n_ended++ % RECODE_ENDED];
    *ended = (recode_ended_t){order, *key, clock_mono () + 3 * RECODE_TIMEOUT, refused};
}

static bool same_stripe (const recode_shard_t *a, const recode_shard_t *b)
{
    return a->k == b->k && a->label.id == b->label.id &&
           a->label.length == b->label.length && a->encoding == b->encoding;
}

bool recode_shard_matches (const recode_shard_t *shard, const link_recode_t *order)
{
    return same_stripe (shard, &(recode_shard_t){.k = order->k,
                                                 .label = order->from,
                                                 .encoding = order->encoding});
}

void recode_free_shard (recode_shard_t *shard)
{
    free (shard->data);
    shard->data = NULL;
}

void recode_drop_foreign (recode_job_t *job)
{
    for (unsigned i = 0; i < STRIPE_SHARDS_MAX; i++) {
        recode_shard_t *shard = &job->shards[i];
        if (shard->data && (!(job->order.shards & 1U << i) ||
                            !recode_shard_matches (shard, &job->order))) {
            recode_free_shard (shard);
            shard->code = DFS_ESTALE;
        }
    }
}

unsigned recode_complete (const recode_job_t *job)
{
    unsigned set = 0;

    for (unsigned i = 0; i < STRIPE_SHARDS_MAX; i++)
        if (job->shards[i].data && job->shards[i].received == job->shards[i].length)
            set |= 1U << i;
    return set;
}

unsigned recode_awaited (const recode_job_t *job)
{
    unsigned set = job->order.shards & ~recode_complete (job);

    for (unsigned i = 0; i < STRIPE_SHARDS_MAX; i++)
        if (job->shards[i].code)
            set &= ~(1U << i);
    return set;
}

/* Returns NULL if the memory for SHARD is not available. */
static recode_job_t *add_early_job (recoder_t *self, uint64_t order,
                                    const copykey_t *key, const recode_shard_t *shard)
{
    recode_job_t *job = recode_add (self, order, key);

    if (job && recode_reserve (self, job, shard->length)) {
        recode_wake (self); /* for its deadline */
        return job;
    }
    if (job)
        recode_remove (self, job);
    recode_mark_ended (self, order, key, true);
    return NULL;
}

static uint64_t held_bytes (const recode_job_t *job)
{
    uint64_t bytes = 0;

    for (unsigned i = 0; i < STRIPE_SHARDS_MAX; i++)
        bytes += job->shards[i].data ? job->shards[i].length : 0;
    return bytes;
}

/* Returns 1 if JOB has a buffer for the INCOMING shard, 0 if it does not need the
 * shard, or an error. */
static int prepare_shard (recoder_t *self, recode_job_t *job, unsigned index,
                          const recode_shard_t *incoming, dfs_error_t *err)
{
    recode_shard_t *shard = &job->shards[index];
    bool early = job->state == RECODE_EARLY;

    if (!early && (job->state == RECODE_SENDING || job->timed_out ||
                   !(job->order.shards & 1U << index)))
        return 0;
    if (early ? shard->data && !same_stripe (shard, incoming)
              : !recode_shard_matches (incoming, &job->order)) {
        if (!shard->data)
            shard->code = DFS_ESTALE;
        return fail (err, DFS_ESTALE, "the shard belongs to another stripe");
    }
    if (shard->data)
        return shard->received < shard->length;
    uint64_t needed = held_bytes (job) + incoming->length;
    if (needed > job->reserved && !(early && recode_reserve (self, job, needed))) {
        if (early) /* the order would wait in vain for this shard */
            recode_mark_ended (self, job->order.order, &job->order.key, true);
        return fail (err, DFS_EAGAIN, "the worker has no memory for the shard");
    }
    *shard = *incoming;
    shard->data = memory_zalloc (shard->length);
    return 1;
}

static int receive_frame (recoder_t *self, uint64_t order, const frame_t *frame,
                          const void *data, dfs_error_t *err)
{
    recode_shard_t incoming = {.length = frame->stored_len,
                               .label = frame->stripe,
                               .encoding = frame->encoding};
    copykey_t key = frame->key;
    unsigned index;

    stripe_split_part (key.part, &incoming.k, &index); /* frame_unpack has checked it */
    key.part = 0;
    recode_job_t *job = recode_find (self, order, &key);
    if (!job) {
        const recode_ended_t *ended = recode_find_ended (self, order, &key);
        if (ended && !ended->refused)
            return DFS_OK;
        if (ended || !(job = add_early_job (self, order, &key, &incoming)))
            return fail (err, DFS_EAGAIN,
                         "the worker is decoding too many chunks at once");
    }
    recode_shard_t *shard = &job->shards[index];
    int rc = prepare_shard (self, job, index, &incoming, err);
    /* A sender that reconnects starts again, so frames may repeat. */
    if (rc == 1 && frame->offset > shard->received)
        rc = fail (err, DFS_ESTALE, "the beginning of the shard has expired");
    if (rc == 1 && frame->offset + frame->length > shard->received) {
        memcpy (shard->data + frame->offset, data, frame->length);
        shard->received = frame->offset + frame->length;
    }
    if (rc < 0 || (rc == 1 && shard->received == shard->length))
        recode_wake (self);
    return rc < 0 ? rc : DFS_OK;
}

int recoder_receive (recoder_t *self, uint64_t order, const frame_t *frame,
                     const void *data, dfs_error_t *err)
{
    pthread_mutex_lock (&self->lock);
    int rc = receive_frame (self, order, frame, data, err);
    pthread_mutex_unlock (&self->lock);
    return rc;
}
