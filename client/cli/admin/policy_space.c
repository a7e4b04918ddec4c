/* SPDX-License-Identifier: MPL-2.0 */
/* The cluster counts its data by stored form and not by policy. With several policies,
 * the estimate is therefore an upper bound, and the warning says so. */
#include "client/cli/admin/policy_space.h"

#include <stdlib.h>

#include "client/tool/tool.h"
#include "common/units.h"

#define BUCKET_REPLICAS 2 /* an object in a bucket replaces so many replicas */

typedef struct redundancy {
    uint32_t replicas;
    dfs_policy_storage_t storage;
} redundancy_t;

/* Reads the settings of policy ID, and the number of policies. */
static bool read_policy (dfs_t *dfs, uint32_t id, redundancy_t *out, size_t *n)
{
    dfs_policy_t *policies;
    dfs_error_t err;

    *out = (redundancy_t){0};
    if (dfs_policies (dfs, &policies, n, &err) < 0)
        return false;
    for (size_t i = 0; i < *n; i++)
        if (policies[i].id == id)
            out->replicas = policies[i].replicas;
    free (policies);
    return out->replicas > 0 && dfs_policy_storage (dfs, id, &out->storage, &err) == 0;
}

/* Returns the disk space of one byte of cold data under POLICY, without a bucket. */
static double cold_factor (const redundancy_t *policy)
{
    const dfs_policy_storage_t *storage = &policy->storage;

    return storage->data_shards > 0
               ? 1 + (double)storage->parity_shards / storage->data_shards
               : policy->replicas;
}

static double positive (double value)
{
    return value > 0 ? value : 0;
}

/* Returns the space that all data in USAGE would add if it went from BEFORE to AFTER.
 * *DATA receives the size of one replica of that data. */
static double growth (const dfs_storage_t *usage, const redundancy_t *before,
                      const redundancy_t *after, double *data)
{
    double replicated = 0, coded = 0, archived = 0;

    for (size_t tier = 0; tier < DFS_TIERS_MAX; tier++)
        for (size_t form = 0; form < DFS_FORMS_MAX; form++) {
            const double bytes = (double)usage->usage[tier][form].stored_bytes;

            if (tier == DFS_TIER_BUCKET)
                archived += before->storage.bucket ? bytes : 0;
            else if (form != DFS_FORM_SHARD)
                replicated += bytes / before->replicas;
            else if (before->storage.data_shards > 0)
                coded += bytes / cold_factor (before);
        }
    *data = replicated + coded + archived;
    const double local = after->storage.bucket
                             ? positive ((double)after->replicas - BUCKET_REPLICAS)
                             : cold_factor (after);

    return replicated * ((double)after->replicas - before->replicas) +
           coded * (cold_factor (after) - cold_factor (before)) +
           archived * (local - positive ((double)before->replicas - BUCKET_REPLICAS));
}

/* Warns if the change cannot fit. It affects at most MOST bytes of files. EXACT means
 * that no other policy has data. */
static void check (dfs_t *dfs, const char *subject, const redundancy_t *before,
                   const redundancy_t *after, double most, bool exact)
{
    char needed_text[32], space_text[32];
    dfs_status_t status;
    double data;

    if (dfs_status (dfs, &status, &(dfs_error_t){0}) < 0)
        return;
    const dfs_storage_t *usage = dfs_status_storage (&status);
    double needed = growth (usage, before, after, &data);

    if (most < data)
        needed *= most / data;
    if (needed > (double)usage->repair_space)
        tool_error (
            subject,
            "warning: the change needs %s %s more, but the workers have only %s free "
            "below their fill limit; chunks that do not fit keep their present form "
            "until you add space",
            exact ? "about" : "up to",
            units_format_size (needed_text, sizeof needed_text, (uint64_t)needed),
            units_format_size (space_text, sizeof space_text, usage->repair_space));
    dfs_status_clear (&status);
}

static bool may_grow (const redundancy_t *before, const redundancy_t *after)
{
    return after->replicas > before->replicas ||
           (before->storage.data_shards > 0 &&
            cold_factor (after) > cold_factor (before)) ||
           (before->storage.bucket && !after->storage.bucket);
}

void policy_space_check_set (dfs_t *dfs, const dfs_policy_t *policy,
                             const dfs_policy_storage_t *storage)
{
    const redundancy_t after = {policy->replicas, *storage};
    redundancy_t before;
    size_t n;

    if (policy->id > 0 && read_policy (dfs, policy->id, &before, &n) &&
        may_grow (&before, &after))
        check (dfs, policy->name, &before, &after, (double)UINT64_MAX, n == 1);
}

void policy_space_check_assign (dfs_t *dfs, const char *path,
                                const dfs_policy_t *policy, bool recursive)
{
    redundancy_t before, after;
    dfs_usage_t usage = {0};
    dfs_stat_t st = {0};
    dfs_error_t err;
    size_t n;

    if (dfs_stat (dfs, path, true, &st, &err) < 0)
        return;
    if (st.type == DFS_FILE)
        usage.bytes = st.size;
    else if (recursive && dfs_usage (dfs, (dfs_at_t){0, path}, &usage, &err) < 0)
        usage.bytes = 0;
    if (usage.bytes > 0 && read_policy (dfs, st.policy, &before, &n) &&
        read_policy (dfs, policy->id, &after, &n) && may_grow (&before, &after))
        check (dfs, path, &before, &after, (double)usage.bytes, false);
    dfs_stat_clear (&st);
}
