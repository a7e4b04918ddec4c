/* SPDX-License-Identifier: MPL-2.0 */
/* Each check reads the target at both points in time, and compares the results. */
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

static int compare_below (dfs_t *planned, dfs_t *current, const char *path, bool *same,
                          dfs_error_t *err)
{
    const link_tree_t from = {planned, path}, to = {current, path};
    link_plan_t plan;
    int rc = link_compare (&from, &to, &plan, err);

    if (rc < 0)
        return rc;
    *same = plan.n_removals == 0;
    for (size_t i = 0; i < plan.n_changes; i++) {
        const link_change_t *change = &plan.changes[i];
        bool times = change->action == LINK_ATTRIBUTES && change->type == DFS_DIRECTORY;
        /* Files that were written in ranges have no digest, so their size and mtime
         * decide. */
        bool ranges =
            change->action == LINK_FILE && change->maybe_same && !change->has_digest;
        *same = *same && (times || ranges);
    }
    link_plan_clear (&plan);
    return 0;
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

/* A directory that did not exist at the time of the plan is accepted, because the plan
 * has created it. */
static int check_directory (dfs_t *planned, dfs_t *current, const char *path,
                            dfs_stat_t *st, dfs_error_t *err)
{
    dfs_stat_t expected;
    int rc = stat_or_none (current, path, st, err);

    if (rc < 0 || st->type == DFS_NONE)
        return rc;
    rc = stat_or_none (planned, path, &expected, err);
    bool same = rc == 0 && (expected.type == DFS_NONE ||
                            (expected.inode == st->inode && expected.mode == st->mode &&
                             expected.uid == st->uid && expected.gid == st->gid));
    dfs_stat_clear (&expected);
    if (rc < 0)
        return rc;
    return same && st->type == DFS_DIRECTORY
               ? 1
               : fail (err, DFS_ECONFLICT, "was modified in the meantime");
}

int precondition_check_attributes (dfs_t *planned, dfs_t *current,
                                   const link_change_t *change, const char *path,
                                   dfs_error_t *err)
{
    dfs_stat_t st = {0};
    int rc = change->after_upload ? stat_or_none (current, path, &st, err)
             : change->type == DFS_DIRECTORY
                 ? check_directory (planned, current, path, &st, err)
                 : check (planned, current, path, &st, err);

    if (change->after_upload && rc == 0)
        rc = st.type == change->type;
    dfs_stat_clear (&st);
    return rc;
}

int precondition_remove (dfs_t *planned, dfs_t *current, const char *path,
                         bool directory, dfs_error_t *err)
{
    dfs_stat_t st;
    int rc = check (planned, current, path, &st, err);
    dfs_change_t change = {.kind = DFS_CHANGE_UNLINK,
                           .option = directory,
                           .path = path,
                           .if_version = st.version};

    dfs_stat_clear (&st);
    if (rc > 0)
        rc = dfs_change_many (current, &change, 1, err);
    return rc == DFS_ENOENT ? 0 : rc;
}

int precondition_guard_uploads (dfs_t *planned, remote_copy_item_t *items, size_t n,
                                dfs_error_t *err)
{
    const char *paths[REMOTE_COPY_MAX_FILES] = {NULL};
    dfs_stat_t expected[REMOTE_COPY_MAX_FILES] = {{0}};
    int codes[REMOTE_COPY_MAX_FILES], rc = 0;

    for (size_t i = 0; i < n; i++) {
        paths[i] = items[i].dest;
        codes[i] = DFS_EUNAVAIL;
    }
    dfs_stat_many (planned, paths, n, false, expected, codes, err);
    for (size_t i = 0; i < n; i++) {
        bool file = codes[i] == 0 && expected[i].type == DFS_FILE;
        items[i].no_replace = !file;
        items[i].if_version = file ? expected[i].version : 0;
        if (codes[i] < 0 && codes[i] != DFS_ENOENT && codes[i] != DFS_ENOTDIR)
            rc = codes[i];
        dfs_stat_clear (&expected[i]);
    }
    return rc == 0 ? 0 : fail (err, rc, "%s", dfs_error_text (rc));
}
