/* SPDX-License-Identifier: MPL-2.0 */
#include "client/link/precondition.h"

#include "common/error.h"

/* How PATH is; TYPE is DFS_NONE where nothing is. */
static int look (dfs_t *dfs, const char *path, dfs_stat_t *st, dfs_error_t *err)
{
    *st = (dfs_stat_t){0};
    int rc = dfs_stat (dfs, path, false, st, err);

    return rc == DFS_ENOENT || rc == DFS_ENOTDIR ? 0 : rc;
}

/* Times and modes of directories change with what is in them, and are no loss. */
static bool is_same (const dfs_stat_t *a, const dfs_stat_t *b)
{
    return a->type == b->type && a->inode == b->inode &&
           (a->type == DFS_DIRECTORY ||
            (a->version == b->version && a->mode == b->mode && a->uid == b->uid &&
             a->gid == b->gid && a->mtime_ns == b->mtime_ns));
}

static int compare_below (dfs_t *then, dfs_t *now, const char *path, bool *same,
                          dfs_error_t *err)
{
    const link_tree_t from = {then, path}, to = {now, path};
    link_plan_t plan;
    int rc = link_compare (&from, &to, &plan, err);

    if (rc < 0)
        return rc;
    *same = plan.n_gone == 0;
    for (size_t i = 0; i < plan.n_changes; i++) {
        const link_change_t *change = &plan.changes[i];
        bool times = change->act == LINK_ATTRIBUTES && change->type == DFS_DIRECTORY;
        /* Files that were written in ranges have no digest: size and time must do. */
        bool ranges = change->act == LINK_FILE && change->unsure && !change->has_tree;
        *same = *same && (times || ranges);
    }
    link_plan_clear (&plan);
    return 0;
}

static int check (dfs_t *then, dfs_t *now, const char *path, dfs_stat_t *st,
                  dfs_error_t *err)
{
    dfs_stat_t was;
    int rc = look (now, path, st, err);

    if (rc < 0 || st->type == DFS_NONE)
        return rc;
    rc = look (then, path, &was, err);
    bool same = rc == 0 && is_same (&was, st);
    dfs_stat_clear (&was);
    if (same && st->type == DFS_DIRECTORY)
        rc = compare_below (then, now, path, &same, err);
    if (rc < 0)
        return rc;
    return same ? 1 : fail (err, DFS_ECONFLICT, "was modified in the meantime");
}

/* One that was not there the plan has made. */
static int check_directory (dfs_t *then, dfs_t *now, const char *path, dfs_stat_t *st,
                            dfs_error_t *err)
{
    dfs_stat_t was;
    int rc = look (now, path, st, err);

    if (rc < 0 || st->type == DFS_NONE)
        return rc;
    rc = look (then, path, &was, err);
    bool same = rc == 0 && (was.type == DFS_NONE ||
                            (was.inode == st->inode && was.mode == st->mode &&
                             was.uid == st->uid && was.gid == st->gid));
    dfs_stat_clear (&was);
    if (rc < 0)
        return rc;
    return same && st->type == DFS_DIRECTORY
               ? 1
               : fail (err, DFS_ECONFLICT, "was modified in the meantime");
}

int precondition_check_attributes (dfs_t *then, dfs_t *now, const link_change_t *change, const char *path,
                    dfs_error_t *err)
{
    dfs_stat_t st = {0};
    int rc = change->after                   ? look (now, path, &st, err)
             : change->type == DFS_DIRECTORY ? check_directory (then, now, path, &st, err)
                                             : check (then, now, path, &st, err);

    if (change->after && rc == 0)
        rc = st.type == change->type;
    dfs_stat_clear (&st);
    return rc;
}

int precondition_remove (dfs_t *then, dfs_t *now, const char *path, bool directory,
                 dfs_error_t *err)
{
    dfs_stat_t st;
    int rc = check (then, now, path, &st, err);
    dfs_change_t change = {.kind = DFS_CHANGE_UNLINK,
                           .option = directory,
                           .path = path,
                           .if_version = st.version};

    dfs_stat_clear (&st);
    if (rc > 0)
        rc = dfs_change_many (now, &change, 1, err);
    return rc == DFS_ENOENT ? 0 : rc;
}

int precondition_guard_uploads (dfs_t *then, carry_item_t *items, size_t n, dfs_error_t *err)
{
    const char *paths[CARRY_FILES] = {NULL};
    dfs_stat_t was[CARRY_FILES] = {{0}};
    int codes[CARRY_FILES], rc = 0;

    for (size_t i = 0; i < n; i++) {
        paths[i] = items[i].dest;
        codes[i] = DFS_EUNAVAIL;
    }
    dfs_stat_many (then, paths, n, false, was, codes, err);
    for (size_t i = 0; i < n; i++) {
        bool file = codes[i] == 0 && was[i].type == DFS_FILE;
        items[i].no_replace = !file;
        items[i].if_version = file ? was[i].version : 0;
        if (codes[i] < 0 && codes[i] != DFS_ENOENT && codes[i] != DFS_ENOTDIR)
            rc = codes[i];
        dfs_stat_clear (&was[i]);
    }
    return rc == 0 ? 0 : fail (err, rc, "%s", dfs_error_text (rc));
}
