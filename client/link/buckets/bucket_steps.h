/* SPDX-License-Identifier: MPL-2.0 */
/* Fits the versions of tracked buckets into a job of the copy engine. The plan provides
 * their directories and symlinks, and leaves their files to buckets.h. */
#ifndef CLIENT_LINK_BUCKETS_BUCKET_STEPS_H
#define CLIENT_LINK_BUCKETS_BUCKET_STEPS_H

#include "client/link/buckets/buckets.h"

/* These serve as the callbacks of tree_options_t, with a link_buckets_t as BUCKETS. Its
 * set may be NULL. */
int link_buckets_visit (const tree_entry_t *from, const tree_entry_t *to, void *buckets,
                        dfs_error_t *err);
bool link_buckets_drop (const tree_step_t *step, void *buckets);
int link_buckets_before (const tree_step_t *step, void *buckets, dfs_error_t *err);
int link_buckets_recover (const tree_step_t *step, void *buckets, dfs_error_t *err);

/* Applies the plan of JOB, and copies the versions. */
int link_buckets_apply (link_buckets_t *self, tree_job_t *job, dfs_error_t *err);
/* Returns the progress of both, in which each version counts as a file. */
dfs_progress_t link_buckets_progress (const link_buckets_t *self);

#endif
