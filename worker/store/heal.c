/* SPDX-License-Identifier: MPL-2.0 */
/* Closes a disk that has failed, and opens it again once it passes a probe. Opening is
 * thus the only code that repairs files, and the other disks keep serving.
 *
 * Each attempt has its own thread. Only the caller of store_heal changes the disks that
 * store_disks lists, so that it never reports a change under the wrong incarnation. */
#include <fcntl.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "common/daemon/incidents.h"
#include "common/log.h"
#include "common/memory.h"
#include "common/thread/thread.h"
#include "common/units.h"
#include "msgs/mark.h"
#include "msgs/node.h"
#include "worker/store/disk/store_private.h"
#include "worker/store/maintenance/move.h"
#include "worker/store/maintenance/tiers.h"
#include "worker/store/records/scan.h"

#define AWAITED_FOR    (10 * SEC) /* then the brokers replace the disk's replicas */
#define RETRY_MAX      (60 * SEC)
#define RETRY_SHARE    8 /* the delay is this part of the time since the failure */
#define UNRELIABLE_GAP (600 * SEC) /* between reopenings after repeated incidents */
#define POLL_US        2000

static bool is_closing (const store_t *store)
{
    return __atomic_load_n (&store->config.closing, __ATOMIC_RELAXED);
}

/* A new file is used, because a sync of a file whose last sync failed proves nothing.
 */
static int probe_writing (const disk_t *disk, dfs_error_t *err)
{
    static const uint8_t page[VOLUME_ALIGN] = {1};
    char *path = memory_printf ("%s/probe", disk->dir);
    const int fd = io_open (path, O_WRONLY | O_CREAT | O_TRUNC, 0600, err);
    int rc = fd < 0 ? fd : io_pwrite (fd, page, sizeof page, 0, err);

    if (rc == DFS_OK)
        rc = io_fsync (fd, err);
    if (fd >= 0) {
        io_close (fd);
        unlink (path);
    }
    free (path);
    return rc;
}

/* A volume that has been removed meanwhile is left to the opening. */
static int probe_reading (const disk_t *disk, dfs_error_t *err)
{
    char path[512];

    volume_path (disk, disk->unreadable_volume, path, sizeof path);
    const int fd = io_open (path, O_RDONLY, 0, err);
    if (fd < 0)
        return fd == DFS_ENOENT ? DFS_OK : fd;
    const bool readable = scan_reads (fd);

    io_close (fd);
    return readable ? DFS_OK : fail (err, DFS_EIO, "cannot read %s", path);
}

/* A disk that fails the probe stays open, so that its replicas can still be read. */
static int probe (disk_t *disk, dfs_error_t *err)
{
    const store_config_t *config = disk->config;
    mark_t mark;
    int rc =
        mark_expect (disk->dir, config->cluster_id, "worker", config->node, &mark, err);

    if (rc == DFS_OK && disk->unreadable_volume)
        rc = probe_reading (disk, err);
    if (rc == DFS_OK)
        rc = probe_writing (disk, err);
    return error_full (rc) && spare_give (disk) ? probe_writing (disk, err) : rc;
}

/* Waits for every thread that may have seen an earlier state of DISK. */
static void wait_for_users (store_t *store, const disk_t *disk)
{
    pthread_mutex_lock (&store->healing);
    if (store->moves) {
        tiers_destroy (&store->tiers);
        moves_forget_disk (store->moves, disk);
        store->tiers = tiers_new (store);
    }
    pthread_mutex_unlock (&store->healing);
    store_wait_for_calls ();
}

static void take_out_of_service (store_t *store, disk_t *disk)
{
    pthread_mutex_lock (&disk->lock);
    disk->awaited_until = clock_mono () + AWAITED_FOR;
    disk->reopening = disk->usable;
    disk->usable = false;
    pthread_mutex_unlock (&disk->lock);
    wait_for_users (store, disk);
    while (disk->handles > 0) {
        pthread_mutex_lock (&disk->lock);
        chunks_close_late (disk);
        pthread_mutex_unlock (&disk->lock);
        usleep (POLL_US);
    }
    disk_stop (disk);
}

static void *attempt_main (void *arg)
{
    healer_t *self = arg;
    store_t *store = self->store;
    disk_t *old = self->old;
    dfs_error_t err = {0};

    if (probe (old, &err) < 0) {
        log_debug ("disk_probe_failed", "disk=%s err=\"%s\"", old->dir, err.text);
        old->awaited_until = 0;
        return NULL;
    }
    log_warn ("disk_reopening", "disk=%s", old->dir);
    if (old->lock_fd >= 0)
        take_out_of_service (store, old);
    self->fresh = disk_open (&store->config, old->number, store->cache, old);
    if (!self->fresh->usable) {
        pthread_mutex_lock (&old->lock);
        snprintf (old->trouble, sizeof old->trouble, "%s", self->fresh->trouble);
        pthread_mutex_unlock (&old->lock);
        disk_close (&self->fresh);
        return NULL;
    }
    self->fresh->disk_class = old->disk_class;
    store_describe (self->fresh, &self->fresh->said); /* in case it hangs at once */
    self->ready = true;
    while (self->ready && !is_closing (store))
        usleep (POLL_US);
    if (self->ready) {
        disk_close (&self->fresh);
        return NULL;
    }
    wait_for_users (store, old);
    disk_close (&old);
    return NULL;
}

static void install (healer_t *self, uint64_t now)
{
    disk_t *fresh = self->fresh;

    fresh->moved_bytes = self->old->moved_bytes;
    fresh->scrub = self->old->scrub;
    disk_start (fresh);
    self->store->disks[fresh->number] = fresh;
    log_info ("disk_reopened", "disk=%s incidents=%u", fresh->dir, fresh->incidents);
    self->failed_at = 0;
    self->reopened_at = now;
    self->ready = false;
}

/* A disk that was not mounted at the start needs a restart, which finds its class. */
static bool has_failed (disk_t *disk)
{
    if (!disk_try (disk))
        return false;
    const bool failed =
        disk->condition != CONDITION_OK && disk->trouble_code != DFS_ENOTMARKED;

    pthread_mutex_unlock (&disk->lock);
    return failed;
}

static void start_attempt (store_t *store, healer_t *self, disk_t *disk, uint64_t now)
{
    if (disk->incidents >= INCIDENTS_LIMIT && self->reopened_at &&
        now < self->reopened_at + UNRELIABLE_GAP)
        return;
    if (!self->failed_at) {
        self->failed_at = now;
        disk->awaited_until = now + AWAITED_FOR;
    }
    self->store = store;
    self->old = disk;
    self->running = thread_start (&self->thread, 0, attempt_main, self) == 0;
}

/* Returns true if the disk was replaced, or is no longer listed. */
static bool advance (store_t *store, uint32_t number, uint64_t now)
{
    healer_t *self = &store->healers[number];
    disk_t *disk = store->disks[number];

    if (self->ready) {
        install (self, now);
        return true;
    }
    if (self->running && pthread_tryjoin_np (self->thread, NULL) == 0) {
        self->running = false;
        self->retry_at =
            self->failed_at
                ? now + MIN ((now - self->failed_at) / RETRY_SHARE, RETRY_MAX)
                : 0;
    }
    if (!self->running && now >= self->retry_at && has_failed (disk))
        start_attempt (store, self, disk, now);
    if (!disk->reopening || now < disk->awaited_until)
        return false;
    log_error ("disk_given_up", "disk=%s", disk->dir);
    disk->reopening = false;
    return true;
}

uint64_t disks_heal (store_t *self)
{
    uint64_t changed = 0;

    for (uint32_t i = 0; i < self->n; i++)
        changed |= (uint64_t)advance (self, i, clock_mono ()) << i;
    return changed;
}

void store_stop_healing (store_t *self)
{
    __atomic_store_n (&self->config.closing, true, __ATOMIC_RELAXED);
    for (size_t i = 0; i < self->n; i++)
        if (self->healers[i].running)
            pthread_join (self->healers[i].thread, NULL);
}
