/* SPDX-License-Identifier: MPL-2.0 */
/* Preserves hard links during a restore. The table `copied` maps each source file with
 * several names to its restored inode, so that all of its names lead to the same file.
 * The functions run on the storage thread.
 *
 * ROOT is the key of the restore: the root inode of the new tree at format level 2, and
 * RecRestore.key from level 3 on. The rows remain until the restore has ended. */
#ifndef BROKER_NAMESPACE_RESTORE_RESTORE_LINKS_H
#define BROKER_NAMESPACE_RESTORE_RESTORE_LINKS_H

#include "broker/namespace/db/state.h"

/* Returns true if REC is a file that has or once had several names. The link count is
 * not enough, because a history record has the count from the end of its lifetime. */
bool restore_links_possible (const Dfs__RecInode *rec);
/* Sets *ID to the inode that the restore ROOT has recorded for the source inode SOURCE.
 * Returns 1, 0 if there is no row, or a negative code. */
int restore_links_find (op_t *op, uint64_t root, uint64_t source, uint64_t *id,
                        dfs_error_t *err);
int restore_links_add (op_t *op, uint64_t root, uint64_t source, uint64_t id,
                       dfs_error_t *err);
/* Starts a job that deletes the rows of the ended restore ROOT, if there are any. */
int restore_links_release (op_t *op, uint64_t root, dfs_error_t *err);
/* Runs one step of that job. Returns 1 when the job is complete, 0 if work remains, or
 * a negative code. */
int restore_links_step (op_t *op, const Dfs__RecJob *job, dfs_error_t *err);

#endif
