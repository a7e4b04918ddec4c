/* SPDX-License-Identifier: MPL-2.0 */
/* Runs one-off functions in the thread pool of libdfs, for work that must not occupy a
 * FUSE thread. Any thread may call these functions. */
#ifndef CLIENT_MOUNT_BACKGROUND_ASYNC_TASKS_H
#define CLIENT_MOUNT_BACKGROUND_ASYNC_TASKS_H

#include "client/lib/dfs.h"

typedef struct async_tasks async_tasks_t;
typedef void (async_task_f) (void *arg);

async_tasks_t *async_tasks_new (dfs_t *dfs);
/* All tasks must have finished. */
void async_tasks_destroy (async_tasks_t **self_p);
/* Starts TASK. If no thread can be created, the calling thread runs it. */
void async_tasks_start (async_tasks_t *self, async_task_f *task, void *arg);
/* Returns the number of tasks that have not finished. */
size_t async_tasks_pending (async_tasks_t *self);

#endif
