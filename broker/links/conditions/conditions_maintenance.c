/* SPDX-License-Identifier: MPL-2.0 */
/* Finds background work that is late, paused or stuck, and history locks that are about
 * to get shorter. */
#include "broker/links/conditions/conditions.h"
#include "broker/links/membership/registry.h"

static void check_lock (const Dfs__Policy *policy, uint64_t running,
                        condition_list_t *list)
{
    const char *name = policy->name ? policy->name : "default";
    const Dfs__FormerLock *last = policy->n_former_locks
                                      ? policy->former_locks[policy->n_former_locks - 1]
                                      : NULL;
    char old[32], new[32], left[32];

    if (last && last->until > running)
        condition_add (
            list, COND_HISTORY_LOCK_SHORTENING, name,
            "the history lock of policy %s changes from %s to %s in %s", name,
            units_format_duration (old, sizeof old, last->lock_ns),
            policy->lock_ns ? units_format_duration (new, sizeof new, policy->lock_ns)
                            : "none",
            units_format_duration (left, sizeof left,
                                   ((last->until - running) / SEC + 1) * SEC));
}

void conditions_maintenance (links_t *links, const mail_totals_t *mail,
                             Dfs__ClusterStatusReply *out, condition_list_t *list)
{
    const mail_directory_t *directory = links->registry->directory;

    (void)out;
    if (mail->hold.held)
        condition_add (list, COND_RECLAIM_PAUSED, NULL, "reclaim is paused: %s",
                       mail->hold.why);
    for (size_t i = 0; i < directory->n_policies; i++)
        check_lock (directory->policies[i], directory->running_ns, list);
}
