/* SPDX-License-Identifier: MPL-2.0 */
/* Each run of the task schedules the next one. */
#include "client/mount/background/periodic_task.h"

#include <stdlib.h>

#include "common/memory.h"
#include "common/thread/thread_pool.h"

struct thread {
    thread_pool_t *pool;
    thread_turn_f *turn;
    void *arg;
};

static void run_and_reschedule (void *task, void *dfs)
{
    thread_t *self = task;
    uint64_t delay_ns = self->turn (self->arg);

    (void)dfs;
    if (delay_ns != THREAD_SLEEPS)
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

thread_t *thread_new (dfs_t *dfs, thread_turn_f *turn, void *arg)
{
    thread_t *self = memory_zalloc (sizeof *self);
    const thread_pool_config_t config = {.run = run_and_reschedule,
                                         .arg = dfs,
                                         .min_threads = 1,
                                         .max_threads = 1,
                                         .discard = skip_run,
                                         .interrupt = interrupt_call};

    self->turn = turn;
    self->arg = arg;
    self->pool = thread_pool_new (&config, NULL);
    if (!self->pool)
        abort ();
    thread_wake (self);
    return self;
}

void thread_destroy (thread_t **self_p)
{
    thread_t *self = *self_p;

    if (!self)
        return;
    thread_pool_destroy (&self->pool);
    free (self);
    *self_p = NULL;
}

void thread_wake (thread_t *self)
{
    thread_pool_schedule (self->pool, self, 0);
}
