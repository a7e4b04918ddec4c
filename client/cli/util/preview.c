/* SPDX-License-Identifier: MPL-2.0 */
/* A preview looks up names. It does not predict refusals by permissions or quotas. */
#include "client/cli/util/preview.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "client/cli/util/error_path.h"
#include "client/cli/util/omitted.h"
#include "client/tool/admin/buckets.h"
#include "client/tool/paths.h"
#include "client/tool/progress.h"
#include "client/tool/tool.h"
#include "common/clock.h"
#include "common/memory.h"

void preview_line (const char *action, const char *path)
{
    char *shown = tool_shown (path);

    progress_clear ();
    fprintf (tool_common.json ? stderr : stdout, "%-10s  %s\n", action, shown);
    free (shown);
}

static int print_below (const char *top, const char *action, const char *rel)
{
    char *path = path_join (top, rel);

    preview_line (action, path);
    free (path);
    return 0;
}

static int refuse (dfs_error_t *err, int code)
{
    return fail (err, code, "%s", dfs_error_text (code));
}

/* --- writes --- */

/* Returns 1 if the entry to write exists, 0 if it is new, or a negative code. */
static int check_dest (const preview_t *self, const char *path, bool directory,
                       dfs_error_t *err)
{
    int rc = path_is_directory (self->dfs, path, directory, err);

    if (rc < 0)
        return rc == DFS_ENOENT && self->flags & DFS_PUT_CREATE ? 0 : rc;
    if (rc != directory)
        return refuse (err, directory ? DFS_ENOTDIR : DFS_EISDIR);
    return directory || self->flags & (DFS_PUT_REPLACE | DFS_PUT_APPEND)
               ? 1
               : refuse (err, DFS_EEXIST);
}

void preview_write (const preview_t *self, const char *path, bool directory)
{
    dfs_error_t err = {0};
    int rc = check_dest (self, path, directory, &err);

    if (rc < 0)
        tool_worst (self->status, tool_fail (path, &err));
    else if (rc == 0)
        preview_line ("create", path);
    else if (!directory)
        preview_line (self->flags & DFS_PUT_APPEND ? "append" : "replace", path);
}

static int on_entry (const char *rel, const dfs_stat_t *st, void *arg)
{
    (void)rel;
    (void)st;
    (void)arg;
    return 1;
}

static int check_empty (dfs_t *dfs, const char *path, dfs_error_t *err)
{
    int rc =
        dfs_list (dfs, path, &(dfs_list_options_t){.brief = true}, on_entry, NULL, err);

    return rc > 0 ? refuse (err, DFS_ENOTEMPTY) : rc;
}

void preview_move (const preview_t *self, const char *from, const char *to)
{
    dfs_error_t err = {0};
    int directory = path_is_directory (self->dfs, from, false, &err);
    int exists = directory < 0 ? directory : check_dest (self, to, directory, &err);

    if (exists < 0 || (exists && directory && check_empty (self->dfs, to, &err) < 0))
        tool_worst (self->status, tool_fail (directory < 0 ? from : to, &err));
    else
        preview_line (exists ? "replace" : "create", to);
}

/* --- deletions --- */

static int on_deleted (const char *rel, const dfs_stat_t *st, const tree_entry_t *extra,
                       void *arg)
{
    (void)st;
    (void)extra;
    return print_below (arg, "delete", rel);
}

int preview_unlink (const preview_t *self, const char *path, bool recursive,
                    dfs_error_t *err)
{
    int rc = path_is_directory (self->dfs, path, false, err);

    if (rc > 0 && !recursive)
        return refuse (err, DFS_EISDIR);
    if (rc >= 0)
        preview_line ("delete", path);
    return rc <= 0 ? rc
                   : omitted_list (self->dfs, path, on_deleted, (void *)(uintptr_t)path,
                                   self->status, err);
}

int preview_rmdir (dfs_t *dfs, const char *path, dfs_error_t *err)
{
    int rc = path_is_directory (dfs, path, false, err);

    if (rc >= 0)
        rc = rc ? check_empty (dfs, path, err) : refuse (err, DFS_ENOTDIR);
    if (rc == 0)
        preview_line ("delete", path);
    return rc;
}

static int on_removed (const dfs_removed_t *removed, void *arg)
{
    return print_below (arg, "erase", removed->path);
}

static int on_event (const dfs_event_t *event, void *arg)
{
    (void)event;
    *(bool *)arg = true;
    return 0;
}

int preview_erase (dfs_t *dfs, const char *path, dfs_error_t *err)
{
    int rc = path_is_directory (dfs, path, false, err);
    bool found = rc >= 0;

    if (rc == DFS_ENOENT)
        rc = dfs_history (dfs, path, true, 1, on_event, &found, err);
    if (rc < 0 || !found)
        return rc < 0 ? rc : refuse (err, DFS_ENOENT);
    preview_line ("erase", path);
    return rc ? dfs_removed (dfs, path, true, on_removed, (void *)(uintptr_t)path, err)
              : 0;
}

void preview_version (const char *path, const dfs_version_info_t *info, bool bypass)
{
    const dfs_object_lock_t *lock = &info->lock;
    const bool locked =
        lock->legal_hold || (lock->until_ns > clock_wall () &&
                             !(bypass && lock->mode == DFS_RETENTION_GOVERNANCE));
    char *text =
        memory_printf ("%s (version %s%s)", path, info->id, locked ? ", locked" : "");

    preview_line (locked ? "keep" : "delete", text);
    free (text);
}

static int show_version (const bucket_version_t *version, void *bypass)
{
    preview_version (version->path, &version->info, *(bool *)bypass);
    return 0;
}

int preview_versions (dfs_t *dfs, const char *path, bool recursive, bool bypass,
                      dfs_error_t *err)
{
    dfs_usage_t usage;
    bucket_path_t at;
    dfs_attr_t attr;

    if (dfs_at_stat (dfs, (dfs_at_t){0, path}, false, &attr, NULL) == 0 &&
        S_ISLNK (attr.mode))
        return 0;
    int rc = bucket_find (dfs, path, &at, err);
    if (at.settings.versioning != DFS_VERSIONING_OFF)
        rc = bucket_versions (dfs, &at, recursive, show_version, &bypass, err);
    else if (rc == 0 && recursive &&
             dfs_usage (dfs, (dfs_at_t){0, path}, &usage, NULL) == 0 &&
             usage.versions > 0)
        tool_say ("the unlocked ones of %" PRIu64
                  " noncurrent versions would be deleted too\n",
                  usage.versions);
    bucket_path_clear (&at);
    return rc < 0 ? rc : 0;
}
