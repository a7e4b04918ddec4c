/* SPDX-License-Identifier: MPL-2.0 */
#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "common/log.h"
#include "common/thread/thread.h"
#include "common/units.h"
#include "msgs/node.h"
#include "worker/store/disk/store_private.h"
#include "worker/store/maintenance/move.h"
#include "worker/store/maintenance/tiers.h"

#define PAGE       256
#define OPEN_TRIES 10

#define DISKS_ENTRY(name) .name = disks_##name,
const store_backend_t disks_backend = {STORE_OPERATIONS (DISKS_ENTRY)};

/* A disk that is left out counts as lost: not for want of descriptors or memory, which
 * others may have taken for a moment. */
static disk_t *open_disk (const store_t *self, uint32_t number)
{
    disk_t *disk = disk_open (&self->config, number, self->cache, NULL);

    for (int i = 0; !disk->usable && error_kind (disk->trouble_code) == ERROR_AGAIN &&
                    i < OPEN_TRIES;
         i++) {
        disk_close (&disk);
        nanosleep (&(struct timespec){.tv_nsec = 200 * MS}, NULL);
        disk = disk_open (&self->config, number, self->cache, NULL);
    }
    if (disk->usable)
        disk_start (disk);
    return disk;
}

typedef struct opening {
    store_t *store;
    uint32_t number;
    pthread_t thread;
    bool threaded;
} opening_t;

static void *opening_main (void *arg)
{
    opening_t *opening = arg;
    opening->store->disks[opening->number] =
        open_disk (opening->store, opening->number);
    return NULL;
}

/* Recovery and rebuilds wait mostly for their own disk, so they run in parallel. */
static void open_disks (store_t *self)
{
    opening_t openings[DISKS_MAX];
    for (uint32_t i = 0; i < self->n; i++) {
        opening_t *opening = &openings[i];
        *opening = (opening_t){.store = self, .number = i};
        opening->threaded =
            i + 1 < self->n &&
            thread_start (&opening->thread, 0, opening_main, opening) == 0;
        if (!opening->threaded)
            opening_main (opening);
    }
    for (size_t i = 0; i < self->n; i++)
        if (openings[i].threaded)
            pthread_join (openings[i].thread, NULL);
}

store_t *store_open (const store_config_t *config, dfs_error_t *err)
{
    if (config->n_dirs == 0 || config->n_dirs > DISKS_MAX) {
        fail (err, DFS_ECONFIG,
              "%zu data directories are configured, but a worker needs 1 to %d",
              config->n_dirs, DISKS_MAX);
        return NULL;
    }
    store_t *self = calloc (1, sizeof *self);
    assert (self);
    self->config = *config;
    self->cache = cache_new (config->cache_size);
    self->n = config->n_dirs;
    pthread_mutex_init (&self->healing, NULL);
    open_disks (self);
    size_t usable = 0, draining = 0;
    for (size_t i = 0; i < self->n; i++) {
        usable += self->disks[i]->usable;
        draining += self->disks[i]->draining;
    }
    if (usable == 0) {
        fail (err, self->disks[0]->trouble_code, "%s", self->disks[0]->trouble);
        store_close (&self);
    } else if (store_classify_disks (self) || draining > 0) {
        self->moves = moves_new (self);
        self->tiers = tiers_new (self);
    }
    return self;
}

void disks_close (store_t **self_p)
{
    store_t *self = *self_p;
    if (!self)
        return;
    store_stop_healing (self);
    tiers_destroy (&self->tiers);
    moves_destroy (&self->moves);
    for (size_t i = 0; i < self->n; i++)
        disk_close (&(disk_t *){self->disks[i]});
    pthread_mutex_destroy (&self->healing);
    cache_destroy (&self->cache);
    free (self);
    *self_p = NULL;
}

int disks_find (store_t *self, const copykey_t *key, store_info_t *info,
                dfs_error_t *err)
{
    disk_t *disk;
    entry_t entry;
    int rc = store_locate (self, key, &disk, &entry, err);
    if (rc == 1)
        store_fill_info (disk, key, &entry, info);
    return rc;
}

static int drop_on_disk (disk_t *disk, const copykey_t *key, uint64_t birth_limit,
                         dfs_error_t *err)
{
    entry_t entry;

    pthread_mutex_lock (&disk->lock);
    int rc = disk_find (disk, key, &entry, err);
    if (rc == 0 || rc == DFS_EDAMAGED) {
        rc = DFS_ENOENT;
    } else if (rc == 1) {
        entry.birth = disk_newest_birth (disk, key, &entry);
        rc = entry.birth >= birth_limit ? DFS_ECONFLICT
                                        : commit_note (disk, RECORD_GONE, key, &entry,
                                                       entry.birth, 0, NULL, err);
    }
    pthread_mutex_unlock (&disk->lock);
    return rc;
}

int disks_drop (store_t *self, const copykey_t *key, uint64_t birth_limit,
                dfs_error_t *err)
{
    bool dropped = false, younger = false;
    int failure = moves_begin_drop (self->moves, key, err);
    if (failure < 0)
        return failure;
    for (size_t i = 0; i < self->n; i++) {
        int rc = disk_listed (self->disks[i])
                     ? drop_on_disk (self->disks[i], key, birth_limit, err)
                     : DFS_ENOENT;
        dropped |= rc == DFS_OK;
        younger |= rc == DFS_ECONFLICT;
        if (rc < 0 && rc != DFS_ENOENT && rc != DFS_ECONFLICT)
            failure = rc;
    }
    moves_end_drop (self->moves);
    if (failure < 0 || dropped)
        return failure;
    if (younger)
        return fail (err, DFS_ECONFLICT,
                     "the replica is newer than the order to delete it");
    return fail (err, DFS_ENOENT, "no such chunk");
}

void disks_acknowledge (store_t *self, uint32_t disk, uint64_t seq)
{
    if (disk < self->n)
        atomic_store (&self->disks[disk]->acknowledged, seq);
}

static disk_t *disk_at (store_t *self, uint32_t disk, dfs_error_t *err)
{
    if (disk < self->n && self->disks[disk]->usable)
        return self->disks[disk];
    fail (err, DFS_ENOENT, "disk %u does not exist or is not usable", disk);
    return NULL;
}

int disks_changes (store_t *self, uint32_t number, uint64_t first, store_change_t *out,
                   size_t max, dfs_error_t *err)
{
    disk_t *disk = disk_at (self, number, err);
    if (!disk)
        return DFS_ENOENT;
    index_prefetch_changes (disk->index, first, max);
    pthread_mutex_lock (&disk->lock);
    int rc = index_changes (disk->index, first, out, max, err);
    pthread_mutex_unlock (&disk->lock);
    return rc;
}

int disks_inventory (store_t *self, uint32_t number, const copykey_t *after,
                     store_info_t *out, size_t max, uint64_t *seq, dfs_error_t *err)
{
    disk_t *disk = disk_at (self, number, err);
    if (!disk)
        return DFS_ENOENT;
    /* From the checkpoint on, every later difference is a change with a higher number.
     */
    int rc = after ? DFS_OK : disk_checkpoint (disk, err);
    if (rc < 0 && !error_full (rc)) /* the last one does as well, with more changes */
        return rc;
    copykey_t *keys = malloc (PAGE * sizeof *keys);
    entry_t *entries = malloc (PAGE * sizeof *entries);
    assert (keys && entries);
    copykey_t cursor;
    if (after)
        cursor = *after;
    size_t n = 0;
    int got = 1;
    while (got > 0 && n < max) {
        size_t want = max - n < PAGE ? max - n : PAGE;
        index_prefetch_walk (disk->index, after ? &cursor : NULL, want);
        pthread_mutex_lock (&disk->lock);
        if (!after && seq)
            *seq = index_position (disk->index).next_seq - 1;
        got =
            index_walk (disk->index, after ? &cursor : NULL, keys, entries, want, err);
        pthread_mutex_unlock (&disk->lock);
        for (int i = 0; i < got; i++)
            if (entries[i].state == ENTRY_LIVE)
                store_fill_info (disk, &keys[i], &entries[i], &out[n++]);
        if (got > 0)
            cursor = keys[got - 1];
        after = &cursor;
    }
    free (keys);
    free (entries);
    return got < 0 ? got : (int)n;
}

/* Locked. */
void store_describe (disk_t *disk, store_disk_t *out)
{
    if (disk->usable)
        disk_check_index (disk);
    if (!disk->reopening)
        *out = (store_disk_t){.usable = disk->usable};
    out->condition = disk->condition;
    memcpy (out->dir, disk->dir, sizeof out->dir);
    memcpy (out->trouble, disk->trouble, sizeof out->trouble);
    memcpy (out->id, disk->id, sizeof out->id);
    out->incarnation = disk->incarnation;
    out->disk_class = disk->disk_class;
    if (disk->disk_class == DISK_SSD)
        out->moved_down = atomic_load (&disk->moved_bytes);
    else
        out->moved_up = atomic_load (&disk->moved_bytes);
    out->scrubbed_at = disk->scrubbed_at;
    out->damaged_at = disk->damaged_at;
    out->incidents = disk->incidents;
    if (disk->trouble_code == DFS_ENOTMARKED ||
        (disk->vanished && disk->condition == CONDITION_FAILING))
        out->fault = STORE_FAULT_MISSING;
    else if (disk->index_bad && !disk->index_lost)
        out->fault = STORE_FAULT_INDEX;
    else if (disk->condition == CONDITION_OK &&
             index_upkeep (disk->index)->audit_urgent)
        out->fault = STORE_FAULT_AUDIT;
    else if ((disk->place.fallback || disk->index_full) &&
             disk->condition == CONDITION_OK)
        out->fault = STORE_FAULT_INDEX_PLACE;
    if (out->fault == STORE_FAULT_AUDIT)
        strcpy (out->trouble,
                "a volume has changed, and its replicas are being checked");
    if (out->fault == STORE_FAULT_INDEX_PLACE && disk->index_full)
        snprintf (out->trouble, sizeof out->trouble,
                  "the index directory %.200s is full", disk->place.parent);
    if (disk->usable) {
        if (disk->n_volumes > 0)
            out->last_volume = disk->volumes[disk->n_volumes - 1]->number;
        out->first_seq = index_first_seq (disk->index);
        out->last_seq = disk->durable.next_seq - 1;
        out->capacity = disk->draining ? disk->used : disk_capacity (disk);
        out->used = disk->used;
        out->chunks = index_chunks (disk->index);
        out->digest = index_digest (disk->index);
        memcpy (out->usage, index_usage (disk->index), sizeof out->usage);
        out->condition = disk->condition;
        if (disk->condition == CONDITION_OK && disk_full (disk))
            out->condition = CONDITION_FULL;
    }
}

bool disks_give_up (store_t *self)
{
    disk_t *failed = NULL;
    bool other = false;
    for (size_t i = 0; i < self->n; i++) {
        disk_t *disk = self->disks[i];
        if (!disk->usable)
            continue;
        bool held = disk_try (disk); /* one that hangs may recover */
        bool fails = held && disk->condition == CONDITION_FAILING;
        if (held)
            pthread_mutex_unlock (&disk->lock);
        if (!fails)
            other = true;
        else if (clock_mono () >= disk->awaited_until)
            failed = disk;
    }
    if (!failed || !other)
        return false;
    log_error ("disk_given_up", "disk=%s", failed->dir);
    failed->usable = false;
    return true;
}

size_t disks_disks (store_t *self, store_disk_t *out, size_t max)
{
    size_t n = self->n < max ? self->n : max;
    for (size_t i = 0; i < n; i++) {
        disk_t *disk = self->disks[i];
        pthread_mutex_lock (&disk->saying);
        if (disk_try (disk)) {
            chunks_close_late (disk);
            store_describe (disk, &disk->said);
            pthread_mutex_unlock (&disk->lock);
        }
        out[i] = disk->said;
        out[i].usable &= disk_listed (disk);
        pthread_mutex_unlock (&disk->saying);
        disk_tell_slow (disk, &out[i]);
    }
    return n;
}
