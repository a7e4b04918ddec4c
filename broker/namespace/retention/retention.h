/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the retention settings of a policy: the retention period, the snapshot
 * schedule and the history lock. The functions run on the storage thread.
 *
 * The retention period is never shorter than the history lock (history/lock.h). */
#ifndef BROKER_NAMESPACE_RETENTION_RETENTION_H
#define BROKER_NAMESPACE_RETENTION_RETENTION_H

#include "broker/namespace/db/state.h"

int op_policy_past (op_t *op, const Dfs__OpPolicyPast *request, dfs_error_t *err);
/* Copies the snapshot schedule, the maximum retention and the history lock to UPDATED
 * from the policy that it replaces. Returns DFS_EPERM if UPDATED would weaken a lock.
 */
int retention_inherit (op_t *op, Dfs__Policy *updated, dfs_error_t *err);

#endif
