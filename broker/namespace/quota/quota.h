/* SPDX-License-Identifier: MPL-2.0 */
/* Enforces the quotas of directories and users. Each quota is stored next to the totals
 * that it limits, in the table `dirstat` or `usage`. An operation that would exceed a
 * quota is refused before it changes anything. The checks run on the storage thread,
 * and the reports on the thread that owns the view. */
#ifndef BROKER_NAMESPACE_QUOTA_QUOTA_H
#define BROKER_NAMESPACE_QUOTA_QUOTA_H

#include "broker/namespace/records/dentry.h"
#include "broker/namespace/records/dirstat.h"

/* Returns true if adding BY to USED would exceed LIMIT (0: no limit). A BY that is zero
 * or negative never exceeds the limit, even if USED is already above it. */
bool quota_exceeds (uint64_t limit, uint64_t used, uint64_t by);
/* Returns true if the totals in ROW are above its quota. */
bool quota_is_exceeded (const dirstat_t *row);
int op_quota_set (op_t *op, const Dfs__OpQuotaSet *request, dfs_error_t *err);
/* Returns DFS_EQUOTA if a growth of BY would exceed the quota of DIR or of an ancestor.
 * For a move, FROM is the source directory, and otherwise 0. The quotas of directories
 * that also contain FROM do not apply, because their totals do not change. */
int quota_check (op_t *op, uint64_t dir, uint64_t from, const sums_t *by,
                 dfs_error_t *err);
/* Returns DFS_EQUOTA if a growth of BY would exceed the quota of USER. */
int quota_check_user (op_t *op, uint32_t user, const sums_t *by, dfs_error_t *err);
/* Works like quota_check, but checks only the quota of DIR itself. */
int quota_check_dir_only (op_t *op, uint64_t dir, const sums_t *by, dfs_error_t *err);
/* Checks the directory quotas and the user's quota for a new inode of the size GROWTH
 * at AT. The directory quotas allow for the inode that is replaced, and for missing
 * parent directories that will be created. */
int quota_check_new (op_t *op, const place_t *at, const sums_t *growth,
                     dfs_error_t *err);
/* Works like quota_check_new, for a file that will belong to the user OWNER. */
int quota_check_new_for (op_t *op, const place_t *at, const sums_t *growth,
                         uint32_t owner, dfs_error_t *err);
/* Subtracts from *BY the amounts that replacing the name AT frees below AT->parent.
 * Call this before quota_check. */
int quota_subtract_replaced (op_t *op, const place_t *at, sums_t *by, dfs_error_t *err);
/* Checks the directory quotas and the owner's quota for resizing file REC to SIZE. */
int quota_check_size (op_t *op, const Dfs__RecInode *rec, uint64_t size,
                      dfs_error_t *err);

/* Lists in OUT the quotas of DIR and its ancestors, the nearest first. The list is
 * allocated from ARENA. */
int quota_list (view_t *view, arena_t *scratch, uint64_t dir, arena_t *arena,
                Dfs__Attr *out, dfs_error_t *err);
/* Appends the quota of USER, if there is one, with the inode number 0 to the list that
 * quota_list has created. */
int quota_list_user (view_t *view, uint32_t user, arena_t *arena, Dfs__Attr *out,
                     dfs_error_t *err);
/* Returns the totals and the quota of DIR as a message for clients, from ARENA. */
int quota_dir_usage (view_t *view, uint64_t dir, arena_t *arena, Dfs__Below **out,
                     dfs_error_t *err);

#endif
