/* SPDX-License-Identifier: MPL-2.0 */
/* The requests that wait for a lock. A waiting request occupies no thread. The requests
 * for one file form a queue, which is tried again when the file's locks may have
 * changed. Each try is a log entry, so requests behind a known conflict are skipped.
 * Any thread. */
#ifndef CLIENT_MOUNT_HANDLERS_LOCK_WAITERS_H
#define CLIENT_MOUNT_HANDLERS_LOCK_WAITERS_H

#include "client/mount/handlers/locks.h"

lock_waiters_t *lock_waiters_new (mount_t *mount);
/* Starts no more tries. Returns the number of those that are still running. */
size_t lock_waiters_stop (lock_waiters_t *self);
/* Fails the requests that are left. No task may be running. */
void lock_waiters_destroy (lock_waiters_t **self_p);

/* Copies REQUEST, and replies to it when it is granted, fails or is interrupted. */
void lock_waiters_add (lock_waiters_t *self, const lock_request_t *lock_req);
/* The locks of N INODES may have changed; with N 0, those of any inode. */
void lock_waiters_wake (lock_waiters_t *self, const uint64_t *inodes, size_t n);
/* LIVE: the cluster reports other clients' changes, so that polling can be rare. */
void lock_waiters_set_live (lock_waiters_t *self, bool live);

#endif
