/* SPDX-License-Identifier: MPL-2.0 */
/* Sends the changes of an old primary to the new one, before it becomes a mirror. */
#include "client/cli/remote/clusters.h"
#include "client/cli/remote/copy_remote.h"
#include "client/cli/remote/merge_access.h"
#include "client/cli/remote/mirror_settings.h"
#include "client/cli/remote/takeover.h"
#include "client/lib/dfs_past.h"
#include "client/lib/internal.h"
#include "client/link/buckets/bucket_steps.h"
#include "client/link/fence.h"
#include "client/link/merge.h"
#include "client/link/precondition.h"
#include "client/link/protection.h"
#include "client/tool/progress.h"
#include "client/tool/tool.h"
#include "common/error.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define TRIES 10 /* attempts to merge while users write to the new primary */

static void report_step (const link_buckets_t *buckets, const tree_step_t *step)
{
    char *path = tree_join (buckets->to->path, step->to.path),
         *shown = tool_shown (path);

    if (tree_step_deletes (step))
        tool_say ("deleted %s%s in the new primary\n", shown,
                  step->to.type == DFS_DIRECTORY ? "/" : "");
    else if (step->phase == TREE_DIRECTORY && step->set & KEEP_PRIVATE)
        tool_say ("%s/ becomes private in the new primary\n", shown);
    free (shown);
    free (path);
}

static int check_step (const tree_step_t *step, void *arg, dfs_error_t *err)
{
    const link_buckets_t *buckets = arg;
    const merge_access_t *settings = buckets->arg;
    const int rc = precondition_check (settings->planned, buckets->to, step, err);

    if (rc >= 0)
        report_step (buckets, step);
    return rc == 0 ? merge_access_carry (settings, step, err) : rc;
}

/* An obstacle that has appeared since the plan was made is a conflict. */
static int recover_step (const tree_step_t *step, void *buckets, dfs_error_t *err)
{
    const int rc = link_buckets_recover (step, buckets, err);

    if (rc == 0)
        report_step (buckets, step);
    return rc == DFS_EEXIST || rc == DFS_ENOTEMPTY || rc == DFS_EISDIR ||
                   rc == DFS_ENOTDIR || (rc == DFS_ENOENT && !tree_step_deletes (step))
               ? DFS_ECONFLICT
               : rc;
}

/* Merges the local changes into the new primary. PLANNED is a second handle for the
 * REMOTE cluster. It is fixed at the current version, because users keep working
 * there. */
static int send_changes (dfs_t *dfs, dfs_t *remote, dfs_t *planned,
                         const mirror_record_t *remote_record, const char *path,
                         bool dry_run, dfs_error_t *err)
{
    dfs_t *then = tool_open_now ();
    const tree_root_t base = {remote_record->version ? then : NULL, path},
                      mine = {dfs, path};
    const tree_root_t theirs = {remote, remote_record->path},
                      known = {planned, remote_record->path};
    merge_access_t settings = {mine, theirs, planned, .dry_run = dry_run};
    link_bucket_set_t set = {0};
    link_buckets_t buckets = {.set = remote_buckets_supported (remote) ? &set : NULL,
                              .arg = &settings,
                              .progress = progress_update,
                              .from = &mine,
                              .to = &theirs,
                              .base = then,
                              .send_all = !remote_record->copies_versions};
    char *name = clusters_own_name ();
    link_merge_t merge = {base, mine, known, name, .buckets = &buckets};
    tree_job_t *job = tree_job_new (&(tree_options_t){
        mine, theirs, .requested = KEEP_FOR_MIRROR, .exact = true, .guarded = true,
        .compare = true, .key_tree = theirs.path, .base = &merge.base,
        .before = check_step, .recover = recover_step, .progress = progress_update,
        .arg = &buckets});
    dfs_moment_t now = {0};

    merge.closed = &settings.closed;
    merge.gone = &settings.gone;
    merge.version = remote_record->version;
    const int64_t removed = mirror_record_removed (remote_record);
    merge.removed = removed > 0 ? (uint64_t)removed : 0;
    dfs_read_at (then, merge.version);
    int rc = merge_access_prepare (&settings, remote_record, err);
    merge.survivors = settings.survivors;
    if (rc == 0)
        rc = dfs_moment (remote, "0s", &now, err);
    dfs_read_at (planned, now.version);
    if (rc == 0 && (rc = link_merge (&merge, job, err)) == 0)
        rc = merge_access_finish (&settings, job, merge.base.dfs && !merge.withheld,
                                  err);
    if (rc == 0 && dry_run)
        rc = copy_remote_preview (job, theirs.path, false, err);
    else if (rc == 0)
        rc = link_buckets_apply (&buckets, job, err);
    for (size_t i = 0; rc == 0 && dry_run && i < set.n; i++) {
        char *bucket = tree_join (theirs.path, set.all[i].path),
             *shown = tool_shown (bucket);
        tool_say ("would unite the versions of %s\n", shown);
        free (shown);
        free (bucket);
    }
    if (rc == 0 && merge.withheld)
        tool_say ("the deletion of %" PRIu64
                  " entries here exceeds the limit, so the merge "
                  "deletes nothing; repeat any intended deletion in the new primary\n",
                  merge.withheld);
    else if (rc == 0 && !merge.base.dfs)
        tool_say (
            "the history has no common state of both directories, so the merge "
            "deletes nothing, and keeps both versions of each file that differs\n");
    if (rc == 0 && (settings.unplaced || settings.hidden.count))
        tool_say ("an old entry becomes private if the history does not show its "
                  "counterpart; check each one before you share or move it\n");
    const uint64_t files = tree_result (job)->progress.files + buckets.totals.copied;
    if (rc == 0 && !dry_run)
        tool_say ("sent %" PRIu64
                  " locally changed file%s to the new primary, with %zu "
                  "conflict%s (marked with '(from …)' in the file name)\n",
                  files, files == 1 ? "" : "s", merge.conflicts,
                  merge.conflicts == 1 ? "" : "s");
    else if (rc == DFS_EPERM)
        rc = fail (err, rc, "cannot send the local changes to the new primary: %.300s",
                   err->text);
    tree_job_destroy (&job);
    free (name);
    link_bucket_set_clear (&set);
    merge_access_clear (&settings);
    dfs_close (&then);
    return rc;
}

/* The record of a primary outlives its takeover. Once PATH has been its mirror or was
 * forgotten, a merge would send the deletion of that old copy to the primary. */
static bool awaits_merge (dfs_t *dfs, const char *path, const mirror_record_t *primary)
{
    mirror_record_t own = {0};
    const bool awaits =
        primary->must_fence ||
        (mirror_record_load (dfs, path, &own, &(dfs_error_t){0}) == 0 && own.fenced);

    mirror_record_clear (&own);
    return awaits;
}

int takeover_rejoin (dfs_t *dfs, const char *name, const char *source, const char *path,
                     mirror_record_t *tree, bool unite, bool dry_run, dfs_error_t *err)
{
    dfs_t *remote = clusters_open (name), *planned = NULL;
    mirror_record_t remote_record = {0};
    char id[33], *own_name = clusters_own_name ();
    dfs_error_t why = {0};
    int rc = clusters_id (NULL, id, err);

    if (rc == 0 && mirror_record_load (remote, source, &remote_record, &why) < 0 &&
        why.code != DFS_ENOENT && why.code != DFS_EPERM)
        rc = fail_from (err, why.code, &why);
    const bool taken = rc == 0 && remote_record.is_primary && remote_record.id &&
                       strcmp (remote_record.source, path) == 0;
    const bool same = taken && strcmp (remote_record.id, id) == 0;
    bool ours = same && awaits_merge (dfs, path, &remote_record);

    tree->rebuilt = taken && !same && strcmp (remote_record.cluster, own_name) == 0;
    tree->demoted = same || tree->rebuilt;
    /* A rebuilt cluster may lack a protection that came from the lost one. */
    tree->closed = ours ? remote_record.closed
                   : tree->rebuilt
                       ? remote_record.closed & (LINK_PRIVATE_ABOVE | LINK_MODES_ABOVE)
                       : 0;
    if (tree->rebuilt && !dry_run)
        rc = link_limit_everyone (&(tree_root_t){dfs, path},
                                  &(tree_root_t){remote, source}, err);
    free (own_name);
    dfs_rights_t rights = {0};
    if (rc == 0 && unite && tree->is_primary && !remote_record.path)
        rc = dfs_rights (remote, source, NULL, &rights, NULL, NULL, err);
    unite &= !tree->is_primary ||
             (remote_record.path ? remote_record.is_primary : !rights.in_mirror);
    if (rc == 0 && unite && !ours) { /* a record without a version means no base */
        mirror_record_clear (&remote_record);
        mirror_record_set_text (&remote_record.path, source);
        ours = true;
    }
    if (ours && (rc = mirror_record_check_base (&remote_record, dfs, err)) < 0)
        ours = false;
    if (ours)
        planned = clusters_open (name);
    if (ours && dry_run)
        rc = send_changes (dfs, remote, planned, &remote_record, path, true, err);
    else if (ours) {
        progress_begin ("follow", tool_common.quiet);
        rc = fence_block_writes (dfs, tool_common.config, path, name, source, err);
        if (rc == 0 && remote_record.omitted)
            rc = mirror_settings_send_omitted (
                &(tree_root_t){dfs, path}, &(tree_root_t){remote, remote_record.path},
                err);
        for (int i = 1; rc == 0; i++) {
            rc = send_changes (dfs, remote, planned, &remote_record, path, false, err);
            if (rc != DFS_ECONFLICT || i == TRIES)
                break;
            rc = 0; /* a user changed the new primary in the meantime */
        }
        if (rc < 0)
            fence_unblock (dfs, path);
        progress_end ();
        if (rc < 0)
            progress_finish_signal ();
    }
    mirror_record_clear (&remote_record);
    dfs_close (&planned);
    dfs_close (&remote);
    return rc < 0 ? rc : ours;
}
