/* SPDX-License-Identifier: MPL-2.0 */
/* Carries out changes of the versions in one bucket, several hundred at a time. Each
 * change is atomic, so the next comparison finds the remaining work after an
 * interruption. One thread uses a queue, and the callbacks run in it. */
#ifndef CLIENT_LINK_BUCKETS_VERSION_QUEUE_H
#define CLIENT_LINK_BUCKETS_VERSION_QUEUE_H

#include "client/link/buckets/version_diff.h"

typedef struct version_queue version_queue_t;

typedef struct version_totals {
    uint64_t copied, bytes;          /* imported versions and markers, and their size */
    uint64_t waiting, waiting_bytes; /* those that are queued */
    uint64_t deleted;
} version_totals_t;

typedef struct version_queue_options {
    /* The queue uses PACE, ARG and COMPARE_ONLY. With the latter, it changes nothing.
     */
    remote_copy_options_t copy;
    version_totals_t *totals; /* the queue adds to them */
    /* Called about ten times a second, if not NULL. A nonzero result cancels the work.
     */
    int (*progress) (void *arg);
    /* Receives each version that a lock keeps from changing, with the refusal. With
     * COMPARE_ONLY, it receives each version that differs, and WHY is NULL. */
    void (*report) (const remote_object_t *version, const dfs_error_t *why, void *arg);
    void *arg;
} version_queue_options_t;

/* The queue borrows both arguments. */
version_queue_t *version_queue_new (const bucket_pair_t *buckets,
                                    const version_queue_options_t *options);
/* Discards the changes that have not been carried out. */
void version_queue_destroy (version_queue_t **self_p);

/* The next four functions may run the queue. They return DFS_ECANCELED or 0, because
 * one failed change does not stop the others. */

/* Imports SOURCE. If OLD is not NULL, it has the same number, and is deleted first. */
int version_queue_import (version_queue_t *self, const remote_object_t *source,
                          const remote_object_t *old, dfs_error_t *err);
/* Gives DEST the attributes of SOURCE, or replaces it if their content differs. */
int version_queue_compare (version_queue_t *self, const remote_object_t *source,
                           const remote_object_t *dest, dfs_error_t *err);
/* Gives DEST the LOCK, and bypasses governance retention for that. */
int version_queue_lock (version_queue_t *self, const remote_object_t *dest,
                        const dfs_object_lock_t *lock, dfs_error_t *err);
/* Deletes DEST despite governance retention and a legal hold. */
int version_queue_delete (version_queue_t *self, const remote_object_t *dest,
                          dfs_error_t *err);

/* Carries out all queued changes. Returns the first failure of any change so far. */
int version_queue_finish (version_queue_t *self, dfs_error_t *err);

#endif
