/* SPDX-License-Identifier: MPL-2.0 */
/* The remote copy of libdfs compares the files in batches, without copying them. */
#include "client/link/content_compare.h"

#include <stdlib.h>

#include "client/lib/internal.h"
#include "client/link/list_stream.h"

/* Compares the files of N maybe_same changes, and turns the changes of equal files into
 * no-ops. */
static int compare_batch (const link_tree_t *from, const link_tree_t *to,
                          link_change_t **changes, size_t n, dfs_error_t *err)
{
    const remote_copy_options_t options = {.compare_only = true};
    remote_copy_item_t items[REMOTE_COPY_MAX_FILES] = {{0}};

    for (size_t i = 0; i < n; i++) {
        items[i].source = link_path_join (from->path, changes[i]->path);
        items[i].dest = link_path_join (to->path, changes[i]->path);
        items[i].maybe_same = true;
    }
    int rc = remote_copy_files (from->dfs, to->dfs, items, n, &options, err);
    for (size_t i = 0; i < n; i++) {
        if (rc == 0 && items[i].same) {
            changes[i]->action = LINK_ATTRIBUTES;
            changes[i]->set = 0;
        }
        free ((char *)(uintptr_t)items[i].source);
        free ((char *)(uintptr_t)items[i].dest);
    }
    return rc;
}

static bool is_noop (const link_change_t *change, void *arg)
{
    (void)arg;
    return change->action == LINK_ATTRIBUTES && !change->set && !change->xattrs;
}

int link_compare_content (const link_tree_t *from, const link_tree_t *to,
                          link_plan_t *plan, dfs_error_t *err)
{
    link_change_t *unsure[REMOTE_COPY_MAX_FILES];
    size_t n = 0;
    int rc = 0;

    for (size_t i = 0; rc == 0 && i < plan->n_changes; i++) {
        if (plan->changes[i].maybe_same && plan->changes[i].action == LINK_FILE)
            unsure[n++] = &plan->changes[i];
        if (n == REMOTE_COPY_MAX_FILES || (n > 0 && i + 1 == plan->n_changes)) {
            rc = compare_batch (from, to, unsure, n, err);
            n = 0;
        }
    }
    if (rc == 0)
        link_plan_drop (plan, is_noop, NULL);
    return rc;
}
