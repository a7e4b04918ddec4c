/* SPDX-License-Identifier: MPL-2.0 */
/* Finds the volumes of a disk. A start lists the directory and reads the inodes, which
 * file systems keep close together. It opens only the newest volume, because each
 * header costs a seek. Recovery, compaction and the scrub check the headers of the
 * volumes that they read. Only volume_check needs the disk's lock to be held. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "common/daemon/recheck.h"
#include "common/log.h"
#include "common/memory.h"
#include "worker/store/disk/disk.h"
#include "worker/store/records/scan.h"

/* Returns 1 if the header is intact, 0 if it is damaged, or an error. */
static int read_header (disk_t *self, const volume_t *vol, dfs_error_t *err)
{
    uint8_t packed[VOLUME_HEAD_PACKED];
    volume_head_t head;
    char id[33];
    ssize_t n = io_pread_some (vol->fd, packed, sizeof packed, 0, err);

    if (n < 0)
        return n == DFS_EIO && scan_reads (vol->fd) ? 0 : (int)n;
    int rc = volume_head_unpack (packed, (size_t)n, &head);
    if (rc == DFS_EVERSION)
        return fail (err, rc, "volume %08x has a newer format", vol->number);
    if (rc < 0)
        return 0;
    if (memcmp (head.disk_id, self->id, sizeof self->id) == 0)
        return head.number == vol->number;
    /* Recovery would find no batch of this disk in the volume, and delete it. */
    digest_hex (head.disk_id, sizeof head.disk_id, id);
    return fail (err, DFS_ECLUSTER,
                 "volume %08x belongs to disk %s: correct the disk label dfs-mark, "
                 "or move the volume away",
                 vol->number, id);
}

int volume_check_header (disk_t *self, volume_t *vol, dfs_error_t *err)
{
    dfs_error_t why = {0};

    pthread_mutex_lock (&self->lock);
    bool checked = vol->checked;
    bool held = !checked && volume_use (self, vol->number, &why);
    pthread_mutex_unlock (&self->lock);
    if (!held)
        return checked ? DFS_OK : fail (err, why.code, "%s", why.text);
    int rc = read_header (self, vol, err);
    /* Each item names its disk and its place, so the volume is still readable. */
    if (rc == 0)
        log_error ("volume_header_damaged", "disk=%s volume=%08x", self->dir,
                   vol->number);
    pthread_mutex_lock (&self->lock);
    vol->bad |= rc == 0 || rc == DFS_ECLUSTER || rc == DFS_EVERSION;
    vol->checked = rc >= 0;
    volume_done (self, vol);
    pthread_mutex_unlock (&self->lock);
    return rc < 0 ? rc : DFS_OK;
}

/* An older copy can have any size, because space is allocated ahead. */
static bool lacks_last_batch (const disk_t *self, const volume_t *vol)
{
    scan_item_t item;

    return vol->last_batch && vol->fd >= 0 &&
           scan_at (vol->fd, self->id, vol->number, vol->last_batch, &item, NULL) ==
               0 &&
           item.kind != SCAN_BATCH;
}

/* Checks the file PATH of VOL for an external change. Returns the kind of change, such
 * as "truncated", or NULL. */
static const char *find_change (disk_t *self, volume_t *vol, const char *path,
                                bool thorough)
{
    const uint64_t expected = MAX (vol->size, vol->allocated);
    struct statx st;

    if (statx (AT_FDCWD, path, 0, STATX_SIZE, &st) < 0)
        return errno == ENOENT || errno == ENOTDIR ? "deleted" : NULL;
    if (vol->fd >= 0 && recheck_file (vol->fd, path, NULL) < 0)
        return "replaced";
    if (st.stx_size < expected)
        return "truncated";
    if ((vol->final && st.stx_size != expected) ||
        ((thorough || st.stx_size != expected) && lacks_last_batch (self, vol)))
        return "overwritten";
    if (!thorough && vol != self->active && vol->refs == 0) {
        vol->final = true;
        vol->size = st.stx_size;
    }
    return NULL;
}

int volume_check (disk_t *self, volume_t *vol, bool thorough, dfs_error_t *err)
{
    char path[512];
    dfs_error_t why;

    volume_path (self, vol->number, path, sizeof path);
    const char *change = find_change (self, vol, path, thorough);
    if (!change)
        return DFS_OK;
    self->changed_volume = vol->number;
    fail (&why, DFS_EIO, "the volume %s was %s", path, change);
    disk_fail (self, DFS_EIO, why.text);
    return fail_from (err, DFS_EIO, &why);
}

bool volume_check_readable (disk_t *self, const volume_t *vol)
{
    dfs_error_t why;

    if (scan_reads (vol->fd))
        return true;
    fail (&why, DFS_EIO, "cannot read volume %08x: Input/output error", vol->number);
    self->unreadable_volume = vol->number;
    pthread_mutex_lock (&self->lock);
    disk_fail (self, DFS_EIO, why.text);
    pthread_mutex_unlock (&self->lock);
    return false;
}

static int add_file (disk_t *self, uint32_t number, dfs_error_t *err)
{
    char path[512];
    struct stat st;

    volume_path (self, number, path, sizeof path);
    if (stat (path, &st) < 0)
        return fail_errno (err, "%s", path);
    uint64_t size = (uint64_t)st.st_size, held = (uint64_t)st.st_blocks * 512;
    volume_t *vol = volume_add (self, number);
    vol->size = size;
    vol->end = volume_align (size < VOLUME_HEAD_LEN ? VOLUME_HEAD_LEN : size);
    if (held < vol->end)
        vol->punched = (vol->end - held) & ~(uint64_t)(VOLUME_ALIGN - 1);
    self->used += vol->end - vol->punched;
    return DFS_OK;
}

/* Removes the newest volume if a crash has interrupted its creation. */
static int remove_unfinished (disk_t *self, dfs_error_t *err)
{
    dfs_error_t why = {0};
    volume_t *vol = self->n_volumes ? self->volumes[self->n_volumes - 1] : NULL;

    if (!vol || vol->end > VOLUME_HEAD_LEN)
        return DFS_OK;
    if (!volume_use (self, vol->number, &why))
        return fail (err, why.code, "%s", why.text);
    int rc = read_header (self, vol, err);
    volume_done (self, vol);
    return rc == 0 ? volume_remove (self, vol, err) : rc < 0 ? rc : DFS_OK;
}

/* Finds a wrong disk label before the index is discarded because of it. */
static int check_label (disk_t *self, dfs_error_t *err)
{
    for (size_t i = self->n_volumes; i-- > 0;) {
        int rc = volume_check_header (self, self->volumes[i], err);

        if (rc < 0 || !self->volumes[i]->bad)
            return rc;
    }
    return DFS_OK;
}

static int compare_numbers (const void *a, const void *b)
{
    uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;

    return (x > y) - (x < y);
}

int volume_list_all (disk_t *self, dfs_error_t *err)
{
    uint32_t *numbers = NULL;
    size_t n = 0, cap = 0;
    const char *name;
    char path[512];
    int rc;

    snprintf (path, sizeof path, "%s/volumes", self->dir);
    DIR *dir = opendir (path);
    if (!dir)
        return fail_errno (err, "open %s", path);
    while ((rc = io_next_name (dir, &name, err)) == 1) {
        char *end;
        const uint32_t number = (uint32_t)strtoul (name, &end, 16);

        if (end != name + 8 || strcmp (end, ".vol") != 0 || number == 0)
            continue;
        ARRAY_GROW (numbers, cap, n);
        numbers[n++] = number;
    }
    closedir (dir);
    if (n)
        qsort (numbers, n, sizeof *numbers, compare_numbers);
    for (size_t i = 0; rc == 0 && i < n; i++)
        rc = add_file (self, numbers[i], err);
    free (numbers);
    if (rc == 0)
        rc = remove_unfinished (self, err);
    return rc < 0 ? rc : check_label (self, err);
}
