/* SPDX-License-Identifier: MPL-2.0 */
/* A failed lookup is treated as the absence of a lock. */
#include "client/cli/history/history_lock.h"

#include <stdio.h>
#include <stdlib.h>

#include "client/lib/dfs_past.h"
#include "client/tool/paths.h"
#include "client/tool/tool.h"
#include "common/units.h"

/* Returns the policy that governs the history of PATH, or 0 if it is unknown. */
static uint32_t policy_of (dfs_t *dfs, const char *path)
{
    dfs_stat_t st = {0};
    int rc = dfs_stat (dfs, path, false, &st, NULL);
    if (rc == DFS_ENOENT) {
        char *parent = path_above (path);
        rc = dfs_stat (dfs, parent, true, &st, NULL);
        free (parent);
    }
    uint32_t policy = rc < 0 ? 0 : st.policy;
    dfs_stat_clear (&st);
    return policy;
}

int history_lock_check (dfs_t *dfs, const char *path, dfs_error_t *err)
{
    dfs_policy_past_t retention = {0};
    char time[32];
    uint32_t policy = policy_of (dfs, path);
    if (policy == 0 || dfs_policy_past (dfs, policy, &retention, NULL) < 0 ||
        retention.lock_ns == 0)
        return 0;
    err->code = DFS_EPERM;
    /* A dry run must report the same text as the broker's refusal of the real run. */
    snprintf (
        err->text, sizeof err->text,
        "the history is locked: replaced and deleted files must be retained for %s",
        units_format_duration (time, sizeof time, retention.lock_ns));
    return err->code;
}

static int print_if_locked (const dfs_snapshot_t *snapshot, void *arg)
{
    const uint32_t *policy = arg;
    char time[32];
    bool covers = snapshot->n_policies == 0;
    for (size_t i = 0; i < snapshot->n_policies; i++)
        covers = covers || snapshot->policies[i] == *policy;
    if (covers && snapshot->locked_ns)
        tool_say ("the versions in snapshot %s are kept, because it is locked for "
                  "another %s\n",
                  snapshot->name,
                  units_format_duration (time, sizeof time, snapshot->locked_ns));
    return 0;
}

void history_lock_print_snapshots (dfs_t *dfs, const char *path)
{
    uint32_t policy = policy_of (dfs, path);
    dfs_snapshots (dfs, print_if_locked, &policy, NULL);
}
