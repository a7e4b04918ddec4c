/* SPDX-License-Identifier: MPL-2.0 */
/* What the operands of a command are in the cluster: asked for many at a time, given
 * one after another. Main thread. */
#ifndef CLIENT_CLI_UTIL_STAT_BATCH_H
#define CLIENT_CLI_UTIL_STAT_BATCH_H

#include "client/lib/dfs.h"

typedef struct lookups {
    dfs_t *dfs;
    char **operands; /* as typed; borrowed, as the next */
    char **paths;    /* of them in the cluster */
    size_t n;
    bool follow;       /* symlinks at the end; always where an operand ends in '/' */
    size_t first, end; /* of those that are here, by number */
    dfs_stat_t *st;
    int *codes;
} stat_batch_t;

/* Number I, each once, in rising order; ST is then the caller's. DFS_ENOTDIR: it means
 * a directory and is none. */
int stat_batch_get (stat_batch_t *self, size_t i, dfs_stat_t *st, dfs_error_t *err);
void stat_batch_clear (stat_batch_t *self);

#endif
