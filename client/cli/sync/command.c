/* SPDX-License-Identifier: MPL-2.0 */
/* Runs the steps of "dfs-client sync". */
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "client/cli/access/quota.h"
#include "client/cli/remote/clusters.h"
#include "client/cli/remote/copy_remote.h"
#include "client/cli/sync/sync.h"
#include "client/cli/verbs.h"
#include "client/lib/dfs_past.h"
#include "client/tool/paths.h"
#include "client/tool/progress.h"
#include "common/io.h"
#include "common/memory.h"

static bool is_excluded (const tree_entry_t *entry, void *arg)
{
    const sync_t *self = arg;
    char *path = tree_join (self->name, entry->path);
    const bool excluded =
        *path && filter_excludes (&self->filter, path, entry->type == DFS_DIRECTORY);

    free (path);
    return excluded;
}

static int warn_hidden (const tree_entry_t *from, const tree_entry_t *to, void *arg,
                        dfs_error_t *err)
{
    const sync_t *self = arg;
    char *path = to->type == DFS_NONE ? tree_join (self->dest, from->path) : NULL;

    (void)err;
    if (path && strcmp (path_last (path), ".at") == 0)
        tool_error (
            path,
            "warning: a mount shows the history under this name, and hides this entry");
    free (path);
    return 0;
}

static bool make_missing_parent (sync_t *self)
{
    dfs_error_t err = {0};
    int rc = 0;

    if (!self->tree.dry_run && self->tree.to.dfs)
        rc = dfs_mkdir (self->dfs, self->missing_parent,
                        DFS_MODE_UMASK (0777, io_umask ()), false, &err);
    else if (!self->tree.dry_run && mkdir (self->missing_parent, 0777) < 0)
        rc = fail_errno (&err, "cannot create the directory");
    if (rc < 0)
        tool_worst (&self->status, tool_fail (self->missing_parent, &err));
    else
        sync_report_change (self, SYNC_CREATED, self->missing_parent, 0);
    return rc == 0;
}

static void apply (sync_t *self, tree_job_t *job)
{
    const tree_result_t *result = tree_result (job);
    dfs_error_t err = {0};

    progress_begin ("sync", tool_common.quiet);
    if (tree_apply (job, 0, TREE_SETTINGS, &err) < 0 && self->tree.delete_extra &&
        !result->stopped)
        tool_error (NULL, "skipping the deletions because of the errors above");
    const int rc = tree_apply (job, TREE_DELETE, TREE_FINISH, &err);
    progress_end ();
    if (rc < 0 && rc != DFS_ECANCELED && !result->failed)
        tool_worst (&self->status, tool_fail (NULL, &err));
    else if (result->stopped && rc != DFS_ECANCELED)
        tool_error (NULL, "stopping; run the same command again to continue");
    if (rc < 0)
        tool_worst (&self->status, TOOL_EXIT_FAILED);
    put_batch_warn_replicas (&self->uploads);
    if (self->status == 0 && self->uploads.files > 0)
        quota_warn (self->dfs, self->dest);
}

/* Returns the command that will undo the deletions of an upload, or NULL. Its version
 * and its path belong to the cluster that stores the destination. */
static char *undo_command (const sync_t *self)
{
    char *cluster, *there, *command = NULL;
    dfs_moment_t now;
    dfs_error_t err = {0};
    const int linked = dfs_where (self->dfs, self->dest, &cluster, &there, &err);
    dfs_t *other = linked > 0 ? clusters_open (cluster) : NULL;

    if (linked >= 0 && dfs_moment (other ? other : self->dfs, "0s", &now, &err) == 0) {
        char *config = clusters_config (cluster), *quoted = tool_quoted (config),
             *dest = tool_quoted (other ? there : self->dest);
        const bool named = other || tool_common.config;
        command =
            memory_printf ("dfs-client restore %s%s%s--missing --at %" PRIu64 " %s",
                           named ? "--config " : "", named ? quoted : "",
                           named ? " " : "", now.version, dest);
        free (config);
        free (quoted);
        free (dest);
    }
    dfs_close (&other);
    free (cluster);
    free (there);
    return command;
}

static void report_deletions (const sync_t *self, const char *undo)
{
    if (self->done[SYNC_DELETED] == 0 || self->tree.dry_run || tool_common.json)
        return;
    char *dest = tool_quoted (self->dest);
    if (undo)
        tool_say ("to undo the deletions: %s\n", undo);
    else if (self->download)
        tool_say ("dfs cannot restore the local files that were deleted in %s\n", dest);
    free (dest);
}

static void run (sync_t *self, dfs_error_t *err)
{
    tree_options_t *options = &self->tree;

    options->exclude = self->filter.n > 0 ? is_excluded : NULL;
    options->visit = options->to.dfs && !tool_common.quiet ? warn_hidden : NULL;
    options->event = sync_report_event;
    options->progress = progress_update;
    options->arg = self;
    self->losses =
        (losses_t){options->requested, options->required, .local = !options->to.dfs};
    self->uploads = (put_batch_t){.dfs = self->dfs, .silent = true};
    self->downloads.silent = true;
    tree_job_t *job = tree_job_new (options);
    const tree_result_t *result = tree_result (job);
    const int planned = tree_plan (job, err);
    int rc = planned == 0 && options->delete_extra
                 ? copy_check_deletions (job, self->delete_max, err)
                 : planned;
    const bool applies = rc == 0 || (planned == 0 && options->dry_run);
    const bool deletes = applies && options->delete_extra && result->deletions > 0;
    char *undo = deletes && self->upload ? undo_command (self) : NULL;
    if (applies)
        sync_report_begin ();
    if (applies && (!self->missing_parent || make_missing_parent (self)))
        apply (self, job);
    if (rc < 0) /* a dry run has shown which deletions exceed the limit */
        tool_worst (&self->status, tool_fail (NULL, err));
    losses_finish (&self->losses, &self->status);
    if (applies)
        sync_report_end (self, result);
    report_deletions (self, undo);
    free (undo);
    tree_job_destroy (&job);
}

static void clear (sync_t *self)
{
    path_free (self->sources, (int)self->n_sources);
    free (self->dest);
    free (self->name);
    free (self->missing_parent);
    filter_clear (&self->filter);
    dfs_close (&self->dfs);
}

int verb_sync (tool_call_t *call)
{
    sync_t self = *TOOL_ARGS (call, sync_t);
    dfs_error_t err = {0};

    if (self.help && call->n == 0)
        tool_help ();
    if (self.tree.checksum + self.tree.size_only + self.tree.ignore_times > 1)
        tool_usage ("use only one of --checksum, --size-only and --ignore-times");
    tool_operands (call, 2, INT_MAX);
    const size_t n = (size_t)call->n;
    const char **operands = memory_zalloc (n * sizeof *operands);
    memcpy (operands, call->operands, n * sizeof *operands);
    if (sync_open (&self, operands, n, &err) < 0 || spool_check (&err) < 0)
        self.status = tool_fail (NULL, &err);
    else
        run (&self, &err);
    free (operands);
    clear (&self);
    fflush (stdout);
    progress_finish_signal ();
    return self.status;
}
