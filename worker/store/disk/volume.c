/* SPDX-License-Identifier: MPL-2.0 */
#include <assert.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/io.h"
#include "common/log.h"
#include "common/memory.h"
#include "common/units.h"
#include "worker/store/disk/disk.h"

#define OPEN_MAX_IDLE 256        /* volumes kept open that nobody uses */
#define AHEAD_MAX     (32 * MIB) /* space allocated before it is asked for */
#define AHEAD_SHARE   256        /* … of the capacity */
#define IDLE_TURNS    5          /* of the keeper, after which that space is returned */
#define SMALL_COMMIT  (256 * KIB)
#define MAP_BYTES     (32 * KIB) /* the blocks of a file include its map of extents */
#define ZEROS_MAX     MIB
#define ZEROS_FACTOR  4 /* zeros for each byte of the preceding small commits */

int volume_path (const disk_t *self, uint32_t number, char *out, size_t cap)
{
    int n = snprintf (out, cap, "%s/volumes/%08x.vol", self->dir, number);
    return n < (int)cap ? 0 : -1;
}

static volume_t *volume_new (uint32_t number)
{
    volume_t *vol = calloc (1, sizeof *vol);
    assert (vol);
    vol->number = number;
    vol->fd = -1;
    vol->direct = -1;
    vol->end = VOLUME_HEAD_LEN;
    return vol;
}

/* Keeps the list ascending. */
static void insert (disk_t *self, volume_t *vol)
{
    self->volumes =
        realloc (self->volumes, (self->n_volumes + 1) * sizeof *self->volumes);
    assert (self->volumes);
    size_t i = self->n_volumes++;
    for (; i > 0 && self->volumes[i - 1]->number > vol->number; i--)
        self->volumes[i] = self->volumes[i - 1];
    self->volumes[i] = vol;
}

volume_t *volume_find (const disk_t *self, uint32_t number)
{
    size_t lo = 0;
    size_t hi = self->n_volumes;
    while (lo < hi) {
        size_t mid = (lo + hi) / 2;
        if (self->volumes[mid]->number < number)
            lo = mid + 1;
        else
            hi = mid;
    }
    return lo < self->n_volumes && self->volumes[lo]->number == number
               ? self->volumes[lo]
               : NULL;
}

static void close_fds (volume_t *vol)
{
    io_close (vol->fd);
    io_close (vol->direct);
    vol->fd = vol->direct = -1;
}

static int open_fds (disk_t *self, volume_t *vol, dfs_error_t *err)
{
    char path[512];
    volume_path (self, vol->number, path, sizeof path);
    vol->fd = io_open (path, O_RDWR, 0, err);
    if (vol->fd == DFS_EROFS || vol->fd == DFS_EPERM)
        vol->fd = io_open (path, O_RDONLY, 0, err);
    return vol->fd < 0 ? vol->fd : DFS_OK;
}

/* Direct writes cost a tenth of the CPU of buffered ones; where the file system has
 * none (tmpfs), the buffered fd does. */
int volume_direct (disk_t *self, volume_t *vol)
{
    if (vol->direct >= 0 || self->config->no_direct)
        return vol->direct;
    char path[512];
    volume_path (self, vol->number, path, sizeof path);
    vol->direct = io_open (path, O_RDWR | O_DIRECT, 0, NULL);
    if (vol->direct < 0)
        vol->direct = -1;
    return vol->direct;
}

static void close_idle (disk_t *self)
{
    size_t open = 0;
    for (size_t i = 0; i < self->n_volumes; i++)
        open += self->volumes[i]->fd >= 0;
    for (size_t i = 0; open > OPEN_MAX_IDLE && i < self->n_volumes; i++) {
        volume_t *vol = self->volumes[i];
        if (vol->fd >= 0 && vol->refs == 0 && vol != self->active) {
            close_fds (vol);
            open--;
        }
    }
}

volume_t *volume_use (disk_t *self, uint32_t number, dfs_error_t *err)
{
    volume_t *vol = volume_find (self, number);
    if (!vol) {
        fail (err, DFS_ENOENT, "volume %08x is missing", number);
        return NULL;
    }
    if (vol->fd < 0) {
        close_idle (self);
        if (open_fds (self, vol, err) < 0)
            return NULL;
    }
    vol->refs++;
    return vol;
}

void volume_done (disk_t *self, volume_t *vol)
{
    assert (vol->refs > 0);
    vol->refs--;
    if (vol->inflight == 0 && vol->refs == 0 && vol != self->active &&
        vol->direct >= 0) {
        io_close (vol->direct);
        vol->direct = -1;
    }
}

volume_t *volume_add (disk_t *self, uint32_t number)
{
    volume_t *vol = volume_new (number);
    insert (self, vol);
    return vol;
}

void volume_close_all (disk_t *self)
{
    for (size_t i = 0; i < self->n_volumes; i++) {
        close_fds (self->volumes[i]);
        free (self->volumes[i]);
    }
    free (self->volumes);
    self->volumes = NULL;
    self->n_volumes = 0;
    self->active = NULL;
}

/* --- making and taking space --- */

/* A file of that number that is not known may be full of chunks: it is left alone, and
 * looked into at the next start. */
static int create_file (disk_t *self, uint32_t *number, char path[512],
                        dfs_error_t *err)
{
    for (;; (*number)++) {
        volume_path (self, *number, path, 512);
        int fd = io_open (path, O_RDWR | O_CREAT | O_EXCL, 0600, err);
        if (fd != DFS_EEXIST)
            return fd;
        log_error ("volume_unknown", "disk=%s volume=%08x", self->dir, *number);
    }
}

static volume_t *create (disk_t *self, dfs_error_t *err)
{
    uint32_t number =
        self->n_volumes ? self->volumes[self->n_volumes - 1]->number + 1 : 1;
    if (number <= self->durable.volume)
        number = self->durable.volume + 1;
    char path[512];
    char dir[512];
    int fd = create_file (self, &number, path, err);
    if (fd < 0)
        return NULL;
    volume_head_t head = {.number = number,
                          .incarnation = self->incarnation,
                          .first_batch = self->next_batch,
                          .first_seq = self->next_seq,
                          .created = clock_wall ()};
    memcpy (head.disk_id, self->id, 16);
    uint8_t page[VOLUME_HEAD_LEN] = {0};
    volume_head_pack (&head, page);
    snprintf (dir, sizeof dir, "%s/volumes", self->dir);
    volume_t *vol = volume_new (number);
    vol->fd = fd;
    int rc = io_pwrite (vol->fd, page, sizeof page, 0, err);
    /* The header becomes durable with the first batch, by the fdatasync of that. */
    if (rc == 0 && !self->config->memory_durability)
        rc = io_sync_dir (dir, err);
    if (rc < 0) {
        close_fds (vol);
        free (vol);
        unlink (path);
        return NULL;
    }
    insert (self, vol);
    self->used += vol->end;
    return vol;
}

/* XFS also allocates ahead by itself, and never takes that back from a file on which
 * fallocate was used. */
static bool has_space_ahead (const volume_t *vol)
{
    struct stat st;

    return MAX (vol->allocated, vol->zeroed) > vol->end ||
           (vol->idle_turns <= IDLE_TURNS && fstat (vol->fd, &st) == 0 &&
            (uint64_t)st.st_blocks * 512 > vol->end - vol->punched + MAP_BYTES);
}

void volume_trim (disk_t *self, volume_t *vol)
{
    vol->small_run = 0;
    if (!has_space_ahead (vol) || disk_writable (self, NULL) < 0 ||
        volume_check (self, vol, true, NULL) < 0 ||
        !volume_use (self, vol->number, NULL))
        return;
    if (io_ftruncate (vol->fd, vol->end, NULL) == 0) /* a hint: a start cuts it, too */
        vol->size = vol->end;
    vol->allocated = vol->zeroed = 0;
    volume_done (self, vol);
}

void volume_trim_idle (disk_t *self)
{
    volume_t *vol = self->active;

    if (!vol)
        return;
    vol->idle_turns = vol->end == vol->idle_end ? vol->idle_turns + 1 : 0;
    vol->idle_end = vol->end;
    if (vol->idle_turns >= IDLE_TURNS && vol->inflight == 0)
        volume_trim (self, vol);
}

int volume_roll (disk_t *self, dfs_error_t *err)
{
    dfs_error_t mine = {0};
    volume_t *old = self->active;
    volume_t *fresh = create (self, &mine);
    if (!fresh)
        return fail (err, mine.code, "cannot create a volume: %s", mine.text);
    self->active = fresh;
    if (old) {
        volume_trim (self, old);
        old->refs++; /* volume_done closes what is idle */
        volume_done (self, old);
    }
    return DFS_OK;
}

int volume_take (disk_t *self, uint64_t len, volume_t **out, uint64_t *offset,
                 dfs_error_t *err)
{
    volume_t *vol = self->active;
    /* A write would give a truncated file its size back. */
    if (vol && volume_check (self, vol, false, err) < 0)
        return DFS_EIO;
    if (!vol || (vol->end > VOLUME_HEAD_LEN && vol->end + len > self->volume_size)) {
        int rc = volume_roll (self, err);
        if (rc < 0)
            return rc;
        vol = self->active;
    }
    dfs_error_t mine = {0};
    if (!volume_use (self, vol->number, &mine))
        return fail (err, mine.code, "%s", mine.text);
    *out = vol;
    *offset = vol->end;
    vol->end += len;
    self->used += len;
    return DFS_OK;
}

/* How much to allocate at once for LEN bytes at OFFSET: each call waits for the journal
 * of the file system, so a stream of chunks makes few of them. Not more than the volume
 * has taken so far, nor much of the disk. */
static uint64_t ahead (disk_t *self, const volume_t *vol, uint64_t offset, uint64_t len)
{
    uint64_t most = disk_capacity (self) / AHEAD_SHARE;
    most = most < AHEAD_MAX ? most : AHEAD_MAX;
    most = most < vol->end ? most : vol->end;
    uint64_t rest = self->volume_size > offset ? self->volume_size - offset : 0;
    most = volume_align (most < rest ? most : rest);
    return most > len && disk_room (self, most, false, NULL) == DFS_OK ? most : len;
}

/* A sync of new blocks also commits the journal of the file system, which costs a
 * second disk flush, even if the blocks are preallocated. A sync of overwritten zeros
 * does not.
 *
 * The lock keeps other items out of the range until the zeros are in the page cache. A
 * later direct write to the range makes the kernel write those pages first. */
int volume_prepare_commits (disk_t *self, volume_t *vol, uint64_t bytes,
                            dfs_error_t *err)
{
    uint64_t len = MIN (ZEROS_FACTOR * vol->small_run, ZEROS_MAX);

    vol->small_run = bytes <= SMALL_COMMIT ? vol->small_run + bytes : 0;
    if (vol->small_run == 0 || vol != self->active || vol->end <= vol->zeroed ||
        vol->end >= self->volume_size || self->config->memory_durability ||
        self->copy_on_write)
        return DFS_OK;
    len = MIN (len, disk_capacity (self) / AHEAD_SHARE);
    len = MIN (len, self->volume_size - vol->end) / VOLUME_ALIGN * VOLUME_ALIGN;
    if (len == 0 || disk_room (self, len, false, NULL) < 0)
        return DFS_OK;
    void *zeros = memory_zalloc (len);
    int rc = io_pwrite (vol->fd, zeros, len, vol->end, err);
    free (zeros);
    vol->zeroed = vol->end + len;
    if (!error_passes (rc))
        return rc;
    volume_trim (self, vol);
    return DFS_OK;
}

/* Writes into space that is there already go to the disk without waiting for each other
 * (and for the journal), and find it full before they begin. */
static int allocate (disk_t *self, volume_t *vol, uint64_t offset, uint64_t len,
                     bool *allocated, dfs_error_t *err)
{
    dfs_error_t mine = {0};
    *allocated = offset + len <= vol->allocated;
    if (*allocated || vol->scattered)
        return DFS_OK;
    if (self->copy_on_write) {
        /* The allocation must be exactly the range that will become a hole. */
        offset += EXTENT_DATA;
        len -= EXTENT_DATA;
    }
    uint64_t step = self->copy_on_write ? len : ahead (self, vol, offset, len);
    int rc = step > len ? io_fallocate (vol->fd, offset, step, &mine) : DFS_ENOSPC;
    if (rc < 0) {
        if (step > len && error_full (rc))
            io_punch (vol->fd, offset, step, NULL); /* what it found before */
        step = len;
        rc = io_fallocate (vol->fd, offset, len, &mine);
    }
    *allocated = rc == DFS_OK;
    if (rc == DFS_OK)
        vol->allocated = offset + step;
    disk_refused (self, rc);
    if (error_full (rc))
        io_punch (vol->fd, offset, len, NULL);
    if (error_full (rc) || error_kind (rc) == ERROR_DEVICE)
        return fail (err, rc, "%s", mine.text);
    vol->scattered = rc < 0;
    return DFS_OK;
}

int volume_reserve (disk_t *self, const record_t *rec, volume_t **vol, uint64_t *offset,
                    uint64_t *promised, dfs_error_t *err)
{
    uint64_t len = extent_length (rec->stored_len);
    int rc = volume_take (self, len, vol, offset, err);
    if (rc < 0)
        return rc;
    extent_head_t head = {.state = EXTENT_RESERVED,
                          .volume = (*vol)->number,
                          .offset = *offset,
                          .length = len,
                          .key = rec->key,
                          .stored_len = rec->stored_len,
                          .true_len = rec->true_len,
                          .birth = rec->birth};
    memcpy (head.disk_id, self->id, 16);
    uint8_t page[VOLUME_ALIGN] = {0};
    extent_head_pack (&head, page);
    /* Under the lock: the header is in the file before anything behind it is, so one
     * fdatasync makes both durable and the scan can step over. */
    bool allocated;
    rc = allocate (self, *vol, *offset, len, &allocated, err);
    if (rc == 0)
        rc = io_pwrite ((*vol)->fd, page, sizeof page, *offset, err);
    if (rc < 0) {
        if ((*vol)->end == *offset + len) {
            (*vol)->end = *offset;
            self->used -= len;
        }
        volume_done (self, *vol);
        *vol = NULL;
        return rc;
    }
    /* The data bypasses the cache, so the sync would have to seek back to the header. */
    if (rec->stored_len > MIB)
        io_writeback ((*vol)->fd, *offset, sizeof page);
    volume_direct (self, *vol);
    *promised = allocated ? 0 : len - EXTENT_DATA;
    self->promised += *promised;
    (*vol)->inflight++;
    return DFS_OK;
}

int volume_remove (disk_t *self, volume_t *vol, dfs_error_t *err)
{
    assert (vol->refs == 0 && vol->inflight == 0 && vol != self->active);
    char path[512];
    volume_path (self, vol->number, path, sizeof path);
    int rc = io_unlink (path, err);
    if (rc < 0 && rc != DFS_ENOENT)
        return rc;
    disk_freed (self, vol->end - vol->punched);
    size_t i = 0;
    while (self->volumes[i] != vol)
        i++;
    memmove (self->volumes + i, self->volumes + i + 1,
             (--self->n_volumes - i) * sizeof *self->volumes);
    close_fds (vol);
    free (vol);
    return DFS_OK; /* should it come back after a crash, it is empty still */
}

/* --- bytes --- */

/* The range is widened to full pages, because the kernel evicts no partial page. */
void volume_forget_pages (const volume_t *vol, uint64_t offset, uint64_t len)
{
    uint64_t page = (uint64_t)sysconf (_SC_PAGESIZE);
    uint64_t from = offset / page * page;
    uint64_t to = (offset + len + page - 1) / page * page;
    posix_fadvise (vol->fd, (off_t)from, (off_t)(to - from), POSIX_FADV_DONTNEED);
}

int volume_write_data (disk_t *self, volume_t *vol, uint64_t offset, const void *data,
                       size_t len, dfs_error_t *err)
{
    const uint8_t *p = data;
    if (vol->direct < 0) {
        int rc = io_pwrite (vol->fd, data, len, offset, err);
        if (rc == 0)
            io_writeback (vol->fd, offset, len);
        return rc;
    }
    int rc = DFS_OK;
    uint8_t *page = buf_wait (self->staging);
    size_t cap = buf_size (self->staging);
    while (len && rc == 0) {
        size_t n = len < cap ? len : cap;
        size_t padded = (size_t)volume_align (n);
        memcpy (page, p, n);
        memset (page + n, 0, padded - n);
        rc = io_pwrite (vol->direct, page, padded, offset, err);
        p += n;
        offset += n;
        len -= n;
    }
    buf_put (self->staging, page);
    return rc;
}
