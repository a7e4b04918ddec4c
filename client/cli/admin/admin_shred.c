/* SPDX-License-Identifier: MPL-2.0 */
/* Reports what a shred destroys, and which keys remain. */
#include "client/cli/admin/admin_shred.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "client/cli/buckets/lock_options.h"
#include "client/cli/history/erasure.h"
#include "client/cli/history/history_lock.h"
#include "client/cli/remote/clusters.h"
#include "client/cli/remote/mirror_fallback.h"
#include "client/lib/internal.h"
#include "client/tool/admin/bucket_remove.h"
#include "client/tool/output.h"
#include "client/tool/paths.h"
#include "client/tool/tool.h"
#include "common/clock.h"
#include "common/units.h"
#include "msgs/features.h"

typedef struct findings {
    const char *path;
    bool shared;
    bool erased; /* the erasure has run without a failure, and no lock kept anything */
    json_t *nested, *mirrors; /* arrays of paths */
} findings_t;

static void add_path (const char *path, void *array)
{
    json_array_append_new (array, out_text (path));
}

static void note_directory (const char *path, bool shared, void *arg)
{
    findings_t *self = arg;
    char *shown = tool_shown (path);

    self->shared |= shared;
    if (shared)
        tool_error (self->path, "its key also encrypts %s", shown);
    else
        add_path (path, self->nested);
    free (shown);
}

static void print_paths (const json_t *paths, const char *text)
{
    for (size_t i = 0; i < json_array_size (paths); i++)
        tool_say ("%s %s\n", json_string_value (json_array_get (paths, i)), text);
}

static void print_text (const findings_t *self, const shred_plan_t *plan, bool done)
{
    char size[32], *shown = tool_shown (self->path);

    if (done)
        tool_say ("%s %s\n", self->erased ? "shredded" : "destroyed the key of", shown);
    else
        tool_say ("would destroy the key of %s%s, %" PRIu64 " file%s (%s)%s\n",
                  plan->exists ? "" : "the deleted directory ", shown, plan->files,
                  plan->files == 1 ? "" : "s",
                  units_format_size (size, sizeof size, plan->bytes),
                  plan->reused ? "" : ", and all their history");
    free (shown);
    print_paths (self->nested, done ? "was deleted, but has its own key, which remains"
                                    : "would be deleted, but has its own key, which "
                                      "would remain: shred it first");
    print_paths (
        self->mirrors,
        "is a mirror, and keeps its key and history: shred it in that cluster");
    if (json_array_size (self->mirrors) == 0)
        tool_say ("Any mirror in another cluster keeps its key and history, and must "
                  "be shredded there.\n");
    if (plan->kind == DFS_KEY_MANAGED)
        tool_say (
            "A shred also destroys the history of all deleted copies that mirrors have "
            "made of the directory\nin the same cluster. If either cluster was below "
            "format level 6, "
            "find its former paths\nwith 'dfs-client ls --deleted', and shred them "
            "too.\n");
    if (done && plan->kind == DFS_KEY_END_TO_END)
        tool_say ("The machines that used this vault still have its key. Run "
                  "'dfs-client vault forget --force'\n"
                  "on each of them, and destroy the tokens.\n");
    else if (done)
        tool_say ("For a managed key, older backups and the brokers' disks may still "
                  "hold it in wrapped form.\nTo complete the erasure, run 'dfs-client "
                  "admin encryption rotate --recovery', and then\ndestroy all copies "
                  "of every earlier master key and recovery key.\n");
    tool_say ("Any restic backup keeps the content, and must be deleted separately.\n");
}

static void print_json (const findings_t *self, const shred_plan_t *plan, bool done,
                        const dfs_erase_report_t *report)
{
    out_json (json_pack (
        "{s:o, s:b, s:o, s:o, s:O, s:O, s:o*}", "path", out_text (self->path),
        "shredded", done, "files", out_number (plan->files), "bytes",
        out_number (plan->bytes), "nested_keys", self->nested, "mirrors", self->mirrors,
        "erasure",
        report->state == DFS_ERASE_NOT_STARTED ? NULL : erasure_json (report)));
}

/* A nested directory with its own key can be locked although the shredded key is not.
 * Below FEATURE_PATH_RETENTION, the erasure would make its history unreachable. */
static int check_nested_locks (dfs_t *dfs, const char *path, bool force,
                               dfs_error_t *err)
{
    const bool enforced = history_lock_level (dfs) >= FEATURE_PATH_RETENTION;
    dfs_error_t found;

    if ((force && enforced) || history_lock_check_tree (dfs, path, &found) == 0)
        return 0;
    if (force)
        return fail (err, found.code, "nothing was destroyed, because %.400s",
                     found.text);
    tool_error (path, "warning: %s", found.text);
    return 0;
}

static int warn_if_locked (const dfs_listed_version_t *version, void *top)
{
    const dfs_object_lock_t *lock = &version->info.lock;
    char text[LOCK_TEXT];

    if (!lock->legal_hold &&
        (lock->mode == DFS_RETENTION_NONE || lock->until_ns <= clock_wall ()))
        return 0;
    char *shown = tool_shown (version->path);
    tool_error (top,
                "warning: the shred would fail, because a version of %s is locked (%s)",
                shown, lock_describe (lock, text));
    free (shown);
    return 1;
}

typedef struct bucket_search {
    dfs_t *dfs;
    char *top;
} bucket_search_t;

static int check_bucket (const char *name, const dfs_stat_t *st,
                         const tree_entry_t *extra, void *arg)
{
    const bucket_search_t *self = arg;

    if (st->type != DFS_DIRECTORY || !extra->is_bucket)
        return 0;
    char *path = path_join (self->top, name);
    const int rc = dfs_versions_list (self->dfs, path, warn_if_locked, self->top, NULL);
    free (path);
    return rc > 0;
}

/* Names the first locked version at or below PATH. Only the preview needs this search,
 * because the brokers enforce the locks. */
static void warn_of_object_locks (dfs_t *dfs, const char *path)
{
    bucket_search_t search = {dfs, message_text (path)};

    if (dfs_versions_list (dfs, path, warn_if_locked, search.top, NULL) < 0)
        list_with_extra (dfs, path, &(dfs_list_options_t){.recursive = true},
                         check_bucket, &search, NULL);
}

static void report_removal (const char *path, const dfs_error_t *err, void *arg)
{
    (void)arg;
    tool_fail (path, err);
}

/* Works like shred_execute, but also removes a tree that overlaps a bucket. */
static int execute (dfs_t *dfs, const char *path, shred_plan_t *plan,
                    dfs_erase_report_t *report, dfs_error_t *err)
{
    remover_t remover = {.dfs = dfs, .purge = true, .failed = report_removal};
    const int rc = shred_execute (dfs, path, plan, report, err);

    if (rc == 0 || !remover_is_needed (err))
        return rc;
    remover_tree (&remover, path);
    if (remover.failures == 0)
        remover_purge (&remover, path, true);
    if (remover.failures > 0)
        return rc;
    *err = (dfs_error_t){0};
    return shred_execute (dfs, path, plan, report, err);
}

static void warn_of_names (const char *path, const shred_plan_t *plan)
{
    if (plan->reused)
        tool_error (
            path,
            "warning: the names stay in the history, because another directory "
            "or file may have had this path; 'dfs-client admin history prune' "
            "erases the history of both, and --at selects the directory to shred");
    else
        tool_error (path, "warning: the names stay in the history, because a parent "
                          "directory was deleted or moved");
}

/* Returns true if the failure RC may mean that the path no longer names the directory.
 */
static bool suggests_earlier (const char *path, int rc)
{
    return path[1] && (rc == DFS_EROFS || rc == DFS_ENOENT || rc == DFS_EINVAL ||
                       rc == DFS_EPRUNED);
}

int admin_shred (dfs_t *dfs, const char *path, uint64_t at, bool force)
{
    findings_t found = {
        .path = path, .nested = json_array (), .mirrors = json_array ()};
    dfs_error_t err = {0};
    dfs_erase_report_t report = {0};
    shred_plan_t plan;
    char id[33];
    int rc = shred_examine (dfs, path, at, !force, &plan, note_directory, &found, &err);

    if (found.shared)
        rc = fail (&err, DFS_ECONFLICT,
                   "nothing was destroyed, because the key is shared: delete the other "
                   "directories first, or erase only this one with 'dfs-client rm -r "
                   "--purge'");
    if (rc == 0 && clusters_id (NULL, id, NULL) == 0)
        mirror_fallback_each (id, path, add_path, found.mirrors);
    if (rc == 0 && plan.exists)
        rc = check_nested_locks (dfs, path, force, &err);
    if (rc == 0 && plan.exists && !force)
        warn_of_object_locks (dfs, path);
    if (rc == 0 && force) {
        erasure_note_interrupts ();
        rc = execute (dfs, path, &plan, &report, &err);
    }
    const bool started = report.state != DFS_ERASE_NOT_STARTED;
    if (rc == 0 && !started && (force || plan.reused))
        warn_of_names (path, &plan);
    const bool has_result = rc == 0 || started;
    found.erased = started && (rc == 0 || rc == DFS_EVERSION);
    if (has_result && tool_common.json)
        print_json (&found, &plan, force, &report);
    else if (has_result)
        print_text (&found, &plan, force);
    json_decref (found.nested);
    json_decref (found.mirrors);
    if (rc < 0) {
        const int status = erasure_status (dfs, path, &report, &err);
        const bool destroyed = plan.exists && plan.kind == DFS_KEY_NONE;
        if (!at && !started && !destroyed && suggests_earlier (path, rc))
            tool_error (path,
                        "to shred an earlier directory, name the path that it had, "
                        "and add --at with a snapshot or a time at which it existed");
        return status;
    }
    if (force)
        return 0;
    fflush (stdout);
    tool_error (path, "shredding cannot be undone: add --force to do it");
    return TOOL_EXIT_USAGE;
}
