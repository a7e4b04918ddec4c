/* SPDX-License-Identifier: MPL-2.0 */
/* Applies a plan (compare.h) to a destination tree, with the data of a source tree in
 * another cluster. Data is copied first, and names that the source no longer has are
 * removed last. After an interruption at any point, the next comparison finds the
 * remaining work. One thread calls link_apply, which runs its operations as
 * asynchronous libdfs calls. */
#ifndef CLIENT_LINK_APPLY_H
#define CLIENT_LINK_APPLY_H

#include "client/lib/internal.h"
#include "client/link/buckets/buckets.h"
#include "client/link/compare.h"

typedef struct link_progress {
    uint64_t files, files_total; /* files whose content is copied */
    uint64_t bytes, bytes_total; /* the sizes of those files */
    uint64_t fetched;            /* bytes requested from the source cluster */
    uint64_t removed;            /* names removed from the destination */
    uint64_t failed;
    bool again; /* the plan was not applied completely, so compare the trees again */
} link_progress_t;

typedef struct link_apply_options {
    bool remove;     /* remove the names that only the destination has */
    bool no_clobber; /* do not replace existing files */
    bool parents;    /* create missing parent directories */
    /* The destination is a mirror, so a directory with the wrong key is replaced. */
    bool is_mirror;
    bool allow_plaintext; /* as in remote_copy_options_t */
    /* An optional handle that reads the destination cluster at the time of the plan. A
     * target that has changed in any way since then is left alone, and counts as a
     * failure (DFS_ECONFLICT). */
    dfs_t *planned;
    /* An optional common ancestor of both trees. An extended attribute is copied only
     * if it has changed since then at the source, but not at the destination. */
    const link_tree_t *base;
    /* If not NULL, these buckets are copied too. Each version counts as a file. */
    link_buckets_t *buckets;
    /* An optional callback that runs before BYTES are fetched, and may block to limit
     * the bandwidth. */
    void (*throttle) (uint64_t bytes, const atomic_bool *cancel, void *arg);
    /* Called about ten times a second. A nonzero result cancels the work
     * (DFS_ECANCELED). */
    int (*progress) (const link_progress_t *done, void *arg);
    /* Called when the change of PATH, a full path, has failed. The other changes
     * continue. */
    void (*failed) (const char *path, const dfs_error_t *err, void *arg);
    void *arg;
} link_apply_options_t;

/* Applies PLAN to TO. Returns 0 if all changes were made, and otherwise the first
 * failure. *DONE receives the progress in either case. */
int link_apply (const link_tree_t *from, const link_tree_t *to, const link_plan_t *plan,
                const link_apply_options_t *options, link_progress_t *done,
                dfs_error_t *err);

#endif
