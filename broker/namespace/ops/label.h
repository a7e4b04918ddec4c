/* SPDX-License-Identifier: MPL-2.0 */
/* Labels the inodes that a directory held before it became a tracked bucket, and gives
 * each of its hard links its own inode. The functions run on the storage thread. */
#ifndef BROKER_NAMESPACE_OPS_LABEL_H
#define BROKER_NAMESPACE_OPS_LABEL_H

#include "broker/namespace/versions/bucket.h"

/* Returns DFS_EXDEV, and names some of the links, if the tree DIR contains hard links.
 * It also refuses if one log entry cannot examine enough records to rule them out. */
int label_check_links (op_t *op, uint64_t dir, dfs_error_t *err);
/* Starts the job for BUCKET unless it is empty, and notes the job in its record, in
 * memory. */
int label_start (op_t *op, tracked_t *bucket, dfs_error_t *err);
/* Runs one step of the job ID. Returns 1 at its end, 0 or a negative code. */
int label_step (op_t *op, uint64_t id, Dfs__RecJob *job, dfs_error_t *err);

#endif
