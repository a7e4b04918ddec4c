/* SPDX-License-Identifier: MPL-2.0 */
/* Each tick checks the requests that have been running for at least one tick. */
#include "client/mount/request/watchdog.h"

#include <stdlib.h>

#include "client/mount/request/history_reader.h"
#include "client/mount/request/request.h"
#include "common/clock.h"
#include "common/memory.h"
#include "common/units.h"

#define TICK (200 * MS) /* also the age from which a request is checked */

struct watchdog {
    mount_t *mount;
    periodic_task_t *task;
    pthread_mutex_t lock;                         /* protects the following members */
    TAILQ_HEAD (request_queue, request) requests; /* the oldest first */
    bool used;   /* a request was added since the last tick */
    bool asleep; /* the task does not tick while the mount is idle */
};

static uint64_t tick (void *arg)
{
    watchdog_t *self = arg;
    const request_t *request;

    pthread_mutex_lock (&self->lock);
    uint64_t now = clock_mono ();
    TAILQ_FOREACH (request, &self->requests, link)
    {
        if (now - request->started_at < TICK)
            break;
        if (request_is_canceled (request)) {
            dfs_interrupt (self->mount->dfs, request->thread);
            history_reader_interrupt (self->mount->history, request->thread);
        }
    }
    bool asleep = self->asleep = !self->used && TAILQ_EMPTY (&self->requests);
    self->used = false;
    pthread_mutex_unlock (&self->lock);
    return asleep ? PERIODIC_TASK_SLEEP : TICK;
}

watchdog_t *watchdog_new (mount_t *mount)
{
    watchdog_t *self = memory_zalloc (sizeof *self);

    self->mount = mount;
    pthread_mutex_init (&self->lock, NULL);
    TAILQ_INIT (&self->requests);
    self->task = periodic_task_new (mount->dfs, tick, self);
    return self;
}

void watchdog_destroy (watchdog_t **self_p)
{
    watchdog_t *self = *self_p;

    if (!self)
        return;
    periodic_task_destroy (&self->task);
    pthread_mutex_destroy (&self->lock);
    free (self);
    *self_p = NULL;
}

void watchdog_add (watchdog_t *self, request_t *request)
{
    pthread_mutex_lock (&self->lock);
    TAILQ_INSERT_TAIL (&self->requests, request, link);
    bool wake = self->asleep;
    self->asleep = false;
    self->used = true;
    pthread_mutex_unlock (&self->lock);
    if (wake)
        periodic_task_wake (self->task);
}

void watchdog_remove (watchdog_t *self, request_t *request)
{
    pthread_mutex_lock (&self->lock);
    TAILQ_REMOVE (&self->requests, request, link);
    pthread_mutex_unlock (&self->lock);
}
