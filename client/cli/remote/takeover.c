/* SPDX-License-Identifier: MPL-2.0 */
/* The command coordinates with dfs-link by polling the mirror's record and its lock. */
#include "client/cli/remote/clusters.h"
#include "client/cli/remote/mirror_settings.h"
#include "client/cli/remote/takeover.h"
#include "client/lib/dfs_fs.h"
#include "client/lib/dfs_past.h"
#include "client/lib/internal.h"
#include "client/link/fence.h"
#include "client/link/mirror_record.h"
#include "client/link/principals.h"
#include "client/link/protection.h"
#include "client/tool/output.h"
#include "client/tool/progress.h"
#include "client/tool/tool.h"
#include "common/clock.h"
#include "common/error.h"
#include "common/memory.h"
#include "common/units.h"
#include "msgs/features.h"

#include <stdlib.h>
#include <unistd.h>

#define POLL_US         200000
#define STALL_TIMEOUT   (60 * SEC) /* for a dfs-link that makes no progress */
#define STARTUP_TIMEOUT (15 * SEC) /* a running dfs-link reports within this time */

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
    uint64_t until = clock_mono () + FENCE_UNLOCK_TIMEOUT;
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

static int set_local_version (mirror_record_t *tree, void *version, dfs_error_t *err)
{
    (void)err;
    tree->local_version = *(const uint64_t *)version;
    return 0;
}

/* A demoted directory without a round has no records of its primary, or outdated ones.
 * It is still as it was at the demotion, so the merge can use those of the other side.
 */
static int record_early (dfs_t *dfs, const char *path, dfs_error_t *err)
{
    json_auto_t *adopted = NULL;
    dfs_moment_t now = {0};
    int rc = link_record_load (dfs, path, LINK_ADOPTED, &adopted, err);

    json_object_update_new (adopted,
                            json_pack ("{s:b, s:{}}", LINK_EARLY, true, LINK_COPIES));
    if (rc == 0 &&
        (rc = link_record_save (dfs, path, LINK_ADOPTED, adopted, err)) == 0 &&
        (rc = link_record_save (dfs, path, LINK_PRINCIPALS, NULL, err)) == 0 &&
        (rc = dfs_moment (dfs, "0s", &now, err)) == 0)
        rc = mirror_record_update (dfs, path, set_local_version, &now.version, err);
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
    if (rc == 0 && tree->demoted && !tree->local_version)
        rc = record_early (dfs, tree->path, err);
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
        const bool waits =
            rc == 0 && !now.fenced && (!runs || stuck) && clock_mono () < until;
        if (rc == 0 && now.fenced)
            rc = fail (err, DFS_ECONFLICT,
                       "cluster %.64s has accepted changes during the takeover; run "
                       "'mirror create' there to merge them",
                       name);
        else if (rc == 0 && !runs)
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
        rc = fence_demote (remote, &remote_record, tree, config, now.version,
                           dfs_inode_epoch (dfs), err);
    mirror_record_clear (&remote_record);
    return rc;
}

/* A mirror stores no encrypted file as plaintext, and only an empty tree can get a key.
 */
static int check_way_back (dfs_t *dfs, const mirror_record_t *tree, dfs_error_t *err)
{
    tree_entry_t ours = {0}, theirs = {0};
    int rc = tree_stat (&(tree_root_t){dfs, tree->path}, "", 0, &ours, err);
    dfs_t *remote = ours.key_id ? clusters_open (tree->cluster) : NULL;

    if (remote &&
        (rc = tree_stat (&(tree_root_t){remote, tree->source}, "", 0, &theirs, err)) ==
            0 &&
        theirs.type == DFS_DIRECTORY && !theirs.key_id)
        rc = fail (
            err, DFS_EINVAL,
            "%.64s:%.200s is not encrypted, so it could not mirror this directory; to "
            "take over "
            "without a way back, stop its users, run 'mirror check', and add --lost",
            tree->cluster, tree->source);
    tree_entry_clear (&ours);
    tree_entry_clear (&theirs);
    dfs_close (&remote);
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
    if (rc == 0 && !tree->source[1] &&
        (rc = dfs_moment (remote, "0s", &(dfs_moment_t){0}, err)) == 0 &&
        !client_has_level (remote, FEATURE_STRICT_MIRRORS))
        rc = fail (err, DFS_EVERSION,
                   "%s:/ could not take over again; run 'admin upgrade' there first",
                   tree->cluster);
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
        mirror_record_t current = *tree;
        current.version = last.version;
        char *config = clusters_config (NULL);
        if (rc == 0)
            rc = link_principals_refresh (dfs, remote, config, tree, last.version, err);
        /* The old primary must not follow the record of an earlier takeover. */
        if (rc >= 0 && (rc = link_principals_withdraw (dfs, tree, err)) == 0)
            rc = demote_old_primary (dfs, remote, &current, config, err);
        free (config);
        if (rc < 0)
            fence_unblock (remote, tree->source);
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
    else if (!lost && (rc = clusters_check_id (tree.cluster, tree.id, err)) == 0)
        rc = check_way_back (dfs, &tree, err);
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
