/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "restore", which returns files and trees to an earlier state. The command
 * runs on the main thread. The broker restores each path in one request. For --dry-run
 * and --missing, and for the root below format level 3, the client first compares the
 * two states. */
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/history/diff.h"
#include "client/cli/history/history.h"
#include "client/cli/verbs.h"
#include "client/lib/dfs_bucket.h"
#include "client/lib/dfs_past.h"
#include "client/lib/dfs_people.h"
#include "client/lib/internal.h"
#include "client/tool/output.h"
#include "client/tool/paths.h"
#include "common/memory.h"
#include "common/units.h"
#include "msgs/features.h"
#include "msgs/path.h"

typedef struct restorer {
    dfs_t *dfs, *source; /* for the current state, and for the state to restore */
    uint64_t at; /* version to restore, or 0 for the last one before the deletion */
    const char *to;
    bool missing, dry, partial, permissions;
    dfs_restore_report_t plan; /* of a dry run; its AT is 0 if the broker gave none */
    json_t *missing_versions;  /* for --dry-run and --missing */
} restorer_t;

/* --- one request --- */

typedef struct outcome {
    const char *path;
    bool silent;
    dfs_restore_report_t report;
    uint64_t version;
} outcome_t;

static void print_note (enum dfs_restore_note kind, const char *below,
                        const char *reason, void *arg)
{
    const outcome_t *outcome = arg;
    char *path = path_join (outcome->path, below);

    tool_error (path, "%s%s",
                kind == DFS_RESTORE_FAILED   ? "cannot be restored: "
                : kind == DFS_RESTORE_EXEMPT ? "not restored: "
                                             : "",
                reason);
    free (path);
}

static int request (const restorer_t *self, dfs_restore_options_t options,
                    outcome_t *outcome, dfs_error_t *err)
{
    options.flags |= self->partial ? DFS_RESTORE_PARTIAL : 0;
    options.flags |= self->permissions ? DFS_RESTORE_PERMISSIONS : 0;
    options.report = &outcome->report;
    options.note = outcome->silent ? NULL : print_note;
    options.arg = outcome;
    return dfs_restore (self->dfs, outcome->path, &options, &outcome->version, err);
}

/* Reports the result RC of a request, and returns the exit status. */
static int report_status (const restorer_t *self, const outcome_t *outcome, int rc,
                          const dfs_error_t *err)
{
    const uint64_t failed = outcome->report.failed;

    if (rc < 0 && (!failed || self->partial))
        return tool_fail (outcome->path, err);
    if (rc < 0)
        tool_error (outcome->path, "nothing was restored; use --partial to skip the "
                                   "paths that cannot be restored");
    else if (failed)
        tool_error (outcome->path, "%" PRIu64 " path%s not restored", failed,
                    failed == 1 ? " was" : "s were");
    return rc < 0 ? dfs_error_status (rc) : failed ? TOOL_EXIT_FAILED : 0;
}

/* Warns about the versions that a restore of PATH to the version AT leaves out. Returns
 * their number for the JSON output, which is null if it is unknown. */
static json_t *warn_of_versions (dfs_t *dfs, const char *path, uint64_t at)
{
    dfs_error_t err = {0};
    uint64_t n = 0;

    if (at && dfs_versions_missing (dfs, path, at, &n, &err) < 0) {
        tool_error (path, "warning: cannot check for deleted noncurrent versions: %s",
                    err.text);
        return json_null ();
    }
    if (n > 0)
        tool_error (
            path,
            "warning: a restore does not bring back %" PRIu64
            " deleted noncurrent version%s; "
            "use 'dfs-client version list' and 'version restore' with --at %" PRIu64,
            n, n == 1 ? "" : "s", at);
    return out_number (n);
}

/* --- differences --- */

typedef struct sums {
    uint64_t back, changed, gone, bytes, lost;
} sums_t;

static sums_t summarize (const restorer_t *self, const char *path, const diff_t *d)
{
    sums_t sums = {.lost = history_count_lost (self->source, path)};

    for (size_t i = 0; i < d->n; i++) {
        const diff_entry_t *row = &d->rows[i];
        if (row->type == DFS_DIRECTORY)
            continue;
        sums.back += row->kind == DIFF_ADDED;
        sums.changed += row->kind == DIFF_CHANGED || row->kind == DIFF_MOVED;
        sums.gone += row->kind == DIFF_DELETED;
        if (row->kind != DIFF_DELETED && row->type == DFS_FILE)
            sums.bytes += row->size;
    }
    return sums;
}

static int print_plan (const restorer_t *self, const char *path, const diff_t *d)
{
    char size[32];
    sums_t sums = summarize (self, path, d);
    if (self->missing)
        sums.changed = sums.gone = 0;
    else if (self->plan.at)
        sums = (sums_t){self->plan.back, self->plan.changed, self->plan.gone,
                        sums.bytes, sums.lost};
    if (tool_common.json) {
        json_t *o = json_object ();
        json_object_set_new (o, "path", out_text (path));
        json_object_set_new (o, "back", out_number (sums.back));
        json_object_set_new (o, "changed", out_number (sums.changed));
        json_object_set_new (o, "gone", out_number (sums.gone));
        json_object_set_new (o, "bytes", out_number (sums.bytes));
        json_object_set_new (o, "lost", out_number (sums.lost));
        json_object_set_new (o, "permissions", out_number (self->plan.permissions));
        json_object_set (o, "missing_versions", self->missing_versions);
        out_json (o);
        return 0;
    }
    char *shown = tool_shown (path);
    printf ("%s: would recover %" PRIu64 " deleted files, revert %" PRIu64
            " and delete %" PRIu64 " (%s to restore)\n",
            shown, sums.back, sums.changed, sums.gone,
            units_format_size (size, sizeof size, sums.bytes));
    if (sums.lost)
        printf ("%" PRIu64
                " files at that point in time need chunks that no live worker has\n",
                sums.lost);
    free (shown);
    return 0;
}

/* Restores each topmost missing entry. A directory is restored with its content. */
static int restore_missing (const restorer_t *self, const char *path, const diff_t *d)
{
    const dfs_restore_options_t options = {.at = self->at, .no_replace = true};
    int status = 0;
    uint64_t files = 0;
    const char *top = NULL;
    /* The broker has counted the files below TOP. It counts from format level 3 on. */
    bool counted = false;

    for (size_t i = 0; i < d->n; i++) {
        const diff_entry_t *row = &d->rows[i];
        if (row->kind != DIFF_ADDED)
            continue;
        if (!top || !path_is_within (row->path, top)) {
            char *one = path_join (path, row->path);
            outcome_t outcome = {.path = one};
            dfs_error_t err = {0};
            int rc = request (self, options, &outcome, &err);
            tool_worst (&status, report_status (self, &outcome, rc, &err));
            files += rc < 0 ? 0 : outcome.report.files;
            counted = rc < 0 || outcome.report.at;
            top = row->path;
            free (one);
        }
        files += !counted && row->type != DFS_DIRECTORY;
    }
    if (tool_common.json)
        out_json (json_pack ("{s:o,s:o,s:O}", "path", out_text (path), "back",
                             out_number (files), "missing_versions",
                             self->missing_versions));
    else
        tool_say ("restored %" PRIu64 " file%s\n", files, files == 1 ? "" : "s");
    return status;
}

static int restore_from_diff (const restorer_t *self, const char *path)
{
    diff_t found;
    dfs_error_t err = {0};
    const unsigned flags =
        (self->missing ? DIFF_FOLLOW : 0) | (self->partial ? DIFF_PARTIAL : 0);
    int status = diff_trees (self->dfs, self->source, path, flags, &found, &err) < 0
                     ? tool_fail (path, &err)
                 : self->dry ? print_plan (self, path, &found)
                             : restore_missing (self, path, &found);
    tool_worst (&status, found.status);
    diff_clear (&found);
    return status;
}

/* --- a complete path --- */

static void print_json (const char *dest, const outcome_t *outcome, json_t *missing)
{
    const dfs_restore_report_t *report = &outcome->report;
    json_t *o = json_object ();

    json_object_set_new (o, "path", out_text (dest));
    json_object_set_new (o, "version", out_number (outcome->version));
    json_object_set_new (o, "at", out_number (report->at));
    json_object_set_new (o, "files", out_number (report->files));
    json_object_set_new (o, "back", out_number (report->back));
    json_object_set_new (o, "changed", out_number (report->changed));
    json_object_set_new (o, "gone", out_number (report->gone));
    json_object_set_new (o, "failed", out_number (report->failed));
    json_object_set_new (o, "permissions", out_number (report->permissions));
    json_object_set (o, "missing_versions", missing);
    out_json (o);
}

static void print_result (const char *dest, bool existed, const outcome_t *outcome)
{
    const dfs_restore_report_t *report = &outcome->report;
    char *quoted = tool_quoted (dest), *shown = tool_shown (dest), time[64];

    tool_say ("restored %s", shown);
    if (report->at)
        tool_say (" as of %s%sversion %" PRIu64 ", with %" PRIu64 " file%s",
                  report->at_ns ? out_time (report->at_ns, time, sizeof time) : "",
                  report->at_ns ? ", " : "", report->at, report->files,
                  report->files == 1 ? "" : "s");
    history_print_undo (existed ? "restore" : "rm -r");
    if (existed)
        tool_say ("%s--at %" PRIu64 " ", report->permissions ? "--permissions " : "",
                  outcome->version - 1);
    tool_say ("%s\n", quoted);
    if (existed && report->gone > 0)
        tool_say ("the restore has deleted %" PRIu64 " file%s in %s\n", report->gone,
                  report->gone == 1 ? "" : "s", shown);
    free (quoted);
    free (shown);
}

/* Below format level 3 a restore creates new directories. */
static void warn_of_settings (dfs_t *dfs, const char *dest)
{
    dfs_stat_t st = {0};

    if (dfs_stat (dfs, dest, false, &st, NULL) == 0 && st.type == DFS_DIRECTORY)
        tool_error (dest, "warning: below format level 3, a restore drops quotas and "
                          "brings back old permissions; check them, and run "
                          "'dfs-client admin upgrade'");
    dfs_stat_clear (&st);
}

static void warn_of_modes (dfs_t *dfs, const char *path)
{
    dfs_rights_t rights = {0};

    if (!client_has_level (dfs, FEATURE_RESTORE_READERS) &&
        dfs_rights (dfs, path, NULL, &rights, NULL, NULL, NULL) == 0 &&
        rights.modes_apply)
        tool_error (path,
                    "warning: below format level 5, a restore also rolls back enforced "
                    "modes and ACLs; check them, and run 'dfs-client admin upgrade'");
}

static int restore_root (const restorer_t *self);

static int restore_tree (const restorer_t *self, const char *path)
{
    const char *dest = self->to ? self->to : path;
    outcome_t outcome = {.path = path};
    dfs_stat_t st = {0};
    dfs_error_t err = {0};
    bool existed = dfs_stat (self->dfs, dest, false, &st, NULL) != DFS_ENOENT;

    dfs_stat_clear (&st);
    int rc = request (self, (dfs_restore_options_t){.at = self->at, .to = self->to},
                      &outcome, &err);
    if (rc == DFS_EINVAL && strcmp (path, "/") == 0 && !self->to)
        return restore_root (self);
    json_t *missing =
        rc == 0 ? warn_of_versions (self->dfs, path, outcome.report.at) : NULL;
    if (rc == 0 && tool_common.json)
        print_json (dest, &outcome, missing);
    else if (rc == 0)
        print_result (dest, existed, &outcome);
    json_decref (missing);
    if (rc == 0 && !outcome.report.at)
        warn_of_settings (self->dfs, dest);
    return report_status (self, &outcome, rc, &err);
}

/* --- the root, which brokers below format level 3 cannot restore in one request --- */

/* Restores the entry NAME of the root if it existed at the chosen point in time, and
 * otherwise deletes it. */
static int restore_root_entry (const restorer_t *self, const char *name, bool existed)
{
    dfs_restore_options_t options = {.at = self->at};
    dfs_error_t err = {0};
    char *path = path_join ("/", name);
    int rc = existed ? dfs_restore (self->dfs, path, &options, NULL, &err)
                     : dfs_unlink (self->dfs, path, true, &err);
    int status = rc < 0 ? tool_fail (path, &err) : 0;
    if (rc == 0 && existed)
        warn_of_settings (self->dfs, path);
    free (path);
    return status;
}

/* A failed lookup counts as true, so that it never causes a deletion. */
static bool existed_then (const restorer_t *self, const char *name)
{
    dfs_stat_t st = {0};
    char *path = path_join ("/", name);
    bool exists = dfs_stat (self->source, path, false, &st, NULL) != DFS_ENOENT;
    dfs_stat_clear (&st);
    free (path);
    return exists;
}

static int by_name (const void *a, const void *b)
{
    return strcmp (*(char *const *)a, *(char *const *)b);
}

/* Returns the sorted names of the root's entries that contain a difference. A move
 * counts at both of its ends. The caller owns the array and the names. */
static char **changed_names (const diff_t *found, size_t *n)
{
    char **names = memory_calloc (2 * found->n + 1, sizeof *names);
    *n = 0;
    for (size_t i = 0; i < 2 * found->n; i++) {
        const diff_entry_t *row = &found->rows[i / 2];
        const char *path = i % 2 ? row->from : row->path;
        if (path && *path)
            names[(*n)++] = memory_strndup (path, strcspn (path, "/"));
    }
    qsort (names, *n, sizeof *names, by_name);
    return names;
}

/* Restores the changed entries of the root one by one. The root itself and its
 * unchanged entries stay. */
static int restore_root (const restorer_t *self)
{
    diff_t found;
    dfs_moment_t now = {0};
    dfs_error_t err = {0};
    size_t n;
    if (!self->at) {
        tool_error ("/",
                    "the path exists; use --at to choose the point in time to restore");
        return dfs_error_status (DFS_EEXIST);
    }
    if (dfs_moment (self->dfs, "0s", &now, &err) < 0 ||
        diff_trees (self->dfs, self->source, "/", 0, &found, &err) < 0)
        return tool_fail ("/", &err);
    char **names = changed_names (&found, &n);
    int status = found.status;
    for (size_t i = 0; i < n; i++)
        if ((i == 0 || strcmp (names[i], names[i - 1]) != 0) &&
            strcmp (names[i], PATH_SYSTEM_NAME) != 0)
            tool_worst (&status, restore_root_entry (self, names[i],
                                                     existed_then (self, names[i])));
    for (size_t i = 0; i < n; i++)
        free (names[i]);
    free (names);
    diff_clear (&found);
    if (status == 0) {
        tool_say ("restored /");
        history_print_undo ("restore");
        tool_say ("--at %" PRIu64 " /\n", now.version);
    }
    return status;
}

/* Returns true if PATH had another type than a directory at the restore point. */
static bool was_leaf (const restorer_t *self, const char *path, dfs_error_t *err)
{
    uint64_t at = self->at;

    if (!at && history_find_removal (self->dfs, path, &at, err) < 0)
        return false; /* the restore itself reports the cause */
    dfs_read_at (self->source, at);
    return path_check (self->source, "/", path, false, err) == DFS_ENOTDIR;
}

/* With SLASH, no file may replace a directory, and no symlink may stand for one. */
static int restore_one (const restorer_t *self, const char *path, bool slash)
{
    outcome_t trial = {.path = path, .silent = self->missing};
    dfs_error_t err = {0};
    restorer_t own = *self;
    int rc = 0, status = 0;

    if (slash && !self->missing && was_leaf (self, path, &err))
        return tool_fail (path, &err);
    if (!self->missing && !self->dry)
        return restore_tree (self, path);
    if (!self->missing || !self->at)
        rc = request (
            self, (dfs_restore_options_t){.at = self->at, .flags = DFS_RESTORE_DRY_RUN},
            &trial, &err);
    if (rc == DFS_ENOENT || (rc == DFS_EVERSION && self->permissions))
        return tool_fail (path, &err);
    const bool answered = trial.report.at && rc != DFS_EEXIST;
    if (answered && !self->missing) {
        status = report_status (self, &trial, rc, &err);
        if (rc < 0)
            return status;
    }
    if (!self->at) {
        own.at = trial.report.at;
        if (!answered && history_find_removal (self->dfs, path, &own.at, &err) < 0)
            return tool_fail (path, &err);
        dfs_read_at (self->source, own.at);
    }
    own.plan = answered ? trial.report : own.plan;
    own.missing_versions = warn_of_versions (self->dfs, path, own.at);
    tool_worst (&status, restore_from_diff (&own, path));
    json_decref (own.missing_versions);
    return status;
}

const tool_option_t restore_options[] = {
    {0, "at", "WHEN",
     "restore the state at WHEN: a time ago (10m), a time (14:00), a version or a "
     "snapshot name (default: just before the deletion)",
     TOOL_TEXT (tool_common_t, at)},
    {0, "to", "DEST", "restore to this path instead of in place",
     TOOL_TEXT (restorer_t, to)},
    {0, "missing", NULL, "restore only deleted files, and change no others",
     TOOL_FLAG (restorer_t, missing)},
    {0, "partial", NULL,
     "skip the files that cannot be restored, and exit with status 1 if there are any",
     TOOL_FLAG (restorer_t, partial)},
    {0, "permissions", NULL,
     "also roll back enforced modes, ACLs, owners and groups, and undo moves to places "
     "with fewer readers",
     TOOL_FLAG (restorer_t, permissions)},
    {0, "dry-run", NULL, "show the effect, and change nothing",
     TOOL_FLAG (restorer_t, dry)},
    {0},
};

int verb_restore (tool_call_t *call)
{
    restorer_t self = *TOOL_ARGS (call, restorer_t);
    int status = 0;

    char *to = self.to ? path_remote (self.to) : NULL;
    tool_operands (call, 1, to ? 1 : INT32_MAX);
    if (to && (self.missing || self.dry))
        tool_usage ("--to cannot be used with --missing or --dry-run");
    const bool into = to && path_means_directory (self.to);
    self.to = to;
    self.dfs = tool_open_now ();
    self.source = tool_open ();
    self.at = tool_moment ();
    for (int i = 0; i < call->n; i++) {
        char *path = path_remote (call->operands[i]);
        const int result =
            restore_one (&self, path, into || path_means_directory (call->operands[i]));
        if (result == 0)
            warn_of_modes (self.dfs, path);
        tool_worst (&status, result);
        free (path);
    }
    dfs_close (&self.dfs);
    dfs_close (&self.source);
    free (to);
    return status;
}
