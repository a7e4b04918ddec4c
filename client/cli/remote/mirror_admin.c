/* SPDX-License-Identifier: MPL-2.0 */
/* Dispatches the subcommands, and implements "follow", "mount", "forget" and "go". */
#include "client/cli/remote/clusters.h"
#include "client/cli/remote/clusters_users.h"
#include "client/cli/remote/copy_remote.h"
#include "client/cli/remote/mirror_admin.h"
#include "client/cli/remote/mirror_check.h"
#include "client/cli/remote/spread.h"
#include "client/cli/remote/takeover.h"
#include "client/cli/verbs.h"
#include "client/lib/dfs_people.h"
#include "client/lib/internal.h"
#include "client/lib/tree/plan.h"
#include "client/link/check.h"
#include "client/link/fence.h"
#include "client/link/mirror_record.h"
#include "client/link/remote_clusters.h"
#include "client/link/revocations.h"
#include "client/link/settings.h"
#include "client/link/throttle.h"
#include "client/tool/paths.h"
#include "client/tool/tool.h"
#include "common/error.h"
#include "common/memory.h"
#include "msgs/config/cluster.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

typedef struct mirror_admin_options {
    uint64_t bandwidth;
    const char *hours; /* NULL if not given */
    bool has_bandwidth, lost, merge, dry_run;
} mirror_admin_options_t;

static void check_bandwidth (const tool_value_t *value)
{
    const mirror_admin_options_t *args = value->args;

    if (args->bandwidth > 0 && args->bandwidth < THROTTLE_MIN_BANDWIDTH)
        tool_usage ("--bandwidth: '%s' per second is too low; use at least 64KiB, "
                    "or 0 for no limit",
                    value->text);
}

static void check_hours (const tool_value_t *value)
{
    dfs_error_t err;
    int from, to;

    if (throttle_parse_hours (value->text, &from, &to, &err) < 0)
        tool_usage ("--hours: %s", err.text);
}

/* --- creating mirrors and remote links --- */

/* The DIRECTORIES may not count, because an import of settings creates them. */
static bool is_empty (dfs_t *dfs, const char *path, bool directories)
{
    dfs_usage_t usage = {0};
    int rc = dfs_usage (dfs, (dfs_at_t){0, path}, &usage, NULL);

    return rc == DFS_ENOENT ||
           (rc == 0 &&
            usage.files + (directories ? usage.directories : 0) + usage.others == 0);
}

/* Fails if mirroring SOURCE would delete or overwrite existing data at PATH. Sets
 * the inode of its record TREE. */
static int check_destination (dfs_t *dfs, const char *name, const char *source,
                              const char *path, bool dry_run, mirror_record_t *tree,
                              dfs_error_t *err)
{
    const tree_root_t to = {dfs, path};
    tree_root_t from = {clusters_open (name), source};
    const tree_options_t options = link_comparison (&from, &to);
    tree_job_t *job = tree_job_new (&options);
    dfs_stat_t st = {0};
    uint64_t lost = 0, *inode = &tree->inode;

    int rc = dfs_stat (from.dfs, source, false, &st, err);
    if (rc == 0 && st.type != DFS_DIRECTORY)
        rc = fail (err, DFS_ENOTDIR, "%s:%s is not a directory", name, source);
    dfs_stat_clear (&st);
    *inode = MIRROR_NO_INODE;
    if (rc == 0 &&
        !is_empty (dfs, path, true)) { /* an empty PATH needs no slow comparison */
        if ((rc = dfs_stat (dfs, path, false, &st, err)) == 0)
            *inode = st.inode;
        dfs_stat_clear (&st);
        if (rc == 0 || rc == DFS_ENOENT)
            rc = tree_plan (job, err);
    }
    if (rc == 0 && !(tree->rebuilt && is_empty (dfs, path, false)))
        rc = link_count_losses (job, &lost, err);
    if (rc == 0 && dry_run)
        rc = copy_remote_preview (job, path, false, err);
    if (rc == DFS_ENOENT)
        rc = fail (err, rc, "%s:%s: %s", name, source, dfs_error_text (rc));
    if (rc == 0 && lost > 0)
        rc = fail (err, DFS_ENOTEMPTY,
                   "%" PRIu64
                   " existing path%s would be deleted or overwritten to match %s:%s; "
                   "add --merge to send the local files there first",
                   lost, lost == 1 ? "" : "s", name, source);
    if (rc == 0 && *inode != MIRROR_NO_INODE)
        rc = link_count_extra_versions (&from, &to, &lost, err);
    if (rc == 0 && lost > 0)
        rc = fail (err, DFS_ENOTEMPTY,
                   "%" PRIu64
                   " existing version%s would be deleted to match %s:%s; use a new "
                   "directory, or add --merge to send them there first",
                   lost, lost == 1 ? "" : "s", name, source);
    tree_job_destroy (&job);
    dfs_close (&from.dfs);
    return rc;
}

/* Also makes an existing tree read-only, because its first round would delete a new
 * file. The first check keeps a mistaken command from disturbing the tree's users. */
static int claim_destination (dfs_t *dfs, const char *name, const char *source,
                              const char *path, bool dry_run, mirror_record_t *tree,
                              dfs_error_t *err)
{
    int rc = check_destination (dfs, name, source, path, dry_run, tree, err);

    if (rc < 0 || dry_run || tree->inode == MIRROR_NO_INODE ||
        (rc = clusters_users_add_link (dfs, err)) < 0)
        return rc;
    if ((rc = fence_block_writes (dfs, tool_common.config, path, name, source, err)) <
            0 ||
        (rc = check_destination (dfs, name, source, path, false, tree, err)) < 0)
        fence_unblock (dfs, path);
    return rc;
}

static int follow_once (dfs_t *dfs, const mirror_admin_options_t *args,
                        const char *name, const char *source, const char *path,
                        dfs_error_t *err)
{
    mirror_record_t tree = {0};
    char id[33];
    int rc = mirror_record_load (dfs, path, &tree, err);
    /* The new primary wrote this record, so the cluster name in it may differ from
     * NAME. */
    bool late = rc == 0 && tree.fenced;
    bool other =
        rc == 0 && !late &&
        (strcmp (tree.cluster, name) != 0 || strcmp (tree.source, source) != 0);
    uint64_t bandwidth = args->has_bandwidth ? args->bandwidth : tree.bandwidth;

    if (args->hours && bandwidth == 0)
        tool_usage ("--hours requires a bandwidth limit; set one with --bandwidth");
    if (rc == 0 && !other)
        rc = clusters_check_id (name, tree.id, err);
    if (rc == DFS_ENOENT || (rc == 0 && (late || (tree.is_primary && !other)))) {
        tree.inode = 0;
        rc = takeover_rejoin (dfs, name, source, path, &tree, args->merge,
                              args->dry_run, err);
        if (rc == 0 && tree.is_primary)
            rc = fail (err, DFS_EEXIST,
                       "%s is the primary; run 'mirror create' on the other "
                       "cluster instead, or add --merge if both are primaries",
                       path);
        else if (rc == 0)
            rc = claim_destination (dfs, name, source, path, args->dry_run, &tree, err);
        if (rc >= 0 && tree.demoted && !tree.kept && !args->dry_run)
            rc = link_settings_keep (&(tree_root_t){dfs, path}, err);
        if (rc >= 0 && !tree.demoted && !args->dry_run)
            rc = link_takeover_end (&(tree_root_t){dfs, path}, name, err);
        tree.is_primary = tree.must_fence = tree.fenced = tree.kept = false;
        tree.went_back = false;
        mirror_record_set_text (&tree.error, NULL);
        tree.version = tree.local_version = tree.time_ns = tree.handed_over = 0;
        tree.omitted = tree.removed = 0;
    } else if (other)
        rc = fail (
            err, DFS_EEXIST, "%s %s %s:%s; run 'dfs-client mirror remove' first", path,
            tree.is_primary ? "is already the primary of" : "is already a mirror of",
            tree.cluster, tree.source);
    if (rc >= 0 && !args->dry_run)
        rc = clusters_users_add_link (dfs, err);
    if (rc == 0)
        rc = clusters_id (name, id, err);
    if (rc == 0 && !args->dry_run) {
        mirror_record_set_text (&tree.path, path);
        mirror_record_set_text (&tree.cluster, name);
        mirror_record_set_text (&tree.source, source);
        mirror_record_set_text (&tree.id, id);
        tree.bandwidth = bandwidth;
        if (args->hours)
            mirror_record_set_text (&tree.hours, args->hours);
        bool fresh = tree.record_version == 0 || late;
        if ((rc = mirror_record_save (dfs, &tree, err)) == DFS_EEXIST)
            rc = DFS_ECONFLICT; /* the new primary has fenced PATH meanwhile */
        if (rc == 0 && fresh)
            tool_say ("%s is now a mirror of %s:%s; copying starts when dfs-link is "
                      "running, and 'dfs-client mirror list' shows the progress\n",
                      path, name, source);
    }
    mirror_record_clear (&tree);
    return rc;
}

/* Retries after a conflict, because dfs-link stores its progress in the same record.
 * Below FEATURE_STRICT_MIRRORS, the records of the root are writable only for the user
 * who has marked it last, and the new primary may fence it meanwhile. */
static int follow (dfs_t *dfs, const mirror_admin_options_t *args, const char *name,
                   const char *source, const char *path, dfs_error_t *err)
{
    int rc = DFS_ECONFLICT;

    for (int i = 0; i < MIRROR_RECORD_TRIES &&
                    (rc == DFS_ECONFLICT || (rc == DFS_EROFS && !path[1]));
         i++)
        rc = follow_once (dfs, args, name, source, path, err);
    return rc;
}

/* Creates the remote link PATH. The data stays in the other cluster. */
static int mount (dfs_t *dfs, const mirror_admin_options_t *args, const char *name,
                  const char *source, const char *path, dfs_error_t *err)
{
    dfs_t *remote = clusters_open (name);
    dfs_stat_t st = {0};
    char *target = NULL;

    (void)args;
    target = memory_printf ("%s:%s", name, source);
    int rc = dfs_stat (remote, source, true, &st, err);
    if (rc == 0 && st.type != DFS_DIRECTORY)
        rc = fail (err, DFS_ENOTDIR, "is not a directory");
    if (rc < 0) /* ERR may not name the target */
        rc = fail (err, rc, "%s: %s", target, dfs_error_text (rc));
    if (rc == 0)
        rc = remote_path_link (dfs, path, target, err);
    if (rc == 0)
        tool_say (
            "%s is now a remote link to %s; 'dfs-client rm %s' deletes only the link\n",
            path, target, path);
    dfs_stat_clear (&st);
    dfs_close (&remote);
    free (target);
    return rc;
}

typedef int (pair_f) (dfs_t *dfs, const mirror_admin_options_t *args, const char *name,
                      const char *source, const char *path, dfs_error_t *err);

/* Runs a subcommand whose operands are a remote path and an optional local path. */
static int run_pair (tool_call_t *call, const char *subcommand, pair_f *run)
{
    const mirror_admin_options_t *args = TOOL_ARGS (call, mirror_admin_options_t);
    dfs_t *dfs = tool_cluster (call);
    dfs_error_t err = {0};
    char *name, *source = NULL, *path;
    const char *remote = remote_clusters_split_path (call->operands[0], &name);

    if (!remote)
        tool_usage ("%s: '%s' is not of the form CLUSTER:PATH", subcommand,
                    call->operands[0]);
    source = path_remote (remote);
    path = path_remote (call->n > 1 ? call->operands[1] : remote);
    int status = clusters_check (name, &err) < 0 ? tool_fail (NULL, &err) : 0;
    if (status == 0 && run (dfs, args, name, source, path, &err) < 0)
        status = tool_fail (path, &err);
    free (name);
    free (source);
    free (path);
    return status;
}

/* --- managing existing mirrors --- */

static int forget (dfs_t *dfs, const mirror_admin_options_t *args, const char *path,
                   dfs_error_t *err)
{
    mirror_record_t tree;
    int rc = mirror_record_load (dfs, path, &tree, err);

    (void)args;
    /* An interrupted takeover leaves no record, but the directory still names a
     * primary. */
    if (rc == DFS_ENOENT) {
        rc = remote_path_set_primary (dfs, path, "", err);
        if (rc == 0)
            tool_say ("%s is now an ordinary directory\n", path);
        return rc;
    }
    if (rc < 0)
        return rc;
    const bool is_primary = tree.is_primary;
    mirror_record_clear (&tree);
    rc = mirror_record_remove (dfs, path, err);
    if (rc == DFS_EROFS && !path[1] && /* below FEATURE_STRICT_MIRRORS */
        (rc = remote_path_set_primary (dfs, path, "being removed", err)) == 0)
        rc = mirror_record_remove (dfs, path, err);
    if (rc == 0) { /* a running round would undo the changes of users */
        fence_await_idle (dfs, path);
        rc = link_records_forget (dfs, path, is_primary, err);
    }
    if (rc == 0)
        rc = remote_path_set_primary (dfs, path, "", err);
    return rc == DFS_ENOENT ? 0 : rc;
}

static int unspread (dfs_t *dfs, const mirror_admin_options_t *args, const char *path,
                     dfs_error_t *err)
{
    mirror_record_t tree = {0};
    const int rc = mirror_record_load (dfs, path, &tree, err);
    const bool is_spread = rc == 0 && tree.spread;

    if (rc == 0)
        mirror_record_clear (&tree);
    else if (rc != DFS_ENOENT)
        return rc;
    return is_spread ? forget (dfs, args, path, err)
                     : fail (err, DFS_ENOENT, "not a spread directory");
}

static int allow_removal (mirror_record_t *tree, void *arg, dfs_error_t *err)
{
    (void)err;
    tree->remove_max = *(const uint64_t *)arg;
    return 0;
}

/* Compares the mirror TREE with its primary, and sets *COUNT to the entries to delete.
 */
static int count_deletions (dfs_t *dfs, const mirror_record_t *tree, bool show,
                            uint64_t *count, dfs_error_t *err)
{
    if (clusters_check_id (tree->cluster, tree->id, err) < 0)
        return err->code;
    tree_root_t from = {clusters_open (tree->cluster), tree->source};
    const tree_options_t options =
        link_comparison (&from, &(tree_root_t){dfs, tree->path});
    tree_job_t *job = tree_job_new (&options);
    int rc = tree_plan (job, err);
    if (rc == 0 && show)
        rc = copy_remote_preview (job, tree->path, true, err);
    *count = tree_result (job)->deletions;
    tree_job_destroy (&job);
    dfs_close (&from.dfs);
    return rc;
}

/* Allows the number of deletions that dfs-link has reported, or else the current one.
 */
static int confirm_deletion (dfs_t *dfs, const mirror_admin_options_t *args,
                             const char *path, dfs_error_t *err)
{
    mirror_record_t tree;
    uint64_t count = 0;
    int rc = mirror_record_load (dfs, path, &tree, err);

    if (rc < 0)
        return rc;
    if (tree.is_primary)
        rc = fail (err, DFS_EINVAL,
                   "this directory is the primary; run the command on the cluster that "
                   "has the mirror");
    else if (!args->dry_run && tree.error && tree.deletions > 0)
        count = tree.deletions;
    else
        rc = count_deletions (dfs, &tree, args->dry_run, &count, err);
    if (rc == 0 && !args->dry_run)
        rc = mirror_record_update (dfs, path, allow_removal, &count, err);
    if (rc == 0)
        tool_say ("%s the deletion of %" PRIu64 " entr%s\n",
                  args->dry_run ? "would confirm" : "confirmed", count,
                  count == 1 ? "y" : "ies");
    mirror_record_clear (&tree);
    return rc;
}

static int take_over (dfs_t *dfs, const mirror_admin_options_t *args, const char *path,
                      dfs_error_t *err)
{
    return takeover_run (dfs, path, args->lost, args->dry_run, err);
}

static int check (dfs_t *dfs, const mirror_admin_options_t *args, const char *path,
                  dfs_error_t *err)
{
    (void)args;
    return mirror_check_run (dfs, path, err);
}

int verb_remote_spread (tool_call_t *call)
{
    dfs_t *dfs = tool_cluster (call);
    char *path = path_remote (call->operands[0]);
    dfs_error_t err = {0};
    int status = 0;

    if (spread_configure (dfs, path, call->operands + 1, call->n - 1, &err) < 0)
        status = tool_fail (path, &err);
    free (path);
    return status;
}

typedef int (path_f) (dfs_t *dfs, const mirror_admin_options_t *args, const char *path,
                      dfs_error_t *err);

static int run_path (tool_call_t *call, path_f *run)
{
    const mirror_admin_options_t *args = TOOL_ARGS (call, mirror_admin_options_t);
    dfs_t *dfs = tool_cluster (call);
    char *path = path_remote (call->operands[0]);
    dfs_error_t err = {0};
    const int status = run (dfs, args, path, &err) < 0 ? tool_fail (path, &err) : 0;

    free (path);
    return status;
}

const tool_option_t mirror_create_options[] = {
    {0, "bandwidth", "SIZE",
     "transfer at most SIZE per second (at least 64KiB, or 0 for no limit)",
     TOOL_SIZE (mirror_admin_options_t, bandwidth, 0, UINT64_MAX),
     TOOL_ALSO (mirror_admin_options_t, has_bandwidth), .callback = check_bandwidth},
    {0, "hours", "HOURS",
     "apply the bandwidth limit only in these hours, such as 08:00-18:00, by the clock "
     "of the dfs-link host",
     TOOL_TEXT (mirror_admin_options_t, hours), .callback = check_hours},
    {0, "merge", NULL,
     "first send the files that only the local directory has to the primary",
     TOOL_FLAG (mirror_admin_options_t, merge)},
    {0, "dry-run", NULL, "show the effect, and change nothing",
     TOOL_FLAG (mirror_admin_options_t, dry_run)},
    {0},
};

int verb_mirror_create (tool_call_t *call)
{
    return run_pair (call, "create", follow);
}

int verb_remote_link (tool_call_t *call)
{
    return run_pair (call, "link", mount);
}

const tool_option_t mirror_promote_options[] = {
    {0, "lost", NULL,
     "take over without contacting the primary; changes that were not yet mirrored are "
     "missing until it returns",
     TOOL_FLAG (mirror_admin_options_t, lost)},
    {0, "dry-run", NULL, "show the effect, and change nothing",
     TOOL_FLAG (mirror_admin_options_t, dry_run)},
    {0},
};

int verb_mirror_promote (tool_call_t *call)
{
    return run_path (call, take_over);
}

int verb_mirror_check (tool_call_t *call)
{
    return run_path (call, check);
}

const tool_option_t mirror_confirm_options[] = {
    {0, "dry-run", NULL, "show the effect, and change nothing",
     TOOL_FLAG (mirror_admin_options_t, dry_run)},
    {0},
};

int verb_mirror_confirm_deletes (tool_call_t *call)
{
    return run_path (call, confirm_deletion);
}

int verb_mirror_remove (tool_call_t *call)
{
    return run_path (call, forget);
}

int verb_remote_unspread (tool_call_t *call)
{
    return run_path (call, unspread);
}
