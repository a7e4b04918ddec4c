/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the retention settings of a policy: the retention period, the snapshot
 * schedule and the history lock. The functions run on the storage thread.
 *
 * The retention period is never shorter than the history lock. A lock can be shortened
 * only after its period has passed since it was last set, and a file cannot move to a
 * policy with a shorter lock. */
#ifndef BROKER_NAMESPACE_RETENTION_RETENTION_H
#define BROKER_NAMESPACE_RETENTION_RETENTION_H

#include "broker/namespace/db/state.h"

int op_policy_past (op_t *op, const Dfs__OpPolicyPast *request, dfs_error_t *err);
/* Copies the snapshot schedule, the maximum retention and the history lock to UPDATED
 * from the policy that it replaces. Returns DFS_EPERM if the retention period of
 * UPDATED is shorter than the lock. */
int retention_inherit (op_t *op, Dfs__Policy *updated, dfs_error_t *err);
/* Checks that a file may move from policy FROM to policy TO. Returns DFS_EPERM if TO
 * has a shorter history lock. */
int retention_check_reassign (op_t *op, uint32_t from, uint32_t to, dfs_error_t *err);
/* Returns true if, at log time NOW, the schedule of POLICY still requires the snapshot
 * of the period boundary TIME. */
bool retention_schedule_keeps (const catalog_t *catalog, uint32_t policy, uint64_t time,
                               uint64_t now);

#endif
