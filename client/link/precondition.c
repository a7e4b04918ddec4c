/* SPDX-License-Identifier: MPL-2.0 */
/* Each check reads the target at both points in time, and compares the results. */
#include <stdlib.h>

#include "client/link/check.h"
#include "client/link/precondition.h"
#include "common/error.h"

/* Reads the attributes of PATH. The type is DFS_NONE if PATH does not exist. */
static int stat_or_none (dfs_t *dfs, const char *path, dfs_stat_t *st, dfs_error_t *err)
{
    *st = (dfs_stat_t){0};
    int rc = dfs_stat (dfs, path, false, st, err);

    return rc == DFS_ENOENT || rc == DFS_ENOTDIR ? 0 : rc;
}

/* The times and modes of directories are ignored. They change with the entries, and
 * losing them loses no data. */
static bool is_same (const dfs_stat_t *a, const dfs_stat_t *b)
{
    return a->type == b->type && a->inode == b->inode &&
           (a->type == DFS_DIRECTORY ||
            (a->version == b->version && a->mode == b->mode && a->uid == b->uid &&
             a->gid == b->gid && a->mtime_ns == b->mtime_ns));
}

/* Files that were written in ranges have no digest, so their size and mtime decide. */
static int note_change (const tree_step_t *step, void *same, dfs_error_t *err)
{
    (void)err;
    *(bool *)same &=
        (step->from.type == DFS_DIRECTORY && step->to.type == DFS_DIRECTORY) ||
        (step->unsure && !step->set && !step->from.has_digest);
    return 0;
}

static int compare_below (dfs_t *planned, dfs_t *current, const char *path, bool *same,
                          dfs_error_t *err)
{
    const tree_options_t options =
        link_comparison (&(tree_root_t){planned, path}, &(tree_root_t){current, path});
    tree_job_t *job = tree_job_new (&options);
    int rc = tree_plan (job, err);

    if (rc == 0)
        rc = tree_steps (job, 0, TREE_ATTRIBUTES, note_change, same, err);
    tree_job_destroy (&job);
    return rc;
}

static int check (dfs_t *planned, dfs_t *current, const char *path, dfs_stat_t *st,
                  dfs_error_t *err)
{
    dfs_stat_t expected;
    int rc = stat_or_none (current, path, st, err);

    if (rc < 0 || st->type == DFS_NONE)
        return rc;
    rc = stat_or_none (planned, path, &expected, err);
    bool same = rc == 0 && is_same (&expected, st);
    dfs_stat_clear (&expected);
    if (same && st->type == DFS_DIRECTORY)
        rc = compare_below (planned, current, path, &same, err);
    if (rc < 0)
        return rc;
    return same ? 1 : fail (err, DFS_ECONFLICT, "was modified in the meantime");
}

/* The entries of the directory are not considered. */
static int check_directory (dfs_t *planned, dfs_t *current, const char *path,
                            dfs_stat_t *st, dfs_error_t *err)
{
    dfs_stat_t expected;
    int rc = stat_or_none (current, path, st, err);

    if (rc < 0 || st->type == DFS_NONE)
        return rc;
    rc = stat_or_none (planned, path, &expected, err);
    bool same = rc == 0 && expected.inode == st->inode && expected.mode == st->mode &&
                expected.uid == st->uid && expected.gid == st->gid;
    dfs_stat_clear (&expected);
    if (rc < 0)
        return rc;
    return same && st->type == DFS_DIRECTORY
               ? 1
               : fail (err, DFS_ECONFLICT, "was modified in the meantime");
}

/* An unsure step applies to a file that the same plan replaces. */
static int check_attributes (dfs_t *planned, dfs_t *current, const tree_step_t *step,
                             const char *path, dfs_error_t *err)
{
    dfs_stat_t st = {0};
    int rc = step->unsure ? stat_or_none (current, path, &st, err)
             : step->from.type == DFS_DIRECTORY
                 ? check_directory (planned, current, path, &st, err)
                 : check (planned, current, path, &st, err);

    if (step->unsure && rc == 0)
        rc = st.type == step->from.type;
    dfs_stat_clear (&st);
    return rc < 0 ? rc : rc ? 0 : TREE_SKIP;
}

static int remove_unchanged (dfs_t *planned, dfs_t *current, const char *path,
                             bool directory, dfs_error_t *err)
{
    dfs_stat_t st;
    int rc = check (planned, current, path, &st, err);
    dfs_change_t change = {DFS_CHANGE_UNLINK, directory, path,
                           .if_version = st.version};

    dfs_stat_clear (&st);
    if (rc > 0)
        rc = dfs_change_many (current, &change, 1, err);
    return rc == DFS_ENOENT ? 0 : rc;
}

int precondition_check (dfs_t *planned, const tree_root_t *current,
                        const tree_step_t *step, dfs_error_t *err)
{
    char *path = tree_join (current->path, step->to.path);
    const bool deletes = tree_step_deletes (step);
    int rc = 0;

    if (deletes || step->phase == TREE_NODE)
        rc = remove_unchanged (planned, current->dfs, path, deletes, err);
    else if (step->phase == TREE_ATTRIBUTES)
        rc = check_attributes (planned, current->dfs, step, path, err);
    free (path);
    return rc == 0 && deletes ? TREE_SKIP : rc;
}
