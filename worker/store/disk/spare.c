/* SPDX-License-Identifier: MPL-2.0 */
/* Space kept allocated in a file. The store leaves some of a disk free, but others may
 * take that; without a page for a drop, or for the index, nothing could come back. It
 * is given when there is no other, and taken again when there is plenty. */
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/io.h"
#include "common/log.h"
#include "common/units.h"
#include "worker/store/disk/disk.h"

#define SPARE_MIN   MIB
#define SPARE_MAX   (64 * MIB)
#define SPARE_SHARE 256 /* of the capacity */

static void path_of (const disk_t *disk, char out[512])
{
    snprintf (out, 512, "%s/spare", disk->dir);
}

bool spare_give (disk_t *disk)
{
    char path[512];
    path_of (disk, path);
    if (io_unlink (path, NULL) < 0)
        return false;
    log_warn ("spare_given", "disk=%s why=no-space", disk->dir);
    return true;
}

/* The index and the records of deletions need less than a page for each replica, so the
 * file doubles as their number grows. The caller holds the disk's lock. */
static uint64_t wanted_size (disk_t *disk)
{
    uint64_t limit = disk_capacity (disk) / SPARE_SHARE, size = SPARE_MIN, replicas = 0;
    for (size_t i = 0; i < disk->n_volumes; i++)
        replicas += disk->volumes[i]->live_count;
    while (size < replicas * VOLUME_ALIGN && size < SPARE_MAX)
        size *= 2;
    return size <= limit ? size : volume_align (limit < SPARE_MIN ? SPARE_MIN : limit);
}

void spare_keep (disk_t *disk)
{
    char path[512];
    struct stat st;
    path_of (disk, path);
    uint64_t held = stat (path, &st) == 0 ? (uint64_t)st.st_size : 0;
    pthread_mutex_lock (&disk->lock);
    uint64_t size = wanted_size (disk);
    bool grow = held < size && disk_writable (disk, NULL) == 0 &&
                disk_room (disk, 2 * size, false, NULL) == DFS_OK;
    if (grow)
        disk->space_at = 0;
    pthread_mutex_unlock (&disk->lock);
    if (!grow)
        return;
    int fd = io_open (path, O_RDWR | O_CREAT, 0600, NULL);
    if (fd < 0)
        return;
    if (io_fallocate (fd, 0, size, NULL) != DFS_OK && held == 0)
        io_unlink (path, NULL);
    io_close (fd);
}
