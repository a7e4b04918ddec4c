/* SPDX-License-Identifier: MPL-2.0 */
/* The check builds the plan that would update the mirror, and reports its entries. */
#include "client/link/check.h"

#include "client/link/content_compare.h"

int link_check (const link_tree_t *from, const link_tree_t *to,
                void (*on_difference) (const char *path, void *arg), void *arg,
                link_check_result_t *result, dfs_error_t *err)
{
    link_plan_t plan;

    *result = (link_check_result_t){0};
    int rc = link_compare (from, to, &plan, err);
    if (rc < 0)
        return rc;
    result->names = plan.dest_names;
    rc = link_compare_content (from, to, &plan, err);
    for (size_t i = 0; rc == 0 && i < plan.n_removals; i++, result->differences++)
        on_difference (plan.removals[i].path, arg);
    for (size_t i = 0; rc == 0 && i < plan.n_changes; i++) {
        const link_change_t *change = &plan.changes[i];
        if (change->action == LINK_ATTRIBUTES && change->type == DFS_DIRECTORY)
            continue;
        on_difference (change->path, arg);
        result->differences++;
    }
    for (size_t i = 0; rc == 0 && i < plan.private_dirs.n; i++, result->differences++)
        on_difference (plan.private_dirs.paths[i], arg);
    result->omitted = plan.omitted;
    plan.omitted = (link_paths_t){0};
    link_plan_clear (&plan);
    return rc;
}
