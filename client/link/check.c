/* SPDX-License-Identifier: MPL-2.0 */
#include "client/link/check.h"

#include "client/link/content_compare.h"

int link_check (const link_tree_t *from, const link_tree_t *to,
                void (*differs) (const char *path, void *arg), void *arg,
                link_check_result_t *checked, dfs_error_t *err)
{
    link_plan_t plan;

    *checked = (link_check_result_t){0};
    int rc = link_compare (from, to, &plan, err);
    if (rc < 0)
        return rc;
    checked->names = plan.there;
    rc = link_compare_content (from, to, &plan, err);
    for (size_t i = 0; rc == 0 && i < plan.n_gone; i++, checked->differs++)
        differs (plan.gone[i].path, arg);
    for (size_t i = 0; rc == 0 && i < plan.n_changes; i++) {
        const link_change_t *change = &plan.changes[i];
        if (change->act == LINK_ATTRIBUTES && change->type == DFS_DIRECTORY)
            continue;
        differs (change->path, arg);
        checked->differs++;
    }
    for (size_t i = 0; rc == 0 && i < plan.privates.n; i++, checked->differs++)
        differs (plan.privates.paths[i], arg);
    checked->omitted = plan.omitted;
    plan.omitted = (link_paths_t){0};
    link_plan_clear (&plan);
    return rc;
}
