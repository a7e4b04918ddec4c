/* SPDX-License-Identifier: MPL-2.0 */
/* The owners are kept in an unsorted array. */
#include "client/mount/state/lock_owners.h"

#include <stdlib.h>

#include "common/memory.h"

void lock_owners_init (lock_owners_t *self, bool *locked)
{
    *self = (lock_owners_t){.locked = locked};
    pthread_mutex_init (&self->lock, NULL);
}

void lock_owners_clear (lock_owners_t *self)
{
    pthread_mutex_destroy (&self->lock);
    free (self->list);
}

/* The caller holds the lock. */
static lock_owner_t *find_or_add (lock_owners_t *self, uint64_t id, bool flock)
{
    for (size_t i = 0; i < self->n; i++)
        if (self->list[i].id == id && self->list[i].flock == flock)
            return &self->list[i];
    ARRAY_GROW (self->list, self->cap, self->n);
    self->list[self->n] = (lock_owner_t){.id = id, .flock = flock};
    return &self->list[self->n++];
}

/* The caller holds the lock. */
static void update_locked (lock_owners_t *self)
{
    bool any = false;

    for (size_t i = 0; i < self->n; i++)
        any |= self->list[i].holds && self->list[i].handle;
    *self->locked = any;
}

lock_owner_t lock_owners_claim (lock_owners_t *self, const dfs_lock_t *lock,
                                const void *handle)
{
    pthread_mutex_lock (&self->lock);
    lock_owner_t *owner = find_or_add (self, lock->owner, lock->flock);
    owner->handle = handle;
    lock_owner_t copy = *owner;
    pthread_mutex_unlock (&self->lock);
    return copy;
}

void lock_owners_granted (lock_owners_t *self, const dfs_lock_t *lock,
                          const void *handle)
{
    pthread_mutex_lock (&self->lock);
    lock_owner_t *owner = find_or_add (self, lock->owner, lock->flock);
    owner->handle = handle;
    if (lock->type != DFS_LOCK_NONE) {
        owner->holds = true;
        owner->exclusive |= lock->type == DFS_LOCK_WRITE;
    } else if (lock->offset == 0 && lock->length == 0)
        owner->holds = owner->exclusive = false;
    update_locked (self);
    pthread_mutex_unlock (&self->lock);
}

bool lock_owners_abandon (lock_owners_t *self, const dfs_lock_t *lock,
                          const void *handle)
{
    bool any = false;

    pthread_mutex_lock (&self->lock);
    for (size_t i = self->n; i-- > 0;) {
        lock_owner_t *owner = &self->list[i];
        if (lock ? owner->id != lock->owner || owner->flock != lock->flock
                 : owner->handle != handle)
            continue;
        any |= owner->holds;
        owner->handle = NULL;
        if (!owner->holds)
            *owner = self->list[--self->n];
    }
    update_locked (self);
    pthread_mutex_unlock (&self->lock);
    return any;
}

bool lock_owners_any_abandoned (lock_owners_t *self)
{
    bool any = false;

    pthread_mutex_lock (&self->lock);
    for (size_t i = 0; i < self->n && !any; i++)
        any = !self->list[i].handle;
    pthread_mutex_unlock (&self->lock);
    return any;
}

lock_owner_t *lock_owners_take_abandoned (lock_owners_t *self, size_t *n)
{
    lock_owner_t *taken = NULL;
    size_t cap = 0;

    *n = 0;
    pthread_mutex_lock (&self->lock);
    for (size_t i = self->n; i-- > 0;) {
        if (self->list[i].handle)
            continue;
        ARRAY_GROW (taken, cap, *n);
        taken[(*n)++] = self->list[i];
        self->list[i] = self->list[--self->n];
    }
    pthread_mutex_unlock (&self->lock);
    return taken;
}

void lock_owners_put_back (lock_owners_t *self, const lock_owner_t *owner)
{
    pthread_mutex_lock (&self->lock);
    lock_owner_t *record = find_or_add (self, owner->id, owner->flock);
    record->holds = true;
    record->exclusive |= owner->exclusive;
    pthread_mutex_unlock (&self->lock);
}
