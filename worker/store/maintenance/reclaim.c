/* SPDX-License-Identifier: MPL-2.0 */
/* The second step of a deletion: copies whose time in quarantine is over leave the
 * index and give their space back, large ones by a hole at once, small ones, which
 * are zeroed at once, when their volume is compacted. No record says so: a freed extent
 * is marked in its own header, and what a rebuild of the index finds again is still in
 * quarantine by its `gone` record. */
#include <assert.h>
#include <stdlib.h>

#include "common/log.h"
#include "worker/store/disk/store_private.h"

#define PAGE 64

/* Compaction can move a replica whose drop is in flight. If that replica were freed
 * while its record is in the last batch, recovery would discard the batch as torn. */
static bool is_in_last_batch (disk_t *disk, const entry_t *entry)
{
    const uint32_t number = entry->seal_volume ? entry->seal_volume : entry->volume;
    const volume_t *vol = volume_find (disk, number);

    return vol && number == disk->durable.volume &&
           (entry->seal_volume ? entry->seal_offset : entry->offset) >= vol->last_batch;
}

/* Returns false if the replica cannot be freed yet. The caller holds the lock. */
static bool free_copy (disk_t *disk, const copykey_t *key, const entry_t *entry)
{
    volume_t *vol = volume_find (disk, entry->volume);
    if (entry_table_get (disk->renewing, key))
        return false;
    if (vol && disk_place_open (vol, entry->offset))
        return false;
    if (is_in_last_batch (disk, entry)) {
        commit_push (disk);
        return false;
    }
    if (!entry->seal_volume)
        disk_let_go (disk, key, entry);
    else if (vol && volume_use (disk, entry->volume, NULL)) {
        extent_head_t head;
        disk_extent_head (disk, key, entry, &head);
        volume_free_extent (disk, vol, &head);
        volume_done (disk, vol);
    }
    disk_forget (disk, key, entry);
    return true;
}

static int64_t reclaim (disk_t *disk, uint64_t before, uint64_t enough,
                        dfs_error_t *err)
{
    copykey_t keys[PAGE];
    entry_t *entries = malloc (PAGE * sizeof *entries);
    assert (entries);
    int64_t total = 0;
    uint64_t bytes = 0;
    int n = PAGE;
    while (n == PAGE && bytes < enough) {
        int64_t freed = 0;
        pthread_mutex_lock (&disk->lock);
        bool due = index_may_expire (disk->index, before);
        if (due) {
            pthread_mutex_unlock (&disk->lock);
            index_prefetch_expired (disk->index, PAGE);
            pthread_mutex_lock (&disk->lock);
        }
        n = disk_writable (disk, err);
        if (n == 0 && due)
            n = index_expired (disk->index, before, keys, entries, PAGE, err);
        for (int i = 0; i < n && bytes < enough; i++)
            if (free_copy (disk, &keys[i], &entries[i])) {
                freed++;
                bytes += entry_bytes (&entries[i]);
            }
        pthread_mutex_unlock (&disk->lock);
        total += freed;
        if (freed == 0)
            break;
        int rc = n == PAGE ? disk_checkpoint (disk, err) : DFS_OK;
        if (rc < 0)
            n = rc;
    }
    free (entries);
    if (total)
        log_info ("space_reclaimed", "disk=%s chunks=%lld", disk->dir,
                  (long long)total);
    return n < 0 ? n : total;
}

int64_t disk_reclaim (disk_t *disk, uint64_t before, uint64_t enough, dfs_error_t *err)
{
    pthread_mutex_lock (&disk->tending);
    int64_t n = reclaim (disk, before, enough, err);
    pthread_mutex_unlock (&disk->tending);
    return n;
}

int disks_reclaim (store_t *self, uint64_t before, dfs_error_t *err)
{
    for (size_t i = 0; i < self->n; i++) {
        disk_t *disk = self->disks[i];
        if (!disk->usable)
            continue;
        commit_drain (disk);
        int rc = disk_checkpoint (disk, err);
        if (rc < 0)
            return rc;
        int64_t n = disk_reclaim (disk, before, UINT64_MAX, err);
        if (n < 0)
            return (int)n;
    }
    return DFS_OK;
}

int disks_restore (store_t *self, const copykey_t *key, dfs_error_t *err)
{
    for (size_t i = 0; i < self->n; i++) {
        disk_t *disk = self->disks[i];
        entry_t entry;
        if (!disk->usable)
            continue;
        pthread_mutex_lock (&disk->lock);
        int rc = index_get (disk->index, key, &entry, err);
        bool found = rc == 1 && entry.state == ENTRY_DROPPED;
        if (found)
            rc = commit_note (disk, RECORD_BACK, key, &entry, entry.birth, 0, NULL,
                              err);
        pthread_mutex_unlock (&disk->lock);
        if (found)
            return rc;
    }
    return fail (err, DFS_ENOENT, "no such chunk in quarantine");
}
