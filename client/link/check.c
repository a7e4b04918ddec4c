/* SPDX-License-Identifier: MPL-2.0 */
/* The check builds the plan that would update the mirror, and reports its entries. */
#include "client/link/check.h"

#include "client/link/content_compare.h"

typedef struct checker {
    link_differs_f *on_difference;
    void *arg;
    link_check_result_t *result;
} checker_t;

static void on_version (const char *path, const char *id, void *arg)
{
    const checker_t *self = arg;

    self->result->differences++;
    if (self->on_difference)
        self->on_difference (path, id, self->arg);
}

static int count_bucket (const char *path, const list_extra_t *extra, void *count)
{
    (void)path;
    *(uint64_t *)count += extra->is_bucket;
    return 0;
}

/* Compares the trees and the versions in their buckets. The caller clears PLAN. */
static int compare (const link_tree_t *from, const link_tree_t *to, checker_t *checker,
                    link_plan_t *plan, version_counts_t *counts, dfs_error_t *err)
{
    const bool supported = remote_buckets_supported (to->dfs);
    link_bucket_set_t set = {0};
    link_buckets_t buckets = {
        .set = &set, .from = from, .to = to, .omitted = &plan->omitted};
    const link_scope_t scope = {
        .buckets = supported && remote_buckets_supported (from->dfs) ? &set : NULL,
        .settings = supported ? NULL : count_bucket,
        .arg = &checker->result->unsupported};
    int rc = link_compare_in (from, to, &scope, plan, err);

    if (rc == 0)
        rc = link_buckets_check (&buckets, on_version, checker, counts, err);
    checker->result->buckets = set.n;
    link_bucket_set_clear (&set);
    return rc;
}

int link_count_extra_versions (const link_tree_t *from, const link_tree_t *to,
                               uint64_t *count, dfs_error_t *err)
{
    link_check_result_t result = {0};
    version_counts_t counts = {0};
    link_plan_t plan = {0};
    dfs_usage_t usage = {0};
    int rc = dfs_usage (to->dfs, (dfs_at_t){0, to->path}, &usage, err);

    if (rc == 0 && usage.versions > 0)
        rc = compare (from, to, &(checker_t){.result = &result}, &plan, &counts, err);
    *count = counts.extra;
    link_plan_clear (&plan);
    return rc;
}

int link_check (const link_tree_t *from, const link_tree_t *to,
                link_differs_f *on_difference, void *arg, link_check_result_t *result,
                dfs_error_t *err)
{
    version_counts_t counts = {0};
    link_plan_t plan = {0};

    *result = (link_check_result_t){0};
    int rc = compare (from, to, &(checker_t){on_difference, arg, result}, &plan,
                      &counts, err);
    result->versions = counts.versions;
    result->names = plan.dest_names;
    if (rc == 0)
        rc = link_compare_content (from, to, &plan, err);
    for (size_t i = 0; rc == 0 && i < plan.n_removals; i++, result->differences++)
        on_difference (plan.removals[i].path, NULL, arg);
    for (size_t i = 0; rc == 0 && i < plan.n_changes; i++) {
        const link_change_t *change = &plan.changes[i];
        if (change->action == LINK_ATTRIBUTES && change->type == DFS_DIRECTORY &&
            (change->is_new || !change->xattrs))
            continue;
        on_difference (change->path, NULL, arg);
        result->differences++;
    }
    for (size_t i = 0; rc == 0 && i < plan.private_dirs.n; i++, result->differences++)
        on_difference (plan.private_dirs.paths[i], NULL, arg);
    for (size_t i = 0; rc == 0 && i < plan.enforcing_dirs.n; i++, result->differences++)
        on_difference (plan.enforcing_dirs.paths[i], NULL, arg);
    result->omitted = plan.omitted;
    plan.omitted = (link_paths_t){0};
    link_plan_clear (&plan);
    return rc;
}
