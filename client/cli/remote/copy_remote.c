/* SPDX-License-Identifier: MPL-2.0 */
/* Uses the comparison and copy code of dfs-link. */
#include "client/cli/remote/copy_remote.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/remote/clusters.h"
#include "client/cli/util/omitted.h"
#include "client/cli/util/preview.h"
#include "client/lib/dfs_past.h"
#include "client/lib/internal.h"
#include "client/link/apply.h"
#include "client/link/content_compare.h"
#include "client/link/remote_clusters.h"
#include "client/tool/paths.h"
#include "client/tool/progress.h"
#include "client/tool/tool.h"
#include "common/memory.h"
#include "common/units.h"

#define REMOVE_MAX 1000

typedef struct copying {
    const copy_remote_options_t *options;
    dfs_t *from, *to;
    int status;
    link_progress_t sum; /* totals of the finished operands */
} copying_t;

/* --- reporting --- */

int copy_remote_progress (const link_progress_t *done, void *arg)
{
    const dfs_progress_t now = {.bytes = done->bytes,
                                .bytes_total = done->bytes_total,
                                .files = done->files,
                                .files_total = done->files_total,
                                .bytes_sent = done->fetched};

    (void)arg;
    return progress_update (&now, NULL);
}

static void on_failure (const char *path, const dfs_error_t *err, void *arg)
{
    copying_t *self = arg;

    tool_worst (&self->status, tool_fail (path, err));
}

static void accumulate (link_progress_t *sum, const link_progress_t *done)
{
    sum->files += done->files;
    sum->bytes += done->bytes;
    sum->fetched += done->fetched;
    sum->removed += done->removed;
}

static void print_summary (const link_progress_t *sum)
{
    char bytes[32], fetched[32];

    tool_say ("%" PRIu64 " file%s copied (%s, of which %s was transferred), %" PRIu64
              " path%s deleted\n",
              sum->files, sum->files == 1 ? "" : "s",
              units_format_size (bytes, sizeof bytes, sum->bytes),
              units_format_size (fetched, sizeof fetched, sum->fetched), sum->removed,
              sum->removed == 1 ? "" : "s");
}

static void preview_below (const char *action, const char *top, const char *rel)
{
    char *path = path_join (top, rel);

    preview_line (action, path);
    free (path);
}

void copy_remote_preview (const link_plan_t *plan, const char *to, bool remove,
                          bool no_clobber)
{
    for (size_t i = 0; i < plan->n_removals; i++) {
        const link_removal_t *removal = &plan->removals[i];
        if (remove || (removal->replaced && !removal->directory && !no_clobber))
            preview_below (removal->directory ? "delete -r" : "delete", to,
                           removal->path);
    }
    for (size_t i = 0; i < plan->n_changes; i++) {
        const link_change_t *change = &plan->changes[i];
        if (change->dest_path)
            preview_below ("create", to, change->dest_path);
        else if (change->action != LINK_ATTRIBUTES && !(change->exists && no_clobber))
            preview_below (change->exists ? "replace" : "create", to, change->path);
    }
}

/* --- copying --- */

int copy_check_deletions (uint64_t limit, uint64_t deleted, uint64_t total,
                          dfs_error_t *err)
{
    if (limit == 0)
        limit = total / 3 > REMOVE_MAX ? total / 3 : REMOVE_MAX;
    if (deleted <= limit)
        return 0;
    return fail (err, DFS_ECONFLICT,
                 "--delete would delete %" PRIu64 " of the %" PRIu64
                 " paths in the destination, so nothing was changed; to allow it, add "
                 "--delete-max %" PRIu64,
                 deleted, total, deleted);
}

/* Applies PLAN. If PLAN is NULL, the trees are compared to produce one. */
static void copy (copying_t *self, const char *from, const char *to,
                  const link_plan_t *plan)
{
    const link_tree_t source = {self->from, from}, dest = {self->to, to};
    const link_apply_options_t options = {.remove = self->options->remove,
                                          .no_clobber = self->options->no_clobber,
                                          .progress = copy_remote_progress,
                                          .failed = on_failure,
                                          .arg = self};
    link_plan_t found = {0};
    link_progress_t done = {0};
    dfs_error_t err = {0};
    int rc = plan ? 0 : link_compare (&source, &dest, &found, &err);

    if (rc == 0 && self->options->dry_run &&
        (rc = link_compare_content (&source, &dest, &found, &err)) == 0)
        copy_remote_preview (&found, to, options.remove, options.no_clobber);
    if (rc == 0 && self->options->remove)
        rc = copy_check_deletions (self->options->remove_max, found.removed,
                                   found.dest_names, &err);
    if (rc == 0 && !self->options->dry_run &&
        link_apply (&source, &dest, plan ? plan : &found, &options, &done, &err) < 0 &&
        self->status == 0)
        rc = err.code;
    for (size_t i = 0; i < found.omitted.n; i++)
        omitted_report (from, found.omitted.paths[i], &self->status);
    link_plan_clear (&found);
    accumulate (&self->sum, &done);
    if (rc < 0)
        tool_worst (&self->status, tool_fail (to, &err));
}

static void copy_leaf (copying_t *self, const char *from, const char *to,
                       const dfs_stat_t *st)
{
    link_change_t change = {.action = st->type == DFS_FILE ? LINK_FILE : LINK_MAKE,
                            .type = st->type,
                            .maybe_same = true,
                            .mode = st->mode,
                            .mtime_ns = st->mtime_ns,
                            .set = DFS_ATTR_MODE | DFS_ATTR_MTIME,
                            .size = st->size,
                            .path = (char[]){""},
                            .target = st->target};
    const int flags =
        DFS_PUT_CREATE | (self->options->no_clobber ? 0 : DFS_PUT_REPLACE);

    if (self->options->dry_run)
        preview_write (&(preview_t){self->to, flags, &self->status}, to, false);
    else
        copy (self, from, to, &(link_plan_t){.changes = &change, .n_changes = 1});
}

/* Copies one operand. A directory is copied to DEST itself, whether or not DEST exists,
 * so that the same command resumes the copy. It becomes a subdirectory of DEST only if
 * DEST ends in a slash or there are several sources. */
static void copy_one (copying_t *self, const char *operand, const char *dest, bool many)
{
    const char *name;
    char *from = path_source (operand, &name), *to;
    dfs_stat_t st = {0};
    dfs_error_t err = {0};
    target_t target = {0};

    if (dfs_stat (self->from, from, !self->options->recursive, &st, &err) < 0)
        tool_worst (&self->status, tool_fail (from, &err));
    else if (st.type == DFS_DIRECTORY && !self->options->recursive) {
        tool_error (from, "is a directory; use -r to copy directories");
        tool_worst (&self->status, dfs_error_status (DFS_EISDIR));
    } else if (st.type == DFS_DIRECTORY) {
        char *top = path_remote (dest);
        to = path_join (top, many || path_means_directory (dest) ? name : "");
        copy (self, from, to, NULL);
        free (top);
        free (to);
    } else if (target_remote (self->to, dest, many, &target, &err) < 0)
        tool_worst (&self->status, tool_fail (dest, &err));
    else {
        to = target_for (&target, name);
        copy_leaf (self, from, to, &st);
        free (to);
    }
    target_clear (&target);
    dfs_stat_clear (&st);
    free (from);
}

/* --- resolving the operands --- */

/* Returns the name of the cluster in OPERAND, or NULL for this cluster. An operand such
 * as "b:/docs" is a local path if no cluster "b" is known and "/b:" exists. */
static char *cluster_of (const char *operand, const char **path)
{
    char *name, *above;
    dfs_stat_t st = {0};
    dfs_error_t err = {0};
    const char *remote_path = remote_clusters_split_path (operand, &name);

    *path = operand;
    if (!remote_path)
        return NULL;
    if (clusters_check (name, &err) < 0) {
        dfs_t *dfs = tool_open_now ();
        above = memory_printf ("/%s:", name);
        bool ours = dfs_stat (dfs, above, true, &st, NULL) == 0;
        dfs_stat_clear (&st);
        dfs_close (&dfs);
        free (above);
        free (name);
        if (!ours)
            exit (tool_fail (NULL, &err));
        return NULL;
    }
    *path = remote_path;
    return name;
}

static dfs_t *open_one (const char *name)
{
    dfs_t *dfs = name ? clusters_open (name) : tool_open_now ();

    /* Disable routing, so that a write into a mirror does not go to its primary. */
    route_set_mirror_hooks (dfs, &(route_mirror_hooks_t){0});
    return dfs;
}

static bool same (const char *a, const char *b)
{
    return a == b || (a && b && strcmp (a, b) == 0);
}

/* Reads the whole source at one point in time. The next run copies any later
 * changes. */
static void fix_point_in_time (dfs_t *dfs)
{
    dfs_moment_t moment = {0};
    dfs_error_t err = {0};

    if (dfs_moment (dfs, tool_common.at ? tool_common.at : "0s", &moment, &err) < 0)
        exit (tool_fail (tool_common.at ? "--at" : NULL, &err));
    dfs_read_at (dfs, moment.version);
}

bool copy_remote (const copy_remote_options_t *self, char **operands, int n,
                  int *status)
{
    copying_t copying = {.options = self};
    const char **paths = memory_calloc ((size_t)n, sizeof *paths);
    char *from = NULL, *to;

    for (int i = 0; i < n - 1; i++) {
        char *name = cluster_of (operands[i], &paths[i]);
        if (i > 0 && !same (name, from))
            tool_usage ("all sources must be in the same cluster");
        free (from);
        from = name;
    }
    to = cluster_of (operands[n - 1], &paths[n - 1]);
    bool is_remote = from || to;
    if (!is_remote && (self->remove || self->remove_max))
        tool_usage ("--delete and --delete-max require a path in another cluster, such "
                    "as office:/docs");
    if (is_remote) {
        copying.from = open_one (from);
        copying.to = open_one (to);
        fix_point_in_time (copying.from);
        progress_begin ("cp", tool_common.quiet);
        for (int i = 0; i < n - 1; i++)
            copy_one (&copying, paths[i], paths[n - 1], n > 2);
        progress_end ();
        progress_finish_signal ();
        if (copying.status == 0 && !self->dry_run)
            print_summary (&copying.sum);
        dfs_close (&copying.from);
        dfs_close (&copying.to);
        *status = copying.status;
    }
    free (from);
    free (to);
    free (paths);
    return is_remote;
}
