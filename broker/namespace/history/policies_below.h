/* SPDX-License-Identifier: MPL-2.0 */
/* Tracks which policies have ever applied at or below each directory, in the table
 * `policy_below`. The old names of a directory are the path to the history of those
 * policies, so they must be retained as long as that history.
 *
 * A directory needs no row for its own policy, and a policy of a directory is always
 * tracked in its ancestors too. Rows are only added, until the last record of or in the
 * directory is deleted. The root, and directories that are older than
 * FEATURE_PATH_RETENTION, have no rows and count as having had every policy. The
 * functions run on the storage thread, and reset the arena ns->leaf. All policy IDs are
 * those of base policies. */
#ifndef BROKER_NAMESPACE_HISTORY_POLICIES_BELOW_H
#define BROKER_NAMESPACE_HISTORY_POLICIES_BELOW_H

#include "broker/namespace/db/state.h"

enum { POLICY_EVERY = 0, POLICY_LIST_MAX = 32 };

/* A set of policies. If it would overflow, POLICY_EVERY takes the last place. */
typedef struct policy_list {
    size_t n;
    uint32_t ids[POLICY_LIST_MAX];
} policy_list_t;

void policy_list_add (policy_list_t *list, uint32_t policy);
bool policy_list_has_every (const policy_list_t *list);
/* Iterates over LIST, or over all policies if it has POLICY_EVERY. *POSITION starts at
 * 0. Returns 0 at the end. */
uint32_t policy_list_next (const policy_list_t *list, const catalog_t *catalog,
                           size_t *position);

/* Adds the policies that are tracked for DIR to LIST. */
int policies_below_read (op_t *op, uint64_t dir, policy_list_t *list, dfs_error_t *err);
/* Accounts for a new name of the existing inode ID in DIR. */
int policies_below_add_name (op_t *op, uint64_t dir, uint64_t id, Dfs__FileType type,
                             dfs_error_t *err);
/* Accounts for the replacement of OLD by REC, the records of inode ID, and sets
 * REC->policy_since. */
int policies_below_replace (op_t *op, uint64_t id, const Dfs__RecInode *old,
                            Dfs__RecInode *rec, dfs_error_t *err);
/* Deletes the rows of DIR if it has no record left, and contains no former name. */
int policies_below_prune (op_t *op, uint64_t dir, dfs_error_t *err);

#endif
