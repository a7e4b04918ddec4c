/* SPDX-License-Identifier: MPL-2.0 */
/* Watches a disk for changed files, and counts its incidents. The time of the last
 * scrub is the modification time of a file, which is not synced. On an idle disk, the
 * checks use only cached inodes and the cached label. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/daemon/incidents.h"
#include "common/clock.h"
#include "common/daemon/recheck.h"
#include "common/units.h"
#include "msgs/node.h"
#include "worker/store/disk/disk.h"

#define SCRUB_FILE "last-scrub"
#define INDEX_FILE "data.mdb"
#define IDLE_RECORD                                                                    \
    (30ULL * 24 * 3600 * SEC) /* between records of scrubs that read nothing */

enum {
    PATH_SIZE = 512,
    INCIDENT_SECONDS = 60, /* findings within this time are one incident */
    VOLUMES_PER_TURN = 256,
};

static const char *path_of (const disk_t *self, const char *name, char path[PATH_SIZE])
{
    snprintf (path, PATH_SIZE, "%s/%s", self->dir, name);
    return path;
}

/* Returns 0 if the file does not exist. */
static uint64_t modified_at (const disk_t *self, const char *name)
{
    char path[PATH_SIZE];
    struct stat st;

    if (stat (path_of (self, name, path), &st) < 0)
        return 0;
    return (uint64_t)st.st_mtim.tv_sec * SEC + (uint64_t)st.st_mtim.tv_nsec;
}

/* Returns the present time. */
static uint64_t touch (const disk_t *self, const char *name)
{
    char path[PATH_SIZE];
    const int fd =
        open (path_of (self, name, path), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);

    if (fd >= 0) {
        futimens (fd, NULL);
        close (fd);
    }
    return clock_wall ();
}

static void count_incidents (disk_t *self)
{
    const int64_t age = (int64_t)(clock_wall () - modified_at (self, INCIDENTS_FILE));

    if (atomic_exchange (&self->damage_found, false) &&
        llabs (age / (int64_t)SEC) >= INCIDENT_SECONDS)
        incidents_add (self->dir);
    self->incidents = incidents_count (self->dir);
    self->damaged_at = modified_at (self, INCIDENTS_FILE);
}

void disk_watch_start (disk_t *self)
{
    self->index_inode = recheck_inode (self->place.dir, INDEX_FILE);
    count_incidents (self);
    self->scrubbed_at = modified_at (self, SCRUB_FILE);
    if (!self->scrubbed_at || self->scrubbed_at > clock_wall ())
        self->scrubbed_at = touch (self, SCRUB_FILE);
}

void disk_note_scrubbed (disk_t *self)
{
    if (self->round.read || clock_wall () - self->scrubbed_at > IDLE_RECORD)
        self->scrubbed_at = touch (self, SCRUB_FILE);
}

void disk_forget_damage (disk_t *self, uint64_t since)
{
    char path[PATH_SIZE];

    if (self->damage_found || !self->damaged_at || self->damaged_at >= since)
        return;
    unlink (path_of (self, INCIDENTS_FILE, path));
    self->damaged_at = 0;
    self->incidents = 0;
}

/* Checks the active volume, and the others in turn. */
static void check_volumes (disk_t *self)
{
    for (size_t i = 0, n = 0; i <= n && i < VOLUMES_PER_TURN; i++) {
        pthread_mutex_lock (&self->lock);
        n = self->n_volumes;
        if (n > 0)
            volume_check (self, self->volumes[i ? self->watched_volumes++ % n : n - 1],
                          false, NULL);
        pthread_mutex_unlock (&self->lock);
    }
}

/* The label is normally cached, so this read does not wake an idle disk. */
static int check_label (const disk_t *self, dfs_error_t *err)
{
    char path[PATH_SIZE], byte;
    const int fd =
        open (path_of (self, "dfs-mark", path), O_RDONLY | O_CLOEXEC | O_NOATIME);
    const int rc = fd >= 0 && read (fd, &byte, 1) < 0 && errno == EIO
                       ? fail_errno (err, "cannot read %s", path)
                       : DFS_OK;

    if (fd >= 0)
        close (fd);
    return rc;
}

void disk_watch (disk_t *self)
{
    const uint64_t index = recheck_inode (self->place.dir, INDEX_FILE);
    const bool index_gone = index ? index != self->index_inode : errno == ENOENT;
    const bool volumes_gone = !recheck_inode (self->dir, "volumes") && errno == ENOENT;
    char path[PATH_SIZE];
    dfs_error_t err;
    int rc = recheck_file_system (path_of (self, "dfs-lock", path), &err);

    if (rc == DFS_OK)
        rc = check_label (self, &err);
    count_incidents (self);
    check_volumes (self);
    pthread_mutex_lock (&self->lock);
    if (rc < 0)
        disk_fail (self, rc, err.text);
    if (volumes_gone)
        disk_fail (self, DFS_EIO, "the directory of the volumes was deleted");
    if (index_gone && self->condition == CONDITION_OK) {
        self->index_bad = true;
        disk_fail (self, DFS_EIO, "the index was deleted or replaced");
    }
    pthread_mutex_unlock (&self->lock);
}
