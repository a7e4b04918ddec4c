/* SPDX-License-Identifier: MPL-2.0 */
/* Watches a disk for deleted files, and keeps the times of its last scrub and its last
 * damage as the modification times of two empty files. Those times are only reported,
 * so the files are not synced. On an idle disk, the checks use only cached inodes. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/daemon/recheck.h"
#include "common/io.h"
#include "common/units.h"
#include "msgs/node.h"
#include "worker/store/disk/disk.h"

#define SCRUB_FILE  "last-scrub"
#define DAMAGE_FILE "last-damage"
#define INDEX_FILE  "data.mdb"
#define IDLE_RECORD                                                                    \
    (30ULL * 24 * 3600 * SEC) /* between records of scrubs that read nothing */

enum { PATH_SIZE = 512 };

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

void disk_watch_start (disk_t *self)
{
    self->index_inode = recheck_inode (self->place.dir, INDEX_FILE);
    self->damaged_at = modified_at (self, DAMAGE_FILE);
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
    unlink (path_of (self, DAMAGE_FILE, path));
    self->damaged_at = 0;
}

/* Returns the number of volumes without a file, or -1 if that is unknown. The caller
 * keeps compaction from removing a volume, and new volumes have higher numbers. */
static long count_missing_volumes (disk_t *self)
{
    char path[PATH_SIZE];
    const char *name;
    int rc;

    pthread_mutex_lock (&self->lock);
    long missing = (long)self->n_volumes;
    const uint32_t last = missing ? self->volumes[missing - 1]->number : 0;
    pthread_mutex_unlock (&self->lock);
    DIR *dir = opendir (path_of (self, "volumes", path));
    if (!dir)
        return errno == ENOENT ? 1 : -1;
    while ((rc = io_next_name (dir, &name, NULL)) == 1) {
        char *end;
        const unsigned long number = strtoul (name, &end, 16);

        if (end != name + 8 || strcmp (end, ".vol") != 0 || number > last)
            continue;
        pthread_mutex_lock (&self->lock);
        missing -= volume_find (self, (uint32_t)number) != NULL;
        pthread_mutex_unlock (&self->lock);
    }
    closedir (dir);
    return rc < 0 ? -1 : missing;
}

void disk_watch (disk_t *self)
{
    const uint64_t changed = modified_at (self, "volumes");
    const uint64_t index = recheck_inode (self->place.dir, INDEX_FILE);
    const bool index_gone = index ? index != self->index_inode : errno == ENOENT;
    long missing = 0;
    char path[PATH_SIZE];
    dfs_error_t err;
    const int rc = recheck_file_system (path_of (self, "dfs-lock", path), &err);

    if (atomic_exchange (&self->damage_found, false))
        self->damaged_at = touch (self, DAMAGE_FILE);
    if (!changed || changed != self->volumes_changed) {
        pthread_mutex_lock (&self->tending);
        missing = count_missing_volumes (self);
        pthread_mutex_unlock (&self->tending);
        self->volumes_changed = missing < 0 ? 0 : changed;
    }
    pthread_mutex_lock (&self->lock);
    if (rc < 0)
        disk_fail (self, rc, err.text);
    if (missing > 0)
        disk_fail (self, DFS_EIO, "a volume file was deleted");
    if (index_gone && self->condition == CONDITION_OK) {
        self->index_bad = true;
        strcpy (self->trouble,
                "the index was deleted or replaced; restart the worker to rebuild it");
    }
    pthread_mutex_unlock (&self->lock);
}
