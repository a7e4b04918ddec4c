/* SPDX-License-Identifier: MPL-2.0 */
/* Declares the operations that create or replace a policy, a member or a user. They run
 * on the storage thread, and validate the record before they write it. */
#ifndef BROKER_NAMESPACE_ADMIN_CATALOG_OPS_H
#define BROKER_NAMESPACE_ADMIN_CATALOG_OPS_H

#include "broker/namespace/db/state.h"

/* Initializes a new cluster from its configuration (seed.c). */
int op_seed (op_t *op, const Dfs__OpSeed *seed, dfs_error_t *err);
/* Creates or replaces POLICY. A policy with ID 0 gets the next unused ID. */
int op_policy_set (op_t *op, const Dfs__OpPolicySet *request, dfs_error_t *err);
/* Creates or replaces MEMBER. The name and role of a member cannot change, and a
 * removed member cannot return. */
int op_member_set (op_t *op, const Dfs__OpMemberSet *request, dfs_error_t *err);
/* Creates or replaces USER. No other active user may have the same name. */
int op_user_set (op_t *op, const Dfs__OpUserSet *request, dfs_error_t *err);

#endif
