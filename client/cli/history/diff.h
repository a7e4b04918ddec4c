/* SPDX-License-Identifier: MPL-2.0 */
/* What is different between two moments of a tree. Main thread. */
#ifndef CLIENT_CLI_HISTORY_DIFF_H
#define CLIENT_CLI_HISTORY_DIFF_H

#include "client/lib/dfs.h"

enum difference_kind {
    DIFFERENCE_NEW,
    DIFFERENCE_GONE,
    DIFFERENCE_CHANGED,
    DIFFERENCE_MOVED
};

typedef struct difference {
    enum difference_kind kind;
    char *path; /* relative to the top, "" for that itself */
    char *from; /* MOVED: where it was before */
    enum dfs_type type;
    uint64_t size, size_before;
} difference_t;

typedef struct differences {
    difference_t *rows; /* in order of their paths */
    size_t n;
} differences_t;

/* PATH as BEFORE reads it and as AFTER does. One of them may not have it. */
int compare_trees (dfs_t *before, dfs_t *after, const char *path, differences_t *out,
                   dfs_error_t *err);
void compare_clear (differences_t *self);

#endif
