/* SPDX-License-Identifier: MPL-2.0 */
/* Makes a tree like one of another cluster: bytes first, names of what is gone last.
 * Stopped at any point, the next comparison goes on. One thread. */
#ifndef CLIENT_LINK_APPLY_H
#define CLIENT_LINK_APPLY_H

#include "client/lib/internal.h"
#include "client/link/compare.h"

typedef struct link_done {
    uint64_t files, files_total; /* whose content is copied */
    uint64_t bytes, bytes_total; /* of these */
    uint64_t fetched;            /* bytes that the other cluster was asked for */
    uint64_t removed;            /* names */
    uint64_t failed;
} link_progress_t;

typedef struct link_options {
    bool remove;   /* what only the copy has */
    bool no_clobber; /* what is there stays as it is */
    bool parents;    /* directories above that are missing are made */
    /* Not NULL, the cluster that they go to, read at the moment of the plan: what somebody
     * has changed there since in any way stays, and is a failure (DFS_ECONFLICT). */
    dfs_t *then;
    /* Not NULL: the tree that they come from, as both had it. Extended attributes come that
     * have changed since, and have not at the copy. */
    const link_tree_t *base;
    /* Before so many bytes are fetched; as in remote_copy.h. May be NULL. */
    void (*pace) (uint64_t bytes, const atomic_bool *cancel, void *arg);
    /* About ten times a second; non-zero ends it (DFS_ECANCELED). */
    int (*progress) (const link_progress_t *done, void *arg);
    /* PATH, whole, could not be made so; the others go on. */
    void (*failed) (const char *path, const dfs_error_t *err, void *arg);
    void *arg;
} link_apply_options_t;

/* Does what PLAN says to TO. Returns 0 when all of it is done, else the first failure.
 * *DONE tells how far it got. */
int link_apply (const link_tree_t *from, const link_tree_t *to, const link_plan_t *plan,
                const link_apply_options_t *options, link_progress_t *done, dfs_error_t *err);

#endif
