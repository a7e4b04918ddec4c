/* SPDX-License-Identifier: MPL-2.0 */
/* Each warning searches a bounded part of the tree for one example. */
#include "client/cli/access/share_modes.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "client/cli/access/losses.h"
#include "client/lib/dfs_people.h"
#include "client/lib/internal.h"
#include "client/tool/output.h"
#include "client/tool/paths.h"
#include "client/tool/tool.h"
#include "common/error.h"
#include "common/memory.h"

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

typedef struct shared_dirs {
    const char *top;
    char **paths;
    size_t n, cap, entries;
    bool partial;
} shared_dirs_t;

static int note_shared (const char *rel, const dfs_stat_t *, const tree_entry_t *extra,
                        void *arg)
{
    shared_dirs_t *self = arg;

    if (extra->shares && !extra->denied) {
        ARRAY_GROW (self->paths, self->cap, self->n);
        self->paths[self->n++] = path_join (self->top, rel);
    }
    self->partial |= extra->denied;
    return ++self->entries > ENTRIES_MAX;
}

typedef struct holder {
    const char *who; /* NULL: any user or group */
    const char *dir;
    char *example;
    size_t n;
} holder_t;

static int count_grant (const dfs_grant_t *grant, void *arg)
{
    holder_t *self = arg;

    if ((!self->who || grant->counts) && self->n++ == 0)
        self->example = memory_printf ("%s has %s permission on %s", grant->who,
                                       permission_names[grant->right], self->dir);
    return 0;
}

static void warn_of_holder (dfs_t *dfs, shared_dirs_t *dirs, const char *who)
{
    holder_t self = {.who = who};

    for (size_t i = 0; i < dirs->n; i++) {
        self.dir = dirs->paths[i];
        dirs->partial |= dfs_rights (dfs, self.dir, who, &(dfs_rights_t){0},
                                     count_grant, &self, NULL) < 0;
    }
    if (self.n == 0)
        return;
    char *example = tool_shown (self.example), *top = tool_quoted (dirs->top);
    tool_error (dirs->top,
                "warning: shares of subdirectories remain%s%s (%zu): %s; 'dfs-client "
                "share --all %s' lists them",
                who ? " for " : "", who ? who : "", self.n, example, top);
    free (top);
    free (example);
    free (self.example);
}

void share_warn_of_subdirectories (dfs_t *dfs, const char *path, char **names)
{
    shared_dirs_t dirs = {.top = path};

    if (list_with_extra (dfs, path, &(dfs_list_options_t){.recursive = true},
                         note_shared, &dirs, &(dfs_error_t){0}) != 0)
        dirs.partial = true;
    if (!names)
        warn_of_holder (dfs, &dirs, NULL);
    for (; names && *names; names++)
        warn_of_holder (dfs, &dirs, *names);
    if (dirs.partial)
        tool_error (path, "warning: shares of subdirectories remain in force, and not "
                          "all were checked; an administrator can list them with "
                          "'dfs-client share --all'");
    path_free (dirs.paths, (int)dirs.n);
}

void share_warn_of_higher (dfs_t *dfs, const char *path, const char *who,
                           enum dfs_right right)
{
    dfs_rights_t rights = {0};
    char *quoted = tool_quoted (path), *quoted_who = tool_quoted (who);

    if (dfs_rights (dfs, path, who, &rights, NULL, NULL, NULL) == 0 &&
        rights.right > right)
        tool_error (path,
                    "%s still has %s permission here; 'dfs-client share %s --why %s' "
                    "shows its origin",
                    who, permission_names[rights.right], quoted, quoted_who);
    free (quoted_who);
    free (quoted);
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
