/* SPDX-License-Identifier: MPL-2.0 */
/* Each task is an asynchronous call of dfs_start. */
#include "client/mount/background/async_tasks.h"

#include <pthread.h>
#include <stdlib.h>

#include "common/memory.h"

struct async_tasks {
    dfs_t *dfs;
    pthread_mutex_t lock; /* dfs_poll allows one thread at a time */
};

typedef struct task {
    async_task_f *run;
    void *arg;
} task_t;

async_tasks_t *async_tasks_new (dfs_t *dfs)
{
    async_tasks_t *self = memory_zalloc (sizeof *self);

    self->dfs = dfs;
    pthread_mutex_init (&self->lock, NULL);
    return self;
}

void async_tasks_destroy (async_tasks_t **self_p)
{
    if (*self_p)
        pthread_mutex_destroy (&(*self_p)->lock);
    free (*self_p);
    *self_p = NULL;
}

static int run (dfs_t *dfs, void *arg, dfs_error_t *err)
{
    const task_t *task = arg;

    (void)dfs;
    (void)err;
    task->run (task->arg);
    return 0;
}

static void done (void *arg, int code, const dfs_error_t *err)
{
    (void)code;
    (void)err;
    free (arg);
}

size_t async_tasks_pending (async_tasks_t *self)
{
    pthread_mutex_lock (&self->lock);
    size_t pending = dfs_poll (self->dfs, 0);
    pthread_mutex_unlock (&self->lock);
    return pending;
}

void async_tasks_start (async_tasks_t *self, async_task_f *function, void *arg)
{
    task_t *task = memory_zalloc (sizeof *task);

    async_tasks_pending (self); /* frees the tasks that have finished */
    *task = (task_t){function, arg};
    if (!dfs_start (self->dfs, run, task, done, NULL)) {
        free (task);
        function (arg);
    }
}
