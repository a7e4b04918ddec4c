/* SPDX-License-Identifier: MPL-2.0 */
/* Wraps the callback of a listing to detect the directories that the broker denied. */
#include "client/cli/util/omitted.h"

#include <stdlib.h>

#include "client/tool/paths.h"
#include "client/tool/tool.h"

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
