/* SPDX-License-Identifier: MPL-2.0 */
/* The first pass over the index moves nothing. It checks that no disk will need more
 * shards of one stripe than a disk has now. A file records the result, because the
 * moves change those numbers. */
#include "worker/store/maintenance/drain.h"

#include <inttypes.h>
#include <limits.h>
#include <string.h>
#include <sys/param.h>

#include "common/log.h"
#include "common/units.h"
#include "msgs/config/disk_guard.h"
#include "worker/store/maintenance/move.h"
#include "worker/store/write/append.h"

#define CHECKED     DISK_DRAIN "/checked"
#define RETRY_DELAY (600 * SEC) /* after the drain has reported an obstacle */
#define CROWDED     "more shards of a stripe would share a disk: add a disk, or use --force"

enum { PAGE = 256, VAIN_PASSES = 3 };

static bool save (const disk_t *disk, const char *name, const char *text)
{
    char path[PATH_MAX];
    dfs_error_t err;

    snprintf (path, sizeof path, "%s/%s", disk->dir, name);
    if (io_replace (path, text, strlen (text), 0600, &err) == DFS_OK)
        return true;
    log_warn ("disk_drain_failed", "disk=%s err=\"%s\"", disk->dir, err.text);
    return false;
}

static bool report (const disk_t *disk, uint64_t left, const char *obstacle)
{
    char text[1024];

    snprintf (text, sizeof text, "%" PRIu64 "\n%s", left, obstacle);
    return save (disk, DISK_DRAIN_STATE, text);
}

static bool is_target (const disk_t *disk)
{
    return disk->usable && !disk->draining;
}

static uint64_t free_space (disk_t *disk)
{
    if (!is_target (disk) || reserve_lock (disk, NULL) < 0)
        return 0;
    const uint64_t capacity = disk_writable (disk, NULL) < 0 ? 0 : disk_capacity (disk);
    const uint64_t space = capacity - MIN (capacity, disk->used);
    pthread_mutex_unlock (&disk->lock);
    return space;
}

static int count_siblings (store_t *store, disk_t *disk, const copykey_t *key)
{
    const int stored = key->part ? shards_on_disk (store, disk, key) : 0;

    return MAX (stored, 0) + (key->part ? moves_siblings (store->moves, key, disk) : 0);
}

static void check_stripe (drain_t *self, store_t *store, const copykey_t *key)
{
    int total = 0, most = 0, targets = 0;

    for (size_t i = 0; i < store->n; i++) {
        const int n = count_siblings (store, store->disks[i], key) + (i == self->disk);
        total += n;
        most = MAX (most, n);
        targets += is_target (store->disks[i]);
    }
    if (targets > 0 && total > most * targets)
        fail (&self->obstacle, DFS_ENOSPC, CROWDED);
}

/* Prefers an existing copy, the fewest siblings, the same class, and the most space. */
static void plan_replica (drain_t *self, store_t *store, const copykey_t *key,
                          uint64_t bytes)
{
    const uint64_t need = extent_length (bytes);
    disk_t *from = store->disks[self->disk], *to = NULL;
    int best = INT_MAX, fewest = INT_MAX;
    entry_t entry;

    for (size_t i = 0; i < store->n; i++) {
        disk_t *disk = store->disks[i];
        if (!is_target (disk))
            continue;
        if (disk_lookup (disk, key, &entry, NULL) == 1) {
            moves_plan (store->moves, key, bytes, from, disk);
            return;
        }
        const int siblings = count_siblings (store, disk, key);
        const int rank = 2 * siblings + (disk->disk_class != from->disk_class);
        fewest = MIN (fewest, siblings);
        if (self->space[i] >= need &&
            (!to || rank < best ||
             (rank == best && self->space[i] > self->space[to->number]))) {
            to = disk;
            best = rank;
        }
    }
    if (!to)
        fail (&self->obstacle, DFS_ENOSPC, "the other disks lack space: add a disk");
    else if (best / 2 > fewest && !self->force)
        fail (&self->obstacle, DFS_ENOSPC, CROWDED);
    else {
        self->space[to->number] -= need;
        moves_plan (store->moves, key, bytes, from, to);
    }
}

static int end_pass (drain_t *self, disk_t *disk, uint64_t left)
{
    const bool advanced = self->checked
                              ? left < self->left_before
                              : !self->obstacle.code && save (disk, CHECKED, "");

    self->resumes = false;
    self->vain_passes = advanced ? 0 : self->vain_passes + 1;
    if (self->vain_passes >= VAIN_PASSES) {
        const char *why =
            self->obstacle.code ? self->obstacle.text : "no replica moves";
        log_warn ("disk_drain_failed", "disk=%s err=\"%s\"", disk->dir, why);
        report (disk, left, why);
        self->retry_at = clock_mono () + RETRY_DELAY;
    }
    return advanced ? DRAIN_BUSY : DRAIN_WAITS;
}

int drain_plan_batch (drain_t *self, store_t *store)
{
    copykey_t keys[PAGE];
    entry_t entries[PAGE];

    while (self->disk < store->n && !store->disks[self->disk]->draining)
        self->disk++;
    if (self->disk == store->n || !store->disks[self->disk]->usable ||
        clock_mono () < self->retry_at)
        return DRAIN_NONE;
    disk_t *disk = store->disks[self->disk];
    const copykey_t *after = self->resumes ? &self->after : NULL;
    if (!after) {
        self->obstacle = (dfs_error_t){0};
        self->force = disk_has_file (disk->dir, DISK_DRAIN_FORCE);
        self->checked = self->force || disk_has_file (disk->dir, CHECKED);
        disk_checkpoint (disk, NULL); /* the walk sees only its entries */
    }
    index_prefetch_walk (disk->index, after, PAGE);
    if (!disk_try (disk))
        return DRAIN_WAITS;
    const uint64_t left = index_chunks (disk->index);
    const int n = index_walk (disk->index, after, keys, entries, PAGE, &self->obstacle);
    pthread_mutex_unlock (&disk->lock);
    if (!self->report_at)
        log_info ("disk_draining", "disk=%s chunks=%" PRIu64, disk->dir, left);
    if (left == 0 || clock_mono () >= self->report_at) {
        self->report_at = clock_mono () + 5 * SEC;
        if (report (disk, left, "") && left == 0) {
            log_info ("disk_drained", "disk=%s", disk->dir);
            *self = (drain_t){.disk = self->disk + 1};
            return DRAIN_BUSY;
        }
    }
    self->left_before = after ? self->left_before : left;
    for (size_t i = 0; i < store->n; i++)
        self->space[i] = free_space (store->disks[i]);
    for (int i = 0; i < n && !moves_full (store->moves); i++) {
        if (entries[i].state == ENTRY_LIVE && self->checked)
            plan_replica (self, store, &keys[i], entries[i].stored_len);
        else if (entries[i].state == ENTRY_LIVE)
            check_stripe (self, store, &keys[i]);
        self->after = keys[i];
        self->resumes = true;
    }
    return n > 0 ? DRAIN_BUSY : end_pass (self, disk, left);
}
