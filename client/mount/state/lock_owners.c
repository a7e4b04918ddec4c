/* SPDX-License-Identifier: MPL-2.0 */
#include "client/mount/state/lock_owners.h"

#include <stdlib.h>

#include "common/memory.h"

void owners_init (owners_t *self)
{
    *self = (owners_t){0};
    pthread_mutex_init (&self->lock, NULL);
}

void owners_clear (owners_t *self)
{
    pthread_mutex_destroy (&self->lock);
    free (self->list);
}

/* With the lock. */
static owner_t *find_or_add (owners_t *self, uint64_t id, bool flock)
{
    for (size_t i = 0; i < self->n; i++)
        if (self->list[i].id == id && self->list[i].flock == flock)
            return &self->list[i];
    ARRAY_ROOM (self->list, self->cap, self->n);
    self->list[self->n] = (owner_t){.id = id, .flock = flock};
    return &self->list[self->n++];
}

owner_t owners_claim (owners_t *self, const dfs_lock_t *lock, const void *handle)
{
    pthread_mutex_lock (&self->lock);
    owner_t *owner = find_or_add (self, lock->owner, lock->flock);
    owner->handle = handle;
    owner_t copy = *owner;
    pthread_mutex_unlock (&self->lock);
    return copy;
}

void owners_note (owners_t *self, const dfs_lock_t *lock, const void *handle)
{
    pthread_mutex_lock (&self->lock);
    owner_t *owner = find_or_add (self, lock->owner, lock->flock);
    owner->handle = handle;
    if (lock->type != DFS_LOCK_NONE) {
        owner->holds = true;
        owner->exclusive |= lock->type == DFS_LOCK_WRITE;
    } else if (lock->offset == 0 && lock->length == 0)
        owner->holds = owner->exclusive = false;
    pthread_mutex_unlock (&self->lock);
}

bool owners_abandon (owners_t *self, const dfs_lock_t *lock, const void *handle)
{
    bool any = false;

    pthread_mutex_lock (&self->lock);
    for (size_t i = self->n; i-- > 0;) {
        owner_t *owner = &self->list[i];
        if (lock ? owner->id != lock->owner || owner->flock != lock->flock
                 : owner->handle != handle)
            continue;
        any |= owner->holds;
        owner->handle = NULL;
        if (!owner->holds)
            *owner = self->list[--self->n];
    }
    pthread_mutex_unlock (&self->lock);
    return any;
}

bool owners_any_abandoned (owners_t *self)
{
    bool any = false;

    pthread_mutex_lock (&self->lock);
    for (size_t i = 0; i < self->n && !any; i++)
        any = !self->list[i].handle;
    pthread_mutex_unlock (&self->lock);
    return any;
}

owner_t *owners_take_abandoned (owners_t *self, size_t *n)
{
    owner_t *taken = NULL;
    size_t cap = 0;

    *n = 0;
    pthread_mutex_lock (&self->lock);
    for (size_t i = self->n; i-- > 0;) {
        if (self->list[i].handle)
            continue;
        ARRAY_ROOM (taken, cap, *n);
        taken[(*n)++] = self->list[i];
        self->list[i] = self->list[--self->n];
    }
    pthread_mutex_unlock (&self->lock);
    return taken;
}

void owners_put_back (owners_t *self, const owner_t *owner)
{
    pthread_mutex_lock (&self->lock);
    owner_t *record = find_or_add (self, owner->id, owner->flock);
    record->holds = true;
    record->exclusive |= owner->exclusive;
    pthread_mutex_unlock (&self->lock);
}
