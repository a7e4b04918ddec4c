/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "cp" between clusters, on the main thread. The command compares both trees
 * and copies only the differences, so repeating it resumes or refreshes a copy. The
 * whole source is read at one point in time. */
#ifndef CLIENT_CLI_REMOTE_COPY_REMOTE_H
#define CLIENT_CLI_REMOTE_COPY_REMOTE_H

#include <stdbool.h>
#include <stdint.h>

#include "client/lib/tree/plan.h"
#include "common/error.h"

#define COPY_DELETE_MAX_HELP                                                           \
    "change nothing if --delete would delete more than N entries (default: 1000 or a " \
    "third of DEST, whichever is more)"

typedef struct copy_remote {
    bool recursive, no_clobber, dry_run;
    int preserve; /* the letter of the last -a or -p, or 0 */
    bool remove;  /* delete the entries that the source lacks */
    /* 0 means the larger of 1000 and a third of the destination's entries. */
    uint64_t remove_max;
} copy_remote_options_t;

/* Performs the copy and returns true if one of the N OPERANDS is in another cluster, as
 * in "b:/docs". The exit status is then in *STATUS. */
bool copy_remote (const copy_remote_options_t *self, char **operands, int n,
                  int *status);

/* Fails if the deletions of JOB exceed the --delete-max LIMIT (0: the default), so that
 * an empty or mistyped source does not wipe the destination. */
int copy_check_deletions (tree_job_t *job, uint64_t limit, dfs_error_t *err);

/* Lists the changes that JOB makes to the tree TO, for --dry-run. */
int copy_remote_preview (const tree_job_t *job, const char *to, bool only_deletions,
                         dfs_error_t *err);

#endif
