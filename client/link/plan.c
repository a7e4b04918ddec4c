/* SPDX-License-Identifier: MPL-2.0 */
/* Manages the memory of the plans and scopes of compare.h. The functions keep no
 * state. */
#include <stdlib.h>
#include <string.h>

#include "client/link/compare.h"
#include "common/memory.h"
#include "msgs/path.h"

link_change_t link_change_of (enum link_action act, const tree_entry_t *entry)
{
    link_change_t change = {
        .action = act,
        .type = entry->type,
        .mode = entry->mode,
        .uid = entry->uid,
        .gid = entry->gid,
        .set = DFS_ATTR_MODE | DFS_ATTR_MTIME |
               (entry->uid || entry->gid ? DFS_ATTR_UID | DFS_ATTR_GID : 0),
        .mtime_ns = entry->mtime_ns,
        .size = entry->size,
        .has_xattrs = entry->xattrs_hash != 0,
        .path = memory_strdup (entry->path),
        .target = entry->target ? memory_strdup (entry->target) : NULL,
        .has_digest = entry->has_digest};

    memcpy (change.digest, entry->digest, sizeof change.digest);
    return change;
}

void link_change_clear (link_change_t *change)
{
    free (change->path);
    free (change->target);
    free (change->dest_path);
}

void link_paths_add (link_paths_t *list, const char *path)
{
    if (list->n == list->cap) {
        list->cap = 2 * list->cap + 16;
        list->paths = memory_realloc (list->paths, list->cap * sizeof *list->paths);
    }
    list->paths[list->n] = memory_strdup (path);
    list->n++;
}

bool link_paths_contain (const link_paths_t *dirs, const char *path)
{
    for (size_t i = 0; dirs && i < dirs->n; i++)
        if (!*dirs->paths[i] || path_is_within (path, dirs->paths[i]))
            return true;
    return false;
}

void link_paths_clear (link_paths_t *list)
{
    for (size_t i = 0; i < list->n; i++)
        free (list->paths[i]);
    free (list->paths);
    *list = (link_paths_t){0};
}

void link_key_dirs_add (link_plan_t *plan, const link_key_dir_t *dir)
{
    ARRAY_GROW (plan->key_dirs, plan->key_dirs_cap, plan->n_key_dirs);
    link_key_dir_t *copy = &plan->key_dirs[plan->n_key_dirs++];
    *copy = *dir;
    copy->path = memory_strdup (dir->path);
    copy->dest_path = dir->dest_path ? memory_strdup (dir->dest_path) : NULL;
}

void link_key_dirs_clear (link_plan_t *plan)
{
    for (size_t i = 0; i < plan->n_key_dirs; i++) {
        free (plan->key_dirs[i].path);
        free (plan->key_dirs[i].dest_path);
    }
    free (plan->key_dirs);
    plan->key_dirs = NULL;
    plan->n_key_dirs = plan->key_dirs_cap = 0;
}

void link_dirs_free (link_dir_t *dirs, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        for (size_t k = 0; dirs[i].names && k < dirs[i].n; k++)
            free (dirs[i].names[k]);
        free (dirs[i].names);
        free (dirs[i].path);
    }
    free (dirs);
}

void link_plan_drop (link_plan_t *plan,
                     bool (*drop) (const link_change_t *change, void *arg), void *arg)
{
    size_t kept = 0;

    for (size_t i = 0; i < plan->n_changes; i++)
        if (drop (&plan->changes[i], arg))
            link_change_clear (&plan->changes[i]);
        else
            plan->changes[kept++] = plan->changes[i];
    plan->n_changes = kept;
}

static bool is_object (const link_change_t *change, void *buckets)
{
    return change->type == DFS_FILE && link_bucket_set_has_key (buckets, change->path);
}

static bool is_replaced_by_symlink (const link_plan_t *plan,
                                    const link_removal_t *removal)
{
    for (size_t i = 0; removal->replaced && i < plan->n_changes; i++)
        if (strcmp (plan->changes[i].path, removal->path) == 0)
            return plan->changes[i].type != DFS_DIRECTORY;
    return false;
}

void link_plan_drop_objects (link_plan_t *plan, const link_bucket_set_t *buckets)
{
    size_t kept = 0;

    link_plan_drop (plan, is_object, (void *)(uintptr_t)buckets);
    for (size_t i = 0; i < plan->n_changes; i++) {
        link_change_t *change = &plan->changes[i];
        if (change->type == DFS_DIRECTORY &&
            link_bucket_set_find (buckets, change->path)) {
            free (change->dest_path);
            change->dest_path = NULL;
        }
    }
    for (size_t i = 0; i < plan->n_removals; i++)
        if (!link_bucket_set_find (buckets, plan->removals[i].path) ||
            is_replaced_by_symlink (plan, &plan->removals[i]))
            plan->removals[kept++] = plan->removals[i];
        else
            free (plan->removals[i].path);
    plan->n_removals = kept;
}

void link_plan_keep_replaced (link_plan_t *plan)
{
    size_t kept = 0;

    for (size_t i = 0; i < plan->n_removals; i++)
        if (plan->removals[i].replaced)
            plan->removals[kept++] = plan->removals[i];
        else
            free (plan->removals[i].path);
    plan->n_removals = kept;
    plan->removed = 0;
}

void link_plan_clear (link_plan_t *plan)
{
    for (size_t i = 0; i < plan->n_changes; i++)
        link_change_clear (&plan->changes[i]);
    for (size_t i = 0; i < plan->n_removals; i++)
        free (plan->removals[i].path);
    free (plan->changes);
    link_paths_clear (&plan->private_dirs);
    link_paths_clear (&plan->enforcing_dirs);
    link_paths_clear (&plan->omitted);
    link_key_dirs_clear (plan);
    free (plan->removals);
    *plan = (link_plan_t){0};
}
