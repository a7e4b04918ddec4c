/* SPDX-License-Identifier: MPL-2.0 */
/* Asks the broker for a variant of the file's current policy. */
#include "client/cli/transfer/put_replicas.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/history/retention.h"
#include "client/cli/util/code_tolerance.h"
#include "client/cli/util/status_query.h"
#include "client/tool/tool.h"

/* Finds the policy ID, or the policy NAME if ID is 0. Returns 1 if it exists, 0 if it
 * does not, or a negative code. */
static int find_policy (dfs_t *dfs, uint32_t id, const char *name, dfs_policy_t *out,
                        dfs_error_t *err)
{
    dfs_policy_t *all = NULL;
    size_t n = 0;
    int rc = dfs_policies (dfs, &all, &n, err);

    for (size_t i = 0; rc == 0 && i < n; i++) {
        *out = all[i];
        rc = id ? all[i].id == id : strcmp (all[i].name, name) == 0;
    }
    free (all);
    return rc;
}

/* Below format level 3 the file gets the independent policy "copies-N". */
static int use_independent (put_replicas_t *self, dfs_t *dfs, dfs_error_t *err)
{
    dfs_policy_past_t past = {0};
    dfs_policy_t policy;
    char name[32];
    int rc = dfs_policy_past (dfs, self->base, &past, err);

    if (rc == 0 && (past.lock_ns || past.hourly || past.daily || past.weekly ||
                    past.monthly || past.yearly))
        return fail (
            err, DFS_EVERSION,
            "below format level 3, --replicas would remove the file from its snapshots "
            "and history lock; run 'dfs-client admin upgrade' first");
    snprintf (name, sizeof name, "copies-%u", self->count);
    if (rc == 0)
        rc = find_policy (dfs, 0, name, &policy, err);
    if ((rc == 0 || (rc > 0 && policy.replicas != self->count)) &&
        (rc = find_policy (dfs, 1, NULL, &policy, err)) > 0) {
        policy.id = 0;
        snprintf (policy.name, sizeof policy.name, "%s", name);
        policy.replicas = self->count;
        policy.min_replicas = self->count < 2 ? self->count : 2;
        rc = dfs_policy_set (dfs, &policy, err);
        rc = rc < 0 ? rc : find_policy (dfs, 0, name, &policy, err);
    }
    self->variant = rc > 0 ? policy.id : 0;
    return rc != 0 ? rc : fail (err, DFS_ENOENT, "policy %s does not exist", name);
}

uint32_t put_replicas_policy (put_replicas_t *self, dfs_t *dfs, const char *path)
{
    const bool first = self->base == 0;
    dfs_error_t err = {0};
    dfs_policy_t policy;
    uint32_t base = 1;

    if (dfs_put_policy (dfs, path, NULL, &base, &err) < 0 &&
        dfs_error_status (err.code) == dfs_error_status (DFS_EUNAVAIL))
        exit (tool_fail (path, &err)); /* the put reports any other error */
    if (base == self->base || base == self->variant)
        return self->variant;
    size_t workers;
    if (first && status_count_workers (dfs, &workers, &err) == 0 &&
        self->count > workers) {
        fail (&err, DFS_ENOREPLICAS,
              "not enough workers for --replicas %u: the cluster has %zu", self->count,
              workers);
        exit (tool_fail (path, &err));
    }
    self->base = base;
    int rc = dfs_policy_variant (dfs, base, self->count, &self->variant, &err);
    if (rc == DFS_EVERSION)
        rc = use_independent (self, dfs, &err);
    if (rc < 0)
        exit (tool_fail (path, &err));
    retention_warn_of_schedule (dfs, path, base, self->variant);
    if (first && find_policy (dfs, self->variant, NULL, &policy, &err) > 0)
        code_tolerance_warn (dfs, &policy);
    return self->variant;
}
