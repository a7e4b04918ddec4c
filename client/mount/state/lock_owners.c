/* SPDX-License-Identifier: MPL-2.0 */
/* The owners are kept in an unsorted array. */
#include "client/mount/state/lock_owners.h"

#include <stdlib.h>

#include "common/memory.h"

void lock_owners_init (lock_owners_t *self, saved_file_t *file)
{
    *self = (lock_owners_t){.file = file};
    pthread_mutex_init (&self->lock, NULL);
}

void lock_owners_clear (lock_owners_t *self)
{
    for (size_t i = 0; i < self->n; i++)
        shared_free (self->list[i].saved);
    pthread_mutex_destroy (&self->lock);
    free (self->list);
}

/* The caller holds the lock. */
static lock_owner_t *find_or_add (lock_owners_t *self, uint64_t id, bool flock)
{
    for (size_t i = 0; i < self->n; i++)
        if (self->list[i].id == id && self->list[i].flock == flock)
            return &self->list[i];
    self->used = true;
    ARRAY_GROW (self->list, self->cap, self->n);
    self->list[self->n] = (lock_owner_t){.id = id, .flock = flock};
    return &self->list[self->n++];
}

/* Updates the shared records after a change of OWNER. The caller holds the lock. */
static void save (lock_owners_t *self, lock_owner_t *owner)
{
    saved_lock_t *old = owner->saved, *saved = NULL;
    bool any = false;

    if (owner->holds && owner->fh) {
        saved = shared_alloc (sizeof *saved);
        *saved = (saved_lock_t){.record = saved->record,
                                .node = self->file->node,
                                .inode = self->file->inode,
                                .fh = owner->fh,
                                .owner = owner->id,
                                .proof = owner->proof,
                                .pid = owner->pid,
                                .flock = owner->flock,
                                .exclusive = owner->exclusive};
        shared_publish (saved, SHARED_LOCK);
    }
    owner->saved = saved;
    for (size_t i = 0; i < self->n; i++)
        any |= self->list[i].saved != NULL;
    self->file->locked = any;
    shared_free (old);
}

lock_owner_t lock_owners_claim (lock_owners_t *self, const dfs_lock_t *lock,
                                uint64_t fh)
{
    pthread_mutex_lock (&self->lock);
    lock_owner_t *owner = find_or_add (self, lock->owner, lock->flock);
    owner->fh = fh;
    save (self, owner);
    lock_owner_t copy = *owner;
    pthread_mutex_unlock (&self->lock);
    return copy;
}

void lock_owners_granted (lock_owners_t *self, const dfs_lock_t *lock, uint64_t fh,
                          lock_proof_t proof)
{
    pthread_mutex_lock (&self->lock);
    lock_owner_t *owner = find_or_add (self, lock->owner, lock->flock);
    owner->fh = fh;
    owner->holds = lock->type != DFS_LOCK_NONE;
    owner->exclusive =
        owner->holds && (owner->exclusive || lock->type == DFS_LOCK_WRITE);
    owner->whole = owner->holds && (owner->whole || (!lock->offset && !lock->length));
    owner->pid = lock->pid;
    owner->proof = proof;
    save (self, owner);
    pthread_mutex_unlock (&self->lock);
}

void lock_owners_set_opener (lock_owners_t *self, uint64_t fh, uint32_t process)
{
    pthread_mutex_lock (&self->lock);
    for (size_t i = 0; i < self->n; i++)
        if (self->list[i].fh == fh)
            self->list[i].opener = process;
    pthread_mutex_unlock (&self->lock);
}

bool lock_owners_any_through (lock_owners_t *self, uint64_t fh)
{
    bool any = false;

    pthread_mutex_lock (&self->lock);
    for (size_t i = 0; i < self->n && !any; i++)
        any = self->list[i].fh == fh && self->list[i].holds;
    pthread_mutex_unlock (&self->lock);
    return any;
}

bool lock_owners_abandon (lock_owners_t *self, const dfs_lock_t *lock, uint64_t fh)
{
    bool any = false;

    pthread_mutex_lock (&self->lock);
    for (size_t i = self->n; i-- > 0;) {
        lock_owner_t *owner = &self->list[i];
        if (lock ? owner->id != lock->owner || owner->flock != lock->flock
                 : owner->fh != fh)
            continue;
        any |= owner->holds;
        owner->fh = 0;
        save (self, owner);
        if (!owner->holds)
            *owner = self->list[--self->n];
    }
    pthread_mutex_unlock (&self->lock);
    return any;
}

bool lock_owners_any_abandoned (lock_owners_t *self)
{
    bool any = false;

    pthread_mutex_lock (&self->lock);
    for (size_t i = 0; i < self->n && !any; i++)
        any = !self->list[i].fh;
    pthread_mutex_unlock (&self->lock);
    return any;
}

lock_owner_t *lock_owners_holders (lock_owners_t *self, size_t *n)
{
    lock_owner_t *holders = NULL;
    size_t cap = 0;

    *n = 0;
    pthread_mutex_lock (&self->lock);
    for (size_t i = 0; i < self->n; i++)
        if (self->list[i].holds) {
            ARRAY_GROW (holders, cap, *n);
            holders[(*n)++] = self->list[i];
        }
    pthread_mutex_unlock (&self->lock);
    return holders;
}

lock_owner_t *lock_owners_take_abandoned (lock_owners_t *self, size_t *n)
{
    lock_owner_t *taken = NULL;
    size_t cap = 0;

    *n = 0;
    pthread_mutex_lock (&self->lock);
    for (size_t i = self->n; i-- > 0;) {
        if (self->list[i].fh)
            continue;
        ARRAY_GROW (taken, cap, *n);
        taken[(*n)++] = self->list[i];
        self->list[i] = self->list[--self->n];
    }
    pthread_mutex_unlock (&self->lock);
    return taken;
}

lock_owner_t lock_owners_take (lock_owners_t *self, const dfs_lock_t *lock)
{
    pthread_mutex_lock (&self->lock);
    lock_owner_t *owner = find_or_add (self, lock->owner, lock->flock);
    owner->fh = 0;
    save (self, owner);
    const lock_owner_t copy = *owner;
    *owner = self->list[--self->n];
    pthread_mutex_unlock (&self->lock);
    return copy;
}

void lock_owners_put_back (lock_owners_t *self, const lock_owner_t *owner)
{
    pthread_mutex_lock (&self->lock);
    lock_owner_t *record = find_or_add (self, owner->id, owner->flock);
    record->holds = true;
    record->exclusive |= owner->exclusive;
    record->whole |= owner->whole;
    record->pid = owner->pid;
    record->opener = owner->opener;
    record->proof = owner->proof;
    pthread_mutex_unlock (&self->lock);
}
