/* SPDX-License-Identifier: MPL-2.0 */
/* Leads the job of erase.c through the history of version trees, on the storage thread.
 * The job deletes no existing version.
 *
 * A bucket in the erased tree continues with the names of its version tree. If the
 * erased path lies inside a bucket, a second walk follows the first. It starts at the
 * root of the version tree, and passes through every current or former directory on the
 * way to RecErase.version_path. */
#ifndef BROKER_NAMESPACE_RETENTION_ERASE_VERSIONS_H
#define BROKER_NAMESPACE_RETENTION_ERASE_VERSIONS_H

#include "broker/namespace/records/dentry.h"
#include "broker/namespace/records/history_names.h"

/* Prepares the second walk in JOB if AT, with the path WHERE, is in a versioned bucket.
 * Returns 1 if the version tree has records for that path, 0 or a negative code. */
int erase_versions_plan (op_t *op, const place_t *at, const where_t *where,
                         Dfs__RecJob *job, dfs_error_t *err);
/* Starts the second walk after the first. Returns 0, or 1 if the job is complete. */
int erase_versions_begin (Dfs__RecJob *job);
/* Works like history_names_step, but keeps the second walk on its path. */
int erase_versions_step (view_t *view, const Dfs__RecJob *job, history_names_t *names,
                         dfs_error_t *err);
/* Returns true if the visited name only leads to the erased path. */
bool erase_versions_passes (const Dfs__RecJob *job);
/* Handles the end of the innermost directory. Returns 1 if its version tree has taken
 * its place. Otherwise it sets RecErase.emptied, and returns 0 or a negative code. */
int erase_versions_leave (op_t *op, Dfs__RecJob *job, dfs_error_t *err);

/* Adds JOB, and a job for the parts of all multipart uploads, because no record links
 * an object to its parts. */
int erase_add_jobs (op_t *op, Dfs__RecJob *job, dfs_error_t *err);
/* Returns 1 if DIR holds such parts, else 0 or a negative code. It is then not marked
 * as pruned, so that a copy of an earlier state does not fail for lack of them. */
int erase_is_in_parts (op_t *op, uint64_t dir, dfs_error_t *err);

#endif
