/* SPDX-License-Identifier: MPL-2.0 */
#include "client/mount/state/dir_attr_cache.h"

#include <assert.h>
#include <pthread.h>
#include <stdlib.h>

#include "common/clock.h"

#define PLACES 1024

/* The latest of the directories that share it. */
typedef struct place {
    uint64_t inode; /* 0: none */
    uint64_t asked;
    uint64_t changes; /* made here, in any of them: an answer from before is too old */
    uint64_t all;     /* the others then */
    dfs_attr_t attr;
} place_t;

struct dir_attr_cache {
    pthread_mutex_t lock;
    uint64_t changes; /* in any directory: places from before are too old */
    place_t places[PLACES];
};

dir_attr_cache_t *dir_attr_cache_new (void)
{
    dir_attr_cache_t *self = calloc (1, sizeof *self);
    assert (self);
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
    const place_t *place = &self->places[inode % PLACES];
    *changes = self->changes + place->changes;
    if (place->inode == inode && place->all == self->changes) {
        *attr = place->attr;
        age = clock_mono () - place->asked;
    }
    pthread_mutex_unlock (&self->lock);
    return age;
}

void dir_attr_cache_store (dir_attr_cache_t *self, const dfs_attr_t *attr, uint64_t asked,
                   uint64_t changes)
{
    pthread_mutex_lock (&self->lock);
    place_t *place = &self->places[attr->inode % PLACES];
    if (self->changes + place->changes == changes) {
        place->all = self->changes;
        place->inode = attr->inode;
        place->attr = *attr;
        place->asked = asked;
    }
    pthread_mutex_unlock (&self->lock);
}

/* The entry that made it gave the directory its time, too. */
void dir_attr_cache_note_create (dir_attr_cache_t *self, uint64_t inode, const dfs_attr_t *made)
{
    pthread_mutex_lock (&self->lock);
    place_t *place = &self->places[inode % PLACES];
    place->changes++;
    if (place->inode == inode && made->ctime_ns > place->attr.ctime_ns) {
        if (place->attr.atime_ns == place->attr.mtime_ns) /* nobody has set it */
            place->attr.atime_ns = made->ctime_ns;
        place->attr.mtime_ns = place->attr.ctime_ns = made->ctime_ns;
    }
    pthread_mutex_unlock (&self->lock);
}

void dir_attr_cache_invalidate (dir_attr_cache_t *self, uint64_t inode)
{
    pthread_mutex_lock (&self->lock);
    place_t *place = &self->places[inode % PLACES];
    if (inode == 0)
        self->changes++;
    else
        place->changes++;
    if (place->inode == inode)
        place->inode = 0;
    pthread_mutex_unlock (&self->lock);
}
