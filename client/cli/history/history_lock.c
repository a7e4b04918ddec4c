/* SPDX-License-Identifier: MPL-2.0 */
/* A failed lookup is treated as the absence of a lock. */
#include "client/cli/history/history_lock.h"

#include <stdlib.h>
#include <string.h>

#include "client/lib/dfs_admin.h"
#include "client/lib/dfs_past.h"
#include "client/tool/paths.h"
#include "client/tool/tool.h"
#include "common/memory.h"
#include "common/units.h"
#include "msgs/level.h"
#include "msgs/path.h"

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

/* Returns the lock of POLICY that applies to a version that is replaced now. */
static uint64_t lock_in_force (dfs_t *dfs, uint32_t policy)
{
    dfs_policy_past_t past = {0};

    if (policy == 0 || dfs_policy_past (dfs, policy, &past, NULL) < 0)
        return 0;
    return past.former_lock_ns ? past.former_lock_ns : past.lock_ns;
}

int history_lock_check (dfs_t *dfs, const char *path, dfs_error_t *err)
{
    const uint64_t lock = lock_in_force (dfs, policy_of (dfs, path));
    char time[32];

    /* A dry run must report the same text as the broker's refusal of the real run. */
    return lock == 0 ? 0
                     : fail (err, DFS_EPERM,
                             "the history is locked: replaced and deleted files must "
                             "be retained for %s (files that were moved here keep "
                             "their own policy)",
                             units_format_duration (time, sizeof time, lock));
}

uint32_t history_lock_level (dfs_t *dfs)
{
    dfs_level_t level = {0};

    return dfs_programs (dfs, &level, NULL, NULL, NULL) < 0 ? LEVEL_FIRST : level.now;
}

/* --- the policies of a tree --- */

typedef struct locked_policies {
    const char *top;
    uint32_t top_policy;
    uint32_t *ids;
    size_t n, cap;
    dfs_error_t found;
} locked_policies_t;

static void add_policy (locked_policies_t *self, uint32_t id)
{
    ARRAY_GROW (self->ids, self->cap, self->n);
    self->ids[self->n++] = id;
}

static int add_snapshot_policies (const dfs_snapshot_t *snapshot, void *arg)
{
    locked_policies_t *self = arg;

    for (size_t i = 0; snapshot->locked_ns && i < snapshot->n_policies; i++)
        if (snapshot->policies[i] != self->top_policy)
            add_policy (self, snapshot->policies[i]);
    return 0;
}

static int check_entry (const char *rel, const dfs_stat_t *st, void *arg)
{
    locked_policies_t *self = arg;
    char shown[300];

    for (size_t i = 0; i < self->n; i++)
        if (self->ids[i] == st->policy) {
            char *path = path_join (self->top, rel);
            fail (&self->found, DFS_EPERM, "the history of %s is locked",
                  *rel ? path_escape (path, strlen (path), shown, sizeof shown)
                       : "this path");
            free (path);
            return 1;
        }
    return 0;
}

int history_lock_check_tree (dfs_t *dfs, const char *path, dfs_error_t *err)
{
    locked_policies_t locked = {.top = path};
    dfs_policy_t *policies = NULL;
    dfs_stat_t st = {0};
    size_t n = 0;

    if (dfs_stat (dfs, path, false, &st, NULL) < 0 ||
        dfs_policies (dfs, &policies, &n, NULL) < 0)
        n = 0;
    for (size_t i = 0; i < n; i++)
        if (lock_in_force (dfs, policies[i].id))
            add_policy (&locked, policies[i].id);
    locked.top_policy = st.policy;
    if (n > 1)
        dfs_snapshots (dfs, add_snapshot_policies, &locked, NULL);
    if (locked.n > 0 && !check_entry ("", &st, &locked) && st.type == DFS_DIRECTORY)
        dfs_list (dfs, path, &(dfs_list_options_t){.recursive = true}, check_entry,
                  &locked, NULL);
    dfs_stat_clear (&st);
    free (policies);
    free (locked.ids);
    return locked.found.code < 0 ? fail (err, DFS_EPERM, "%s", locked.found.text) : 0;
}

/* --- snapshots --- */

static bool locks_policy (const dfs_snapshot_t *snapshot, uint32_t policy)
{
    bool covers = snapshot->n_policies == 0;

    for (size_t i = 0; i < snapshot->n_policies; i++)
        covers = covers || snapshot->policies[i] == policy;
    return covers && snapshot->locked_ns;
}

typedef struct snapshot_search {
    dfs_t *dfs;
    const char *path;
    dfs_error_t *err;
    int code;
} snapshot_search_t;

static int search_snapshot (const dfs_snapshot_t *snapshot, void *arg)
{
    snapshot_search_t *self = arg;
    dfs_stat_t st = {0};
    char time[32];

    if (!snapshot->locked_ns)
        return 0;
    dfs_read_at (self->dfs, snapshot->version);
    if (dfs_stat (self->dfs, self->path, false, &st, NULL) == 0 &&
        locks_policy (snapshot, st.policy))
        self->code =
            fail (self->err, DFS_EPERM,
                  "kept in snapshot %s, which is locked for another %s", snapshot->name,
                  units_format_duration (time, sizeof time, snapshot->locked_ns));
    dfs_read_at (self->dfs, 0);
    dfs_stat_clear (&st);
    return self->code < 0;
}

int history_lock_check_snapshots (dfs_t *dfs, const char *path, dfs_error_t *err)
{
    snapshot_search_t search = {dfs, path, err, 0};

    dfs_snapshots (dfs, search_snapshot, &search, NULL);
    return search.code;
}

static int print_if_locked (const dfs_snapshot_t *snapshot, void *arg)
{
    const uint32_t *policy = arg;
    char time[32];
    if (locks_policy (snapshot, *policy))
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
