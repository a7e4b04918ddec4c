/* SPDX-License-Identifier: MPL-2.0 */
/* Parses the options of "dfs-client sync", and runs its steps. */
#include <getopt.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/remote/copy_remote.h"
#include "client/cli/sync/sync.h"
#include "client/cli/transfer/modes.h"
#include "client/cli/verbs.h"
#include "client/tool/progress.h"
#include "common/memory.h"
#include "common/units.h"

#define BANDWIDTH_MIN (64 * KIB) /* an upload expires if its chunks are too far apart  \
                                  */

enum {
    KEY_DELETE = 256,
    KEY_DELETE_MAX,
    KEY_EXCLUDE,
    KEY_EXCLUDE_FROM,
    KEY_INCLUDE,
    KEY_BANDWIDTH,
    KEY_MODIFY_WINDOW,
    KEY_FSYNC,
    KEY_PROGRESS
};

const tool_option_t sync_options[] = {
    {'n', "dry-run", NULL, "list the changes without making them"},
    {'c', "checksum", NULL, "compare the content of files instead of their times"},
    {KEY_DELETE, "delete", NULL, "delete the entries in DEST that SRC does not have"},
    {KEY_DELETE_MAX, "delete-max", "N", COPY_DELETE_MAX_HELP},
    {KEY_EXCLUDE, "exclude", "PATTERN",
     "neither copy nor delete the entries that match PATTERN"},
    {KEY_EXCLUDE_FROM, "exclude-from", "FILE",
     "read exclude patterns from FILE, or from standard input if FILE is '-'"},
    {KEY_INCLUDE, "include", "PATTERN",
     "exempt the entries that match PATTERN from later excludes"},
    {KEY_BANDWIDTH, "bandwidth", "SIZE",
     "transfer at most SIZE per second (at least 64KiB, or 0 for no limit)"},
    {KEY_MODIFY_WINDOW, "modify-window", "TIME",
     "treat times as equal if they differ by at most TIME; a plain number means "
     "seconds"},
    {KEY_FSYNC, "fsync", NULL, "flush each downloaded file to disk before renaming it"},
    {TOOL_AT, "at", "WHEN", TOOL_AT_HELP},
    /* Users of rsync type these out of habit. They change nothing. */
    {'a', "archive", NULL, NULL},
    {'h', "human-readable", NULL, NULL},
    {'r', "recursive", NULL, NULL},
    {KEY_PROGRESS, "progress", NULL, NULL},
    {0, NULL, NULL, NULL},
};

static uint64_t parse_bandwidth (const char *text)
{
    uint64_t rate = tool_size ("--bandwidth", text);

    if (rate > 0 && rate < BANDWIDTH_MIN)
        tool_usage ("--bandwidth must be at least 64KiB, or 0 for no limit");
    return rate;
}

static void set_option (sync_t *self, int key, const char *value)
{
    dfs_error_t err = {0};

    switch (key) {
    case 'a':
        self->archive = true;
        break;
    case 'h':
        self->help = true;
        break;
    case 'n':
        self->dry_run = true;
        break;
    case 'c':
        self->checksum = true;
        break;
    case KEY_DELETE:
        self->delete_extra = true;
        break;
    case KEY_DELETE_MAX:
        self->delete_max = tool_number ("--delete-max", value, UINT64_MAX);
        if (self->delete_max == 0)
            tool_usage (
                "--delete-max must be at least 1; to delete nothing, omit --delete");
        break;
    case KEY_EXCLUDE:
    case KEY_INCLUDE:
        filter_add (&self->filter, value, key == KEY_INCLUDE);
        break;
    case KEY_EXCLUDE_FROM:
        if (filter_load (&self->filter, value, &err) < 0)
            tool_usage ("--exclude-from: %s", err.text);
        break;
    case KEY_BANDWIDTH:
        self->bandwidth = parse_bandwidth (value);
        break;
    case KEY_MODIFY_WINDOW:
        self->modify_window_ns =
            tool_duration ("--modify-window", value, SEC, UINT32_MAX);
        break;
    case KEY_FSYNC:
        self->fsync = true;
        break;
    default:
        break;
    }
}

static int run (sync_t *self, const char *source, const char *dest, dfs_error_t *err)
{
    const spool_t *plan = self->plan;

    if (sync_open (self, source, dest, err) < 0 || sync_scan (self, err) < 0)
        return err->code;
    sync_plan (self);
    uint64_t deleted =
        plan[SYNC_REPLACE].count + plan[SYNC_DELETE].count + plan[SYNC_RMDIR].count;
    int rc = self->delete_extra ? copy_check_deletions (self->delete_max, deleted,
                                                        self->dest.entries.count, err)
                                : 0;
    if (rc < 0 && !self->dry_run)
        return rc;
    sync_report_begin ();
    sync_apply (self);
    if (rc < 0) /* the dry run has shown which deletions exceed the limit */
        tool_worst (&self->status, tool_fail (NULL, err));
    sync_report_end (self);
    return 0;
}

static void clear (sync_t *self)
{
    for (int i = 0; i < SYNC_PHASES; i++)
        spool_clear (&self->plan[i]);
    spool_clear (&self->source.entries);
    spool_clear (&self->dest.entries);
    free (self->source.top);
    free (self->dest.top);
    free (self->name);
    free (self->missing_parent);
    map_destroy (&self->renames, free);
    filter_clear (&self->filter);
    dfs_close (&self->dfs);
}

int verb_sync (int argc, char **argv)
{
    sync_t self = {0};
    dfs_error_t err = {0};
    const char *value;

    for (int key; (key = tool_next (argc, argv, &value)) != -1;)
        set_option (&self, key, value);
    if (self.help && optind == argc)
        tool_help ();
    tool_operands (argc, 2, 2);
    if (self.archive)
        modes_warn_owners ('a');
    if (run (&self, argv[optind], argv[optind + 1], &err) < 0)
        tool_worst (&self.status, tool_fail (NULL, &err));
    clear (&self);
    fflush (stdout);
    progress_finish_signal ();
    return self.status;
}
