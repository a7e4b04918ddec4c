/* SPDX-License-Identifier: MPL-2.0 */
/* Compares a directory tree at two points in time, for "diff" and "restore". The
 * comparison runs on the main thread, and keeps all entries of the first tree in
 * memory. */
#ifndef CLIENT_CLI_HISTORY_DIFF_H
#define CLIENT_CLI_HISTORY_DIFF_H

#include "client/lib/dfs.h"

enum diff_kind { DIFF_ADDED, DIFF_DELETED, DIFF_CHANGED, DIFF_MOVED };

typedef struct diff_entry {
    enum diff_kind kind;
    char *path; /* relative to the root of the tree; "" for the root */
    char *from; /* the previous path, for DIFF_MOVED */
    enum dfs_type type;
    uint64_t size, size_before;
} diff_entry_t;

typedef struct diff {
    diff_entry_t *rows; /* sorted by path */
    size_t n;
    int status; /* an exit status, after a report of unreadable directories */
} diff_t;

enum {
    DIFF_FOLLOW = 1,  /* an unchanged symlink at PATH stands for its directory */
    DIFF_PARTIAL = 2, /* an expired subdirectory is reported, and counts as empty */
};

/* Compares the tree PATH as read through BEFORE with the same tree as read through
 * AFTER. PATH may be missing on one side. Free *OUT with diff_clear, even on failure.
 */
int diff_trees (dfs_t *before, dfs_t *after, const char *path, unsigned flags,
                diff_t *out, dfs_error_t *err);
void diff_clear (diff_t *self);

#endif
