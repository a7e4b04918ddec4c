/* SPDX-License-Identifier: MPL-2.0 */
#include "client/gateway/cluster/status_cache.h"

#include <assert.h>
#include <poll.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "common/clock.h"
#include "common/units.h"

#define INTERVAL  (1 * SEC) /* between two questions */
#define LEADER_MS 3000      /* then any broker is asked */
#define FRESH     (10 * SEC)
#define TURN_MS   500
#define WORKERS   4096

/* Bytes that a worker has counted so far; it begins anew when it does. */
typedef struct count {
    uint32_t id;
    uint64_t in, out;
} count_t;

struct status_cache {
    look_t *look;
    pthread_t thread;
    pthread_mutex_t lock; /* what follows */
    bool stop;
    dfs_status_t status;
    look_news_t news;
    count_t *counts; /* of the thread alone */
    size_t n_counts;
    uint64_t in, out, since; /* of the sample that is not full yet */
    status_cache_sample_t speeds[STATUS_CACHE_SAMPLES];
    size_t n_speeds, next_speed;
};

static count_t *find_count (status_cache_t *self, const dfs_worker_info_t *worker)
{
    for (size_t i = 0; i < self->n_counts; i++)
        if (self->counts[i].id == worker->id)
            return &self->counts[i];
    if (self->n_counts == WORKERS)
        return NULL;
    self->counts = realloc (self->counts, (self->n_counts + 1) * sizeof *self->counts);
    assert (self->counts);
    self->counts[self->n_counts] =
        (count_t){worker->id, worker->bytes_in, worker->bytes_out};
    return &self->counts[self->n_counts++];
}

static void add_up (status_cache_t *self, const dfs_status_t *status)
{
    uint64_t now = clock_mono ();
    for (size_t i = 0; i < status->n_workers; i++) {
        const dfs_worker_info_t *worker = &status->workers[i];
        /* Of a dead one the brokers tell zeros: it goes on where it was. */
        bool silent = worker->bytes_in == 0 && worker->bytes_out == 0;
        count_t *count = silent ? NULL : find_count (self, worker);
        if (!count)
            continue;
        bool anew = worker->bytes_in < count->in || worker->bytes_out < count->out;
        self->in += worker->bytes_in - (anew ? 0 : count->in);
        self->out += worker->bytes_out - (anew ? 0 : count->out);
        *count = (count_t){worker->id, worker->bytes_in, worker->bytes_out};
    }
    if (!self->since)
        self->since = now;
    if (now - self->since < STATUS_CACHE_STEP * SEC)
        return;
    double seconds = (double)(now - self->since) / (double)SEC;
    self->speeds[self->next_speed++ % STATUS_CACHE_SAMPLES] = (status_cache_sample_t){
        clock_wall (), (double)self->in / seconds, (double)self->out / seconds};
    self->n_speeds += self->n_speeds < STATUS_CACHE_SAMPLES;
    self->in = self->out = 0;
    self->since = now;
}

static void *run_watch (void *arg)
{
    status_cache_t *self = arg;
    struct pollfd item = {.fd = look_fd (self->look), .events = POLLIN};
    pthread_mutex_lock (&self->lock);
    while (!self->stop) {
        dfs_status_t status;
        pthread_mutex_unlock (&self->lock);
        poll (&item, 1, TURN_MS);
        pthread_mutex_lock (&self->lock);
        if (!look_take (self->look, &status, &self->news))
            continue;
        add_up (self, &status);
        dfs_status_clear (&self->status);
        self->status = status;
    }
    pthread_mutex_unlock (&self->lock);
    return NULL;
}

status_cache_t *status_cache_new (void)
{
    status_cache_t *self = calloc (1, sizeof *self);
    assert (self);
    pthread_mutex_init (&self->lock, NULL);
    self->look = look_new (INTERVAL, LEADER_MS);
    int rc = pthread_create (&self->thread, NULL, run_watch, self);
    assert (rc == 0);
    (void)rc;
    return self;
}

bool status_cache_destroy (status_cache_t **self_p)
{
    status_cache_t *self = *self_p;
    if (!self)
        return true;
    *self_p = NULL;
    pthread_mutex_lock (&self->lock);
    self->stop = true;
    pthread_mutex_unlock (&self->lock);
    pthread_join (self->thread, NULL);
    bool over = look_destroy (&self->look);
    dfs_status_clear (&self->status);
    pthread_mutex_destroy (&self->lock);
    free (self->counts);
    free (self);
    return over;
}

void status_cache_read (status_cache_t *self, status_cache_read_f *use, void *arg)
{
    pthread_mutex_lock (&self->lock);
    bool fresh = self->news.at && clock_mono () - self->news.at < FRESH;
    const char *why = fresh                 ? ""
                      : self->news.err.code ? self->news.err.text
                                            : "no broker has responded yet";
    use (&self->status, fresh, why, arg);
    pthread_mutex_unlock (&self->lock);
}

size_t status_cache_samples (status_cache_t *self, status_cache_sample_t speeds[STATUS_CACHE_SAMPLES])
{
    pthread_mutex_lock (&self->lock);
    size_t n = self->n_speeds;
    for (size_t i = 0; i < n; i++)
        speeds[i] = self->speeds[(self->next_speed - n + i) % STATUS_CACHE_SAMPLES];
    pthread_mutex_unlock (&self->lock);
    return n;
}
