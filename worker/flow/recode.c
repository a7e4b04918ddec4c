/* SPDX-License-Identifier: MPL-2.0 */
/* Admits Recode orders, runs their steps on two threads, and reports their results. The
 * threads share one task, which examines all jobs and sleeps until the next deadline.
 * recode_private.h has the locking rules. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/clock.h"
#include "common/log.h"
#include "common/memory.h"
#include "msgs/features.h"
#include "worker/flow/recode_private.h"

#define THREADS 2

/* --- jobs --- */

recode_job_t *recode_find (recoder_t *self, uint64_t order, const copykey_t *key)
{
    LIST_EACH (recode_job_t, job, &self->jobs, link)
        if (job->order.order == order && copykey_cmp (&job->order.key, key) == 0)
            return job;
    return NULL;
}

recode_job_t *recode_add (recoder_t *self, uint64_t order, const copykey_t *key)
{
    if (self->n_jobs == RECODE_JOBS)
        return NULL;
    recode_job_t *job = memory_zalloc (sizeof *job);
    job->serial = ++self->serial;
    job->order.order = order;
    job->order.key = *key;
    job->deadline = clock_mono () + RECODE_TIMEOUT;
    list_push (&self->jobs, &job->link);
    self->n_jobs++;
    return job;
}

void recode_remove (recoder_t *self, recode_job_t *job)
{
    if (job->cached)
        cached_chunk_fail (job->cached, job->error.code == DFS_EDAMAGED);
    cached_chunk_release (&job->cached);
    if (!job->chunk_is_cached)
        free (job->chunk);
    for (size_t i = 0; i < STRIPE_SHARDS_MAX; i++)
        free (job->shards[i].data);
    for (size_t i = 0; i < STRIPE_PARITY_MAX; i++)
        free (job->parity[i]);
    self->reserved -= job->reserved;
    self->n_jobs--;
    list_remove (&job->link);
    free (job);
}

bool recode_reserve (recoder_t *self, recode_job_t *job, uint64_t bytes)
{
    if (self->reserved - job->reserved + bytes > RECODE_BYTES)
        return false;
    self->reserved += bytes - job->reserved;
    job->reserved = bytes;
    return true;
}

static void wake_after (recoder_t *self, uint64_t delay)
{
    if (!atomic_load (&self->stopping))
        thread_pool_schedule (self->pool, self, delay);
}

void recode_wake (recoder_t *self)
{
    wake_after (self, 0);
}

void recode_set_error (recode_job_t *job, int code, const char *text)
{
    if (job->error.code == DFS_OK)
        fail (&job->error, code, "%s", text);
}

/* --- results --- */

/* DFS_ECANCELED means that the order ended without a verdict on the shard. */
static int shard_code (const recode_job_t *job, unsigned index)
{
    if (job->good & 1U << index)
        return DFS_OK;
    return job->shards[index].code ? job->shards[index].code : DFS_ECANCELED;
}

static void report (recoder_t *self, recode_job_t *job)
{
    const link_recode_t *order = &job->order;
    note_t *note = note_new (NOTE_ORDER_RESULT, order->link);
    char chunk[COPYKEY_TEXT], text[256];

    note->verified = memory_zalloc (STRIPE_SHARDS_MAX * sizeof *note->verified);
    for (unsigned i = 0; i < STRIPE_SHARDS_MAX; i++) {
        if (!(order->shards & 1U << i))
            continue;
        note_verified_t *row = &note->verified[note->n++];
        row->key = order->key;
        row->key.part = stripe_part (order->k, i);
        row->code = shard_code (job, i);
        row->bytes = job->shards[i].received;
        row->verified_at = row->code == DFS_OK ? clock_wall () : 0;
        if (order->check && row->code < 0)
            recode_set_error (job, row->code,
                              "a shard is missing or does not match the chunk");
    }
    note->order = order->order;
    note->trace = order->trace;
    note->code = job->error.code;
    snprintf (note->text, sizeof note->text, "%.*s", (int)sizeof note->text - 1,
              job->error.text);
    if (note->code < 0)
        log_warn ("recode_failed", "req=%016" PRIx64 " chunk=%s err=%d text=%s",
                  order->trace, copykey_text (&order->key, chunk), note->code,
                  log_quote (text, sizeof text, job->error.text));
    notes_push (self->config.notes, &note);
}

static void finish (recoder_t *self, recode_job_t *job)
{
    if (job->state != RECODE_EARLY) {
        report (self, job);
        recode_mark_ended (self, job->order.order, &job->order.key, false);
    }
    recode_remove (self, job);
}

/* --- admission --- */

static uint64_t form_limit (const link_recode_t *order)
{
    if (order->from.id)
        return order->from.length;
    return order->true_len < STRIPE_BYTES_MAX ? order->true_len : STRIPE_BYTES_MAX;
}

/* The stored form is not known before the replica is read, so this is an upper bound.
 */
static uint64_t split_bytes (const recode_job_t *job)
{
    const link_recode_t *order = &job->order;
    uint64_t form = form_limit (order), n_parity = 0;
    uint64_t shard = form / order->k + 2 * DIGEST_BLOCK;

    for (size_t i = 0; i < order->n_grants; i++)
        n_parity += job->grants[i].key.part >= stripe_part (order->k, order->k);
    uint64_t coding =
        form + (n_parity < STRIPE_PARITY_MAX ? n_parity : STRIPE_PARITY_MAX) * shard;
    bool compress = order->compress && order->true_len <= RECODE_COMPRESS_MAX;
    return compress && 2 * order->true_len > coding ? 2 * order->true_len : coding;
}

/* Returns 1 if the order needs a job, 0 if it has nothing to do, or an error. */
static int admit (recoder_t *self, const link_recode_t *order, recode_job_t *job,
                  dfs_error_t *err)
{
    const stripe_t stripe = {order->k, order->from.length};
    const recode_ended_t *ended = recode_find_ended (self, order->order, &order->key);

    if (directory_level (self->config.directory) < FEATURE_STORAGE_SETTINGS)
        return fail (err, DFS_EAGAIN,
                     "this worker codes chunks only at format level 3");
    int n_parity = recode_open_grants (self, order, job->grants, err);
    if (n_parity < 0)
        return n_parity;
    if (order->true_len < STRIPE_BYTES_MIN)
        return fail (err, DFS_EINVAL, "the chunk is too small for an erasure code");
    cached_chunk_t *cached =
        order->keep ? chunk_cache_find (self->config.cache, &order->key) : NULL;
    bool needs_entry = order->keep && !cached;
    cached_chunk_release (&cached);
    if (order->keep && !needs_entry && !order->check && order->n_grants == 0)
        return 0;
    job->order = *order;
    recode_drop_foreign (job);
    uint64_t bytes = order->from.id ? recode_gather_bytes (&stripe, order->shards,
                                                           (unsigned)n_parity)
                                    : 0;
    if ((ended && ended->refused) || !recode_reserve (self, job, bytes))
        return fail (err, DFS_EAGAIN, "the worker is decoding too many chunks at once");
    if (needs_entry)
        job->cached =
            chunk_cache_reserve (self->config.cache, &order->key, form_limit (order));
    if (needs_entry && !job->cached)
        return fail (err, DFS_EAGAIN,
                     "all decoded chunks in the worker's cache are in use");
    job->state = order->from.id ? RECODE_LOCAL : RECODE_QUEUED;
    job->deadline = clock_mono () + RECODE_TIMEOUT;
    return 1;
}

void recoder_order (recoder_t *self, const link_recode_t *order)
{
    dfs_error_t err = {0};

    pthread_mutex_lock (&self->lock);
    recode_job_t *job = recode_find (self, order->order, &order->key);
    if (job && job->state != RECODE_EARLY) { /* a duplicate shares the first result */
        pthread_mutex_unlock (&self->lock);
        return;
    }
    if (!job)
        job = recode_add (self, order->order, &order->key);
    int rc = job ? admit (self, order, job, &err)
                 : fail (&err, DFS_EAGAIN, "the worker has too many recode orders");
    if (rc <= 0) {
        notes_order (self->config.notes, order->link, order->order, order->trace, rc,
                     err.text);
        recode_mark_ended (self, order->order, &order->key, false);
        if (job)
            recode_remove (self, job);
    }
    recode_wake (self);
    pthread_mutex_unlock (&self->lock);
}

/* --- steps: each is entered and left with the mutex --- */

static void split (recoder_t *self, recode_job_t *job)
{
    dfs_error_t err = {0};

    job->state = RECODE_SENDING;
    pthread_mutex_unlock (&self->lock);
    int rc = recode_read_replica (self, job, &err);
    if (rc == DFS_OK)
        recode_produce (self, job);
    pthread_mutex_lock (&self->lock);
    if (rc < 0)
        recode_set_error (job, rc, err.text);
}

static void read_local (recoder_t *self, recode_job_t *job)
{
    pthread_mutex_unlock (&self->lock);
    recode_read_local_shards (self, job);
    pthread_mutex_lock (&self->lock);
    job->state = RECODE_GATHERING;
}

static void decode (recoder_t *self, recode_job_t *job)
{
    unsigned complete = recode_complete (job);

    pthread_mutex_unlock (&self->lock);
    int used = recode_decode (self, job, complete);
    pthread_mutex_lock (&self->lock);
    job->tried = complete;
    if (used == 0)
        return;
    job->state = RECODE_SENDING;
    if (used < 0) {
        recode_set_error (job, used, "the search for intact shards took too long");
        return;
    }
    pthread_mutex_unlock (&self->lock);
    recode_compare (job, (unsigned)used);
    recode_produce (self, job);
    pthread_mutex_lock (&self->lock);
}

/* --- scheduling --- */

typedef void (step_f) (recoder_t *self, recode_job_t *job);

static void fail_job (recode_job_t *job, int code, const char *text)
{
    recode_set_error (job, code, text);
    job->state = RECODE_SENDING;
}

static step_f *next_gather_step (recode_job_t *job, uint64_t now)
{
    unsigned complete = recode_complete (job), awaited = recode_awaited (job);

    if (awaited && now >= job->deadline) {
        for (unsigned i = 0; i < STRIPE_SHARDS_MAX; i++)
            if (awaited & 1U << i)
                job->shards[i].code = DFS_ETIMEOUT;
        job->timed_out = true;
        awaited = 0;
    }
    if ((unsigned)__builtin_popcount (complete) >= job->order.k &&
        complete != job->tried && !(job->order.check && awaited))
        return decode;
    if (awaited)
        return NULL;
    if (job->tried)
        fail_job (job, DFS_EDAMAGED,
                  "no combination of the shards matches the chunk ID");
    else if (job->timed_out)
        fail_job (job, DFS_ETIMEOUT, "too few shards arrived in time");
    else
        fail_job (job, DFS_EUNAVAIL, "too few shards are usable");
    return NULL;
}

/* A split leaves half of the budget to gathers, which cannot wait, unless it is alone.
 * *BLOCKED keeps later splits from overtaking a large one. */
static step_f *next_split_step (recoder_t *self, recode_job_t *job, uint64_t now,
                                bool *blocked)
{
    uint64_t bytes = split_bytes (job);

    if (!*blocked &&
        (self->reserved == 0 || self->reserved + bytes <= RECODE_BYTES / 2) &&
        recode_reserve (self, job, bytes))
        return split;
    *blocked = true;
    if (now >= job->deadline)
        fail_job (job, DFS_EAGAIN, "the worker is coding too many chunks at once");
    return NULL;
}

/* Runs one step or ends one job, and returns true. Otherwise sets *DUE to the next
 * deadline. */
static bool advance (recoder_t *self, uint64_t now, uint64_t *due)
{
    bool blocked = false;

    *due = UINT64_MAX;
    LIST_EACH (recode_job_t, job, &self->jobs, link) {
        step_f *step = NULL;

        if (job->busy)
            continue;
        if (job->state == RECODE_QUEUED)
            step = next_split_step (self, job, now, &blocked);
        else if (job->state == RECODE_LOCAL)
            step = read_local;
        else if (job->state == RECODE_GATHERING)
            step = next_gather_step (job, now);
        if (step) {
            job->busy = true;
            recode_wake (self); /* the other thread takes the next job */
            step (self, job);
            job->busy = false;
            return true;
        }
        if (job->state == RECODE_SENDING ? job->unsent == 0 : now >= job->deadline) {
            finish (self, job);
            return true;
        }
        if (job->state != RECODE_SENDING && job->deadline < *due)
            *due = job->deadline;
    }
    return false;
}

static void run_jobs (void *task, void *arg)
{
    recoder_t *self = task;
    uint64_t now, due = UINT64_MAX;

    (void)arg;
    pthread_mutex_lock (&self->lock);
    do
        now = clock_mono ();
    while (!atomic_load (&self->stopping) && advance (self, now, &due));
    if (due != UINT64_MAX)
        wake_after (self, due - now);
    pthread_mutex_unlock (&self->lock);
}

/* --- the module --- */

/* The only task is the recoder itself, which the pool does not own. */
static void discard_task (void *task)
{
    (void)task;
}

recoder_t *recoder_new (const recoder_config_t *config, dfs_error_t *err)
{
    const thread_pool_config_t threads = {.run = run_jobs,
                                          .min_threads = THREADS,
                                          .max_threads = THREADS,
                                          .discard = discard_task};
    recoder_t *self = memory_zalloc (sizeof *self);

    self->config = *config;
    pthread_mutex_init (&self->lock, NULL);
    self->pool = thread_pool_new (&threads, err);
    if (!self->pool)
        recoder_destroy (&self);
    return self;
}

void recoder_stop (recoder_t *self)
{
    if (!self)
        return;
    pthread_mutex_lock (&self->lock);
    atomic_store (&self->stopping, true);
    pthread_mutex_unlock (&self->lock);
    thread_pool_destroy (&self->pool);
}

void recoder_destroy (recoder_t **self_p)
{
    recoder_t *self = *self_p;

    if (!self)
        return;
    recoder_stop (self);
    LIST_EACH (recode_job_t, job, &self->jobs, link)
        recode_remove (self, job);
    pthread_mutex_destroy (&self->lock);
    free (self);
    *self_p = NULL;
}
