/* SPDX-License-Identifier: MPL-2.0 */
/* Changes of names that one command makes, many at a time. What names the same thing as
 * one before it, or something above or below that, is made after it. Main thread. */
#ifndef CLIENT_CLI_UTIL_CHANGE_BATCH_H
#define CLIENT_CLI_UTIL_CHANGE_BATCH_H

#include "client/cli/util/idset.h"
#include "client/lib/dfs.h"

#define BATCH_MOST 512

typedef struct batch {
    dfs_t *dfs;
    /* Hears of each, in the order in which they were added, with the result in ERR. */
    void (*done) (const dfs_change_t *change, void *arg);
    void *arg;
    dfs_change_t *changes; /* own their names */
    size_t n;
    idset_t names, above; /* of all that wait: what they name, and what that lies in */
} batch_t;

/* Makes what waits if PATH or OTHER (may be NULL) touches it. */
void batch_before (batch_t *self, const char *path, const char *other);
/* Copies its names. Makes what waits, sooner or later. */
void batch_add (batch_t *self, const dfs_change_t *change);
/* Makes all that waits. */
void batch_flush (batch_t *self);
/* Flushes, and frees what it has. */
void batch_end (batch_t *self);

#endif
