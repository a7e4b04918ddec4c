/* SPDX-License-Identifier: MPL-2.0 */
/* What a policy says of its past: which moments are kept, and what nobody may shorten.
 */
#ifndef BROKER_NAMESPACE_RETENTION_RETENTION_H
#define BROKER_NAMESPACE_RETENTION_RETENTION_H

#include "broker/namespace/db/state.h"

int op_policy_past (op_t *op, const Dfs__OpPolicyPast *request, dfs_error_t *err);
/* UPDATED takes the place of the policy with its id, and keeps what was said of its
 * past; DFS_EPERM when its history would be shorter than the lock. */
int retention_inherit (op_t *op, Dfs__Policy *updated, dfs_error_t *err);
/* DFS_EPERM when a file under policy FROM may not come under TO: its past would go
 * sooner than the lock says. */
int retention_check_reassign (op_t *op, uint32_t from, uint32_t to, dfs_error_t *err);
/* A rule of POLICY still wants the moment TIME at NOW. */
bool retention_schedule_keeps (const catalog_t *catalog, uint32_t policy, uint64_t time,
                               uint64_t now);

#endif
