/* SPDX-License-Identifier: MPL-2.0 */
/* What is different between two moments of a tree. Main thread. */
#ifndef CLIENT_CLI_HISTORY_DIFF_H
#define CLIENT_CLI_HISTORY_DIFF_H

#include "client/lib/dfs.h"

enum diff_kind {
    DIFF_ADDED,
    DIFF_DELETED,
    DIFF_CHANGED,
    DIFF_MOVED
};

typedef struct difference {
    enum diff_kind kind;
    char *path; /* relative to the top, "" for that itself */
    char *from; /* MOVED: where it was before */
    enum dfs_type type;
    uint64_t size, size_before;
} diff_entry_t;

typedef struct differences {
    diff_entry_t *rows; /* in order of their paths */
    size_t n;
} diff_t;

/* PATH as BEFORE reads it and as AFTER does. One of them may not have it. */
int diff_trees (dfs_t *before, dfs_t *after, const char *path, diff_t *out,
                   dfs_error_t *err);
void diff_clear (diff_t *self);

#endif
