/* SPDX-License-Identifier: MPL-2.0 */
/* Each run of the task schedules the next one. */
#include "client/mount/background/periodic_task.h"

#include <stdlib.h>

#include "common/memory.h"
#include "common/thread/thread_pool.h"

struct periodic_task {
    thread_pool_t *pool;
    periodic_task_f *function;
    void *arg;
};

static void run_and_reschedule (void *task, void *dfs)
{
    periodic_task_t *self = task;
    uint64_t delay_ns = self->function (self->arg);

    (void)dfs;
    if (delay_ns != PERIODIC_TASK_SLEEP)
        thread_pool_schedule (self->pool, self, delay_ns);
}

static void skip_run (void *task)
{
    (void)task;
}

static void interrupt_call (pthread_t thread, void *dfs)
{
    dfs_interrupt (dfs, thread);
}

periodic_task_t *periodic_task_new (dfs_t *dfs, periodic_task_f *function, void *arg)
{
    periodic_task_t *self = memory_zalloc (sizeof *self);
    const thread_pool_config_t config = {.run = run_and_reschedule,
                                         .arg = dfs,
                                         .min_threads = 1,
                                         .max_threads = 1,
                                         .discard = skip_run,
                                         .interrupt = interrupt_call};

    self->function = function;
    self->arg = arg;
    self->pool = thread_pool_new (&config, NULL);
    if (!self->pool)
        abort ();
    periodic_task_wake (self);
    return self;
}

void periodic_task_destroy (periodic_task_t **self_p)
{
    periodic_task_t *self = *self_p;

    if (!self)
        return;
    thread_pool_destroy (&self->pool);
    free (self);
    *self_p = NULL;
}

void periodic_task_wake (periodic_task_t *self)
{
    thread_pool_schedule (self->pool, self, 0);
}
