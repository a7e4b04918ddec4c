/* SPDX-License-Identifier: MPL-2.0 */
/* The command coordinates with dfs-link by polling the mirror's record and its lock. */
#include "client/cli/remote/clusters.h"
#include "client/cli/remote/copy_remote.h"
#include "client/cli/remote/merge_access.h"
#include "client/cli/remote/mirror_settings.h"
#include "client/cli/remote/takeover.h"
#include "client/lib/dfs_fs.h"
#include "client/lib/dfs_past.h"
#include "client/lib/internal.h"
#include "client/link/buckets/bucket_steps.h"
#include "client/link/fence.h"
#include "client/link/merge.h"
#include "client/link/mirror_record.h"
#include "client/link/precondition.h"
#include "client/link/principals.h"
#include "client/link/protection.h"
#include "client/tool/output.h"
#include "client/tool/progress.h"
#include "client/tool/tool.h"
#include "common/clock.h"
#include "common/error.h"
#include "common/memory.h"
#include "common/units.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define POLL_US 200000
/* the lock of a dead dfs-link has expired by then */
#define UNLOCK_TIMEOUT  (45 * SEC)
#define STALL_TIMEOUT   (60 * SEC) /* for a dfs-link that makes no progress */
#define STARTUP_TIMEOUT (15 * SEC) /* a running dfs-link reports within this time */
#define TRIES           10 /* attempts to merge while users write to the new primary */

/* --- taking over --- */

static int become_primary (mirror_record_t *tree, void *arg, dfs_error_t *err)
{
    const mirror_record_t *wanted = arg;

    (void)err;
    tree->is_primary = true;
    tree->must_fence = wanted->must_fence;
    tree->closed = wanted->closed;
    mirror_record_set_text (&tree->error, NULL);
    return 0;
}

/* Waits until the dfs-link that mirrored PATH has stopped writing. That daemon notices
 * that its writes are refused, and releases its lock. */
static int await_unlock (dfs_t *dfs, const char *path, dfs_error_t *err)
{
    dfs_lock_t lock = {.type = DFS_LOCK_READ, .owner = 2, .flock = true};
    uint64_t until = clock_mono () + UNLOCK_TIMEOUT;
    dfs_stat_t st = {0};
    int rc = dfs_stat (dfs, path, false, &st, err);

    while (rc == 0) {
        lock.type = DFS_LOCK_WRITE;
        rc = dfs_lock (dfs, st.inode, &lock, false, false, err);
        if (rc != DFS_EINUSE || clock_mono () > until)
            break;
        rc = 0;
        usleep (POLL_US);
    }
    dfs_stat_clear (&st);
    return rc;
}

static int promote (dfs_t *dfs, const mirror_record_t *tree, bool lost,
                    dfs_error_t *err)
{
    mirror_record_t wanted = {.must_fence = lost, .closed = tree->closed};
    int rc = remote_path_set_primary (dfs, tree->path, "being taken over", err);

    if (rc == 0)
        rc = mirror_record_update (dfs, tree->path, become_primary, &wanted, err);
    if (rc == 0)
        rc = await_unlock (dfs, tree->path, err);
    if (rc == 0) /* before users can write */
        rc = mirror_settings_adopt (dfs, tree, true, err);
    return rc < 0 ? rc : remote_path_set_primary (dfs, tree->path, "", err);
}

/* Updates the progress bar. Returns nonzero if the user has interrupted the command. */
static int show_remaining (dfs_progress_t *bar, const mirror_record_t *now)
{
    if (now->bytes_left > bar->bytes_total)
        bar->bytes_total = now->bytes_left;
    if (now->files_left > bar->files_total)
        bar->files_total = now->files_left;
    bar->bytes = bar->bytes_total - now->bytes_left;
    bar->files = bar->files_total - now->files_left;
    return progress_update (bar, NULL);
}

/* Waits until the mirror has all changes of the primary, which no longer accepts new
 * ones. Sets *LAST to that state. */
static int catch_up (dfs_t *dfs, dfs_t *remote, const mirror_record_t *tree,
                     dfs_moment_t *last, dfs_error_t *err)
{
    dfs_progress_t bar = {0};
    uint64_t until = clock_mono () + STALL_TIMEOUT, seen = 0;
    int rc = dfs_moment (remote, "0s", last, err);

    while (rc == 0) {
        mirror_record_t now;
        rc = mirror_record_load (dfs, tree->path, &now, err);
        bool done = rc == 0 && now.version >= last->version &&
                    mirror_record_went_back (&now, remote, err) == 0;
        /* A large file can take long, and dfs-link reports when it is stuck, so each
         * report without an error extends the deadline. An earlier error stays until
         * the round ends, so arriving data also counts. */
        if (rc == 0 && now.seen_ns != seen && now.files_left > 0 &&
            (!now.error || now.locked || now.rate > 0))
            until = clock_mono () + STALL_TIMEOUT;
        seen = now.seen_ns;
        if (rc == 0 && show_remaining (&bar, &now) && !done)
            rc = fail (err, DFS_ECANCELED,
                       "the takeover was canceled; cluster %s remains the primary",
                       tree->cluster);
        if (rc == 0 && !done && clock_mono () > until)
            rc = fail (
                err, DFS_ETIMEOUT,
                "timed out waiting for dfs-link to copy the remaining changes%s%.300s",
                now.error ? ": " : "; check that dfs-link is running",
                now.error ? now.error : "");
        mirror_record_clear (&now);
        if (done)
            return 0;
        usleep (POLL_US);
    }
    return rc;
}

/* Waits until a dfs-link reports on the mirror at PATH. Messages call the cluster
 * NAME. */
static int await_link (dfs_t *dfs, const char *path, const char *name, dfs_error_t *err)
{
    for (uint64_t until = clock_mono () + STARTUP_TIMEOUT;; usleep (POLL_US)) {
        mirror_record_t now;
        int rc = mirror_record_load (dfs, path, &now, err);
        const bool runs = rc == 0 && now.seen_ns && fence_is_locked (dfs, path);
        const bool stuck = rc == 0 && now.error && !now.locked;
        const bool waits = rc == 0 && (!runs || stuck) && clock_mono () < until;
        if (rc == 0 && !runs)
            rc = fail (
                err, DFS_EUNAVAIL,
                "dfs-link is not running in cluster %.64s; in that cluster, 'mirror "
                "create' creates its key and 'dfs-cluster start' starts it",
                name);
        else if (stuck)
            rc = fail (err, DFS_EUNAVAIL, "dfs-link in cluster %.64s is stuck: %.380s",
                       name, now.error);
        mirror_record_clear (&now);
        if (!waits)
            return rc;
    }
}

/* Records in the remote cluster that its directory is now a mirror of this one. */
static int demote_old_primary (dfs_t *dfs, dfs_t *remote, const mirror_record_t *tree,
                               const char *config, dfs_error_t *err)
{
    mirror_record_t remote_record = {0};
    dfs_moment_t now = {0};
    int rc = mirror_record_load (remote, tree->source, &remote_record, err);

    if ((rc == 0 || rc == DFS_ENOENT) && (rc = dfs_moment (dfs, "0s", &now, err)) == 0)
        rc = fence_demote (remote, &remote_record, tree, config, now.version, err);
    mirror_record_clear (&remote_record);
    return rc;
}

/* Performs a planned handover, which loses no changes and makes the old primary a
 * mirror. */
static int hand_over (dfs_t *dfs, const mirror_record_t *tree, dfs_error_t *err)
{
    char *name = clusters_own_name (), *primary = NULL;
    dfs_t *remote = clusters_open (tree->cluster);

    primary = memory_printf ("%s:%s", name, tree->path);
    int rc = await_link (dfs, tree->path, name, err);
    progress_begin ("take", tool_common.quiet);
    if (rc == 0) /* it walks the tree, so users can still write meanwhile */
        rc = link_settings_keep (&(tree_root_t){remote, tree->source}, err);
    if (rc == 0)
        rc = remote_path_set_primary (remote, tree->source, primary, err);
    if (rc == DFS_EPERM)
        rc =
            fail (err, rc,
                  "a takeover requires administrator access to cluster %s; run 'remote "
                  "invite --admin NAME' there, and then 'remote remove' "
                  "and 'remote add' here",
                  tree->cluster);
    else if (rc == 0) {
        dfs_moment_t last = {0};
        rc = catch_up (dfs, remote, tree, &last, err);
        char *config = clusters_config (NULL);
        if (rc == 0)
            rc = link_principals_refresh (dfs, remote, config, tree, last.version, err);
        /* The old primary must not follow the record of an earlier takeover. */
        if (rc >= 0 && (rc = link_principals_withdraw (dfs, tree, err)) == 0)
            rc = demote_old_primary (dfs, remote, tree, config, err);
        free (config);
        if (rc < 0) /* the remote directory remains the primary */
            remote_path_set_primary (remote, tree->source, "", NULL);
    }
    progress_end ();
    if (rc < 0)
        progress_finish_signal ();
    dfs_close (&remote);
    free (primary);
    free (name);
    return rc;
}

static void report_old_primary (const mirror_record_t *tree)
{
    dfs_t *remote = clusters_open (tree->cluster);
    dfs_error_t err = {0};

    if (await_link (remote, tree->source, tree->cluster, &err) == 0)
        tool_say ("%s is now the primary, and %s:%s is its mirror\n", tree->path,
                  tree->cluster, tree->source);
    else
        tool_error (
            tree->path,
            "this directory is now the primary, but %s:%s is not mirroring it yet: %s",
            tree->cluster, tree->source, err.text);
    dfs_close (&remote);
}

int takeover_run (dfs_t *dfs, const char *path, bool lost, bool dry_run,
                  dfs_error_t *err)
{
    mirror_record_t tree;
    char when[64];
    int rc = mirror_record_load (dfs, path, &tree, err);

    if (rc < 0)
        return rc;
    if (tree.is_primary) { /* an earlier takeover may have been interrupted */
        dfs_rights_t rights = {0};
        rc = dry_run ? 0 : dfs_rights (dfs, path, NULL, &rights, NULL, NULL, err);
        if (rights.in_mirror)
            rc = promote (dfs, &tree, tree.must_fence, err);
        if (rc == 0)
            rc = fail (err, DFS_EEXIST, "%s is already the primary", path);
    } else if (tree.fenced)
        rc = fail (
            err, DFS_ECONFLICT,
            "%s:%s became the primary while this cluster was unreachable; run 'mirror "
            "create' to merge the local changes before you take over again",
            tree.cluster, tree.source);
    else if (tree.version == 0)
        rc = fail (err, DFS_EUNAVAIL,
                   "the mirror %s has not completed its initial sync", path);
    else if (!lost)
        rc = clusters_check_id (tree.cluster, tree.id, err);
    if (rc == 0 && dry_run) {
        tool_say ("%s would replace %s:%s as the primary, %s the changes since %s\n",
                  path, tree.cluster, tree.source, lost ? "without" : "after copying",
                  out_time (tree.time_ns, when, sizeof when));
        rc = mirror_settings_adopt (dfs, &tree, false, err);
        mirror_record_clear (&tree);
        return rc == DFS_EPERM ? 0 : rc; /* only administrators see the settings */
    }
    if (rc == 0)
        rc = link_protections_find (&(tree_root_t){dfs, path}, &tree.closed, err);
    if (rc == 0 && !lost && (rc = hand_over (dfs, &tree, err)) == 0)
        tree.local_version = UINT64_MAX; /* it has completed a round */
    if (rc == 0)
        rc = promote (dfs, &tree, lost, err);
    if (rc == 0 && lost)
        tool_say (
            "%s is now the primary, with the data as of %s. When cluster %s returns, "
            "run 'dfs-client mirror create' there to merge its later changes.\n",
            path, out_time (tree.time_ns, when, sizeof when), tree.cluster);
    else if (rc == 0)
        report_old_primary (&tree);
    mirror_record_clear (&tree);
    return rc;
}

/* --- the return of an old primary --- */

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
        .compare = true, .base = &merge.base, .before = check_step,
        .recover = recover_step, .progress = progress_update, .arg = &buckets});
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
    char id[33], *primary = NULL, *own_name = clusters_own_name ();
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
    unite &= !tree->is_primary || remote_record.is_primary;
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
        primary = memory_printf ("%s:%s", name, source);
        progress_begin ("follow", tool_common.quiet);
        /* block local changes during the merge */
        rc = remote_path_set_primary (dfs, path, primary, err);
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
        if (rc < 0 && !tree->fenced)
            remote_path_set_primary (dfs, path, "", NULL);
        progress_end ();
        if (rc < 0)
            progress_finish_signal ();
        free (primary);
    }
    mirror_record_clear (&remote_record);
    dfs_close (&planned);
    dfs_close (&remote);
    return rc < 0 ? rc : ours;
}
