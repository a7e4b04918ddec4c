/* SPDX-License-Identifier: MPL-2.0 */
/* The remote copy of libdfs compares the files in batches, without copying them. */
#include "client/link/content_compare.h"

#include <stdlib.h>
#include <string.h>

#include "client/lib/internal.h"
#include "client/link/planner/list_stream.h"
#include "msgs/path.h"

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
        if (rc == 0 && items[i].same_content && changes[i]->other_key) {
            changes[i]->action = LINK_ATTRIBUTES;
            changes[i]->xattrs = !items[i].same_xattrs;
        } else if (rc == 0 && items[i].same) {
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
        if ((plan->changes[i].maybe_same || plan->changes[i].other_key) &&
            plan->changes[i].action == LINK_FILE)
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

/* The digests of a pair of changes are only compared with each other. */
static int match_pair (const link_tree_t *mine, link_change_t *my,
                       const link_tree_t *theirs, link_change_t *their,
                       dfs_error_t *err)
{
    const remote_copy_options_t options = {.compare_only = true};
    char *source = link_path_join (mine->path, my->path),
         *dest = link_path_join (theirs->path, their->path);
    remote_copy_item_t item = {.source = source, .dest = dest, .maybe_same = true};
    int rc = remote_copy_files (mine->dfs, theirs->dfs, &item, 1, &options, err);

    if (rc == 0 && item.same_content) {
        memcpy (their->digest, my->digest, sizeof my->digest);
        their->has_digest = my->has_digest = true;
    }
    free (source);
    free (dest);
    return rc;
}

/* The changes of files are in listing order in both plans. */
int link_match_content (const link_tree_t *mine, link_plan_t *my_plan,
                        const link_tree_t *theirs, link_plan_t *their_plan,
                        dfs_error_t *err)
{
    int rc = 0;

    for (size_t i = 0, k = 0;
         rc == 0 && i < my_plan->n_changes && k < their_plan->n_changes;) {
        link_change_t *my = &my_plan->changes[i], *their = &their_plan->changes[k];
        const int order = my->action != LINK_FILE ? -1
                          : their->action != LINK_FILE
                              ? 1
                              : path_order (my->path, their->path);
        if (order == 0 && my->size == their->size && my->key_id != their->key_id)
            rc = match_pair (mine, my, theirs, their, err);
        i += order <= 0;
        k += order >= 0;
    }
    return rc;
}
