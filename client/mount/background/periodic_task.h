/* SPDX-License-Identifier: MPL-2.0 */
/* A periodic background task of the mount. It has a thread pool with one thread to
 * itself, so it may block in libdfs, and never runs twice at the same time. */
#ifndef CLIENT_MOUNT_BACKGROUND_PERIODIC_TASK_H
#define CLIENT_MOUNT_BACKGROUND_PERIODIC_TASK_H

#include "client/lib/dfs.h"

#define PERIODIC_TASK_SLEEP UINT64_MAX

typedef struct periodic_task periodic_task_t;

/* Runs the task once. Returns the delay until the next run in nanoseconds, or
 * PERIODIC_TASK_SLEEP to run again only after periodic_task_wake. */
typedef uint64_t (periodic_task_f) (void *arg);

/* The first run starts at once. */
periodic_task_t *periodic_task_new (dfs_t *dfs, periodic_task_f *function, void *arg);
/* Interrupts the task's current libdfs call, and waits for the run to end. */
void periodic_task_destroy (periodic_task_t **self_p);
/* Runs the task again as soon as possible. Any thread may call this. */
void periodic_task_wake (periodic_task_t *self);

#endif
