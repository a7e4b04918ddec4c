/* SPDX-License-Identifier: MPL-2.0 */
/* Collects the namespace changes of one command, and sends them in batches from the
 * main thread. Dependent changes keep their order: if a change names the same path as a
 * queued change, or an ancestor or descendant of that path, the queue is flushed
 * first. */
#ifndef CLIENT_CLI_UTIL_CHANGE_BATCH_H
#define CLIENT_CLI_UTIL_CHANGE_BATCH_H

#include "client/cli/util/idset.h"
#include "client/lib/dfs.h"

#define CHANGE_BATCH_MAX 512

typedef struct change_batch {
    dfs_t *dfs;
    /* Receives each change in the order of addition, with its result in CHANGE->err. */
    void (*done) (const dfs_change_t *change, void *arg);
    void *arg;
    dfs_change_t *changes; /* the queue; each change owns its strings */
    size_t n;
    idset_t paths, ancestors; /* hashes of the queued paths and of their ancestors */
} change_batch_t;

/* Flushes the queue if PATH or OTHER overlaps a queued change. OTHER may be NULL. */
void change_batch_flush_overlap (change_batch_t *self, const char *path,
                                 const char *other);
/* Queues a copy of CHANGE. The call can flush the queue before and after that. */
void change_batch_add (change_batch_t *self, const dfs_change_t *change);
/* Sends all queued changes, and calls DONE for each of them. */
void change_batch_flush (change_batch_t *self);
/* Flushes the queue and frees it. */
void change_batch_finish (change_batch_t *self);

#endif
