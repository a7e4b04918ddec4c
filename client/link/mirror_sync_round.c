/* SPDX-License-Identifier: MPL-2.0 */
/* One round of a mirror, which runs in the mirror's thread. A round compares the mirror
 * with one version of its primary, copies the differences, and records the progress. A
 * version is recorded only when all of its changes have been copied. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/dfs_fs.h"
#include "client/lib/dfs_past.h"
#include "client/link/check.h"
#include "client/link/file_successors.h"
#include "client/link/mirror_sync_private.h"
#include "client/link/protection.h"
#include "common/clock.h"
#include "common/log.h"
#include "common/memory.h"
#include "msgs/backup/backup.h"

/* A periodic full comparison finds any difference that the change feed has missed. */
#define FULL_COMPARE_INTERVAL (7 * 24 * 3600 * SEC)
#define CONFIRM_ADVICE                                                                 \
    "to delete them from the mirror too, run: dfs-client mirror confirm-deletes "      \
    "%.200s"

/* The callbacks of the engine receive the buckets of the round. */
static mirror_sync_t *mirror_of (void *buckets)
{
    return ((link_buckets_t *)buckets)->arg;
}

static void on_fetch (uint64_t bytes, const atomic_bool *cancel, void *arg)
{
    throttle_wait (&mirror_of (arg)->throttle, bytes, cancel);
    mirror_of (arg)->requested += bytes;
}

static int on_progress (const dfs_progress_t *done, void *arg)
{
    mirror_sync_t *self = mirror_of (arg);
    uint64_t elapsed = clock_mono () - self->reported_at;

    if (elapsed >= REPORT_INTERVAL) {
        const sync_report_t report = {
            .self = self,
            .done = done,
            .rate = (self->requested - self->fetched) * SEC / elapsed,
        };
        self->fetched = self->requested;
        if (mirror_sync_lock (self, NULL) != DFS_EINUSE)
            mirror_sync_report (self, &report);
        if (self->active && !self->obsolete) /* revocations must not wait for a round */
            mirror_sync_principals (self, 0, &(dfs_error_t){0});
        /* The versions of a bucket are no steps, and create their parents. */
        if (mirror_sync_check_path (self, &(dfs_error_t){0}) == DFS_ENOTDIR)
            self->active = false;
    }
    return atomic_load (&self->stop) || self->obsolete || !self->active;
}

/* A new directory creates its parents, so no file may follow it once the mirror's own
 * directory has left its path. */
static int before_step (const tree_step_t *step, void *arg, dfs_error_t *err)
{
    mirror_sync_t *self = mirror_of (arg);

    if (self->checked_phase != (int)step->phase &&
        mirror_sync_check_path (self, err) < 0)
        return err->code;
    self->checked_phase = (int)step->phase;
    return link_buckets_before (step, arg, err);
}

/* Returns 0 if one round may remove N of TOTAL names or versions. The limit keeps an
 * accidentally emptied primary from emptying the mirror. A TOTAL of 0 stands for the
 * versions of a bucket that must be replaced, which always need a confirmation. */
static int check_removal (uint64_t n, uint64_t total, void *arg, dfs_error_t *err)
{
    mirror_sync_t *self = arg;

    if (n <= self->record.remove_max || (total > 0 && n <= tree_deletion_limit (total)))
        return 0;
    self->deletions = n > self->deletions ? n : self->deletions;
    /* The dfs-client of release 3 reads the number from the start of this text. */
    return fail (err, DFS_ECONFLICT,
                 "%" PRIu64 " of %" PRIu64
                 " entries no longer exist on the primary; " CONFIRM_ADVICE,
                 n, total ? total : n, self->path);
}

/* The versions of the files in a bucket are counted separately. */
static bool in_bucket (const char *path, void *buckets)
{
    return link_bucket_set_find (((link_buckets_t *)buckets)->set, path) != NULL;
}

/* Returns true if the primary at VERSION may lack changes that the mirror has. */
static bool went_back (const mirror_sync_t *self, uint64_t version)
{
    const mirror_record_t *last = &self->record;

    return last->went_back ||
           (last->version && !backup_supersedes (version, last->version));
}

/* A slow deletion spans many rounds, so the limit also applies to their sum. New names
 * offset it, because the temporary files of a busy tree come and go. This round deletes
 * N of TOTAL names, and creates ADDED. */
static int check_shrinkage (mirror_sync_t *self, uint64_t n, uint64_t added,
                            uint64_t total, dfs_error_t *err)
{
    const uint64_t earlier = self->removed > 0 ? (uint64_t)self->removed : 0;

    if (self->record.remove_max)
        return 0;
    self->removed += (int64_t)n - (int64_t)added;
    if (self->removed < 0 && !self->record.version) /* a first copy offsets nothing */
        self->removed = 0;
    if (n <= added || self->removed <= (int64_t)tree_deletion_limit (total + earlier))
        return 0;
    return fail (err, DFS_ECONFLICT,
                 "%" PRIu64 " of %" PRIu64 " entries no longer exist on the primary, "
                 "after %" PRIu64 " other deletions within an hour; " CONFIRM_ADVICE,
                 self->deletions = n, total, earlier, self->path);
}

/* Checks the deletions of JOB against the limit. If the primary has gone back in time,
 * the mirror may have the only copy of any entry, and of any version in a bucket. */
static int check_plan (link_renames_t *renames, tree_job_t *job, dfs_error_t *err)
{
    link_buckets_t *round = &renames->round;
    mirror_sync_t *self = mirror_of (round);
    const tree_result_t *result = tree_result (job);
    uint64_t lost = 0, added = 0, kept = 0;
    int rc = tree_count_deletions (job, self->copies_versions ? in_bucket : NULL, err);

    if (rc == 0 && went_back (self, round->version) &&
        (rc = link_count_losses (job, &lost, err)) == 0 &&
        (lost += self->buckets.n) > self->record.remove_max)
        return fail (err, DFS_ECONFLICT,
                     "%" PRIu64 " of %" PRIu64 " entries may be newer than on the "
                     "primary, which has gone back in time; run 'dfs-client mirror "
                     "promote --lost %.200s' to keep them, or 'mirror confirm-deletes'",
                     self->deletions = lost, result->dest_entries, self->path);
    if (rc == 0)
        rc = link_renames_count (renames, job, &added, &kept, err);
    kept = kept < result->deletions ? kept : result->deletions;
    const uint64_t n = result->deletions - kept, total = result->dest_entries;
    if (rc < 0 || (rc = check_removal (n, total, self, err)) < 0)
        return rc;
    tree_confirm_deletions (job, result->deletions);
    return check_shrinkage (self, n, added > kept ? added - kept : 0, total, err);
}

/* Returns how many of the N directories must be listed, because their changed names are
 * unknown. */
static size_t count_listed (const tree_scope_t *dirs, size_t n)
{
    size_t listed = 0;

    for (size_t i = 0; i < n; i++)
        listed += !dirs[i].names;
    return listed;
}

/* A directory that was not at its path before is compared with all of its contents. */
static int on_entry (const tree_entry_t *from, const tree_entry_t *to, void *arg,
                     dfs_error_t *err)
{
    mirror_sync_t *self = mirror_of (arg);
    uint64_t *max_inode = change_tracker_max_inode (self->tracker);

    *max_inode = from->inode > *max_inode ? from->inode : *max_inode;
    const bool known =
        from->type != DFS_DIRECTORY ||
        change_tracker_note_directory (from->path, from->inode, self->tracker);
    const int replaced = !known
                             ? link_renames_is_replaced (self->renames, from, to, err)
                             : link_successors_visit (self->renames, from, to, err);
    if (replaced)
        return replaced < 0 ? replaced : TREE_RENEW;
    link_buckets_visit (from, to, arg, err);
    if (from->type != DFS_DIRECTORY)
        return 0;
    if (mirror_sync_note_directory (self, from, to, known, err) < 0)
        return err->code;
    return known ? 0 : TREE_DESCEND;
}

static void note_omitted (const link_setting_t *setting, void *paths)
{
    if (setting->omitted)
        link_paths_add (paths, setting->path);
}

/* The removal of a directory may have waited for a lock, so its end causes a full
 * comparison. */
static void note_locked (mirror_sync_t *self, const link_buckets_t *buckets)
{
    if (buckets->locked && !self->locked)
        log_warn ("locked", "path=%s versions=%" PRIu64, self->quoted_path,
                  buckets->locked);
    if (self->locked && !buckets->locked)
        change_tracker_invalidate (self->tracker);
    self->locked = buckets->locked;
    fail (&self->refusal, DFS_EPERM,
          "object lock keeps %" PRIu64
          " version%s that the primary has deleted or unlocked; "
          "dfs-link retries until the lock ends: %.300s",
          self->locked, self->locked == 1 ? "" : "s", buckets->refusal.text);
}

static tree_job_t *new_job (link_buckets_t *buckets, const tree_scope_t *dirs, size_t n)
{
    const mirror_sync_t *self = mirror_of (buckets);

    return tree_job_new (&(tree_options_t){
        *buckets->from, *buckets->to, .requested = KEEP_FOR_MIRROR, .exact = true,
        .mirror = true, .key_tree = buckets->to->path,
        .top_private = self->source_private,
        .top_ignored =
            link_protections_ignored (self->record.closed, mirror_sync_top (self)),
        .compare = true, .delete_extra = true, .scopes = dirs, .n_scopes = n,
        .visit = on_entry, .drop = link_buckets_drop, .before = before_step,
        .recover = link_buckets_recover, .progress = on_progress, .pace = on_fetch,
        .arg = buckets});
}

/* Repeats the renames, and makes the plan for the other changes. Before the first round
 * of an old primary, the trees last matched at the takeover. */
static int plan_round (link_buckets_t *round, const tree_scope_t *dirs, size_t n,
                       link_renames_t *renames, tree_job_t **job, dfs_error_t *err)
{
    mirror_sync_t *self = mirror_of (round);
    mirror_record_t primary = {0};
    int rc;

    *renames = (link_renames_t){
        *round,
        dirs,
        n,
        .demoted = self->record.demoted,
        .rebuilt = self->record.rebuilt,
        .holders = self->holders,
        .from_version = went_back (self, round->version) ? 0 : self->record.version,
        .to_version = self->record.local_version,
        .max_inode = dirs ? *change_tracker_max_inode (self->tracker) : UINT64_MAX,
        .last_inode = self->record.max_inode,
        .earlier = dirs ? self->earlier : 0,
        .to_earlier = self->local_earlier,
        .matched_ns =
            dirs && self->earlier ? self->earlier_ns : self->record.version_ns,
        .before_pass = mirror_sync_note_pass};
    if (!self->record.local_version && self->record.demoted &&
        mirror_record_load (self->remote, self->record.source, &primary,
                            &(dfs_error_t){0}) == 0 &&
        primary.is_primary) {
        if (!self->record.version)
            renames->from_version = primary.local_version;
        renames->to_version = self->record.rebuilt ? 0 : primary.version;
    }
    if (renames->from_version && !renames->matched_ns) /* 0 only costs more lookups */
        mirror_version_time (self->remote, renames->from_version, &renames->matched_ns,
                             &(dfs_error_t){0});
    self->renames = renames;
    mirror_record_clear (&primary);
    renames->changed.failure = renames->successors.failure = &renames->failure;
    do {
        spool_clear (&renames->changed);
        tree_job_destroy (job);
        *job = new_job (round, dirs, n);
        if ((rc = tree_plan (*job, err)) == 0 &&
            (rc = link_renames_apply (renames, *job, err)) > 0)
            link_settings_end (self->settings, *job, false); /* of former paths */
        else if (rc == 0)
            rc = link_successors_find (renames, err);
    } while (rc > 0);
    self->renames = NULL;
    self->removed -= (int64_t)renames->created;
    return rc;
}

/* Compares and copies the N directories DIRS, or the whole tree if DIRS is NULL. */
static int copy (mirror_sync_t *self, const tree_scope_t *dirs, size_t n,
                 uint64_t version, dfs_error_t *err)
{
    const tree_root_t from = {self->remote, self->record.source};
    const tree_root_t to = {self->local, self->path};
    link_paths_t omitted = {0};
    link_buckets_t buckets = {.set = self->copies_versions ? &self->buckets : NULL,
                              .from = &from,
                              .to = &to,
                              .version = version,
                              .omitted = &omitted,
                              .may_delete = check_removal,
                              .arg = self,
                              .pace = on_fetch,
                              .progress = on_progress};
    link_renames_t renames = {0};
    tree_job_t *job = NULL;
    const uint64_t began = clock_mono ();

    if (!dirs) {
        link_settings_begin (self->settings, self->record.demoted);
        link_bucket_set_clear (&self->buckets);
    }
    if (mirror_sync_begin_notes (self, !dirs, err) < 0)
        return err->code;
    self->requested = self->fetched = 0;
    self->checked_phase = -1;
    int rc = plan_round (&buckets, dirs, n, &renames, &job, err);
    self->compare_ns = clock_mono () - began;
    self->partial = tree_result (job)->again; /* hard links need the whole tree */
    if (self->buckets.n > 0)
        link_settings_each (self->settings, note_omitted, &omitted);
    if (rc == 0 && !self->partial && (rc = mirror_sync_save_notes (self, err)) == 0 &&
        (rc = check_plan (&renames, job, err)) == 0 &&
        (rc = link_buckets_apply (&buckets, job, err)) == 0) {
        const dfs_progress_t done = link_buckets_progress (&buckets);
        self->partial = buckets.again;
        note_locked (self, &buckets);
        mirror_sync_log_losses (self, tree_result (job)->lost |
                                          (buckets.split_links ? KEEP_LINKS : 0));
        link_settings_end (self->settings, job, !dirs);
        rc = link_settings_save (self->settings, self->local, err);
        if (tree_result (job)->changes || buckets.compared || buckets.totals.copied ||
            buckets.totals.deleted)
            log_info ("round",
                      "path=%s directories=%zu listed=%zu files=%" PRIu64
                      " bytes=%" PRIu64 " fetched=%" PRIu64 " removed=%" PRIu64
                      " listed_buckets=%zu",
                      self->quoted_path, n, count_listed (dirs, n), done.files,
                      done.bytes, (uint64_t)self->requested,
                      (buckets.again ? 0 : tree_result (job)->deletions) +
                          buckets.totals.deleted,
                      buckets.compared);
    }
    self->over_quota = rc == DFS_EQUOTA;
    spool_clear (&renames.changed);
    spool_clear (&renames.successors);
    spool_clear (&renames.origins);
    spool_clear (&renames.moved);
    link_paths_clear (&omitted);
    tree_job_destroy (&job);
    return rc;
}

/* Updates the mirror to the current state of the primary, and sets *VERSION to the
 * version of that state. */
static int synchronize (mirror_sync_t *self, uint64_t *version, dfs_error_t *err)
{
    tree_scope_t *dirs = NULL;
    const uint64_t check = self->record.check_ns;
    size_t n = 0;

    if (self->last_error[0] || self->partial || self->record.check_ns ||
        clock_mono () > self->full_compare_at + FULL_COMPARE_INTERVAL)
        change_tracker_invalidate (self->tracker);
    int rc = mirror_sync_check_source (self, err);
    if (rc == 0)
        rc = mirror_sync_check_parents (self, err);
    int incremental =
        rc < 0 ? rc : change_tracker_collect (self->tracker, version, &dirs, &n, err);
    const uint64_t source_inode = self->source_inode;
    rc = incremental < 0 ? incremental : mirror_sync_check_source (self, err);
    if (rc == 0)
        rc = mirror_version_time (self->remote, *version, &self->version_ns, err);
    /* the source directory has just been replaced */
    if (rc == 0 && source_inode != self->source_inode)
        self->partial = true;
    else if (rc == 0 && (!incremental || n > 0 || self->buckets.n > 0)) {
        dfs_read_at (self->remote, *version);
        rc = copy (self, dirs, n, *version, err);
        dfs_read_at (self->remote, 0);
    }
    /* A new generation causes an event only at the vault, which may be above the tree.
     */
    dfs_key_info_t key = {0};
    if (rc == 0 && !self->partial && self->source_encrypted)
        rc = remote_key_describe (self->remote, self->record.source, &key, err);
    if (key.kind == DFS_KEY_END_TO_END)
        rc = remote_key_import (self->remote, self->record.source, self->local,
                                self->path, err);
    if (rc == 0 && !incremental && !self->partial) {
        self->full_compare_at = clock_mono ();
        self->served_check = check;
        log_info ("compared_all", "path=%s seconds=%.1f", self->quoted_path,
                  (double)self->compare_ns / (double)SEC);
    }
    if (rc < 0)
        change_tracker_invalidate (self->tracker);
    link_dirs_free (dirs, n);
    return rc;
}

/* Copies a second version if the first one has shown the end of a protection. */
static int synchronize_and_open (mirror_sync_t *self, uint64_t *version,
                                 dfs_error_t *err)
{
    int rc = synchronize (self, version, err);
    spool_t opened = self->opened;

    self->opened = (spool_t){0};
    if (rc == 0 && !self->partial && opened.count &&
        (rc = synchronize (self, version, err)) == 0 && !self->partial)
        rc = mirror_sync_open (self, &opened, err);
    spool_clear (&opened);
    return rc;
}

/* Returns true if an upgrade has just made it possible to copy versions. */
static bool check_levels (mirror_sync_t *self)
{
    const bool before = self->copies_versions;

    if (self->level_checked_at &&
        (before || clock_mono () < self->level_checked_at + REPORT_INTERVAL))
        return false;
    self->level_checked_at = clock_mono ();
    self->copies_versions = remote_buckets_supported (self->local) &&
                            remote_buckets_supported (self->remote);
    if (self->copies_versions == before)
        return false;
    change_tracker_invalidate (self->tracker);
    return true;
}

int mirror_sync_round (mirror_sync_t *self, dfs_error_t *err)
{
    dfs_moment_t moment = {0}, local = {0};
    uint64_t now = clock_wall ();

    int rc = dfs_moment (self->remote, "0s", &moment, err);
    if (rc < 0)
        return rc;
    self->incarnation = dfs_inode_epoch (self->remote);
    self->version_ns = moment.time_ns;
    self->removed = mirror_record_removed (&self->record);
    if ((rc = mirror_sync_check_history (self, err)) < 0)
        return rc;
    self->partial |= went_back (self, moment.version); /* compare the whole tree */
    bool changed =
        check_levels (self) ||
        (self->locked && clock_mono () - self->reported_at >= REPORT_INTERVAL) ||
        moment.version != self->record.version || self->last_error[0] ||
        self->partial || self->record.check_ns || self->opened.count ||
        change_tracker_has_late_events (self->tracker);
    if (changed) {
        rc = synchronize_and_open (self, &moment.version, err);
        if ((rc < 0 || self->partial) && rc != DFS_ECANCELED && rc != DFS_EUNAVAIL &&
            rc != DFS_ETIMEOUT)
            mirror_sync_principals (self, 0, &(dfs_error_t){0});
        if (rc < 0)
            return rc;
        if (self->partial) { /* continue without a long pause */
            self->compare_ns = 0;
            return 1;
        }
    }
    if ((rc = mirror_sync_principals (self, moment.version, err)) < 0)
        return rc;
    const bool is_due = changed || clock_mono () - self->reported_at >= REPORT_INTERVAL;
    if (is_due && (rc = dfs_moment (self->local, "0s", &local, err)) < 0)
        return rc;
    self->as_of = now;
    self->last_error[0] = 0;
    if (!is_due)
        return 0;
    self->local_version = local.version;
    if (moment.version != self->record.version) {
        self->local_earlier = self->record.local_version;
        self->earlier_ns = self->record.version_ns;
        self->earlier = went_back (self, moment.version) ? 0 : self->record.version;
    }
    mirror_sync_report (self,
                        &(sync_report_t){.self = self, .version = moment.version});
    return changed;
}
