/* SPDX-License-Identifier: MPL-2.0 */
/* Looks up the operands of a command in batches, and returns the results one at a time.
 * The main thread owns a batch, and must request each result once, in ascending
 * order. */
#ifndef CLIENT_CLI_UTIL_STAT_BATCH_H
#define CLIENT_CLI_UTIL_STAT_BATCH_H

#include "client/lib/internal.h"

typedef struct stat_batch {
    dfs_t *dfs;
    char **operands; /* as typed by the user; borrowed */
    char **paths;    /* the operands as paths in the cluster; borrowed */
    size_t n;
    bool follow;       /* follow a final symlink; a trailing '/' always does */
    size_t first, end; /* range of the operands whose results are cached */
    dfs_stat_t *st;
    tree_entry_t *extra;
    int *codes;
    uint64_t key_id; /* the directory key of the last result, or 0 */
    bool in_bucket;  /* the last result is in a bucket with settings */
} stat_batch_t;

/* Stores the attributes of operand I in *ST, which the caller then owns. Returns
 * DFS_ENOTDIR if the operand ends in a slash but is not a directory. */
int stat_batch_get (stat_batch_t *self, size_t i, dfs_stat_t *st, dfs_error_t *err);
/* Fails if operand I is a symlink to the file DEST, or if the cluster is unavailable.
 * This counts as the request for that result. */
int stat_batch_check_symlink (stat_batch_t *self, size_t i, const char *dest,
                              dfs_error_t *err);
void stat_batch_clear (stat_batch_t *self);

#endif
