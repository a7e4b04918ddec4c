/* SPDX-License-Identifier: MPL-2.0 */
/* Chooses the reason with which the brokers answer a move that they have checked. */
#include "broker/namespace/ops/move_needs.h"

#include "msgs/reason.h"

int move_needs_refuse (const unmet_t *found, bool by_names, bool drops_key,
                       dfs_error_t *err)
{
    const char *name = *found->name ? found->name : NULL;

    if (by_names)
        return found->need == NEED_GUARD
                   ? fail_reason (err, DFS_EPERM, REASON_MOVE_LEAVES_GUARD, name)
                   : fail_reason (err, DFS_EPERM, REASON_MOVE_BY_NAMES);
    if (drops_key && found->need == NEED_POLICY)
        return fail_reason (err, DFS_EPERM, REASON_MOVE_DROPS_KEY_AND_POLICY, name);
    if (drops_key)
        return fail_reason (err, DFS_EPERM, REASON_MOVE_DROPS_KEY);
    switch (found->need) {
    case NEED_POLICY:
        return fail_reason (err, DFS_EPERM, REASON_MOVE_DROPS_POLICY, name);
    case NEED_CLIENT:
        return fail_reason (err, DFS_EPERM, REASON_MOVE_NEEDS_CLIENT,
                            (unsigned)found->loss, name);
    case NEED_RENAMES:
        return fail_reason (err, DFS_EPERM, REASON_MOVE_HAS_KEY_ROOT, name);
    case NEED_SPLIT:
        return fail_reason (err, DFS_EPERM, REASON_MOVE_SPLITS_LINKS, name);
    default:
        return 0;
    }
}
