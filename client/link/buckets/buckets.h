/* SPDX-License-Identifier: MPL-2.0 */
/* Copies the settings and the versions of the tracked buckets in a tree. All functions
 * block the calling thread. */
#ifndef CLIENT_LINK_BUCKETS_BUCKETS_H
#define CLIENT_LINK_BUCKETS_BUCKETS_H

#include "client/lib/tree/plan.h"
#include "client/link/bucket_set.h"
#include "client/link/buckets/version_sync.h"

/* The work on the buckets in one round of a mirror, or in one merge. */
typedef struct link_buckets {
    link_bucket_set_t *set;
    const tree_root_t *from, *to;
    dfs_t *base;      /* for a merge, as in bucket_pair_t; NULL for a mirror */
    bool send_all;    /* for a merge: TO never received the versions of BASE */
    uint64_t version; /* at which FROM is read */
    const link_paths_t *omitted; /* unreadable directories of FROM; may be NULL */
    /* For a mirror: returns 0 if N of TOTAL versions may be deleted. */
    int (*may_delete) (uint64_t n, uint64_t total, void *arg, dfs_error_t *err);
    void *arg;
    /* These optional callbacks receive this struct as their argument. */
    void (*pace) (uint64_t bytes, const atomic_bool *cancel, void *arg);
    dfs_progress_f *progress;
    const tree_job_t *job; /* no version is stored at the paths that it blocks */
    /* The results. */
    version_totals_t totals;
    size_t compared;      /* buckets whose versions were all compared */
    bool again;           /* compare the trees again */
    uint64_t locked;      /* versions that a lock has kept from changing */
    dfs_error_t refusal;  /* describes the first of them */
    uint64_t split_links; /* further names of files that become separate objects */
} link_buckets_t;

/* Updates all buckets. Versions are
 * deleted only if MAY_REMOVE is true. A failed bucket does not stop the others. */
int link_buckets_copy (link_buckets_t *self, bool may_remove, dfs_error_t *err);
/* Carries out the deletion STEP, where the brokers have no single operation for it.
 * Versions are deleted only for a mirror. */
int link_buckets_remove (link_buckets_t *self, const tree_step_t *step,
                         dfs_error_t *err);

/* Calls DIFFERS for each version that differs, and with a NULL ID for each bucket whose
 * settings differ. PATH is relative to the trees. */
typedef void (link_differs_f) (const char *path, const char *id, void *arg);
int link_buckets_check (link_buckets_t *self, link_differs_f *differs, void *arg,
                        version_counts_t *counts, dfs_error_t *err);

/* Removes from the set the buckets that have no versioning in FROM. */
int link_buckets_narrow_merge (link_buckets_t *self, dfs_error_t *err);

#endif
