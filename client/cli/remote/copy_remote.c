/* SPDX-License-Identifier: MPL-2.0 */
/* The plan is complete before the copy starts, so that its deletions can be counted. */
#include "client/cli/remote/clusters.h"
#include "client/cli/remote/copy_remote.h"
#include "client/cli/util/claims.h"
#include "client/cli/util/losses.h"
#include "client/cli/util/preview.h"
#include "client/cli/util/cluster_path.h"
#include "client/lib/dfs_past.h"
#include "client/lib/internal.h"
#include "client/link/buckets/bucket_steps.h"
#include "client/tool/paths.h"
#include "client/tool/progress.h"
#include "client/tool/tool.h"
#include "common/memory.h"
#include "common/units.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

typedef struct copying {
    link_buckets_t buckets; /* must be the first member; it only deletes trees */
    const copy_remote_options_t *options;
    dfs_t *from, *to;
    int status;
    losses_t losses;
    claims_t claims;
    const tree_options_t *tree;              /* of the current operand */
    uint64_t files, bytes, fetched, removed; /* of the finished operands */
} copying_t;

/* --- reporting --- */

static int on_event (const tree_event_t *event, void *arg)
{
    copying_t *self = arg;

    if (event->error)
        tool_worst (&self->status, tool_fail (event->path, event->error));
    else if (event->kind == TREE_LOST)
        losses_note (&self->losses, event);
    return 0;
}

static void print_summary (const copying_t *sum)
{
    char bytes[32], fetched[32];

    tool_say ("%" PRIu64 " file%s copied (%s, of which %s was transferred), %" PRIu64
              " path%s deleted\n",
              sum->files, sum->files == 1 ? "" : "s",
              units_format_size (bytes, sizeof bytes, sum->bytes),
              units_format_size (fetched, sizeof fetched, sum->fetched), sum->removed,
              sum->removed == 1 ? "" : "s");
}

static int preview_step (const tree_step_t *step, void *top, dfs_error_t *err)
{
    char *path = tree_join (top, step->to.path);

    (void)err;
    if (tree_step_deletes (step))
        preview_line (step->to.type == DFS_DIRECTORY ? "delete -r" : "delete", path);
    else if (step->to.type != DFS_DIRECTORY)
        preview_line (step->to.type == DFS_NONE ? "create" : "replace", path);
    free (path);
    return 0;
}

int copy_remote_preview (const tree_job_t *job, const char *to, bool only_deletions,
                         dfs_error_t *err)
{
    void *top = (void *)(uintptr_t)to;

    tree_steps (job, TREE_DELETE, TREE_DELETE, preview_step, top, err);
    return tree_steps (job, TREE_REPLACE, only_deletions ? TREE_REPLACE : TREE_LINK,
                       preview_step, top, err);
}

/* --- copying --- */

int copy_check_deletions (tree_job_t *job, uint64_t limit, dfs_error_t *err)
{
    const uint64_t deleted = tree_result (job)->deletions,
                   total = tree_result (job)->dest_entries;

    tree_confirm_deletions (job, limit);
    if (deleted <= (limit ? limit : tree_deletion_limit (total)))
        return 0;
    return fail (err, DFS_ECONFLICT,
                 "--delete would delete %" PRIu64 " of the %" PRIu64
                 " paths in the destination, so nothing was changed; to allow it, add "
                 "--delete-max %" PRIu64,
                 deleted, total, deleted);
}

/* A conflict ends the plan, which may already replace an entry of another type. */
static int claim (const tree_entry_t *from, const tree_entry_t *to, void *arg,
                  dfs_error_t *err)
{
    copying_t *self = arg;
    char *dest = tree_join (self->tree->to.path, to->path),
         *source = tree_join (self->tree->from.path, from->path);
    const bool taken = claims_taken (&self->claims, source, dest, &self->status);

    if (from->type != DFS_DIRECTORY)
        claims_take (&self->claims, dest);
    free (dest);
    free (source);
    return taken ? fail (err, DFS_EEXIST, "nothing was copied from the later source")
                 : 0;
}

static void copy (copying_t *self, const char *from, const char *to, bool directory)
{
    const copy_remote_options_t *args = self->options;
    const tree_options_t options = {{self->from, from},
                                    {self->to, to},
                                    .follow_from = !args->recursive,
                                    .requested = self->losses.requested,
                                    .exact = args->preserve != 0,
                                    .no_replace = args->no_clobber,
                                    .compare = true,
                                    .delete_extra = args->remove,
                                    .only_new = args->no_clobber && directory,
                                    .recover = link_buckets_recover,
                                    .visit = self->claims.many ? claim : NULL,
                                    .event = on_event,
                                    .progress = progress_update,
                                    .arg = self};
    tree_job_t *job = tree_job_new (&options);
    const tree_result_t *result = tree_result (job);
    dfs_error_t err = {0};

    self->tree = &options;
    int rc = tree_plan (job, &err);
    self->buckets.to = &options.to;
    if (rc == 0 && args->dry_run && (rc = tree_verify (job, &err)) == 0)
        rc = copy_remote_preview (job, to, false, &err);
    if (rc == 0 && args->remove)
        rc = copy_check_deletions (job, args->remove_max, &err);
    if (rc < 0 || (!args->dry_run && tree_apply (job, 0, TREE_FINISH, &err) < 0 &&
                   !result->failed))
        tool_worst (&self->status, tool_fail (to, &err));
    self->buckets.to = NULL;
    self->tree = NULL;
    self->files += result->progress.files;
    self->bytes += result->progress.bytes;
    self->fetched += result->progress.bytes_sent;
    self->removed += result->deletions;
    tree_job_destroy (&job);
}

/* Copies one operand. A directory is copied to DEST itself, whether or not DEST exists,
 * so that the same command resumes the copy. It becomes a subdirectory of DEST only if
 * DEST ends in a slash or there are several sources. */
static void copy_one (copying_t *self, const char *operand, const char *dest)
{
    const bool many = self->claims.many;
    const char *name;
    char *from = path_source (operand, &name), *to;
    dfs_stat_t st = {0};
    dfs_error_t err = {0};
    target_t target = {0};

    if (!claims_operand (&self->claims, from, from, name))
        ;
    else if (dfs_stat (self->from, from, !self->options->recursive, &st, &err) < 0)
        tool_worst (&self->status, tool_fail (from, &err));
    else if (st.type == DFS_DIRECTORY && !self->options->recursive) {
        tool_error (from, "is a directory; use -r to copy directories");
        tool_worst (&self->status, dfs_error_status (DFS_EISDIR));
    } else if (st.type == DFS_DIRECTORY) {
        char *top = path_remote (dest);
        to = path_join (top, many || path_means_directory (dest) ? name : "");
        copy (self, from, to, true);
        free (top);
        free (to);
    } else if (target_remote (self->to, dest, many, &target, &err) < 0)
        tool_worst (&self->status, tool_fail (dest, &err));
    else {
        to = target_for (&target, name);
        const int flags =
            DFS_PUT_CREATE | (self->options->no_clobber ? 0 : DFS_PUT_REPLACE);
        if (self->options->dry_run)
            preview_write (&(preview_t){self->to, flags, &self->status}, to, false);
        else
            copy (self, from, to, false);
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
    const char *remote_path = cluster_path_split (operand, &name);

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

/* With --delete, two sources for one directory would delete each other's files. */
static void check_separate (const char **paths, int n)
{
    idset_t names = {0};

    for (int i = 0; i < n; i++) {
        const char *name;
        char *from = path_source (paths[i], &name);
        if (!*name || !idset_add (&names, idset_text (0, name, strlen (name))))
            tool_usage ("--delete cannot merge %s with the other sources: copy it to "
                        "its own directory",
                        paths[i]);
        free (from);
    }
    idset_clear (&names);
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
    copying_t copying = {.options = self, .losses.requested = KEEP_FOR_MIRROR};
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
    copying.claims.many = n > 2;
    if (self->remove && copying.claims.many)
        check_separate (paths, n - 1);
    if (is_remote) {
        copying.from = open_one (from);
        copying.to = open_one (to);
        fix_point_in_time (copying.from);
        progress_begin ("cp", tool_common.quiet);
        for (int i = 0; i < n - 1; i++)
            copy_one (&copying, paths[i], paths[n - 1]);
        progress_end ();
        claims_clear (&copying.claims);
        losses_finish (&copying.losses, &copying.status);
        progress_finish_signal ();
        if (copying.status == 0 && !self->dry_run)
            print_summary (&copying);
        dfs_close (&copying.from);
        dfs_close (&copying.to);
        *status = copying.status;
    }
    free (from);
    free (to);
    free (paths);
    return is_remote;
}
