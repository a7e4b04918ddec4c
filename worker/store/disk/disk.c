/* SPDX-License-Identifier: MPL-2.0 */
#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/statvfs.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "common/bytes.h"
#include "common/clock.h"
#include "common/daemon/recheck.h"
#include "common/io.h"
#include "common/log.h"
#include "common/units.h"
#include "msgs/node.h"
#include "worker/store/disk/disk.h"
#include "worker/store/disk/store_private.h"

#define STATE_FORMAT  1
#define STATE_PACKED  32 /* "DFSS", format u32, incarnation u64, zero, CRC32C */
#define SPACE_FRESH   (100 * MS)
#define QUOTA_FRESH   (10 * SEC) /* then it is tried again */
#define FULL_BELOW    (4 * MIB)  /* a disk that cannot take so much is full */
#define RESERVE_MAX   (256 * MIB)
#define RESERVE_SHARE 32 /* of the capacity, when no reserve is set */
#define DAY                 (24 * 3600 * SEC)
#define HISTORY_PENDING_MAX 24576 /* unsaved entries; writers wait at 32768 */

/* --- condition --- */

void disk_fail (disk_t *self, int code, const char *text)
{
    if (self->condition != CONDITION_OK)
        return;
    self->condition = code == DFS_EROFS ? CONDITION_READ_ONLY : CONDITION_FAILING;
    self->trouble_code = code == DFS_EROFS ? DFS_EROFS : DFS_EIO;
    snprintf (self->trouble, sizeof self->trouble, "%.255s", text);
    log_error ("disk_failed", "disk=%s condition=%s err=\"%s\"", self->dir,
               worker_condition_name (self->condition), text);
    pthread_cond_broadcast (&self->room);
}

int disk_check_present (disk_t *self, const volume_t *vol, dfs_error_t *err)
{
    char path[512];

    snprintf (path, sizeof path, "%s/dfs-lock", self->dir);
    int rc = recheck_file (self->lock_fd, path, err);
    if (rc < 0)
        self->vanished = true;
    if (rc == DFS_OK && vol && volume_path (self, vol->number, path, sizeof path) == 0)
        rc = recheck_file (vol->fd, path, err);
    return rc;
}

int disk_writable (const disk_t *self, dfs_error_t *err)
{
    if (!self->usable)
        return fail (err, DFS_EIO, "disk %s is not in use: %s", self->dir,
                     self->trouble);
    if (self->condition == CONDITION_OK)
        return DFS_OK;
    return fail (err, self->trouble_code, "disk %s is %s: %s", self->dir,
                 worker_condition_name (self->condition), self->trouble);
}

/* --- space --- */

/* A kernel that turns a file system read-only lets writes that are under way fail
 * first, with another error. */
static void turned_read_only (disk_t *self)
{
    char text[sizeof self->trouble];

    if (self->condition == CONDITION_FAILING) {
        snprintf (text, sizeof text,
                  "the file system became read-only after this error: %.200s",
                  self->trouble);
        self->condition = CONDITION_OK;
        disk_fail (self, DFS_EROFS, text);
    } else {
        disk_fail (self, DFS_EROFS, "the file system is mounted read-only");
    }
}

/* Newer kernels do not even set the flag: only a change tells. */
void disk_try_change (disk_t *self)
{
    char path[512];
    snprintf (path, sizeof path, "%s/try", self->dir);
    int fd = open (path, O_CREAT | O_WRONLY | O_CLOEXEC, 0600);
    bool refused = fd < 0 && errno == EROFS;
    if (fd >= 0) {
        close (fd);
        unlink (path);
    }
    pthread_mutex_lock (&self->lock);
    if (refused)
        turned_read_only (self);
    pthread_mutex_unlock (&self->lock);
}

static void look_at_space (disk_t *self)
{
    uint64_t now = clock_mono ();
    if (self->space_at && now - self->space_at < SPACE_FRESH)
        return;
    struct statvfs st;
    if (statvfs (self->dir, &st) < 0)
        return;
    uint64_t avail = (uint64_t)st.f_bavail * st.f_frsize;
    self->space_free = avail > self->promised ? avail - self->promised : 0;
    if (self->quota_at && now - self->quota_at < QUOTA_FRESH)
        self->space_free = 0;
    self->space_at = now;
    if (st.f_flag & ST_RDONLY)
        turned_read_only (self);
}

void disk_refused (disk_t *self, int code)
{
    if (code != DFS_EQUOTA)
        return;
    self->quota_at = clock_mono ();
    self->space_at = 0;
}

/* The capacity is the sum of the used and the free space, so the cached free space
 * would make the disk appear smaller and still full. */
void disk_freed (disk_t *self, uint64_t bytes)
{
    self->used -= bytes;
    self->quota_at = 0;
    self->space_at = 0;
}

static uint64_t bound (const disk_t *self)
{
    uint64_t fs = self->used + self->space_free;
    return self->capacity && self->capacity < fs ? self->capacity : fs;
}

static uint64_t reserve_of (const disk_t *self)
{
    uint64_t share = bound (self) / RESERVE_SHARE;
    if (self->reserve)
        return self->reserve;
    return share < RESERVE_MAX ? share : RESERVE_MAX;
}

void disk_probe_file_system (disk_t *self)
{
    const int punch = FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE;
    struct statfs st;

    self->copy_on_write =
        fstatfs (self->lock_fd, &st) == 0 && (uint32_t)st.f_type == BTRFS_SUPER_MAGIC;
    /* The range is beyond the end of the file. */
    self->no_holes =
        fallocate (self->lock_fd, punch, MIB, VOLUME_ALIGN) < 0 && errno == EOPNOTSUPP;
    if (!self->no_holes)
        return;
    /* On a full disk, compaction must fit the rest of a volume into the reserve. */
    look_at_space (self);
    self->volume_size =
        MIN (self->volume_size, volume_align (MAX (reserve_of (self), MIB)));
}

uint64_t disk_capacity (disk_t *self)
{
    look_at_space (self);
    uint64_t reserve = reserve_of (self);
    return bound (self) > reserve ? bound (self) - reserve : 0;
}

static bool fits (const disk_t *self, uint64_t len, uint64_t keep)
{
    uint64_t limit = bound (self);
    return !self->index_full && limit >= keep && self->used + len <= limit - keep &&
           self->space_free >= len + keep;
}

int disk_room (disk_t *self, uint64_t len, bool use_reserve, dfs_error_t *err)
{
    look_at_space (self);
    int rc = disk_writable (self, err);
    if (rc < 0)
        return rc;
    if (self->draining && !use_reserve)
        return fail (err, DFS_ENOSPC, "disk %s is being drained", self->dir);
    if (!fits (self, len, use_reserve ? 0 : reserve_of (self))) {
        self->space_at = 0; /* space may have come back since the last look */
        look_at_space (self);
    }
    if (self->index_full)
        return fail (err, DFS_ENOSPC, "the index directory %s is full",
                     self->place.parent);
    if (!fits (self, len, use_reserve ? 0 : reserve_of (self)))
        return fail (err, DFS_ENOSPC, "disk %s is full", self->dir);
    self->space_free -= len;
    return DFS_OK;
}

bool disk_full (disk_t *self)
{
    look_at_space (self);
    return !fits (self, FULL_BELOW, reserve_of (self));
}

/* --- incarnation --- */

static void state_path (const disk_t *self, char *out, size_t cap)
{
    snprintf (out, cap, "%s/store-state", self->dir);
}

static int read_state (disk_t *self, dfs_error_t *err)
{
    char path[512];
    void *data;
    size_t len;
    state_path (self, path, sizeof path);
    int rc = io_slurp (path, 4096, &data, &len, err);
    if (rc < 0)
        return rc;
    const uint8_t *p = data;
    if (len != STATE_PACKED || memcmp (p, "DFSS", 4) != 0 ||
        get_le32 (p + 28) != digest_crc32c (0, p, 28))
        rc = fail (err, DFS_EDAMAGED, "%s is damaged", path);
    else if (get_le32 (p + 4) != STATE_FORMAT)
        rc = fail (err, DFS_EVERSION, "%s has an unknown format", path);
    else
        self->incarnation = get_le64 (p + 8);
    free (data);
    return rc;
}

int disk_renew (disk_t *self, dfs_error_t *err)
{
    uint64_t now = clock_wall ();
    uint64_t next = now > self->incarnation ? now : self->incarnation + 1;
    uint8_t p[STATE_PACKED] = "DFSS";
    put_le32 (p + 4, STATE_FORMAT);
    put_le64 (p + 8, next);
    put_le32 (p + 28, digest_crc32c (0, p, 28));
    char path[512];
    state_path (self, path, sizeof path);
    dfs_error_t mine = {0};
    int rc = io_replace (path, p, sizeof p, 0600, &mine);
    if (error_full (rc) && spare_give (self))
        rc = io_replace (path, p, sizeof p, 0600, &mine);
    if (rc < 0)
        return fail (err, rc, "%s", mine.text);
    self->incarnation = next;
    return DFS_OK;
}

static int make_volumes_dir (disk_t *self, dfs_error_t *err)
{
    char path[512];
    snprintf (path, sizeof path, "%s/volumes", self->dir);
    dfs_error_t mine = {0};
    int rc = io_mkdir (path, 0700, &mine);
    if (rc < 0 && rc != DFS_EEXIST)
        return fail (err, rc, "%s", mine.text);
    return DFS_OK; /* durable with the state, which is saved next to it */
}

/* A directory without a state is one that was never opened; the state comes last, so
 * later a missing volumes directory is noticed. */
int disk_load_incarnation (disk_t *self, dfs_error_t *err)
{
    dfs_error_t mine = {0};
    int rc = read_state (self, &mine);
    if (rc == DFS_ENOENT)
        rc = make_volumes_dir (self, err);
    else if (rc < 0 && rc != DFS_EDAMAGED)
        return fail (err, rc, "%s", mine.text);
    else if (rc == DFS_OK)
        return DFS_OK;
    if (rc == DFS_EDAMAGED)
        log_error ("store_state_damaged", "disk=%s err=\"%s\"", self->dir, mine.text);
    if (rc < 0 && rc != DFS_EDAMAGED)
        return rc;
    return disk_renew (self, err);
}

/* --- lookups --- */

void disk_check_index (disk_t *self)
{
    bool broken = index_broken (self->index);

    if (!self->index_bad && (broken || index_damaged (self->index))) {
        self->index_bad = true;
        char bad[512];
        snprintf (bad, sizeof bad, "%s/index-bad", self->dir);
        io_replace (bad, "", 0, 0600, NULL);
        log_error ("index_damaged", "disk=%s action=rebuild", self->dir);
        if (!broken)
            disk_fail (self, DFS_EIO, "the index is damaged");
    }
    if (broken && !self->index_lost) { /* the disk was pulled, or the file truncated */
        self->index_lost = true;
        disk_fail (self, DFS_EIO,
                   "cannot read the index: the disk is missing or damaged");
    }
}

/* The scrub verifies a replica when it reads the record that stored it. */
static void add_scrub_time (const disk_t *self, entry_t *entry)
{
    const bool large = entry->seal_volume != 0;
    const volume_t *vol =
        volume_find (self, large ? entry->seal_volume : entry->volume);

    if (vol && !vol->scrub.suspect && vol->scrub.at > entry->verified &&
        (large ? entry->seal_offset : entry->offset) < vol->scrub.end)
        entry->verified = vol->scrub.at;
}

int disk_find (disk_t *self, const copykey_t *key, entry_t *entry, dfs_error_t *err)
{
    if (!self->usable)
        return fail (err, DFS_EUNAVAIL, "disk %s is not in use: %s", self->dir,
                     self->trouble);
    if (entry_table_size (self->leaving) && entry_table_get (self->leaving, key))
        return 0;
    int rc = index_get (self->index, key, entry, err);
    if (rc < 0)
        disk_check_index (self);
    if (rc < 0 && self->index_bad) /* the replica is probably intact */
        return fail (err, DFS_EUNAVAIL, "the index of %s awaits its rebuild",
                     self->dir);
    if (rc == 1 && entry->state != ENTRY_LIVE)
        return entry->state == ENTRY_DAMAGED
                   ? fail (err, DFS_EDAMAGED, "the replica is damaged")
                   : 0;
    if (rc == 1)
        add_scrub_time (self, entry);
    return rc;
}

int disk_lookup (disk_t *self, const copykey_t *key, entry_t *entry, dfs_error_t *err)
{
    if (!disk_try (self))
        return fail (err, DFS_ETIMEOUT, "disk %s is not responding", self->dir);
    int rc = disk_find (self, key, entry, err);
    pthread_mutex_unlock (&self->lock);
    return rc;
}

uint64_t disk_newest_stripe (const disk_t *self, const copykey_t *key,
                             const entry_t *entry)
{
    const entry_t *queued = entry_table_get (self->renewing, key);

    return (queued && queued->birth > entry->birth ? queued : entry)->stripe.id;
}

uint64_t disk_newest_birth (const disk_t *self, const copykey_t *key,
                            const entry_t *entry)
{
    const entry_t *renewed = entry_table_get (self->renewing, key);
    return renewed && renewed->birth > entry->birth ? renewed->birth : entry->birth;
}

static int search_disks (store_t *self, const copykey_t *key, disk_t **disk,
                         entry_t *entry, dfs_error_t *err)
{
    int worst = 0;
    for (size_t i = 0; i < self->n; i++) {
        *disk = self->disks[i];
        if (!disk_listed (*disk))
            continue;
        dfs_error_t mine = {0};
        int rc = disk_lookup (*disk, key, entry, &mine);
        if (rc == 1)
            return 1;
        if (rc < 0 && rc != DFS_EDAMAGED && worst == 0)
            worst = fail (err, rc, "%s", mine.text);
    }
    return worst;
}

int store_locate (store_t *self, const copykey_t *key, disk_t **disk, entry_t *entry,
                  dfs_error_t *err)
{
    uint64_t releases = atomic_load (&self->releases);
    int rc = search_disks (self, key, disk, entry, err);
    if (rc != 1 && atomic_load (&self->releases) != releases)
        rc = search_disks (self, key, disk, entry, err);
    return rc;
}

/* --- read history --- */

uint16_t disk_today (const disk_t *self)
{
    return self->config->today ? self->config->today ()
                               : (uint16_t)(clock_wall () / DAY);
}

void disk_set_history (disk_t *self, const copykey_t *key, read_history_t history)
{
    entry_t old, entry;
    if (disk_writable (self, NULL) < 0 ||
        index_pending (self->index) > HISTORY_PENDING_MAX ||
        disk_find (self, key, &old, NULL) != 1 ||
        (old.history.day == history.day && old.history.bits == history.bits))
        return;
    entry = old;
    entry.history = history;
    index_put (self->index, key, &old, &entry);
    if (key->part == 0 && read_history_is_hot (history, disk_today (self)))
        atomic_store (&self->has_hot, true);
}

bool disks_mark_read (store_chunk_t *chunk)
{
    disk_t *disk = chunk->disk;
    uint16_t today = disk_today (disk);
    entry_t entry;
    disk->used_at = clock_mono ();
    if (!read_history_add (&chunk->entry.history, today) || !disk_try (disk))
        return false;
    bool first = disk_find (disk, &chunk->info.key, &entry, NULL) == 1 &&
                 read_history_add (&entry.history, today);
    if (first)
        disk_set_history (disk, &chunk->info.key, entry.history);
    pthread_mutex_unlock (&disk->lock);
    return first && chunk->info.key.part && read_history_is_hot (entry.history, today);
}
