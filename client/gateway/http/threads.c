/* SPDX-License-Identifier: MPL-2.0 */
#include "client/gateway/http/threads.h"

#include <assert.h>
#include <pthread.h>
#include <stdlib.h>
#include <time.h>

#include "common/clock.h"
#include "common/units.h"

#define STACK   (1024 * 1024)
#define IDLE_NS (10 * SEC)

/* One that waits; on its own stack. */
typedef struct idler {
    struct idler *next;
    pthread_cond_t called;
    void *task;
} idler_t;

struct threads {
    void (*run) (void *task);
    unsigned most;
    pthread_mutex_t lock; /* what follows */
    pthread_cond_t ended; /* a thread has */
    unsigned n, busy;
    idler_t *idle; /* who came last is called first: its stack is warm */
    bool closing;
};

threads_t *threads_new (unsigned most, void (*run) (void *task))
{
    threads_t *self = calloc (1, sizeof *self);
    assert (self);
    self->run = run;
    self->most = most;
    pthread_mutex_init (&self->lock, NULL);
    pthread_cond_init (&self->ended, NULL);
    return self;
}

/* Waits until clock_mono () says UNTIL at most; false when that is over. */
static bool wait_until (pthread_cond_t *cond, pthread_mutex_t *lock, uint64_t until)
{
    const struct timespec at = {(time_t)(until / SEC), (long)(until % SEC)};
    return pthread_cond_clockwait (cond, lock, CLOCK_MONOTONIC, &at) == 0;
}

/* The next task, NULL when none comes. Under the lock. */
static void *wait_for_task (threads_t *self)
{
    idler_t own = {.next = self->idle, .called = PTHREAD_COND_INITIALIZER};
    uint64_t until = clock_mono () + IDLE_NS;
    self->idle = &own;
    while (!own.task && !self->closing && wait_until (&own.called, &self->lock, until))
        ;
    if (!own.task) {
        idler_t **at = &self->idle;
        while (*at != &own)
            at = &(*at)->next;
        *at = own.next;
    }
    pthread_cond_destroy (&own.called);
    return own.task;
}

typedef struct start {
    threads_t *threads;
    void *task;
} start_t;

static void *thread_main (void *arg)
{
    start_t start = *(start_t *)arg;
    threads_t *self = start.threads;
    void *task = start.task;
    free (arg);
    while (task) {
        self->run (task);
        pthread_mutex_lock (&self->lock);
        self->busy--;
        task = wait_for_task (self);
        if (!task) {
            self->n--;
            pthread_cond_signal (&self->ended);
        }
        pthread_mutex_unlock (&self->lock);
    }
    return NULL;
}

static bool start_thread (threads_t *self, void *task)
{
    pthread_t thread;
    pthread_attr_t attributes;
    start_t *start = malloc (sizeof *start);
    assert (start);
    *start = (start_t){self, task};
    pthread_attr_init (&attributes);
    pthread_attr_setstacksize (&attributes, STACK);
    pthread_attr_setdetachstate (&attributes, PTHREAD_CREATE_DETACHED);
    int rc = pthread_create (&thread, &attributes, thread_main, start);
    pthread_attr_destroy (&attributes);
    if (rc != 0)
        free (start);
    return rc == 0;
}

bool threads_start (threads_t *self, void *task)
{
    pthread_mutex_lock (&self->lock);
    bool started = self->busy < self->most && !self->closing;
    idler_t *idler = started ? self->idle : NULL;
    if (idler) {
        self->idle = idler->next;
        idler->task = task;
        pthread_cond_signal (&idler->called);
    } else if (started)
        started = start_thread (self, task);
    self->n += started && !idler;
    self->busy += started;
    pthread_mutex_unlock (&self->lock);
    return started;
}

bool threads_destroy (threads_t **self_p, uint64_t wait)
{
    threads_t *self = *self_p;
    if (!self)
        return true;
    *self_p = NULL;
    uint64_t until = clock_mono () + wait;
    pthread_mutex_lock (&self->lock);
    self->closing = true;
    for (idler_t *idler = self->idle; idler; idler = idler->next)
        pthread_cond_signal (&idler->called);
    while (self->n > 0 && wait_until (&self->ended, &self->lock, until))
        ;
    bool over = self->n == 0;
    pthread_mutex_unlock (&self->lock);
    if (!over)
        return false;
    pthread_mutex_destroy (&self->lock);
    pthread_cond_destroy (&self->ended);
    free (self);
    return true;
}
