/* SPDX-License-Identifier: MPL-2.0 */
#include "client/lib/util/pool.h"

#include <assert.h>
#include <pthread.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "common/memory.h"
#include "common/thread/thread_pool.h"

#define POOL_THREADS 640 /* with those whose jobs wait */
#define TAKE_JOBS    8   /* at most, under one lock, when many are queued */
#define LANES_ALL    16  /* of all threads: there are no more chunks in memory */

/* The digests of a runner, which is a task that takes jobs from the queue until none
 * is left. They are kept for the next runner. */
typedef struct runner {
    struct runner *next;
    digest_t *digests[DIGEST_LANES];
} runner_t;

struct pool {
    thread_pool_t *threads;
    pthread_mutex_t lock;
    runner_t *unused;
    size_t base;     /* threads it began with */
    size_t limit;    /* of those that run */
    size_t running;  /* but for those that wait */
    size_t starting; /* runners that count as running and have not begun */
    size_t waiting;  /* runners in a job that waits */
    size_t queued;
    job_t *head; /* to run */
    job_t **tail;
    job_t *done; /* finished, in order */
    job_t **done_tail;
    digest_t *digest; /* for brief jobs */
    size_t lanes;
    int fd;
};

/* With the lock held: whether NEXT goes along with FIRST and the N - 1 behind that. A
 * job that waits goes alone. Small ones go in a short chain, so that they do not fight
 * for the lock, but never more than a fair share of what is queued. */
static bool goes_along (const pool_t *self, const job_t *first, const job_t *next,
                        size_t n)
{
    if (!next || first->waits || next->waits || next->together != first->together)
        return false;
    if (first->together)
        return n < self->lanes;
    return n < TAKE_JOBS && n < self->queued / (self->base * 2);
}

/* With the lock held: a chain for one thread. */
static job_t *take (pool_t *self)
{
    job_t *first = self->head, *last = first;
    size_t n = 1;

    for (; goes_along (self, first, last->next, n); n++)
        last = last->next;
    self->queued -= n;
    self->head = last->next;
    if (!self->head)
        self->tail = &self->head;
    last->next = NULL;
    return first;
}

/* Runs the chain FIRST; returns its last. */
static job_t *run_chain (job_t *first, digest_t *const digests[])
{
    job_t *jobs[DIGEST_LANES], *last = NULL;
    size_t n = 0;

    for (job_t *job = first; job; job = job->next) {
        last = job;
        if (job->together)
            jobs[n++] = job;
        else
            job->run (job, digests[0]);
    }
    if (n > 0)
        jobs[0]->together (jobs, n, digests);
    return last;
}

/* With the lock held: starts runners for the queued jobs, up to the limit. */
static void start_runners (pool_t *self)
{
    while (self->running < self->limit && self->starting < self->queued) {
        runner_t *runner = self->unused;
        if (runner)
            self->unused = runner->next;
        else
            runner = memory_zalloc (sizeof *runner);
        self->running++;
        self->starting++;
        thread_pool_submit (self->threads, runner);
    }
}

/* With the lock held: a runner enters or leaves a job that WAITS, and so gives up its
 * place to another thread or takes it back. */
static void set_waiting (pool_t *self, bool waits)
{
    self->waiting = waits ? self->waiting + 1 : self->waiting - 1;
    self->running = waits ? self->running - 1 : self->running + 1;
    size_t threads = self->base + self->waiting;
    thread_pool_set_max (self->threads,
                         (unsigned)(threads < POOL_THREADS ? threads : POOL_THREADS));
    start_runners (self);
}

/* With the lock held: offers the chain from FIRST to LAST to pool_collect. */
static void add_done (pool_t *self, job_t *first, job_t *last)
{
    if (!self->done)
        eventfd_write (self->fd, 1);
    *self->done_tail = first;
    self->done_tail = &last->next;
}

static void run_jobs (void *task, void *arg)
{
    runner_t *runner = task;
    pool_t *self = arg;

    for (size_t i = 0; i < DIGEST_LANES; i++)
        if (!runner->digests[i])
            runner->digests[i] = digest_new ();
    pthread_mutex_lock (&self->lock);
    self->starting--;
    while (self->head && self->running <= self->limit) {
        job_t *jobs = take (self);
        bool waits = jobs->waits;
        if (waits)
            set_waiting (self, true);
        pthread_mutex_unlock (&self->lock);
        job_t *last = run_chain (jobs, runner->digests);
        pthread_mutex_lock (&self->lock);
        if (waits)
            set_waiting (self, false);
        add_done (self, jobs, last);
    }
    self->running--;
    runner->next = self->unused;
    self->unused = runner;
    pthread_mutex_unlock (&self->lock);
}

pool_t *pool_new (size_t threads, dfs_error_t *err)
{
    pool_t *self = calloc (1, sizeof *self);

    assert (self);
    pthread_mutex_init (&self->lock, NULL);
    self->digest = digest_new ();
    self->tail = &self->head;
    self->done_tail = &self->done;
    self->lanes =
        threads * digest_lanes () > LANES_ALL ? LANES_ALL / threads : digest_lanes ();
    assert (self->lanes > 0);
    self->fd = eventfd (0, EFD_NONBLOCK | EFD_CLOEXEC);
    if (self->fd < 0) {
        fail_errno (err, "eventfd");
        pool_destroy (&self);
        return NULL;
    }
    const thread_pool_config_t config = {.run = run_jobs,
                                         .arg = self,
                                         .min_threads = (unsigned)threads,
                                         .max_threads = (unsigned)threads};
    self->base = self->limit = threads;
    self->threads = thread_pool_new (&config, err);
    if (!self->threads)
        pool_destroy (&self);
    return self;
}

void pool_destroy (pool_t **self_p)
{
    pool_t *self = *self_p;

    if (!self)
        return;
    assert (self->head == NULL);
    thread_pool_destroy (&self->threads);
    while (self->unused) {
        runner_t *runner = self->unused;
        self->unused = runner->next;
        for (size_t i = 0; i < DIGEST_LANES; i++)
            digest_destroy (&runner->digests[i]);
        free (runner);
    }
    digest_destroy (&self->digest);
    if (self->fd >= 0)
        close (self->fd);
    pthread_mutex_destroy (&self->lock);
    free (self);
    *self_p = NULL;
}

int pool_fd (const pool_t *self)
{
    return self->fd;
}

size_t pool_lanes (const pool_t *self)
{
    return self->lanes;
}

void pool_limit (pool_t *self, size_t n)
{
    pthread_mutex_lock (&self->lock);
    self->limit = n == 0 || n > self->base ? self->base : n;
    start_runners (self);
    pthread_mutex_unlock (&self->lock);
}

void pool_submit (pool_t *self, job_t *jobs)
{
    size_t n = 0;
    job_t *last = NULL;

    for (job_t *job = jobs; job; job = job->next) {
        last = job;
        n++;
    }
    if (n == 0)
        return;
    pthread_mutex_lock (&self->lock);
    if (n == 1 && jobs->brief && self->running == 0 && !self->head) {
        jobs->run (jobs, self->digest);
        add_done (self, jobs, last);
    } else {
        *self->tail = jobs;
        self->tail = &last->next;
        self->queued += n;
        start_runners (self);
    }
    pthread_mutex_unlock (&self->lock);
}

size_t pool_collect (pool_t *self)
{
    uint64_t count;
    size_t n = 0;

    pthread_mutex_lock (&self->lock);
    job_t *jobs = self->done;
    self->done = NULL;
    self->done_tail = &self->done;
    if (jobs) {
        ssize_t rc = read (self->fd, &count, sizeof count);
        (void)rc;
    }
    pthread_mutex_unlock (&self->lock);
    while (jobs) {
        job_t *job = jobs;
        jobs = job->next;
        job->next = NULL;
        n++;
        job->done (job);
    }
    return n;
}
