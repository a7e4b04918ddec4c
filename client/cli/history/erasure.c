/* SPDX-License-Identifier: MPL-2.0 */
/* An erasure is a job of the brokers, which does not depend on the command. */
#include "client/cli/history/erasure.h"

#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "client/cli/history/history_lock.h"
#include "client/lib/internal.h"
#include "client/tool/tool.h"
#include "common/memory.h"
#include "common/units.h"
#include "msgs/features.h"

enum { POLL_MAX_MS = 128 };

/* --- the outcome --- */

static void on_signal (int number)
{
    static const char text[] =
        "dfs-client: interrupted; an erasure that has started continues in the "
        "background, and the same command erases the rest\n";
    const ssize_t ignored = write (STDERR_FILENO, text, sizeof text - 1);

    (void)ignored;
    raise (number);
}

void erasure_note_interrupts (void)
{
    static const int numbers[] = {SIGINT, SIGTERM, SIGHUP};
    const struct sigaction action = {.sa_handler = on_signal,
                                     .sa_flags = (int)SA_RESETHAND};
    struct sigaction old;

    for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++)
        if (sigaction (numbers[i], NULL, &old) == 0 && old.sa_handler == SIG_DFL)
            sigaction (numbers[i], &action, NULL);
}

static bool is_unreported (const dfs_erase_report_t *report, const dfs_error_t *err)
{
    return err->code == DFS_EVERSION && report->state != DFS_ERASE_NOT_STARTED;
}

int erasure_status (dfs_t *dfs, const char *path, const dfs_erase_report_t *report,
                    const dfs_error_t *err)
{
    if (!is_unreported (report, err))
        return err->code < 0 ? tool_fail (path, err) : 0;
    if (!tool_common.quiet)
        tool_error (path, "warning: %s", err->text);
    history_lock_print_snapshots (dfs, path);
    return 0;
}

json_t *erasure_json (const dfs_erase_report_t *report)
{
    const bool kept = report->kept_versions || report->kept_names;

    if (report->state != DFS_ERASE_REPORTED)
        return json_pack ("{s:s}", "state",
                          report->state == DFS_ERASE_ENDED ? "ended" : "started");
    return json_pack (
        "{s:s, s:o, s:o, s:o, s:o?, s:o, s:o?, s:o?}", "state", "reported", "erased",
        out_number (report->erased), "kept_versions",
        out_number (report->kept_versions), "kept_names",
        out_number (report->kept_names), "kept_path",
        kept ? out_text (report->kept_path) : NULL, "locked_seconds",
        out_number (report->locked_ns / SEC + (report->locked_ns % SEC > 0)), "policy",
        kept && report->policy ? out_text (report->lock_name) : NULL, "snapshot",
        kept && !report->policy ? out_text (report->lock_name) : NULL);
}

/* --- deleted paths --- */

/* The events that took a file away from a path. */
typedef struct removals {
    uint64_t after, newest;
    size_t n; /* later than version AFTER */
} removals_t;

static int count_removal (const dfs_event_t *event, void *arg)
{
    removals_t *self = arg;

    if (event->what == DFS_WHAT_REMOVED || event->what == DFS_WHAT_MOVED_TO) {
        self->newest = self->newest ? self->newest : event->version;
        self->n += event->version > self->after;
    }
    return 0;
}

/* The files of a large tree enter the history in later versions than its name. Until
 * the brokers have moved them all, the top directory is detached: its old path still
 * leads to it, but a lookup by its inode fails with DFS_ESTALE. The handle must read
 * the version before the deletion. */
static int await_removal (dfs_t *dfs, const char *path, dfs_error_t *err)
{
    for (int ms = 1;; ms = ms < POLL_MAX_MS ? 2 * ms : ms) {
        dfs_stat_t st = {0};
        dfs_attr_t attr;
        int rc = dfs_stat (dfs, path, false, &st, err);
        if (rc == 0 && st.type == DFS_DIRECTORY)
            rc = dfs_at_stat (dfs, (dfs_at_t){st.inode, ""}, false, &attr, err);
        dfs_stat_clear (&st);
        if (rc != DFS_ESTALE)
            return rc == DFS_ENOENT || rc == DFS_EPRUNED ? 0 : rc;
        poll (NULL, 0, ms);
    }
}

/* Waits until all of the deleted PATH is in the history. Below FEATURE_PATH_RETENTION,
 * it also looks for locked files, which an erasure would make unreachable. */
static int prepare (erasures_t *self, const char *path, dfs_error_t *err)
{
    removals_t removals = {0};
    int rc = dfs_history (self->dfs, path, true, 1, count_removal, &removals, err);

    if (rc < 0 || !removals.newest)
        return rc == DFS_ENOENT || rc == DFS_EPRUNED ? 0 : rc;
    if (!self->level)
        self->level = history_lock_level (self->dfs);
    dfs_read_at (self->dfs, removals.newest - 1);
    rc = await_removal (self->dfs, path, err);
    if (rc == 0 && self->level < FEATURE_PATH_RETENTION)
        rc = history_lock_check_tree (self->dfs, path, err);
    dfs_read_at (self->dfs, 0);
    return rc;
}

/* Erases PATH up to the current version, unless another file has had the name since
 * version BEGAN. The command itself has made OWN removals. */
static int start (dfs_t *dfs, const char *path, uint64_t began, size_t own,
                  uint64_t *job, dfs_error_t *err)
{
    removals_t removals = {.after = began};
    dfs_moment_t now;
    dfs_attr_t attr;
    int rc = dfs_moment (dfs, "0s", &now, err);

    if (rc == 0)
        rc = dfs_at_stat (dfs, (dfs_at_t){0, path}, false, &attr, err);
    const bool exists = rc == 0;
    if (rc == DFS_ENOENT)
        rc = dfs_history (dfs, path, true, 0, count_removal, &removals, err);
    if (exists || removals.n > own)
        return fail (err, DFS_ECONFLICT,
                     "another file has taken the name meanwhile; 'dfs-client admin "
                     "history prune' erases the old versions of both");
    if (rc < 0 && rc != DFS_ENOENT)
        return rc;
    rc = erase_start (dfs, path, now.version, job, err);
    /* An erasure finds its path only through existing directories. */
    removals = (removals_t){0};
    if (rc == DFS_ENOENT &&
        dfs_history (dfs, path, true, 1, count_removal, &removals, NULL) == 0 &&
        removals.newest)
        return fail (err, DFS_ECONFLICT,
                     "its history stays, because a parent directory was deleted or "
                     "moved: erase that directory, or restore it first");
    return rc;
}

static void await_started (erasures_t *self)
{
    for (size_t i = 0; i < self->n; i++) {
        char *path = self->started[i].path;
        dfs_erase_report_t report;
        dfs_error_t err = {0};

        erase_await (self->dfs, path, self->started[i].job, &report, &err);
        if (is_unreported (&report, &err))
            history_lock_check_snapshots (self->dfs, path, &err);
        tool_worst (self->status, erasure_status (self->dfs, path, &report, &err));
        if (tool_common.json)
            out_array_add (&self->json,
                           json_pack ("{s:o, s:o}", "path", out_text (path), "erasure",
                                      erasure_json (&report)));
        free (path);
    }
    self->n = 0;
}

int erasures_add (erasures_t *self, const char *path, uint64_t began, bool deleted,
                  dfs_error_t *err)
{
    int rc = prepare (self, path, err);

    if (rc == 0)
        rc = start (self->dfs, path, began, deleted, &self->started[self->n].job, err);
    if (rc < 0)
        return rc;
    self->started[self->n++].path = memory_printf ("%s", path);
    if (self->n == ERASURES_MAX)
        await_started (self);
    return 0;
}

void erasures_finish (erasures_t *self)
{
    await_started (self);
    if (tool_common.json)
        out_array_end (&self->json);
}
