/* SPDX-License-Identifier: MPL-2.0 */
/* A queue of tasks, and the threads that run them. Tasks may block.
 *
 * Tasks start in the order of submission, so a pool with one thread runs them one after
 * the other. The pool starts a thread when a task finds none idle, up to a maximum, and
 * ends a thread that has been idle for ten seconds, down to a minimum. The queue has no
 * limit: the caller bounds it, or uses thread_pool_try_submit.
 *
 * Any thread may submit tasks, including a running task. One thread destroys the pool.
 */
#ifndef COMMON_THREAD_THREAD_POOL_H
#define COMMON_THREAD_THREAD_POOL_H

#include <pthread.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/error.h"

typedef struct thread_pool thread_pool_t;

/* Runs TASK in a thread of the pool, and takes it. ARG is that of the configuration. */
typedef void (thread_task_f) (void *task, void *arg);

typedef struct thread_pool_config {
    thread_task_f *run;
    void *arg;
    unsigned min_threads; /* started at once, and kept */
    unsigned max_threads;
    size_t stack_size; /* 0 selects the default */
    /* Frees a task that has not started when the pool is stopped. If this is NULL, the
     * tasks that are due still run. */
    void (*discard) (void *task);
    /* If this is not NULL, stopping the pool calls it for each busy thread, and again
     * every second, since the task may not have begun to wait yet. The pool is locked
     * during the call. */
    void (*interrupt) (pthread_t thread, void *arg);
} thread_pool_config_t;

/* Fails if the pool has a minimum and cannot start any thread. */
thread_pool_t *thread_pool_new (const thread_pool_config_t *config, dfs_error_t *err);
/* Creates a pool with exactly one thread. */
thread_pool_t *thread_pool_new_serial (thread_task_f *run, void (*discard) (void *task),
                                       void *arg, dfs_error_t *err);
/* Waits up to TIMEOUT_NS for the tasks and the threads to end, and returns false on
 * timeout. From this call on, thread_pool_try_submit refuses tasks. */
bool thread_pool_stop (thread_pool_t *self, uint64_t timeout_ns);
/* Stops the pool without a timeout, and frees it. */
void thread_pool_destroy (thread_pool_t **self_p);
/* Changes max_threads. Threads beyond a lower maximum end only when they are idle. */
void thread_pool_set_max (thread_pool_t *self, unsigned max_threads);

/* Queues TASK. Returns false if the pool has no thread and cannot start any, which
 * cannot happen with a minimum. The caller then keeps the task. */
bool thread_pool_submit (thread_pool_t *self, void *task);
/* Queues TASK only if a thread can start it at once. */
bool thread_pool_try_submit (thread_pool_t *self, void *task);
/* Runs TASK after DELAY_NS, in a pool with a minimum. If TASK is queued already, it
 * runs once, at the earlier time. This function searches the queue. */
void thread_pool_schedule (thread_pool_t *self, void *task, uint64_t delay_ns);

#endif
