/* SPDX-License-Identifier: MPL-2.0 */
/* How much may lie below a directory. A quota stands beside what is there, in dirstat,
 * and an operation that would go beyond it is refused before it changes anything. */
#ifndef BROKER_NAMESPACE_QUOTA_QUOTA_H
#define BROKER_NAMESPACE_QUOTA_QUOTA_H

#include "broker/namespace/records/dentry.h"
#include "broker/namespace/records/dirstat.h"

/* Whether BY more than USED is too much; less is not, wherever it ends. */
bool quota_exceeds (uint64_t limit, uint64_t used, uint64_t by);
uint64_t quota_left (uint64_t limit, uint64_t used);
int op_quota_set (op_t *op, const Dfs__OpQuotaSet *request, dfs_error_t *err);
/* DFS_EQUOTA when BY more is too much below DIR, or above it up to the first directory
 * that FROM is below, too, where it was until now (0: nowhere). */
int quota_check (op_t *op, uint64_t dir, uint64_t from, const sums_t *by,
                 dfs_error_t *err);
/* Returns DFS_EQUOTA if a growth of BY would exceed the quota of USER. */
int quota_check_user (op_t *op, uint32_t user, const sums_t *by, dfs_error_t *err);
/* As quota_check, but only for the quota of DIR itself. */
int quota_check_dir_only (op_t *op, uint64_t dir, const sums_t *by, dfs_error_t *err);
/* As quota_check, for something new that is GROWTH, at AT in place of what is there,
 * with the directories that are missing on the way. */
int quota_check_new (op_t *op, const place_t *at, const sums_t *growth,
                     dfs_error_t *err);
/* As quota_check_new, for a file that will belong to the user OWNER. */
int quota_check_new_for (op_t *op, const place_t *at, const sums_t *growth,
                         uint32_t owner, dfs_error_t *err);
/* Less below AT->parent when the name AT goes to something else: for quota_check. */
int quota_subtract_replaced (op_t *op, const place_t *at, sums_t *by, dfs_error_t *err);
/* As quota_check, where file REC gets SIZE. */
int quota_check_size (op_t *op, const Dfs__RecInode *rec, uint64_t size,
                      dfs_error_t *err);

/* Those that hold at directory DIR, the nearest first, from ARENA. */
int quota_list (view_t *view, arena_t *scratch, uint64_t dir, arena_t *arena,
                Dfs__Attr *out, dfs_error_t *err);
/* Adds that of USER, if there is one, as inode 0. */
int quota_list_user (view_t *view, uint32_t user, arena_t *arena, Dfs__Attr *out,
                     dfs_error_t *err);
/* What lies below DIR, as clients are told. */
int quota_dir_usage (view_t *view, uint64_t dir, arena_t *arena, Dfs__Below **out,
                     dfs_error_t *err);

/* Removes from ATTR the usage of directories that USER may not read. Of a quota on such
 * a directory, ATTR keeps only the remaining amount. */
int quota_redact (view_t *view, arena_t *arena, uint32_t user, Dfs__Attr *attr,
                  dfs_error_t *err);

#endif
