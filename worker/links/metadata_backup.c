/* SPDX-License-Identifier: MPL-2.0 */
/* The link thread sends one request at a time. The job thread writes each reply to the
 * file, and then schedules the next request. */
#include "worker/links/metadata_backup.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/io.h"
#include "common/log.h"
#include "common/memory.h"
#include "common/thread/thread_pool.h"
#include "common/units.h"
#include "msgs/backup/backup.h"
#include "msgs/config/disk_guard.h"
#include "worker/links/backup_check.h"

#define POLL_NS    (10 * SEC)
#define RETRY_NS   SEC /* the first retry; the delay doubles up to POLL_NS */
#define FAILED     UINT64_MAX
#define TIMEOUT_NS (30 * SEC) /* then a request is repeated */
/* The backup starts again when the file exceeds twice its initial size by this
 * amount. */
#define RESTART_GROWTH (64 * MIB)

struct metadata_backup {
    const char *const *dirs;
    size_t n;
    thread_pool_t *jobs;
    atomic_bool stopping;
    atomic_bool exists;
    pthread_mutex_t lock; /* guards the members that the link thread reads */
    Dfs__Backup next;
    uint64_t next_at;
    bool in_flight; /* a request is waiting for its reply */
    bool idle;      /* the job thread has no reply to process */
    bool busy;
    dfs_error_t failure; /* stays until an update is complete */
    /* The members below belong to the job thread. */
    const char *dir;
    char path[PATH_MAX], part[PATH_MAX + 8], previous[PATH_MAX + 16];
    backup_check_t check, previous_check;
    int fd; /* -1 if no file is open */
    backup_t *backup;
    bool complete;         /* the open file is PATH rather than PART */
    bool unreadable;       /* PATH exists, but cannot be resumed */
    uint64_t replaced;     /* the last known index of PATH, or 0 */
    uint64_t retry;        /* the last delay after a failure; 0 after a success */
    uint64_t initial_size; /* about the size of the state */
    uint64_t synced_size;
    uint64_t cleared; /* no disk has a backup with an older state */
};

/* --- the file --- */

static void close_file (metadata_backup_t *self)
{
    if (self->complete && self->backup)
        self->replaced = backup_index (self->backup);
    self->check = self->previous_check = (backup_check_t){0};
    backup_destroy (&self->backup);
    if (self->fd >= 0)
        io_close (self->fd);
    self->fd = -1;
    self->synced_size = 0;
}

static int begin_file (metadata_backup_t *self, dfs_error_t *err)
{
    close_file (self);
    self->complete = false;
    if (disk_guard_labeled (self->dir, err) < 0)
        return err->code;
    self->fd = io_open (self->part, O_RDWR | O_CREAT | O_TRUNC, 0600, err);
    if (self->fd < 0)
        return self->fd;
    self->backup = backup_new (self->fd);
    return DFS_OK;
}

/* Resumes the backup of the previous run if there is one, or else starts a new one. */
static int open_file (metadata_backup_t *self, dfs_error_t *err)
{
    int rc = DFS_ENOENT;

    for (size_t i = 0; i < self->n && rc < 0; i++) {
        if (disk_guard_labeled (self->dirs[i], err) < 0 ||
            snprintf (self->path, sizeof self->path, "%s/names", self->dirs[i]) >=
                (int)sizeof self->path)
            continue;
        snprintf (self->part, sizeof self->part, "%s.part", self->path);
        snprintf (self->previous, sizeof self->previous, "%s.previous", self->path);
        self->replaced = self->dir == self->dirs[i] ? self->replaced : 0;
        self->dir = self->dirs[i];
        self->fd = io_open (self->path, O_RDWR, 0, err);
        self->backup = self->fd < 0 ? NULL : backup_resume (self->fd, err);
        self->complete = self->backup != NULL;
        self->unreadable = !self->complete && self->fd != DFS_ENOENT;
        if (self->complete) {
            io_unlink (self->part, NULL);
            self->initial_size = backup_head (self->path).size;
            return DFS_OK;
        }
        rc = begin_file (self, err);
    }
    return rc;
}

/* The brokers were rolled back, or restored from a backup that may be older.
 * The previous file may be the only copy of the lost metadata, so it gets a permanent
 * name. */
static int set_aside (metadata_backup_t *self, dfs_error_t *err)
{
    char aside[PATH_MAX + 24];

    snprintf (aside, sizeof aside, "%s.%llu", self->path,
              (unsigned long long)self->replaced);
    if (link (self->path, aside) < 0 && errno != EEXIST && errno != ENOENT)
        return fail (err, DFS_EIO, "cannot create %s: %s", aside, strerror (errno));
    log_warn (
        "names_set_aside",
        "path=\"%s\" err=\"the brokers may have older metadata than this backup\"",
        aside);
    self->replaced = 0;
    io_unlink (self->previous, NULL); /* a recovery must not mix the two histories */
    return DFS_OK;
}

/* A file that cannot be resumed may be newer than the metadata of the brokers. Its
 * inode number gives it a name that no earlier file has. */
static int set_aside_unreadable (metadata_backup_t *self, dfs_error_t *err)
{
    char aside[PATH_MAX + 40];
    struct stat st;

    if (lstat (self->path, &st) < 0)
        return errno == ENOENT ? DFS_OK : fail_errno (err, "%s", self->path);
    snprintf (aside, sizeof aside, "%s.unreadable.%llu", self->path,
              (unsigned long long)st.st_ino);
    int rc = io_rename (self->path, aside, err);
    if (rc == DFS_OK)
        log_warn ("names_unreadable",
                  "path=\"%s\" err=\"this backup is damaged or cannot be opened\"",
                  aside);
    return rc;
}

static int read_back (metadata_backup_t *self, uint64_t size, dfs_error_t *err)
{
    backup_cursor_t cursor = {0};
    int rc;

    while ((rc = backup_verify (self->fd, &cursor, size, BACKUP_CHECK_STEP, err)) > 0)
        if (atomic_load (&self->stopping))
            return fail (err, DFS_ECANCELED, "this worker is stopping");
    return rc < 0 ? wrap (err, "%s", self->part) : DFS_OK;
}

/* Gives the file that is about to be replaced another name, if it is still of use. */
static int keep_replaced (metadata_backup_t *self, dfs_error_t *err)
{
    const bool superseded =
        self->replaced &&
        backup_supersedes (backup_index (self->backup), self->replaced);

    if (self->unreadable)
        return superseded ? DFS_OK : set_aside_unreadable (self, err);
    if (!self->replaced || (access (self->path, F_OK) < 0 && errno == ENOENT))
        return DFS_OK;
    if (!superseded)
        return set_aside (self, err);
    io_unlink (self->previous, NULL);
    /* A link leaves no moment without PATH, but some file systems have no links. */
    return link (self->path, self->previous) == 0
               ? DFS_OK
               : io_rename (self->path, self->previous, err);
}

static int check_files (metadata_backup_t *self, dfs_error_t *err)
{
    const int rc = backup_check_name (self->complete ? self->path : self->part,
                                      self->fd, backup_written (self->backup), err);

    if (rc < 0 || !self->complete)
        return rc;
    if (backup_check_step (&self->check, self->fd, err) < 0)
        return wrap (err, "%s", self->path);
    return backup_check_previous (&self->previous_check, self->previous, self->fd, err);
}

/* Syncs the backup. A new backup then replaces the previous file. */
static int commit_file (metadata_backup_t *self, dfs_error_t *err)
{
    /* Even a sync without new data would wake an idle disk. */
    const uint64_t size = backup_written (self->backup);
    int rc = size == self->synced_size ? DFS_OK : io_fdatasync (self->fd, err);

    self->synced_size = rc < 0 ? 0 : size;
    if (rc < 0 || self->complete)
        return rc;
    rc = check_files (self, err);
    if (rc == DFS_OK)
        rc = read_back (self, size, err);
    if (rc == DFS_OK)
        rc = keep_replaced (self, err);
    if (rc == DFS_OK)
        rc = io_rename (self->part, self->path, err);
    if (rc == DFS_OK) {
        atomic_store (&self->exists, true);
        self->complete = true;
        self->unreadable = false;
        self->initial_size = backup_written (self->backup);
        log_info ("names_kept", "index=%llu bytes=%llu",
                  (unsigned long long)backup_index (self->backup),
                  (unsigned long long)self->initial_size);
        rc = io_sync_dir (self->dir, err);
    }
    return rc;
}

/* --- the job thread --- */

/* Reopens the file after the failure ERR, so that the next request matches its content.
 * This cuts off a damaged end, and starts a new backup after any other damage. */
static uint64_t reopen (metadata_backup_t *self, const dfs_error_t *err)
{
    dfs_error_t why;

    close_file (self);
    open_file (self, &why);
    if (error_full (err->code) && self->complete &&
        io_unlink (self->previous, NULL) == DFS_OK)
        log_info ("names_previous_deleted", "path=\"%s\" why=\"%s\"", self->previous,
                  err->text);
    return FAILED;
}

/* Deletes the backups from before the entry CLEARED, which hold erased data. A backup
 * from before a restore of the cluster stays. Returns true if the open file is gone. */
static bool delete_erased (metadata_backup_t *self, uint64_t cleared)
{
    static const char *const names[] = {"names", "names.part", "names.previous"};
    bool gone = false;

    self->cleared = cleared;
    for (size_t i = 0; i < 3 * self->n; i++) {
        char *path = memory_printf ("%s/%s", self->dirs[i / 3], names[i % 3]);
        const uint64_t index = backup_head (path).index;

        if (index && backup_supersedes (cleared - 1, index) &&
            io_unlink (path, NULL) == DFS_OK) {
            log_info ("names_erased", "path=\"%s\"", path);
            io_sync_dir (self->dirs[i / 3], NULL);
            gone |= strcmp (path, self->complete ? self->path : self->part) == 0;
        }
        free (path);
    }
    return gone;
}

/* Returns the delay until the next request, or FAILED. */
static uint64_t handle_reply (metadata_backup_t *self, const Dfs__BackupReply *reply,
                              dfs_error_t *err)
{
    int rc = DFS_OK;

    if (!self->backup)
        rc = open_file (self, err);
    if (rc < 0 || !reply)
        return rc < 0 ? FAILED : 0;
    if (reply->cleared > self->cleared && delete_erased (self, reply->cleared))
        return begin_file (self, err) < 0 ? FAILED : 0;
    /* Other workers have the task. An old backup is better than none, so it stays,
     * unless a recovery would take it for newer than the cluster's metadata. */
    if (reply->has_code && reply->code == DFS_EEXIST && self->complete && reply->last &&
        reply->last < backup_index (self->backup))
        return begin_file (self, err) < 0 || set_aside (self, err) < 0 ||
                       io_unlink (self->path, err) < 0
                   ? FAILED
                   : POLL_NS;
    if (reply->has_code && reply->code == DFS_EEXIST)
        return check_files (self, err) < 0 ? reopen (self, err) : POLL_NS;
    if (reply->has_code && reply->code == DFS_EPRUNED)
        return begin_file (self, err) < 0 ? FAILED : 0;
    if (reply->has_code && (reply->code == DFS_ENOTLEADER || reply->code == DFS_EAGAIN))
        return RETRY_NS;
    if (reply->has_code && reply->code < 0)
        return fail (err, reply->code, "the leader cannot send the metadata: %s",
                     dfs_error_text (reply->code))
                   ? FAILED
                   : 0;
    if (self->complete && reply->last < backup_index (self->backup))
        return begin_file (self, err) < 0 || set_aside (self, err) < 0 ? FAILED : 0;
    rc = backup_append_reply (self->backup, reply, err);
    const uint64_t limit = 2 * self->initial_size + RESTART_GROWTH;
    const bool large = self->complete && backup_written (self->backup) > limit;
    /* The next request confirms a complete state to the leader, and a rotation of the
     * master key relies on that. */
    if (rc > 0 &&
        (self->complete ? !large : backup_index (self->backup) <= self->replaced))
        return 0;
    if (rc == DFS_EPRUNED) /* the file and the cluster differ in their encryption */
        return begin_file (self, err) < 0 ? FAILED : 0;
    const bool first = !self->complete;
    if (rc >= 0)
        rc = commit_file (self, err);
    if (rc < 0 || check_files (self, err) < 0)
        return reopen (self, err);
    if (large)
        return begin_file (self, err) < 0 ? FAILED : 0;
    return first ? 0 : POLL_NS; /* the next request confirms the copy to the leader */
}

static void run_job (void *job, void *arg)
{
    Dfs__BackupReply *reply = job;
    metadata_backup_t *self = arg;
    dfs_error_t err = {0};
    Dfs__Backup next = DFS__BACKUP__INIT;

    if (self->backup && !reply->has_code && !backup_expects (self->backup, reply)) {
        dfs__backup_reply__free_unpacked (reply, NULL);
        return; /* the reply to the latest request is still to come */
    }
    uint64_t wait =
        handle_reply (self, reply->has_code && reply->code > 0 ? NULL : reply, &err);
    const bool failed = wait == FAILED;
    if (failed) {
        if (self->retry < POLL_NS) /* a lasting failure is logged a few times only */
            log_warn ("names_not_kept", "err=\"%s\"", err.text);
        wait = self->retry = !self->retry                ? RETRY_NS
                             : 2 * self->retry < POLL_NS ? 2 * self->retry
                                                         : POLL_NS;
    } else if (wait > 0)
        self->retry = 0;
    if (self->backup)
        backup_next_request (self->backup, &next);
    pthread_mutex_lock (&self->lock);
    if (failed || wait == POLL_NS)
        self->failure = failed ? err : (dfs_error_t){0};
    self->next = next;
    self->next_at = clock_mono () + wait;
    self->busy = wait == 0;
    self->idle = true;
    pthread_mutex_unlock (&self->lock);
    dfs__backup_reply__free_unpacked (reply, NULL);
}

static void free_reply (void *job)
{
    dfs__backup_reply__free_unpacked (job, NULL);
}

/* --- the link thread --- */

bool metadata_backup_next_request (metadata_backup_t *self, uint64_t now,
                                   Dfs__Backup *request)
{
    pthread_mutex_lock (&self->lock);
    bool due = now >= self->next_at;
    if (due) {
        *request = self->next;
        self->next_at = now + TIMEOUT_NS;
        self->in_flight = true;
    }
    pthread_mutex_unlock (&self->lock);
    return due;
}

uint64_t metadata_backup_position (metadata_backup_t *self)
{
    pthread_mutex_lock (&self->lock);
    const uint64_t position = self->next.after;
    pthread_mutex_unlock (&self->lock);
    return position;
}

void metadata_backup_source_changed (metadata_backup_t *self)
{
    pthread_mutex_lock (&self->lock);
    if (self->in_flight || self->idle)
        self->next_at = 0;
    pthread_mutex_unlock (&self->lock);
}

void metadata_backup_reply (metadata_backup_t *self, const Dfs__BackupReply *reply)
{
    size_t len = dfs__backup_reply__get_packed_size (reply);
    uint8_t *packed = memory_zalloc (len + 1);

    pthread_mutex_lock (&self->lock);
    self->in_flight = false; /* the job thread schedules the next request */
    self->idle = false;
    pthread_mutex_unlock (&self->lock);
    dfs__backup_reply__pack (reply, packed);
    Dfs__BackupReply *copy = dfs__backup_reply__unpack (NULL, len, packed);
    free (packed);
    if (copy)
        thread_pool_submit (self->jobs, copy);
}

bool metadata_backup_busy (metadata_backup_t *self)
{
    pthread_mutex_lock (&self->lock);
    bool busy = self->busy;
    pthread_mutex_unlock (&self->lock);
    return busy;
}

bool metadata_backup_fails (metadata_backup_t *self, dfs_error_t *err)
{
    pthread_mutex_lock (&self->lock);
    *err = self->failure;
    pthread_mutex_unlock (&self->lock);
    return err->code < 0;
}

bool metadata_backup_exists (metadata_backup_t *self)
{
    return atomic_load (&self->exists);
}

static bool may_have_file (const char *dir, const char *name)
{
    char *path = memory_printf ("%s/%s", dir, name);
    const bool found = access (path, F_OK) == 0 || errno == EIO;

    free (path);
    return found;
}

metadata_backup_t *metadata_backup_new (const char *const *dirs, size_t n,
                                        dfs_error_t *err)
{
    static uint8_t no_cluster[16];
    metadata_backup_t *self = memory_zalloc (sizeof *self);
    Dfs__BackupReply first = DFS__BACKUP_REPLY__INIT;

    self->dirs = dirs;
    self->n = n;
    self->fd = -1;
    self->next_at = UINT64_MAX;
    for (size_t i = 0; i < n; i++)
        if (may_have_file (dirs[i], "names") ||
            may_have_file (dirs[i], "names.previous"))
            atomic_store (&self->exists, true);
    pthread_mutex_init (&self->lock, NULL);
    self->jobs = thread_pool_new_serial (run_job, free_reply, self, err);
    if (!self->jobs) {
        metadata_backup_destroy (&self);
        return NULL;
    }
    /* A dummy reply makes the job thread open the file before the first request. */
    first.cluster_id.data = no_cluster;
    first.cluster_id.len = sizeof no_cluster;
    first.has_code = true;
    first.code = 1;
    metadata_backup_reply (self, &first);
    return self;
}

void metadata_backup_destroy (metadata_backup_t **self_p)
{
    metadata_backup_t *self = *self_p;

    if (!self)
        return;
    atomic_store (&self->stopping, true);
    thread_pool_destroy (&self->jobs);
    close_file (self);
    pthread_mutex_destroy (&self->lock);
    free (self);
    *self_p = NULL;
}
