/* SPDX-License-Identifier: MPL-2.0 */
/* Each check reads the target at both points in time, and compares the results. */
#include <stdlib.h>

#include "client/link/check.h"
#include "client/link/precondition.h"
#include "common/error.h"

/* Reads the attributes of PATH, without the target of a symlink. The type is DFS_NONE
 * if PATH does not exist. */
static int stat_or_none (dfs_t *dfs, const char *path, dfs_stat_t *st, dfs_error_t *err)
{
    dfs_stat_t found = {0};
    const int rc = dfs_stat (dfs, path, false, &found, err);

    *st = found;
    st->target = NULL;
    dfs_stat_clear (&found);
    return rc == DFS_ENOENT || rc == DFS_ENOTDIR ? 0 : rc;
}

static int note_change (const tree_step_t *step, void *same, dfs_error_t *err)
{
    (void)err;
    *(bool *)same &= step->from.type == DFS_DIRECTORY && step->to.type == DFS_DIRECTORY;
    return 0;
}

static int compare_below (dfs_t *planned, dfs_t *current, const char *path, bool *same,
                          dfs_error_t *err)
{
    tree_options_t options =
        link_comparison (&(tree_root_t){planned, path}, &(tree_root_t){current, path});

    options.same_cluster = true;
    tree_job_t *job = tree_job_new (&options);
    int rc = tree_plan (job, err);

    if (rc == 0)
        rc = tree_steps (job, 0, TREE_ATTRIBUTES, note_change, same, err);
    tree_job_destroy (&job);
    return rc;
}

/* Returns DFS_ECONFLICT if PATH, whose state is NOW, has changed. Only the entries of a
 * directory matter if the step REMOVES it, and otherwise only its mode and owner. */
static int check (dfs_t *planned, dfs_t *current, const char *path,
                  const dfs_stat_t *now, bool removes, dfs_error_t *err)
{
    const bool directory = now->type == DFS_DIRECTORY;
    dfs_stat_t then;
    int rc = stat_or_none (planned, path, &then, err);
    bool same =
        then.type == now->type && then.inode == now->inode &&
        (directory || (then.version == now->version && then.mtime_ns == now->mtime_ns));

    if (rc == 0 && same && directory && removes)
        rc = compare_below (planned, current, path, &same, err);
    else
        same &= then.mode == now->mode && then.uid == now->uid && then.gid == now->gid;
    return rc < 0 || same ? rc
                          : fail (err, DFS_ECONFLICT, "was modified in the meantime");
}

int precondition_check (dfs_t *planned, const tree_root_t *current,
                        const tree_step_t *step, dfs_error_t *err)
{
    const bool deletes = tree_step_deletes (step),
               removes = deletes || step->phase == TREE_NODE;
    dfs_stat_t now;

    if (!removes && step->phase != TREE_ATTRIBUTES &&
        (step->phase != TREE_DIRECTORY || step->to.type == DFS_NONE ||
         !(step->set & (KEEP_MODE | KEEP_ATTRIBUTES))))
        return 0;
    char *path = tree_join (current->path, step->to.path);
    int rc = stat_or_none (current->dfs, path, &now, err);
    /* An unsure step applies to an entry that the same plan has changed. */
    if (rc == 0 && now.type != DFS_NONE && !step->unsure)
        rc = check (planned, current->dfs, path, &now, removes, err);
    dfs_change_t removal = {DFS_CHANGE_UNLINK, deletes, path,
                            .if_version = now.version};
    if (rc == 0 && now.type != DFS_NONE && removes)
        rc = dfs_change_many (current->dfs, &removal, 1, err);
    free (path);
    if (rc < 0 && rc != DFS_ENOENT)
        return rc;
    return deletes || (!removes && now.type != step->from.type) ? TREE_SKIP : 0;
}
