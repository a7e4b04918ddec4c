/* SPDX-License-Identifier: MPL-2.0 */
/* Implements --dry-run for the commands that write and delete files. Each line names an
 * action and a path. The functions run on the main thread, and change nothing. */
#ifndef CLIENT_CLI_UTIL_PREVIEW_H
#define CLIENT_CLI_UTIL_PREVIEW_H

#include "client/lib/dfs_bucket.h"

#define PREVIEW_HELP "list the changes without making them"

typedef struct preview {
    dfs_t *dfs;  /* the cluster that would change; NULL: the local file system */
    int flags;   /* for writes: enum dfs_put_flags */
    int *status; /* receives the exit status of a failure */
} preview_t;

void preview_line (const char *action, const char *path);
/* Shows the effect of writing a file or a DIRECTORY to PATH. */
void preview_write (const preview_t *self, const char *path, bool directory);
void preview_move (const preview_t *self, const char *from, const char *to);

/* These show the effect of dfs_unlink, dfs_rmdir and dfs_erase. */
int preview_unlink (const preview_t *self, const char *path, bool recursive,
                    dfs_error_t *err);
int preview_rmdir (dfs_t *dfs, const char *path, dfs_error_t *err);
int preview_erase (dfs_t *dfs, const char *path, dfs_error_t *err);
/* These show the effect of deleting one version of PATH, and all of them. RECURSIVE
 * includes the versions below PATH, and BYPASS is as in dfs_removal_t. */
void preview_version (const char *path, const dfs_version_info_t *info, bool bypass);
int preview_versions (dfs_t *dfs, const char *path, bool recursive, bool bypass,
                      dfs_error_t *err);

#endif
