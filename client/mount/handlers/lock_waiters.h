/* SPDX-License-Identifier: MPL-2.0 */
/* Queues the requests that wait for a lock, so that a waiting request occupies no
 * thread. The requests for one file form a queue, which is tried again when the file's
 * locks may have changed. Each try costs a log entry, so requests that are blocked by a
 * known conflict are skipped. Any thread may call these functions. */
#ifndef CLIENT_MOUNT_HANDLERS_LOCK_WAITERS_H
#define CLIENT_MOUNT_HANDLERS_LOCK_WAITERS_H

#include "client/mount/handlers/locks.h"

lock_waiters_t *lock_waiters_new (mount_t *mount);
/* Stops starting new passes over the queues. Returns the number of passes that are
 * still running. */
size_t lock_waiters_stop (lock_waiters_t *self);
void lock_waiters_resume (lock_waiters_t *self);
/* Fails the remaining requests. No pass may be running. */
void lock_waiters_destroy (lock_waiters_t **self_p);

/* Copies LOCK_REQ, and replies to it when it is granted, fails or is interrupted. */
void lock_waiters_add (lock_waiters_t *self, const lock_request_t *lock_req);
/* Retries the queues of N INODES, whose locks may have changed. If N is 0, all queues
 * are retried. */
void lock_waiters_wake (lock_waiters_t *self, const uint64_t *inodes, size_t n);
/* LIVE is true while the change feed is running, so that polling can be rare. */
void lock_waiters_set_live (lock_waiters_t *self, bool live);

#endif
