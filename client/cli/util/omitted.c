/* SPDX-License-Identifier: MPL-2.0 */
/* Wraps the callback of a listing to detect the directories that the broker refuses. */
#include "client/cli/util/omitted.h"

#include <stdlib.h>

#include "client/lib/tree/tree.h"
#include "client/tool/paths.h"
#include "client/tool/tool.h"
#include "common/error.h"
#include "msgs/path.h"

typedef struct lister {
    const char *top;
    list_with_extra_f *each;
    void *arg;
    int *status;
} lister_t;

void omitted_report (const char *top, const char *rel, int *status)
{
    char *path = path_join (top, rel);

    tool_error (path, "omitted: no permission to read this directory");
    tool_worst (status, dfs_error_status (DFS_EPERM));
    free (path);
}

static int visit (const char *rel, const dfs_stat_t *st, const tree_entry_t *extra,
                  void *arg)
{
    const lister_t *self = arg;

    if (extra->denied && *rel)
        omitted_report (self->top, rel, self->status);
    return self->each (rel, st, extra, self->arg);
}

int omitted_list (dfs_t *dfs, const char *path, list_with_extra_f *each, void *arg,
                  int *status, dfs_error_t *err)
{
    const dfs_list_options_t options = {.recursive = true};
    lister_t self = {path, each, arg, status};

    return list_with_extra (dfs, path, &options, visit, &self, err);
}

/* One expired directory fails a recursive listing. The walk then lists only the level
 * of DIR, and tries again in each subdirectory. */
typedef struct walk {
    const lister_t *lister;
    dfs_t *dfs;
    char **last; /* the last path that the caller has seen, or NULL */
    const char *dir;
    bool recursive;
    dfs_error_t error; /* of a subdirectory */
} walk_t;

static int walk_retained (walk_t *self, dfs_error_t *err);

static int visit_retained (const char *rel, const dfs_stat_t *st,
                           const tree_entry_t *extra, void *arg)
{
    walk_t *self = arg;
    char *path = tree_join (self->dir, rel);
    const bool is_new = !*self->last || path_order (path, *self->last) > 0;
    walk_t below = {self->lister, self->dfs, self->last, .dir = path};
    int rc = 0;

    if (is_new) {
        free (*self->last);
        *self->last = tree_join (self->dir, rel);
        rc = self->lister->each (path, st, extra, self->lister->arg);
    }
    if (rc == 0 && !self->recursive && st->type == DFS_DIRECTORY &&
        path_is_within (*self->last, path)) {
        rc = walk_retained (&below, &self->error);
        if (rc == 0 || (rc == DFS_EPERM && extra->denied))
            rc = self->error.code = 0;
    }
    free (path);
    return rc;
}

static int walk_retained (walk_t *self, dfs_error_t *err)
{
    char *path = path_join (self->lister->top, self->dir);
    int rc = DFS_EPRUNED;

    for (int i = 0; i < 2 && rc == DFS_EPRUNED; i++) {
        self->recursive = i == 0;
        rc = list_with_extra (self->dfs, path,
                              &(dfs_list_options_t){.recursive = self->recursive},
                              visit_retained, self, err);
    }
    if (rc == DFS_EPRUNED && *self->dir) {
        tool_error (path, "omitted: %s", err->text);
        tool_worst (self->lister->status, TOOL_EXIT_FAILED);
        rc = 0;
    }
    free (path);
    return self->error.code ? fail_from (err, rc, &self->error) : rc;
}

int omitted_list_retained (dfs_t *dfs, const char *top, list_with_extra_f *each,
                           void *arg, int *status, dfs_error_t *err)
{
    char *last = NULL;
    walk_t self = {&(lister_t){top, each, arg, status}, dfs, &last, .dir = ""};
    const int rc = walk_retained (&self, err);

    free (last);
    return rc;
}
