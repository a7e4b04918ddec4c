/* SPDX-License-Identifier: MPL-2.0 */
/* Changes of names that one command makes, many at a time. What names the same thing as
 * one before it, or something above or below that, is made after it. Main thread. */
#ifndef CLIENT_CLI_UTIL_CHANGE_BATCH_H
#define CLIENT_CLI_UTIL_CHANGE_BATCH_H

#include "client/cli/util/idset.h"
#include "client/lib/dfs.h"

#define CHANGE_BATCH_MAX 512

typedef struct batch {
    dfs_t *dfs;
    /* Hears of each, in the order in which they were added, with the result in ERR. */
    void (*done) (const dfs_change_t *change, void *arg);
    void *arg;
    dfs_change_t *changes; /* own their names */
    size_t n;
    idset_t names, above; /* of all that wait: what they name, and what that lies in */
} change_batch_t;

/* Makes what waits if PATH or OTHER (may be NULL) touches it. */
void change_batch_flush_overlap (change_batch_t *self, const char *path, const char *other);
/* Copies its names. Makes what waits, sooner or later. */
void change_batch_add (change_batch_t *self, const dfs_change_t *change);
/* Makes all that waits. */
void change_batch_flush (change_batch_t *self);
/* Flushes, and frees what it has. */
void change_batch_finish (change_batch_t *self);

#endif
