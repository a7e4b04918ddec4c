/* SPDX-License-Identifier: MPL-2.0 */
/* Stores the policies in a map, with their replica counts clamped to the valid
 * range. */
#include "broker/core/cluster/policies.h"

#include <stdlib.h>

#include "broker/core/cluster/members.h"

const core_part_t policies_part = {.drop = free};

void policies_set (core_t *core, const core_policy_t *policy)
{
    uint32_t id = policy->id;
    core_policy_t *stored = map_get (core->policies, id);

    if (!stored) {
        stored = memory_zalloc (sizeof *stored);
        stored->id = id;
        map_put (core->policies, id, stored);
    }
    stored->compress = policy->compress;
    stored->code = policy->code;
    stored->replicas = policy->replicas > 0 ? policy->replicas : 1;
    if (stored->replicas > REPLICAS_MAX) /* the log may hold a larger value */
        stored->replicas = REPLICAS_MAX;
    stored->min_replicas = policy->min_replicas > 0 ? policy->min_replicas : 1;
    if (stored->min_replicas > stored->replicas)
        stored->min_replicas = stored->replicas;
}

const core_policy_t *policies_find (const core_t *core, uint32_t id)
{
    if (id == 0)
        id = POLICY_DEFAULT;
    return map_get (core->policies, id);
}

bool policies_have_code (const core_t *core)
{
    const core_policy_t *policy;
    size_t cursor = 0;

    while ((policy = map_next (core->policies, &cursor)))
        if (policy->code.k > 0)
            return true;
    return false;
}

bool policies_accept_one (const core_t *core)
{
    const core_policy_t *policy;
    size_t cursor = 0;

    while ((policy = map_next (core->policies, &cursor)))
        if (policy->min_replicas == 1)
            return true;
    return false;
}

bool policy_enough (const core_t *core, const core_policy_t *policy, uint32_t copies)
{
    return copies >= policy->replicas ||
           (copies >= policy->min_replicas &&
            policy->replicas - copies <= members_in_state (core, WORKER_DEAD));
}
