/* SPDX-License-Identifier: MPL-2.0 */
/* The core's copy of the policies in the metadata log, and the rule that decides how
 * many replicas suffice. The module runs on the storage thread. */
#ifndef BROKER_CORE_CLUSTER_POLICIES_H
#define BROKER_CORE_CLUSTER_POLICIES_H

#include "broker/core/state.h"

#define POLICY_DEFAULT 1

extern const core_part_t policies_part; /* core_policy_t by id */
void policies_set (core_t *core, const core_policy_t *policy);
/* Returns the policy ID as a borrowed pointer, or NULL. ID 0 means the default
 * policy. */
const core_policy_t *policies_find (const core_t *core, uint32_t id);
/* Returns whether any policy has an erasure code. */
bool policies_have_code (const core_t *core);
/* Returns whether any policy accepts a write with one replica. */
bool policies_accept_one (const core_t *core);
/* Returns whether COPIES replicas suffice for now. Fewer than the policy requires
 * suffice if they reach its minimum and at least as many workers are dead as replicas
 * are missing. */
bool policy_enough (const core_t *core, const core_policy_t *policy, uint32_t copies);

#endif
