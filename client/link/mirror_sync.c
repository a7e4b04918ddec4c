/* SPDX-License-Identifier: MPL-2.0 */
/* The main loop of a mirror's thread. Each step reloads the record, renews the lock if
 * that is due, and runs one round. */
#include "client/link/mirror_sync.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "client/lib/internal.h"
#include "client/link/fence.h"
#include "client/link/mirror_sync_private.h"
#include "client/link/principals.h"
#include "client/link/remote_clusters.h"
#include "client/link/remote_users.h"
#include "common/clock.h"
#include "common/log.h"
#include "common/memory.h"

#define POLL_INTERVAL (1 * SEC) /* between checks for changes at the primary */
#define REPLY_OVERDUE (5 * SEC)
/* after a failure, pause this many times as long as the comparison took */
#define BACKOFF_FACTOR 5
#define PAUSE_MAX      (60 * SEC)
#define PAUSE_PER_USER (2 * MS) /* added to the interval for each remote user */

/* --- the record --- */

static int apply_report (mirror_record_t *record, void *arg, dfs_error_t *err)
{
    const sync_report_t *report = arg;
    const dfs_progress_t *done = report->done;

    if (record->is_primary)
        return fail (err, DFS_ENOENT, "this cluster is now the primary");
    throttle_set (&report->self->throttle, record->bandwidth, record->hours);
    record->seen_ns = clock_wall ();
    record->files_left = done ? done->files_total - done->files : 0;
    record->bytes_left = done ? done->bytes_total - done->bytes : 0;
    record->rate = report->rate;
    record->copies_versions = report->self->copies_versions;
    record->went_back = !report->version && report->self->record.went_back;
    if (report->version) {
        record->version = report->version;
        record->version_ns = report->self->version_ns;
        record->incarnation = report->self->incarnation;
        record->max_inode = *change_tracker_max_inode (report->self->tracker);
        const int64_t earlier = mirror_record_removed (record);
        if (!earlier || (earlier < 0 && report->self->removed > 0)) /* a new hour */
            record->removed_ns = record->seen_ns;
        record->removed = report->self->removed;
        record->remove_max = 0;
        if (report->self->source_inode)
            record->closed &= mirror_sync_top (report->self);
        record->omitted = link_settings_omitted (report->self->settings);
        if (report->self->served_check == record->check_ns)
            record->check_ns = 0;
    }
    if (report->self->as_of)
        record->time_ns = report->self->as_of;
    if (report->self->local_version)
        record->local_version = report->self->local_version;
    if (done) /* only the end of a round shows whether an error is resolved */
        return 0;
    record->locked = report->error ? 0 : report->self->locked;
    mirror_record_set_text (&record->error, record->locked ? report->self->refusal.text
                                                           : report->error);
    record->deletions = report->error ? report->self->deletions : 0;
    return 0;
}

void mirror_sync_report (mirror_sync_t *self, const sync_report_t *report)
{
    dfs_error_t err = {0};

    self->reported_at = clock_mono ();
    int rc = mirror_record_update (self->local, self->path, apply_report,
                                   (void *)(uintptr_t)report, &err);
    self->obsolete |= rc == DFS_ENOENT;
    if (rc < 0 && !self->obsolete)
        log_warn ("not_told", "path=%s err=\"%s\"", self->quoted_path, err.text);
}

void mirror_sync_report_error (mirror_sync_t *self, const dfs_error_t *err)
{
    const sync_report_t report = {.self = self, .error = err->text};
    bool repeated =
        strncmp (self->last_error, err->text, sizeof self->last_error - 11) == 0;

    if (repeated && self->record.error && !self->record.locked &&
        clock_mono () - self->reported_at < REPORT_INTERVAL)
        return;
    if (!repeated)
        log_warn ("trouble", "path=%s err=\"%s\"", self->quoted_path, err->text);
    snprintf (self->last_error, sizeof self->last_error, "%.390s", err->text);
    if (self->local)
        mirror_sync_report (self, &report);
}

int mirror_sync_check_history (mirror_sync_t *self, dfs_error_t *err)
{
    const int rc = mirror_record_went_back (&self->record, self->remote, err);

    if (rc > 0 && !self->record.went_back) {
        self->record.went_back = true;
        self->principals_version = self->principals_due = 0;
        mirror_sync_report (
            self, &(sync_report_t){.self = self, .done = &(dfs_progress_t){0}});
    }
    return rc < 0 ? rc : 0;
}

/* --- connections and the lock --- */

/* A daemon that was unreachable for a while can lose its lock to another daemon without
 * any notification, so it requests the lock regularly. */
int mirror_sync_lock (mirror_sync_t *self, dfs_error_t *err)
{
    dfs_lock_t lock = {.type = DFS_LOCK_WRITE, .owner = 1, .flock = true};
    int rc = dfs_lock (self->local, self->inode, &lock, false, false, err);

    if (rc == 0)
        self->locked_at = clock_mono ();
    if (rc == DFS_EINUSE && self->active)
        log_warn ("replaced", "path=%s", self->quoted_path);
    if (rc == 0 || rc == DFS_EINUSE)
        self->active = rc == 0;
    return rc;
}

static int open_local (mirror_sync_t *self, dfs_error_t *err)
{
    const dfs_options_t options = {.config = self->config, .user = self->user};

    if (!self->local)
        self->local = dfs_open (&options, err);
    dfs_confine (self->local);
    return self->local ? 0 : err->code;
}

static int check_cluster (const mirror_sync_t *self, dfs_error_t *err)
{
    return remote_clusters_check_id (self->config, self->record.cluster,
                                     self->record.id, err);
}

static void close_remote (mirror_sync_t *self)
{
    change_tracker_destroy (&self->tracker);
    link_bucket_set_clear (&self->buckets);
    self->level_checked_at = 0;
    json_decref (self->holders);
    json_decref (self->copies);
    self->holders = self->copies = NULL;
    dfs_close (&self->remote);
}

/* Fails if the cluster was removed or replaced, even while a connection is open. */
static int open_remote (mirror_sync_t *self, dfs_error_t *err)
{
    const dfs_options_t options = {0};
    int rc = check_cluster (self, err);

    if (self->remote && (rc < 0 || strcmp (self->cluster, self->record.cluster) != 0))
        close_remote (self);
    if (rc < 0 || self->remote)
        return rc;
    mirror_record_set_text (&self->cluster, self->record.cluster);
    self->waiting_since = clock_mono ();
    self->remote = remote_clusters_open (self->config, self->cluster, &options, err);
    if (!self->remote)
        return err->code;
    client_watch_replies (self->remote, &self->waiting_since);
    /* Remote links are mirrored as links, and are not followed. */
    dfs_confine (self->remote);
    self->tracker = change_tracker_new (self->remote);
    return 0;
}

static int record_inode (mirror_record_t *record, void *inode, dfs_error_t *err)
{
    (void)err;
    record->inode = *(const uint64_t *)inode;
    return 0;
}

/* Makes this daemon the only one that updates the mirror. Creates the directory, marks
 * it as a mirror of its primary, takes its lock, and loads the primary's settings. */
static int activate (mirror_sync_t *self, dfs_error_t *err)
{
    char *primary = NULL;
    dfs_stat_t st = {0};

    int rc = dfs_stat (self->local, self->path, false, &st, err);
    if (rc == DFS_ENOENT && (rc = mirror_sync_check_top (self, 0, err)) == 0)
        rc = dfs_mkdir (self->local, self->path, 0755, true, err);
    if (rc == 0 && st.inode == 0)
        rc = dfs_stat (self->local, self->path, false, &st, err);
    if (rc == 0)
        rc = mirror_sync_check_top (self, st.inode, err);
    primary = memory_printf ("%s:%s", self->record.cluster, self->record.source);
    /* Mark the mirror first. Otherwise the lock would count as a change by another
     * user. */
    if (rc == 0)
        rc = remote_path_set_primary (self->local, self->path, primary, err);
    if (rc == 0 &&
        mirror_sync_check_top (self, st.inode, err) < 0) { /* written just now */
        remote_path_set_primary (self->local, self->path, "", NULL);
        rc = err->code;
    }
    if (rc == 0 && self->record.inode != st.inode)
        rc = mirror_record_update (self->local, self->path, record_inode, &st.inode,
                                   err);
    self->inode = rc == 0 ? st.inode : 0;
    if (rc == 0)
        rc = mirror_sync_lock (self, err);
    if (rc == 0 && self->tracker) /* another daemon may have changed the mirror */
        change_tracker_invalidate (self->tracker);
    self->principals_version = 0;
    link_settings_destroy (&self->settings);
    json_decref (self->stored);
    json_decref (self->places);
    self->stored = self->places = NULL;
    if (rc == 0 &&
        (link_record_load (self->local, self->path, LINK_PROTECTED, &self->stored,
                           err) < 0 ||
         link_record_load (self->local, self->path, LINK_PLACES, &self->places, err) <
             0 ||
         !(self->settings = link_settings_load (self->local, self->path, err)))) {
        self->active = false;
        rc = err->code;
    }
    dfs_stat_clear (&st);
    free (primary);
    return rc;
}

/* Returns true if the mirror's path may no longer lead to its directory, for example
 * because a directory above it was renamed or removed. */
static bool has_moved (const mirror_sync_t *self)
{
    dfs_stat_t st = {0};
    int rc = dfs_stat (self->local, self->path, false, &st, NULL);
    const bool moved =
        rc < 0 || st.inode != self->inode || st.inode != self->record.inode;

    dfs_stat_clear (&st);
    return moved;
}

/* --- the thread --- */

static void sleep_unless_stopped (const mirror_sync_t *self, uint64_t ns)
{
    uint64_t until = clock_mono () + ns;

    while (clock_mono () < until && !atomic_load (&self->stop))
        nanosleep (&(struct timespec){.tv_nsec = 50 * MS}, NULL);
}

/* Imports the users of the remote cluster. Returns the delay until the next step. */
static uint64_t sync_users (mirror_sync_t *self)
{
    uint64_t now = clock_wall ();
    dfs_error_t err = {0};
    size_t n = 0;

    if (check_cluster (self, &err) < 0 ||
        remote_users_sync (self->local, self->config, self->record.cluster, &n, &err) <
            0)
        mirror_sync_report_error (self, &err);
    else {
        self->as_of = now;
        self->last_error[0] = 0;
        mirror_sync_report (self, &(sync_report_t){.self = self});
    }
    if (self->obsolete) /* an administrator has ended the import meanwhile */
        remote_users_remove_all (self->local, self->record.cluster, &err);
    return REPORT_INTERVAL + n * PAUSE_PER_USER;
}

int mirror_sync_principals (mirror_sync_t *self, uint64_t version, dfs_error_t *err)
{
    if (!version && mirror_sync_check_history (self, err) < 0) /* during the round */
        return err->code;
    if ((version && version == self->principals_version) ||
        clock_mono () < self->principals_due)
        return 0;
    const int n = link_principals_refresh (self->local, self->remote, self->config,
                                           &self->record, version, err);
    if (n < 0)
        return n;
    self->principals_version = version;
    if (version) /* a short list causes no pause */
        self->principals_due = clock_mono () + (uint64_t)n * PAUSE_PER_USER / SEC * SEC;
    return 0;
}

/* A demoted directory gives up its access only when the new primary has copied it. The
 * withdrawal also waits for a round if a takeover could precede that round. */
static int follow_demotion (mirror_sync_t *self, dfs_error_t *err)
{
    const mirror_record_t *tree = &self->record;
    dfs_rights_t rights;
    json_t *adopted = NULL;
    int rc = 0;

    if (!tree->demoted && !self->demotion_known) {
        self->demotion_known = fence_find_demotion (self->local, self->remote,
                                                    &self->record, self->config);
        if (tree->demoted && activate (self, err) < 0) { /* loads LINK_KEPT */
            self->inode = 0;
            return err->code;
        }
    }
    if (tree->demoted && !self->holders &&
        (rc = dfs_rights (self->remote, tree->source, NULL, &rights, NULL, NULL,
                          err)) == 0 &&
        (rc = link_record_load (self->remote, tree->source, LINK_ADOPTED, &adopted,
                                err)) == 0 &&
        (rc = mirror_sync_load_pairs (self, adopted, err)) == 0) {
        self->holders = json_incref (json_object_get (adopted, LINK_HOLDERS));
        if (!self->holders && !rights.in_mirror) /* the takeover has copied nothing */
            self->holders = json_object ();
        self->partial |= self->holders != NULL; /* compare the whole tree */
    }
    json_decref (adopted);
    if (!self->holders || self->withdrawn || (tree->version && !tree->local_version))
        return rc == DFS_EPERM || rc == DFS_ENOENT ? 0 : rc;
    rc = link_principals_withdraw (self->local, tree, err);
    self->withdrawn = rc == 0;
    return rc;
}

uint64_t mirror_sync_step (mirror_sync_t *self)
{
    dfs_error_t err = {0};
    mirror_record_t record = {0};
    int rc = open_local (self, &err);

    if (rc == 0)
        rc = mirror_record_load (self->local, self->path, &record, &err);
    /* A thread that was updating the mirror ends after a takeover, which releases its
     * lock. */
    self->obsolete = rc == DFS_ENOENT || record.fenced ||
                     (record.is_primary && (!record.must_fence || self->active));
    if (rc < 0 || self->obsolete) {
        mirror_record_clear (&record);
        return POLL_INTERVAL;
    }
    if (record.id && self->record.id && strcmp (record.id, self->record.id) != 0)
        close_remote (self);
    mirror_record_clear (&self->record);
    self->record = record;
    if (record.syncs_users)
        return sync_users (self);
    if (record.is_primary) {
        fence_old_primary (self->local, &self->record, self->config);
        return REPORT_INTERVAL;
    }
    throttle_set (&self->throttle, record.bandwidth, record.hours);
    if (!self->active || has_moved (self))
        rc = activate (self, &err);
    else if (clock_mono () >= self->locked_at + REPORT_INTERVAL)
        rc = mirror_sync_lock (self, &err);
    if (rc == DFS_EINUSE) /* another dfs-link updates the mirror */
        return REPORT_INTERVAL;
    bool was_active = rc == 0;
    self->compare_ns = self->deletions = 0;
    if (rc == 0 && record.handed_over) /* the next step ends a fenced mirror */
        rc = fence_check_handover (
            self->local, &(dfs_options_t){.config = self->config, .user = self->user},
            &record, &err);
    if (rc == 0)
        rc = open_remote (self, &err);
    if (rc == 0 && (rc = follow_demotion (self, &err)) == 0)
        rc = mirror_sync_round (self, &err);
    if (was_active && !self->active) /* another dfs-link has taken the lock meanwhile */
        return REPORT_INTERVAL;
    if (rc < 0 && !atomic_load (&self->stop) && !self->obsolete)
        mirror_sync_report_error (self, &err);
    /* Pause as long as the comparison took, so that large listings occupy the network
     * link and the primary only half of the time. */
    uint64_t pause = self->compare_ns * (rc < 0 ? BACKOFF_FACTOR : 1);
    return pause < POLL_INTERVAL ? POLL_INTERVAL
           : pause < PAUSE_MAX   ? pause
                                 : PAUSE_MAX;
}

static void *run (void *arg)
{
    mirror_sync_t *self = arg;

    while (!atomic_load (&self->stop) && !self->obsolete) {
        const uint64_t pause = mirror_sync_step (self);

        self->waiting_since = 0; /* the step has recorded any timeout */
        sleep_unless_stopped (self, pause);
    }
    link_settings_destroy (&self->settings);
    json_decref (self->stored);
    json_decref (self->noted);
    json_decref (self->places);
    spool_clear (&self->opened);
    close_remote (self);
    dfs_close (&self->local);
    atomic_store (&self->ended, true);
    return NULL;
}

mirror_sync_t *mirror_sync_new (const char *config, const char *user, const char *path,
                                dfs_error_t *err)
{
    mirror_sync_t *self = memory_zalloc (sizeof *self);

    self->config = config;
    self->user = user;
    self->path = memory_strdup (path);
    log_quote (self->quoted_path, sizeof self->quoted_path, path);
    pthread_mutex_init (&self->throttle.lock, NULL);
    if (pthread_create (&self->thread, NULL, run, self) == 0)
        return self;
    fail (err, DFS_ESYS, "cannot start a thread");
    free (self->path);
    free (self);
    return NULL;
}

void mirror_sync_stop (mirror_sync_t *self)
{
    atomic_store (&self->stop, true);
}

void mirror_sync_destroy (mirror_sync_t **self_p)
{
    mirror_sync_t *self = *self_p;

    if (!self)
        return;
    mirror_sync_stop (self);
    pthread_join (self->thread, NULL);
    pthread_mutex_destroy (&self->throttle.lock);
    mirror_record_clear (&self->record);
    free (self->cluster);
    free (self->path);
    free (self);
    *self_p = NULL;
}

const char *mirror_sync_path (const mirror_sync_t *self)
{
    return self->path;
}

bool mirror_sync_is_waiting (const mirror_sync_t *self)
{
    const uint64_t since = self->waiting_since;

    return since && clock_mono () > since + REPLY_OVERDUE;
}

bool mirror_sync_is_active (const mirror_sync_t *self)
{
    return self->active;
}

bool mirror_sync_has_ended (const mirror_sync_t *self)
{
    return atomic_load (&self->ended);
}

void mirror_sync_log_losses (const mirror_sync_t *self, unsigned lost)
{
    for (int row = 0; row < TREE_ROWS; row++)
        if ((lost & KEEP_FOR_MIRROR) >> row & 1)
            log_warn ("property_lost", "path=%s property=%s", self->quoted_path,
                      tree_properties[row].key);
}
