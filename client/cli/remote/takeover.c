/* SPDX-License-Identifier: MPL-2.0 */
#include "client/cli/remote/takeover.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "client/cli/remote/clusters.h"
#include "client/cli/remote/copy_remote.h"
#include "client/cli/remote/mirror_settings.h"
#include "client/lib/dfs_past.h"
#include "client/lib/remote/remote_paths.h"
#include "client/link/apply.h"
#include "client/link/content_compare.h"
#include "client/link/merge.h"
#include "client/link/mirror_record.h"
#include "client/tool/output.h"
#include "client/tool/progress.h"
#include "client/tool/tool.h"
#include "common/clock.h"
#include "common/error.h"
#include "common/units.h"

#define LOOK    (200 * MS)
#define QUIET   (45 * SEC) /* a dfs-link that is dead has lost its lock by then */
#define PATIENT (60 * SEC) /* for a dfs-link that gets nowhere */
#define STARTUP (15 * SEC) /* in which a running dfs-link reports */
#define TRIES   10 /* to carry over what changed, beside those who write there */

static void pause_ns (uint64_t ns)
{
    nanosleep (&(struct timespec){.tv_nsec = (long)ns}, NULL);
}

/* --- taking over --- */

static int become_home (mirror_record_t *tree, void *arg, dfs_error_t *err)
{
    const bool *lost = arg;

    (void)err;
    tree->home = true;
    tree->lost = *lost;
    mirror_record_set_text (&tree->trouble, NULL);
    return 0;
}

/* The dfs-link that brought PATH writes nothing any more: it cannot, notices, and lets
 * go of its lock. */
static int wait_quiet (dfs_t *dfs, const char *path, dfs_error_t *err)
{
    dfs_lock_t lock = {.type = DFS_LOCK_READ, .owner = 2, .flock = true};
    uint64_t until = clock_mono () + QUIET;
    dfs_stat_t st = {0};
    int rc = dfs_stat (dfs, path, false, &st, err);

    while (rc == 0) {
        lock.type = DFS_LOCK_WRITE;
        rc = dfs_lock (dfs, st.inode, &lock, false, false, err);
        if (rc != DFS_EINUSE || clock_mono () > until)
            break;
        rc = 0;
        pause_ns (LOOK);
    }
    dfs_stat_clear (&st);
    return rc;
}

static int take_here (dfs_t *dfs, const mirror_record_t *tree, bool lost, dfs_error_t *err)
{
    int rc = home_set (dfs, tree->path, "being taken over", err);

    if (rc == 0)
        rc = mirror_record_update (dfs, tree->path, become_home, &lost, err);
    if (rc == 0)
        rc = wait_quiet (dfs, tree->path, err);
    if (rc == 0) /* before users can write */
        rc = mirror_settings_adopt (dfs, tree, err);
    return rc < 0 ? rc : home_set (dfs, tree->path, "", err);
}

/* Returns whether somebody has interrupted. */
static int show_left (link_progress_t *bar, const mirror_record_t *now)
{
    if (now->bytes_left > bar->bytes_total)
        bar->bytes_total = now->bytes_left;
    if (now->files_left > bar->files_total)
        bar->files_total = now->files_left;
    bar->bytes = bar->bytes_total - now->bytes_left;
    bar->files = bar->files_total - now->files_left;
    return copy_remote_progress (bar, NULL);
}

/* The home takes no more changes, and all that it has is here. */
static int catch_up (dfs_t *dfs, dfs_t *there, const mirror_record_t *tree, dfs_error_t *err)
{
    dfs_moment_t last = {0};
    link_progress_t bar = {0};
    uint64_t until = clock_mono () + PATIENT, seen = 0;
    int rc = dfs_moment (there, "0s", &last, err);

    while (rc == 0) {
        mirror_record_t now;
        rc = mirror_record_load (dfs, tree->path, &now, err);
        bool done = rc == 0 && now.version >= last.version;
        /* It says so when it gets nowhere, and a large file may take long. */
        if (rc == 0 && now.seen_ns != seen && now.files_left > 0 && !now.trouble)
            until = clock_mono () + PATIENT;
        seen = now.seen_ns;
        if (rc == 0 && show_left (&bar, &now) && !done)
            rc = fail (err, DFS_ECANCELED,
                       "the takeover was canceled; cluster %s remains the primary",
                       tree->cluster);
        if (rc == 0 && !done && clock_mono () > until)
            rc = fail (
                err, DFS_ETIMEOUT,
                "timed out waiting for dfs-link to copy the remaining changes%s%.300s",
                now.trouble ? ": " : "; check that dfs-link is running",
                now.trouble ? now.trouble : "");
        mirror_record_clear (&now);
        if (done)
            return 0;
        pause_ns (LOOK);
    }
    return rc;
}

/* A dfs-link holds a write lock on its mirror. Other users may test only a read lock.
 */
static bool is_locked (dfs_t *dfs, const char *path)
{
    dfs_lock_t lock = {.type = DFS_LOCK_READ, .owner = 2, .flock = true};
    dfs_stat_t st = {0};
    const bool locked =
        dfs_stat (dfs, path, false, &st, NULL) == 0 &&
        dfs_lock (dfs, st.inode, &lock, false, true, NULL) == DFS_EINUSE;

    dfs_stat_clear (&st);
    return locked;
}

/* Waits until a dfs-link reports on the mirror at PATH. NAME is that cluster in
 * messages. */
static int await_link (dfs_t *dfs, const char *path, const char *name, dfs_error_t *err)
{
    for (uint64_t until = clock_mono () + STARTUP;; pause_ns (LOOK)) {
        mirror_record_t now;
        int rc = mirror_record_load (dfs, path, &now, err);
        const bool runs = rc == 0 && now.seen_ns && is_locked (dfs, path);
        const bool waits = rc == 0 && (!runs || now.trouble) && clock_mono () < until;
        if (rc == 0 && !runs)
            rc = fail (
                err, DFS_EUNAVAIL,
                "dfs-link is not running in cluster %.64s; in that cluster, 'admin "
                "tree follow' creates its key and 'dfs-cluster start' starts it",
                name);
        else if (rc == 0 && now.trouble)
            rc = fail (err, DFS_EUNAVAIL, "dfs-link in cluster %.64s is stuck: %.380s",
                       name, now.trouble);
        mirror_record_clear (&now);
        if (!waits)
            return rc;
    }
}

/* There it follows from now on. */
static int make_follower (dfs_t *dfs, dfs_t *there, const mirror_record_t *tree,
                          const char *own_name, dfs_error_t *err)
{
    mirror_record_t its = {0};
    dfs_moment_t now = {0};
    int rc = mirror_record_load (there, tree->source, &its, err);

    if (rc == DFS_ENOENT)
        rc = 0;
    if (rc == 0)
        rc = dfs_moment (dfs, "0s", &now, err);
    if (rc == 0) {
        mirror_record_set_text (&its.path, tree->source);
        mirror_record_set_text (&its.cluster, own_name);
        mirror_record_set_text (&its.source, tree->path);
        its.home = its.lost = its.late = false;
        its.seen_ns = its.omitted = 0;
        mirror_record_set_text (&its.trouble, NULL);
        its.version = now.version;
        its.time_ns = clock_wall ();
        char id[33];
        rc = clusters_id (NULL, id, err);
        mirror_record_set_text (&its.id, id);
    }
    if (rc == 0)
        rc = mirror_record_save (there, &its, err);
    mirror_record_clear (&its);
    return rc;
}

/* In order: nothing is lost, and the other side follows. */
static int hand_over (dfs_t *dfs, const mirror_record_t *tree, dfs_error_t *err)
{
    char *name = clusters_own_name (), *home = NULL;
    dfs_t *there = clusters_open (tree->cluster);

    if (asprintf (&home, "%s:%s", name, tree->path) < 0)
        abort ();
    int rc = await_link (dfs, tree->path, name, err);
    progress_begin ("take", tool_common.quiet);
    if (rc == 0)
        rc = home_set (there, tree->source, home, err);
    if (rc == DFS_EPERM)
        rc = fail (err, rc,
                   "a takeover requires administrator access to cluster %s; run 'admin "
                   "cluster card --admin NAME' there, and then 'admin cluster remove' "
                   "and 'admin cluster add' here",
                   tree->cluster);
    else if (rc == 0) {
        rc = catch_up (dfs, there, tree, err);
        if (rc == 0)
            rc = make_follower (dfs, there, tree, name, err);
        if (rc < 0) /* it stays the home */
            home_set (there, tree->source, "", NULL);
    }
    progress_end ();
    if (rc < 0)
        progress_finish_signal ();
    dfs_close (&there);
    free (home);
    free (name);
    return rc;
}

static void report_old_primary (const mirror_record_t *tree)
{
    dfs_t *there = clusters_open (tree->cluster);
    dfs_error_t err = {0};

    if (await_link (there, tree->source, tree->cluster, &err) == 0)
        tool_say ("%s is now the primary, and %s:%s is its mirror\n", tree->path,
                  tree->cluster, tree->source);
    else
        tool_error (
            tree->path,
            "this directory is now the primary, but %s:%s is not mirroring it yet: %s",
            tree->cluster, tree->source, err.text);
    dfs_close (&there);
}

int takeover_run (dfs_t *dfs, const char *path, bool lost, dfs_error_t *err)
{
    mirror_record_t tree;
    char when[64];
    int rc = mirror_record_load (dfs, path, &tree, err);

    if (rc < 0)
        return rc;
    if (tree.home) { /* the one before may have been stopped before its end */
        rc = home_set (dfs, path, "", err);
        if (rc == 0)
            rc = fail (err, DFS_EEXIST, "%s is already the primary", path);
    } else if (tree.late)
        rc = fail (
            err, DFS_ECONFLICT,
            "%s:%s became the primary while this cluster was unreachable; run 'admin "
            "tree follow' to merge the local changes before you take over again",
            tree.cluster, tree.source);
    else if (tree.version == 0)
        rc = fail (err, DFS_EUNAVAIL,
                   "the mirror %s has not completed its initial sync", path);
    else if (!lost)
        rc = hand_over (dfs, &tree, err);
    if (rc == 0)
        rc = take_here (dfs, &tree, lost, err);
    if (rc == 0 && lost)
        tool_say (
            "%s is now the primary, with the data as of %s. When cluster %s returns, "
            "run 'dfs-client admin tree follow' there to merge its later changes.\n",
            path, out_time (tree.time_ns, when, sizeof when), tree.cluster);
    else if (rc == 0)
        report_old_primary (&tree);
    mirror_record_clear (&tree);
    return rc;
}

/* --- coming back --- */

/* What both sides did since BASE, and what becomes of it there. */
static int plan_return (const link_tree_t *base, const link_tree_t *mine,
                        const link_tree_t *theirs, link_plan_t *out, dfs_error_t *err)
{
    const link_scope_t then = {.same = true};
    link_plan_t my_plan = {0}, their_plan = {0};
    link_names_t names = {0};
    char *name = clusters_own_name ();
    int rc = link_names_load (base, &names, err);

    if (rc == 0)
        rc = link_compare_in (mine, base, &then, &my_plan, err);
    if (rc == 0)
        rc = link_compare_content (mine, base, &my_plan, err);
    if (rc == 0)
        rc = link_compare (theirs, base, &their_plan, err);
    if (rc == 0) {
        link_merge_narrow (&my_plan, &their_plan);
        rc = link_compare_content (theirs, base, &their_plan, err);
    }
    if (rc == 0) {
        link_merge (&names, &my_plan, &their_plan, name, out);
        out->privates = my_plan.privates;
        my_plan.privates = (link_paths_t){0};
    }
    link_names_clear (&names);
    link_plan_clear (&my_plan);
    link_plan_clear (&their_plan);
    free (name);
    return rc;
}

/* PLANNED is the cluster THERE, too, and read as it is now: people go on working in it.
 */
static int carry_over (dfs_t *dfs, dfs_t *there, dfs_t *planned, const mirror_record_t *its,
                       const char *path, dfs_error_t *err)
{
    dfs_t *then = tool_open_now ();
    const link_tree_t base = {then, path}, mine = {dfs, path};
    const link_tree_t theirs = {there, its->path}, known = {planned, its->path};
    const link_apply_options_t options = {.remove = true,
                                    .parents = true,
                                    .then = planned,
                                    .base = &base,
                                    .progress = copy_remote_progress};
    link_plan_t plan = {0};
    link_progress_t done = {0};
    dfs_moment_t now = {0};
    size_t beside = 0;

    dfs_read_at (then, its->version);
    int rc = dfs_moment (there, "0s", &now, err);
    dfs_read_at (planned, now.version);
    if (rc == 0)
        rc = plan_return (&base, &mine, &known, &plan, err);
    if (rc == 0)
        rc = link_apply (&mine, &theirs, &plan, &options, &done, err);
    for (size_t i = 0; i < plan.n_changes; i++)
        beside += plan.changes[i].as != NULL;
    if (rc == 0)
        tool_say (
            "sent %" PRIu64 " locally changed file%s to the new primary, with %zu "
            "conflict%s (marked with '(from …)' in the file name)\n",
            done.files, done.files == 1 ? "" : "s", beside, beside == 1 ? "" : "s");
    else if (rc == DFS_EPERM)
        rc = fail (err, rc, "cannot send the local changes to the new primary: %.300s",
                   err->text);
    link_plan_clear (&plan);
    dfs_close (&then);
    return rc;
}

int takeover_rejoin (dfs_t *dfs, const char *name, const char *source, const char *path,
                 bool late, dfs_error_t *err)
{
    dfs_t *there = clusters_open (name), *planned = NULL;
    mirror_record_t its = {0};
    char id[33], *home = NULL;
    dfs_error_t why = {0};
    int rc = clusters_id (NULL, id, err);
    bool ours = rc == 0 && mirror_record_load (there, source, &its, &why) == 0 && its.home &&
                its.id && strcmp (its.id, id) == 0 && strcmp (its.source, path) == 0;

    if (ours) {
        if (asprintf (&home, "%s:%s", name, source) < 0)
            abort ();
        planned = clusters_open (name);
        progress_begin ("follow", tool_common.quiet);
        rc = home_set (dfs, path, home, err); /* nothing new comes meanwhile */
        if (rc == 0 && its.omitted)
            rc = mirror_settings_send_omitted (&(link_tree_t){dfs, path},
                                             &(link_tree_t){there, its.path}, err);
        for (int i = 1; rc == 0; i++) {
            rc = carry_over (dfs, there, planned, &its, path, err);
            if (rc != DFS_ECONFLICT || i == TRIES)
                break;
            rc = 0; /* somebody wrote there meanwhile */
        }
        if (rc < 0 && !late)
            home_set (dfs, path, "", NULL);
        progress_end ();
        if (rc < 0)
            progress_finish_signal ();
        free (home);
    }
    mirror_record_clear (&its);
    dfs_close (&planned);
    dfs_close (&there);
    return rc < 0 ? rc : ours;
}
