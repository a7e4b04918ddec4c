/* SPDX-License-Identifier: MPL-2.0 */
/* Decides what the versions of one bucket need, for a mirror, a check and a merge. The
 * functions block the calling thread, in which the callbacks run. */
#ifndef CLIENT_LINK_BUCKETS_VERSION_SYNC_H
#define CLIENT_LINK_BUCKETS_VERSION_SYNC_H

#include "client/link/buckets/version_queue.h"

typedef struct version_sync {
    bucket_pair_t buckets; /* FROM may be NULL, which stands for an empty bucket */
    version_queue_options_t queue;
    /* Selects the versions: the N CHANGES if these are not NULL, and otherwise the keys
     * as in version_diff_prefix. PREFIX may be NULL. */
    remote_change_t *changes;
    size_t n;
    const char *prefix;
    bool exact;
    bool no_content; /* import only delete markers */
    /* The optional callbacks receive QUEUE.ARG. IS_EXCLUDED returns true for a key that
     * must be left alone. MAY_DELETE returns 1 if N versions may be deleted, 0 to keep
     * them, or a negative code. */
    bool (*is_excluded) (const char *key, void *arg);
    int (*may_delete) (uint64_t n, void *arg, dfs_error_t *err);
} version_sync_t;

/* Reports progress. Returns 1, 0 if PAIR is excluded, or DFS_ECANCELED. */
int version_sync_selects (const version_sync_t *self, const version_pair_t *pair,
                          dfs_error_t *err);

/* Makes the destination equal to the source. Deletions come last, and only if
 * everything else has succeeded. Returns 0, a negative code, or 1 if deletions remain
 * for another call. */
int version_sync_mirror (const version_sync_t *self, dfs_error_t *err);

typedef struct version_counts {
    uint64_t versions; /* at the destination */
    uint64_t extra;    /* the noncurrent ones that the source does not have */
} version_counts_t;

/* Reports each version that differs, and adds to COUNTS. */
int version_sync_check (const version_sync_t *self, version_counts_t *counts,
                        dfs_error_t *err);

/* Adds the versions that the source has gained since the base to the destination, and
 * gives each common version the stronger of its two locks. It deletes nothing. */
int version_sync_unite (const version_sync_t *self, dfs_error_t *err);

/* Returns the stronger of two locks at the time NOW_NS. */
dfs_object_lock_t version_stronger_lock (const dfs_object_lock_t *a,
                                         const dfs_object_lock_t *b, uint64_t now_ns);

#endif
