/* SPDX-License-Identifier: MPL-2.0 */
/* A periodic background task of the mount. It has a thread pool with one thread to
 * itself, so it may block in libdfs, and never runs twice at the same time. */
#ifndef CLIENT_MOUNT_BACKGROUND_PERIODIC_TASK_H
#define CLIENT_MOUNT_BACKGROUND_PERIODIC_TASK_H

#include "client/lib/dfs.h"

#define THREAD_SLEEPS UINT64_MAX

typedef struct thread thread_t;

/* Runs the task once. Returns the delay until the next run in nanoseconds, or
 * THREAD_SLEEPS to run again only after thread_wake. */
typedef uint64_t (thread_turn_f) (void *arg);

/* The first run starts at once. */
thread_t *thread_new (dfs_t *dfs, thread_turn_f *turn, void *arg);
/* Interrupts the task's current call on DFS, and waits for the run to end. */
void thread_destroy (thread_t **self_p);
/* Runs the task again as soon as possible. Any thread may call this. */
void thread_wake (thread_t *self);

#endif
