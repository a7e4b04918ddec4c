/* SPDX-License-Identifier: MPL-2.0 */
/* Implements unfinished.h. */
#include "worker/store/maintenance/unfinished.h"

#include "msgs/control.pb-c.h"

enum { PAGE = 256 };

static int lock_disk (disk_t *disk, dfs_error_t *err)
{
    return disk_try (disk)
               ? DFS_OK
               : fail (err, DFS_ETIMEOUT, "disk %s is not responding", disk->dir);
}

/* A disk that is out of service may hold the other copy of any chunk. */
static void settle (unfinished_t *self, store_t *store)
{
    for (size_t i = 0; i < store->n; i++)
        if (!store->disks[i]->usable)
            return;
    for (size_t i = 0; i < store->n; i++) {
        disk_t *disk = store->disks[i];

        if (!disk_try (disk))
            return;
        upkeep_t *upkeep = index_upkeep (disk->index);
        if (self->unsaved && upkeep->settled_seq != disk->durable.next_seq - 1)
            index_touch (disk->index);
        upkeep->settled_seq = disk->durable.next_seq - 1;
        pthread_mutex_unlock (&disk->lock);
    }
    self->unsaved = false;
}

static int begin (unfinished_t *self, store_t *store, dfs_error_t *err)
{
    bool by_index = false;

    for (size_t i = 0; i < store->n; i++) {
        disk_t *disk = store->disks[i];

        if (!disk->usable)
            continue;
        int rc = lock_disk (disk, err);
        if (rc < 0)
            return rc;
        by_index |=
            index_upkeep (disk->index)->settled_seq + 1 < index_first_seq (disk->index);
        pthread_mutex_unlock (&disk->lock);
    }
    *self = (unfinished_t){.running = true, .by_index = by_index, .unsaved = true};
    return DFS_OK;
}

/* The next two functions return 1 at the end of DISK, 0 or an error. */
static int scan_changes (unfinished_t *self, disk_t *disk, unfinished_visit_f *visit,
                         void *arg, dfs_error_t *err)
{
    store_change_t changes[PAGE];

    if (self->resumes)
        index_prefetch_changes (disk->index, self->next_seq, PAGE);
    int n = lock_disk (disk, err);
    if (n < 0)
        return n;
    if (self->resumes) {
        n = index_changes (disk->index, self->next_seq, changes, PAGE, err);
    } else {
        self->next_seq = index_upkeep (disk->index)->settled_seq + 1;
        self->end_seq = disk->durable.next_seq;
    }
    pthread_mutex_unlock (&disk->lock);
    if (n == 0 && self->resumes)
        return fail (err, DFS_EDAMAGED, "the index of %s lacks a change", disk->dir);
    self->resumes = true;
    for (int i = 0; i < n; i++, self->next_seq++)
        if (changes[i].kind == DFS__LOCATION_KIND__LOCATION_STORED &&
            !visit (arg, &changes[i].key))
            return 0;
    return n < 0 ? n : self->next_seq >= self->end_seq;
}

static int scan_entries (unfinished_t *self, disk_t *disk, unfinished_visit_f *visit,
                         void *arg, dfs_error_t *err)
{
    const copykey_t *after = self->resumes ? &self->after : NULL;
    copykey_t keys[PAGE];
    entry_t entries[PAGE];

    if (disk->disk_class != DISK_SSD)
        return 1;
    index_prefetch_walk (disk->index, after, PAGE);
    int n = lock_disk (disk, err);
    if (n < 0)
        return n;
    n = index_walk (disk->index, after, keys, entries, PAGE, err);
    pthread_mutex_unlock (&disk->lock);
    for (int i = 0; i < n; i++) {
        if (entries[i].state == ENTRY_LIVE && !visit (arg, &keys[i]))
            return 0;
        self->after = keys[i];
        self->resumes = true;
    }
    return n < 0 ? n : n < PAGE;
}

int unfinished_step (unfinished_t *self, store_t *store, unfinished_visit_f *visit,
                     void *arg, dfs_error_t *err)
{
    int rc = self->wanted && !self->running ? begin (self, store, err) : DFS_OK;

    if (!self->wanted && !self->running && !self->incomplete)
        settle (self, store);
    if (!self->running)
        return rc;
    disk_t *disk = store->disks[self->disk];
    rc = !disk->usable    ? 1
         : self->by_index ? scan_entries (self, disk, visit, arg, err)
                          : scan_changes (self, disk, visit, arg, err);
    self->incomplete |= rc < 0;
    if (rc != 0) {
        self->resumes = false;
        self->running = ++self->disk < store->n;
    }
    return rc < 0 ? rc : DFS_OK;
}
