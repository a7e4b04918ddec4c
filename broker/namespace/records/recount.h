/* SPDX-License-Identifier: MPL-2.0 */
/* Moves the chunk references of a large file to its new policy, in bounded steps on the
 * storage thread. Each leaf of an extent tree names the policy under which its chunks
 * count, and a recount replaces the leaves that name another policy than the file.
 *
 * RecInode.recount_from is the progress, and travels with the content through clones,
 * history and restores. Every current inode that has this field also has a job. A step
 * changes neither the extents nor the version of the file, and adds no history. */
#ifndef BROKER_NAMESPACE_RECORDS_RECOUNT_H
#define BROKER_NAMESPACE_RECORDS_RECOUNT_H

#include "broker/namespace/db/state.h"

/* Adds the job for inode ID. The result of the operation does not name the job. */
int recount_start (op_t *op, uint64_t id, dfs_error_t *err);
/* Once the tree of REC counts under its new policy, gives that tree to the history
 * records of inode ID that have the same extents. Their own trees would keep the old
 * policy in force for these chunks, as long as history or a snapshot retains them. The
 * records get recount_from, so a restore counts them under their own policy again.
 * Locked records keep their own trees, and so their redundancy. */
int recount_share_tree (op_t *op, uint64_t id, const Dfs__RecInode *rec,
                        dfs_error_t *err);
/* Runs one step. Returns 1 if the job is complete, 0 if work remains, or a negative
 * code. The result of the last step names the inode. */
int recount_step (op_t *op, const Dfs__RecJob *job, dfs_error_t *err);

#endif
