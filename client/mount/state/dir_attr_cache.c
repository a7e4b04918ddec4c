/* SPDX-License-Identifier: MPL-2.0 */
/* The cache is direct-mapped, so its size is fixed and a new entry evicts the entry in
 * its slot. */
#include "client/mount/state/dir_attr_cache.h"

#include <pthread.h>
#include <stdlib.h>

#include "common/clock.h"
#include "common/memory.h"

#define SLOTS 1024

/* A slot holds the most recently stored of the directories that map to it. */
typedef struct slot {
    uint64_t inode; /* 0 if the slot is empty */
    uint64_t fetched_at;
    /* counts local changes of the slot's directories, so that older replies are
     * ignored */
    uint64_t changes;
    uint64_t global_changes; /* the cache's counter when the entry was stored */
    dfs_attr_t attr;
} slot_t;

struct dir_attr_cache {
    pthread_mutex_t lock;
    uint64_t changes; /* counts the invalidations of all directories */
    slot_t slots[SLOTS];
};

dir_attr_cache_t *dir_attr_cache_new (void)
{
    dir_attr_cache_t *self = memory_zalloc (sizeof *self);
    pthread_mutex_init (&self->lock, NULL);
    return self;
}

void dir_attr_cache_destroy (dir_attr_cache_t **self_p)
{
    dir_attr_cache_t *self = *self_p;
    if (!self)
        return;
    pthread_mutex_destroy (&self->lock);
    free (self);
    *self_p = NULL;
}

uint64_t dir_attr_cache_find (dir_attr_cache_t *self, uint64_t inode, dfs_attr_t *attr,
                              uint64_t *changes)
{
    uint64_t age = UINT64_MAX;

    pthread_mutex_lock (&self->lock);
    const slot_t *slot = &self->slots[inode % SLOTS];
    *changes = self->changes + slot->changes;
    if (slot->inode == inode && slot->global_changes == self->changes) {
        *attr = slot->attr;
        age = clock_mono () - slot->fetched_at;
    }
    pthread_mutex_unlock (&self->lock);
    return age;
}

void dir_attr_cache_store (dir_attr_cache_t *self, const dfs_attr_t *attr,
                           uint64_t fetched_at, uint64_t changes)
{
    pthread_mutex_lock (&self->lock);
    slot_t *slot = &self->slots[attr->inode % SLOTS];
    if (self->changes + slot->changes == changes) {
        slot->global_changes = self->changes;
        slot->inode = attr->inode;
        slot->attr = *attr;
        slot->fetched_at = fetched_at;
    }
    pthread_mutex_unlock (&self->lock);
}

/* The log entry that created the file gave the directory the same timestamp. */
void dir_attr_cache_note_create (dir_attr_cache_t *self, uint64_t inode,
                                 const dfs_attr_t *created)
{
    pthread_mutex_lock (&self->lock);
    slot_t *slot = &self->slots[inode % SLOTS];
    slot->changes++;
    if (slot->inode == inode && created->ctime_ns > slot->attr.ctime_ns) {
        /* the atime was never set explicitly */
        if (slot->attr.atime_ns == slot->attr.mtime_ns)
            slot->attr.atime_ns = created->ctime_ns;
        slot->attr.mtime_ns = slot->attr.ctime_ns = created->ctime_ns;
    }
    pthread_mutex_unlock (&self->lock);
}

void dir_attr_cache_invalidate (dir_attr_cache_t *self, uint64_t inode)
{
    pthread_mutex_lock (&self->lock);
    slot_t *slot = &self->slots[inode % SLOTS];
    if (inode == 0)
        self->changes++;
    else
        slot->changes++;
    if (slot->inode == inode)
        slot->inode = 0;
    pthread_mutex_unlock (&self->lock);
}
