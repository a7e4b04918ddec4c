/* SPDX-License-Identifier: MPL-2.0 */
/* Memory grows only with the number of directories that have the setting. */
#include "client/cli/util/settings_scan.h"

#include <stdlib.h>

#include "client/lib/internal.h"
#include "client/tool/paths.h"
#include "common/memory.h"

typedef struct found {
    const char *top;
    enum setting_kind kind;
    char **paths;
    size_t n, cap;
} found_t;

static int on_entry (const char *rel, const dfs_stat_t *st, const tree_entry_t *extra,
                     void *arg)
{
    found_t *self = arg;
    bool has_setting =
        self->kind == SETTING_QUOTA
            ? extra->quota_bytes || extra->quota_files
            : extra->shares || extra->is_private || extra->enforces_modes;

    if (st->type == DFS_DIRECTORY && !extra->denied && (has_setting || !*rel)) {
        ARRAY_GROW (self->paths, self->cap, self->n);
        self->paths[self->n++] = path_join (self->top, rel);
    }
    return 0;
}

int settings_scan (dfs_t *dfs, const char *top, enum setting_kind kind,
                   int (*each) (dfs_t *dfs, const char *path, void *arg,
                                dfs_error_t *err),
                   void *arg, dfs_error_t *err)
{
    const dfs_list_options_t options = {.recursive = true};
    found_t found = {.top = top, .kind = kind};
    tree_entry_t extra = {0};
    dfs_stat_t st = {0};
    dfs_error_t why = {0};
    int code, rc = stat_with_extra (dfs, &top, 1, true, &st, &extra, &code, err);

    if (rc == 0 && !client_lists_settings (dfs))
        rc = fail (err, DFS_EVERSION,
                   "this command needs dfs 0.3 or later on the brokers");
    if (rc == 0) {
        on_entry ("", &st, &extra, &found);
        rc = list_with_extra (dfs, top, &options, on_entry, &found, err);
    }
    dfs_stat_clear (&st);
    for (size_t i = 0; (rc == 0 || rc == DFS_ENAMETOOLONG) && i < found.n; i++)
        if ((code = each (dfs, found.paths[i], arg, &why)) != 0 && code != DFS_ENOENT)
            rc = code < 0 ? fail_from (err, code, &why) : code;
    path_free (found.paths, (int)found.n);
    return rc;
}
