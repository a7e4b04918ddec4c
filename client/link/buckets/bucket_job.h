/* SPDX-License-Identifier: MPL-2.0 */
/* The work on a single bucket, which the files that implement buckets.h share. One
 * thread uses a job. */
#ifndef CLIENT_LINK_BUCKETS_BUCKET_JOB_H
#define CLIENT_LINK_BUCKETS_BUCKET_JOB_H

#include "client/link/buckets/buckets.h"

typedef struct bucket_job {
    link_buckets_t *round;
    const char *path;     /* relative to the trees */
    link_bucket_t *known; /* may be NULL */
    remote_bucket_t *source, dest;
    version_sync_t sync;
    bool may_remove;
    bool incomplete; /* some differences may remain */
    link_differs_f *differs;
    void *arg;
} bucket_job_t;

void bucket_job_init (bucket_job_t *self, link_buckets_t *round, const char *path);
void bucket_job_clear (bucket_job_t *self);
/* Fills DEST. A missing directory is not a failure, and shows in its code. */
int bucket_job_query_dest (bucket_job_t *self, dfs_error_t *err);
/* Copies the FIELDS (enum dfs_bucket_fields) of the settings, and updates DEST. */
int bucket_job_configure (bucket_job_t *self, int fields, dfs_error_t *err);

typedef int (bucket_job_f) (bucket_job_t *job, dfs_error_t *err);
/* Calls EACH with a copy of the options in LIKE for each bucket of the set. Returns the
 * first failure. EACH sets the inode of a bucket to 0 to remove it from the set. */
int bucket_job_each (link_buckets_t *round, const bucket_job_t *like,
                     bucket_job_f *each, dfs_error_t *err);

/* Deletes all versions of the destination's bucket. */
int bucket_job_purge (bucket_job_t *self, dfs_error_t *err);
/* Removes PATH name by name. */
int bucket_remove_tree (dfs_t *dfs, const char *path, dfs_error_t *err);
/* Sets *TYPE to the type of PATH, or to DFS_NONE if PATH does not exist. */
int bucket_type_at (dfs_t *dfs, const char *path, enum dfs_type *type,
                    dfs_error_t *err);

#endif
