/* SPDX-License-Identifier: MPL-2.0 */
/* Tracks the lock owners of one open file. The kernel leaves it to the mount to release
 * locks when a descriptor is closed or a program ends. Such locks are "abandoned" until
 * the mount has released them in the cluster. Any thread may call these functions. */
#ifndef CLIENT_MOUNT_STATE_LOCK_OWNERS_H
#define CLIENT_MOUNT_STATE_LOCK_OWNERS_H

#include <pthread.h>
#include <stdatomic.h>

#include "client/mount/state/handles.h"

typedef struct lock_owner {
    uint64_t id;
    bool flock;
    bool holds;     /* was granted a lock since it last held none */
    bool exclusive; /* one of those locks was a write lock */
    bool whole;     /* one of them covered the whole file */
    uint32_t pid;   /* of the process that took the last one; 0: unknown */
    uint64_t fh;    /* the handle used last; 0 if the locks are abandoned */
    uint32_t opener; /* the process that has opened that handle; 0: unknown */
    lock_proof_t proof;
    saved_lock_t *saved; /* exists while the owner holds locks through a handle */
} lock_owner_t;

typedef struct lock_owners {
    pthread_mutex_t lock;
    lock_owner_t *list;
    size_t n, cap;
    saved_file_t *file; /* borrowed */
    atomic_bool used;   /* it has ever had an owner */
} lock_owners_t;

void lock_owners_init (lock_owners_t *self, saved_file_t *file);
void lock_owners_clear (lock_owners_t *self);

/* Records that the owner of LOCK is about to request it through FH, and returns a
 * copy of the owner's record. The kernel reuses the ID of a closed file before the
 * mount has learned of the close; this call keeps that close from releasing the new
 * owner's locks. */
lock_owner_t lock_owners_claim (lock_owners_t *self, const dfs_lock_t *lock,
                                uint64_t fh);
/* Records that the cluster has granted LOCK. An unlock ends all locks of its owner. */
void lock_owners_granted (lock_owners_t *self, const dfs_lock_t *lock, uint64_t fh,
                          lock_proof_t proof);
/* Records that PROCESS has opened FH, and so shares the locks taken through it. */
void lock_owners_set_opener (lock_owners_t *self, uint64_t fh, uint32_t process);
/* Returns true if an owner holds locks through FH. */
bool lock_owners_any_through (lock_owners_t *self, uint64_t fh);

/* Marks the locks of LOCK's owner as abandoned, or, if LOCK is NULL, those that were
 * taken through FH. Returns true if there are any. */
bool lock_owners_abandon (lock_owners_t *self, const dfs_lock_t *lock, uint64_t fh);
bool lock_owners_any_abandoned (lock_owners_t *self);
/* Returns an owned array with copies of the *N owners that hold locks. */
lock_owner_t *lock_owners_holders (lock_owners_t *self, size_t *n);
/* Removes the owners of abandoned locks. Returns an array of *N owners, which the
 * caller frees. */
lock_owner_t *lock_owners_take_abandoned (lock_owners_t *self, size_t *n);
/* Removes the owner of LOCK, and returns its record, which is empty if it has none. */
lock_owner_t lock_owners_take (lock_owners_t *self, const dfs_lock_t *lock);
/* Restores an owner whose abandoned locks could not be released. */
void lock_owners_put_back (lock_owners_t *self, const lock_owner_t *owner);

#endif
