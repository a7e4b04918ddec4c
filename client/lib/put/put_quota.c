/* SPDX-License-Identifier: MPL-2.0 */
/* Refuses an upload before its source is read, if it would exceed a quota or if its
 * destination is in another cluster. This runs in the calling thread. The check only
 * saves work, because the brokers decide again at the commit. */
#include <stdlib.h>
#include <string.h>

#include "client/lib/namespace/quota.h"
#include "client/lib/put/put.h"
#include "client/lib/route/routes.h"
#include "common/memory.h"
#include "common/units.h"
#include "msgs/operation.h"

/* A quota, and the bytes that the earlier tasks have left of it. */
typedef struct budget {
    uint64_t inode, limit, left;
    bool files_full; /* the quota on the number of files is exhausted */
} budget_t;

/* A destination directory, with the indexes of the budgets that apply to it. */
typedef struct dir {
    char *path; /* owned; becomes the nearest ancestor that exists */
    size_t budgets[8], n;
    bool missing, elsewhere;
} dir_t;

typedef struct plan {
    dfs_t *dfs;
    bool dirs_only; /* ignore the quota of the user */
    dir_t *dirs;
    size_t n_dirs;
    size_t *queried; /* the index in DIRS of each path of the current request */
    budget_t *budgets;
    size_t n_budgets;
} plan_t;

static size_t budget_index (plan_t *plan, const Dfs__Quota *quota)
{
    const Dfs__Below *b = quota->below;
    uint64_t limit = b->has_quota_bytes ? b->quota_bytes : UINT64_MAX;

    for (size_t i = 0; i < plan->n_budgets; i++)
        if (plan->budgets[i].inode == quota->inode)
            return i;
    plan->budgets =
        memory_realloc (plan->budgets, (plan->n_budgets + 1) * sizeof *plan->budgets);
    plan->budgets[plan->n_budgets] = (budget_t){
        .inode = quota->inode,
        .limit = limit,
        .left = limit > b->bytes ? limit - b->bytes : 0,
        .files_full = b->has_quota_files &&
                      b->files + b->directories + b->others >= b->quota_files};
    return plan->n_budgets++;
}

static void on_quotas (size_t i, int code, const Dfs__Attr *attr, void *arg)
{
    plan_t *plan = arg;
    dir_t *dir = &plan->dirs[plan->queried[i]];

    dir->missing = code == DFS_ENOENT || code == DFS_ENOTDIR;
    dir->elsewhere = code == DFS_EELSEWHERE;
    for (size_t k = 0; attr && k < attr->n_quotas && dir->n < 8; k++)
        if (attr->quotas[k]->inode || !plan->dirs_only)
            dir->budgets[dir->n++] = budget_index (plan, attr->quotas[k]);
}

bool put_cut_to_parent (char *path)
{
    char *slash = strrchr (path, '/');

    if (!slash || path[1] == 0)
        return false;
    slash[slash == path] = 0;
    return true;
}

/* Fetches the quotas of each directory. For a missing directory, it uses the nearest
 * ancestor that exists. */
static int query_quotas (plan_t *plan, dfs_error_t *err)
{
    const char **paths = memory_calloc (plan->n_dirs + 1, sizeof *paths);
    int rc = 0;

    plan->queried = memory_calloc (plan->n_dirs + 1, sizeof *plan->queried);
    for (size_t n = 1; rc == 0 && n > 0;) {
        n = 0;
        for (size_t i = 0; i < plan->n_dirs; i++)
            if (plan->dirs[i].missing) {
                plan->queried[n] = i;
                paths[n++] = plan->dirs[i].path;
            }
        rc = quota_query (plan->dfs, paths, n, on_quotas, plan, err);
        for (size_t i = 0; i < plan->n_dirs; i++)
            plan->dirs[i].missing =
                plan->dirs[i].missing && put_cut_to_parent (plan->dirs[i].path);
    }
    free (paths);
    free (plan->queried);
    return rc;
}

/* Returns the index of the directory of DEST. Only consecutive tasks share an entry,
 * because the files of a directory usually come together. */
static size_t dir_index (plan_t *plan, const char *dest)
{
    char *path = memory_strdup (dest);

    put_cut_to_parent (path);
    if (plan->n_dirs > 0 && strcmp (plan->dirs[plan->n_dirs - 1].path, path) == 0) {
        free (path);
        return plan->n_dirs - 1;
    }
    plan->dirs[plan->n_dirs] = (dir_t){.path = path, .missing = true};
    return plan->n_dirs++;
}

static dfs_error_t *quota_error (plan_t *plan, const char *dest, const budget_t *budget,
                                 uint64_t size)
{
    char limit[32], left[32], needed[32];
    char *directory = quota_directory (plan->dfs, dest, budget->inode);
    const char *name = directory       ? directory
                       : budget->inode ? "a parent directory"
                                       /* Inode 0 stands for the user. */
                                       : "your user account";
    dfs_error_t *err = memory_zalloc (sizeof *err);

    if (budget->left < size)
        fail (err, DFS_EQUOTA,
              "%.300s has a quota of %s with %s left, but this upload needs %s", name,
              units_format_size (limit, sizeof limit, budget->limit),
              units_format_size (left, sizeof left, budget->left),
              units_format_size (needed, sizeof needed, size));
    else
        fail (err, DFS_EQUOTA, "%.300s has reached its quota on the number of files",
              name);
    free (directory);
    return err;
}

/* Returns the first quota of DIR that does not allow SIZE more bytes, or one more file
 * if NEW is set. Returns NULL if there is none. */
static const budget_t *find_exceeded (const plan_t *plan, const dir_t *dir,
                                      uint64_t size, bool new)
{
    for (size_t i = 0; i < dir->n; i++) {
        const budget_t *budget = &plan->budgets[dir->budgets[i]];
        if (budget->left < size || (new && budget->files_full))
            return budget;
    }
    return NULL;
}

/* Charges TASK to the quotas of DIR, or sets the reason for refusing it. */
static void check_task (plan_t *plan, const dir_t *dir, put_task_t *task, bool append)
{
    uint64_t size;

    put_source_size (&task->source, &size);
    const budget_t *exceeded = find_exceeded (plan, dir, size, true);
    dfs_stat_t st = {0};

    if (dir->elsewhere || route_redirects_write (plan->dfs, DFS_EROFS, task->dest)) {
        task->refused = memory_zalloc (sizeof *task->refused);
        fail (task->refused, DFS_EELSEWHERE, "%s", dfs_error_text (DFS_EELSEWHERE));
        return;
    }
    /* A task whose destination exists adds no file, and may need less space. */
    if (exceeded && dfs_stat (plan->dfs, task->dest, false, &st, NULL) == 0) {
        size -= append ? 0 : st.size < size ? st.size : size;
        exceeded = find_exceeded (plan, dir, size, false);
    }
    dfs_stat_clear (&st);
    if (exceeded)
        task->refused = quota_error (plan, task->dest, exceeded, size);
    else
        for (size_t i = 0; i < dir->n; i++) {
            budget_t *budget = &plan->budgets[dir->budgets[i]];
            budget->left -= budget->left < size ? budget->left : size;
        }
}

static void check_tasks (dfs_t *dfs, put_task_t *const *tasks, size_t n, bool append,
                         bool dirs_only)
{
    plan_t plan = {.dfs = dfs, .dirs_only = dirs_only};
    size_t *dir;

    if (client_check (dfs, NULL) < 0 ||
        !(client_facts (dfs).quotas || client_facts (dfs).leads))
        return;
    plan.dirs = memory_calloc (n + 1, sizeof *plan.dirs);
    dir = memory_calloc (n + 1, sizeof *dir);
    for (size_t i = 0; i < n; i++)
        dir[i] = dir_index (&plan, tasks[i]->dest);
    int rc = query_quotas (&plan, NULL); /* the upload itself will report any error */
    for (size_t i = 0; rc == 0 && i < n; i++)
        check_task (&plan, &plan.dirs[dir[i]], tasks[i], append);
    for (size_t i = 0; i < plan.n_dirs; i++)
        free (plan.dirs[i].path);
    free (plan.dirs);
    free (plan.budgets);
    free (dir);
}

void put_quotas (dfs_t *dfs, put_task_t *const *tasks, size_t n,
                 const dfs_put_options_t *options)
{
    /* For one small buffer, the check would cost more than it can save. */
    if (n == 1 && tasks[0]->source.kind == PUT_SOURCE_MEMORY &&
        tasks[0]->source.size <= CARRIED_CHUNK_MAX && client_check (dfs, NULL) == 0 &&
        !client_facts (dfs).leads)
        return;
    check_tasks (dfs, tasks, n, options->flags & DFS_PUT_APPEND, false);
}

int dfs_quota_fits (dfs_t *dfs, const char *path, uint64_t size, bool dirs_only,
                    dfs_error_t *err)
{
    put_task_t task = {.source = put_source_memory (NULL, size), .dest = path};
    int rc = client_check (dfs, err);

    if (rc < 0)
        return rc;
    check_tasks (dfs, &(put_task_t *){&task}, 1, false, dirs_only);
    if (task.refused)
        rc = fail_from (err, task.refused->code, task.refused);
    free (task.refused);
    return rc;
}
