/* SPDX-License-Identifier: MPL-2.0 */
/* The cache's thread receives each status from the poller in client/tool, and derives
 * the throughput from the workers' byte counters. */
#include "client/gateway/cluster/status_cache.h"

#include <assert.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/dfs_account.h"
#include "client/lib/internal.h"
#include "common/clock.h"
#include "common/log.h"
#include "common/memory.h"
#include "common/units.h"

#define INTERVAL    (1 * SEC) /* between two status requests */
#define LEADER_MS   3000      /* after this wait for the leader, any broker is asked */
#define MAX_AGE     (10 * SEC)
#define POLL_MS     500
#define MAX_WORKERS 4096
#define TIME_EVERY  (5 * SEC)
#define TIME_NOISE  (5 * (int64_t)SEC) /* clocks that differ less agree */

/* The last byte counters of a worker. They reset when the worker restarts. */
typedef struct counter {
    uint32_t id;
    uint64_t in, out;
} counter_t;

typedef struct mean {
    atomic_ullong sum, n;
} mean_t;

struct status_cache {
    const char *cluster;
    uint64_t started; /* wall clock */
    look_t *look;
    pthread_t thread;
    mean_t broker_latency, request_latency;
    pthread_mutex_t lock; /* guards the following members */
    bool stop;
    dfs_status_t status;
    look_news_t news;
    counter_t *counters; /* used only by the cache's thread */
    size_t n_counters;
    uint64_t in, out, since; /* the sample in progress */
    status_cache_sample_t samples[STATUS_CACHE_SAMPLES];
    size_t n_samples, next_sample;
};

/* These are static because the poller may outlive the cache. */
_Atomic uint64_t status_cache_offset;
_Atomic bool status_cache_lacks_workers;
static atomic_ullong leader_at; /* its last reply while the workers were reachable */

/* Runs after each reply of the leader. */
static void ask_time (dfs_t *dfs)
{
    static uint64_t due;
    static bool differed;
    uint64_t time;
    dfs_error_t err;

    if (clock_mono () > leader_at + 3 * INTERVAL / 2 &&
        !(status_cache_lacks_workers = !client_reaches_workers (dfs)))
        leader_at = clock_mono ();
    const uint64_t began = clock_boot ();
    if (began < due || dfs_cluster_time (dfs, &time, &err) < 0 ||
        clock_boot () - began >= TIME_NOISE)
        return;
    const int64_t ahead = (int64_t)(clock_wall () - time);
    const bool differs = llabs (ahead) >= TIME_NOISE;

    status_cache_offset = time - began;
    due = differs ? 0 : began + TIME_EVERY;
    if (differs && !differed)
        log_info ("clock_differs", "seconds=%lld", (long long)ahead / (long long)SEC);
    differed = differs;
}

uint64_t status_cache_now (void)
{
    const uint64_t offset = status_cache_offset, own = clock_wall ();
    const uint64_t time = offset + clock_boot ();

    return offset && llabs ((int64_t)(own - time)) >= TIME_NOISE ? time : own;
}

bool status_cache_can_serve (void)
{
    return leader_at && clock_mono () < leader_at + MAX_AGE;
}

static void mean_add (mean_t *self, uint64_t value)
{
    self->n++;
    self->sum += value;
}

static uint64_t mean_take (mean_t *self)
{
    const uint64_t sum = atomic_exchange (&self->sum, 0),
                   n = atomic_exchange (&self->n, 0);

    return n ? sum / n : 0;
}

void status_cache_add_latency (status_cache_t *self, uint64_t ns)
{
    mean_add (&self->request_latency, ns);
}

static counter_t *find_counter (status_cache_t *self, const dfs_worker_info_t *worker)
{
    for (size_t i = 0; i < self->n_counters; i++)
        if (self->counters[i].id == worker->id)
            return &self->counters[i];
    if (self->n_counters == MAX_WORKERS)
        return NULL;
    self->counters = memory_realloc (self->counters,
                                     (self->n_counters + 1) * sizeof *self->counters);
    self->counters[self->n_counters] =
        (counter_t){worker->id, worker->bytes_in, worker->bytes_out};
    return &self->counters[self->n_counters++];
}

static void update_throughput (status_cache_t *self, const dfs_status_t *status)
{
    uint64_t now = clock_mono ();
    for (size_t i = 0; i < status->n_workers; i++) {
        const dfs_worker_info_t *worker = &status->workers[i];
        /* The brokers report zeros for a dead worker. Keep its last counters, from
         * which it continues if it returns. */
        bool no_data = worker->bytes_in == 0 && worker->bytes_out == 0;
        counter_t *counter = no_data ? NULL : find_counter (self, worker);
        if (!counter)
            continue;
        bool restarted =
            worker->bytes_in < counter->in || worker->bytes_out < counter->out;
        self->in += worker->bytes_in - (restarted ? 0 : counter->in);
        self->out += worker->bytes_out - (restarted ? 0 : counter->out);
        *counter = (counter_t){worker->id, worker->bytes_in, worker->bytes_out};
    }
    if (!self->since)
        self->since = now;
    if (now - self->since < STATUS_CACHE_STEP * SEC)
        return;
    double seconds = (double)(now - self->since) / (double)SEC;
    self->samples[self->next_sample++ % STATUS_CACHE_SAMPLES] = (status_cache_sample_t){
        clock_wall (), (double)self->in / seconds, (double)self->out / seconds,
        mean_take (&self->broker_latency), mean_take (&self->request_latency)};
    self->n_samples += self->n_samples < STATUS_CACHE_SAMPLES;
    self->in = self->out = 0;
    self->since = now;
}

static void *run_thread (void *arg)
{
    status_cache_t *self = arg;
    struct pollfd item = {.fd = look_fd (self->look), .events = POLLIN};
    pthread_mutex_lock (&self->lock);
    while (!self->stop) {
        dfs_status_t status;
        pthread_mutex_unlock (&self->lock);
        poll (&item, 1, POLL_MS);
        pthread_mutex_lock (&self->lock);
        if (!look_take (self->look, &status, &self->news))
            continue;
        if (self->news.answers > 1) /* the first request also opens the connection */
            mean_add (&self->broker_latency, self->news.took_ns);
        update_throughput (self, &status);
        dfs_status_clear (&self->status);
        self->status = status;
    }
    pthread_mutex_unlock (&self->lock);
    return NULL;
}

status_cache_t *status_cache_new (const char *cluster)
{
    status_cache_t *self = memory_zalloc (sizeof *self);
    pthread_mutex_init (&self->lock, NULL);
    self->cluster = cluster;
    self->started = clock_wall ();
    self->look = look_new (INTERVAL, LEADER_MS, ask_time);
    int rc = pthread_create (&self->thread, NULL, run_thread, self);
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
    bool stopped = look_destroy (&self->look);
    dfs_status_clear (&self->status);
    pthread_mutex_destroy (&self->lock);
    free (self->counters);
    free (self);
    return stopped;
}

void status_cache_read (status_cache_t *self, status_cache_read_f *use, void *arg)
{
    pthread_mutex_lock (&self->lock);
    if (self->news.at && clock_mono () - self->news.at < MAX_AGE)
        use (&self->status, true, arg);
    else {
        dfs_status_t unreachable;

        dfs_status_unreachable (&unreachable, self->cluster,
                                self->news.err.code ? self->news.err.text
                                                    : "no broker has responded yet",
                                self->news.at ? self->news.wall : self->started);
        dfs_status_t shown = unreachable;
        shown.brokers = self->status.brokers;
        shown.n_brokers = self->status.n_brokers;
        use (&shown, false, arg);
        dfs_status_clear (&unreachable);
    }
    pthread_mutex_unlock (&self->lock);
}

size_t status_cache_samples (status_cache_t *self,
                             status_cache_sample_t samples[STATUS_CACHE_SAMPLES])
{
    pthread_mutex_lock (&self->lock);
    size_t n = self->n_samples;
    for (size_t i = 0; i < n; i++)
        samples[i] = self->samples[(self->next_sample - n + i) % STATUS_CACHE_SAMPLES];
    pthread_mutex_unlock (&self->lock);
    return n;
}
