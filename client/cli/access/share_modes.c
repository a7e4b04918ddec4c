/* SPDX-License-Identifier: MPL-2.0 */
/* The warning searches a bounded part of the tree for one example. */
#include "client/cli/access/share_modes.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "client/cli/access/losses.h"
#include "client/lib/dfs_people.h"
#include "client/lib/internal.h"
#include "client/tool/paths.h"
#include "client/tool/tool.h"
#include "common/error.h"

enum { ENTRIES_MAX = 100000 };

typedef struct search {
    const char *top;
    char *skipped; /* the last directory whose content the permission does not open */
    char *found;
    uint32_t mode;
    size_t entries;
} search_t;

static int examine (const char *rel, const dfs_stat_t *st, const tree_entry_t *extra,
                    void *arg)
{
    search_t *self = arg;
    char *path = path_join (self->top, rel);

    if (self->skipped && path_is_within (path, self->skipped))
        free (path);
    else if (extra->modes_apply || (*rel && extra->is_private)) {
        free (self->skipped);
        self->skipped = path;
    } else if (!(st->mode & S_IROTH)) {
        self->found = path;
        self->mode = st->mode;
    } else
        free (path);
    return self->found || ++self->entries > ENTRIES_MAX;
}

void share_warn_of_private_files (dfs_t *dfs, const char *path)
{
    search_t self = {.top = path};
    tree_entry_t extra = {0};
    dfs_stat_t st = {0};
    dfs_error_t err = {0};
    int code;

    if (stat_with_extra (dfs, &path, 1, true, &st, &extra, &code, &err) == 0 &&
        !extra.modes_apply && !examine ("", &st, &extra, &self))
        list_with_extra (dfs, path, &(dfs_list_options_t){.recursive = true}, examine,
                         &self, &err);
    char *found = tool_quoted (self.found ? self.found : ""),
         *top = tool_quoted (strcmp (path, "/") == 0 ? "DIR" : path);
    if (self.found)
        tool_error (path,
                    "warning: this permission also opens private files, such as %s "
                    "(mode %o); to respect modes and ACLs, an administrator can run "
                    "'dfs-client share --enforce-modes %s'",
                    found, self.mode, top);
    else if (self.entries > ENTRIES_MAX)
        tool_error (path,
                    "warning: this permission ignores modes, and only the first %d "
                    "entries were checked for private files",
                    ENTRIES_MAX);
    dfs_stat_clear (&st);
    free (top);
    free (found);
    free (self.found);
    free (self.skipped);
}

void share_warn_of_mounts (dfs_t *dfs, const char *path)
{
    dfs_rights_t rights = {0};
    dfs_error_t err = {0};

    if (dfs_rights (dfs, path, NULL, &rights, NULL, NULL, &err) < 0)
        tool_error (path, "warning: cannot check for shared mounts: %s", err.text);
    else if (rights.open_to_mounts)
        tool_error (
            path,
            "warning: a mount key reaches this directory, and only modes "
            "restrict %s",
            rights.modes_apply
                ? "its unmapped local users (below format level 5, all of "
                  "them); an administrator can map them with 'dfs-client admin id set'"
                : "the local users of that mount; an administrator can change "
                  "that with 'dfs-client share --enforce-modes'");
}

static int find_mount_key (const dfs_user_t *user, void *found)
{
    *(bool *)found |= user->mount && !user->removed && !user->disabled;
    return 0;
}

void share_warn_of_unchecked_callers (dfs_t *dfs)
{
    bool found = false;

    if (dfs_users (dfs, find_mount_key, &found, &(dfs_error_t){0}) < 0 || found)
        tool_error (
            NULL, "warning: a disabled user can still read and truncate files through "
                  "NFS, and can use a shared mount where modes are not enforced: also "
                  "lock the account on the file servers and NFS clients");
}

int share_stop_enforcing (dfs_t *dfs, const char *path, bool dry_run, dfs_error_t *err)
{
    dfs_rights_t rights = {0};
    const int rc = dfs_rights (dfs, path, NULL, &rights, NULL, NULL, err);

    if (rc < 0 || !rights.enforces_modes)
        return rc < 0 ? rc
                      : fail (err, DFS_ENOENT,
                              "this directory does not have the setting; 'dfs-client "
                              "share --all' lists those that have it");
    if (dry_run)
        losses_of_modes (path);
    return dry_run ? 0 : dfs_enforce_modes (dfs, path, false, err);
}
