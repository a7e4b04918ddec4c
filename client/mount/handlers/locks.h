/* SPDX-License-Identifier: MPL-2.0 */
/* Implements cluster-wide flock and fcntl locks. A lock hands over data, as on NFS: the
 * mount commits the holder's changes before it releases or downgrades a lock, and
 * expires its caches before it grants a lock. FUSE threads and the tasks of
 * lock_waiters.h call these functions. */
#ifndef CLIENT_MOUNT_HANDLERS_LOCKS_H
#define CLIENT_MOUNT_HANDLERS_LOCKS_H

#include "client/mount/request/request.h"
#include "client/mount/request/invalidate.h"

/* A request of the kernel to take or release a lock. */
typedef struct lock_request {
    fuse_req_t req;
    fuse_ino_t id;
    handle_t *handle;
    dfs_lock_t lock;
    bool waits;
    atomic_bool interrupted;
    dfs_lock_t blocker; /* the conflicting lock, after DFS_EINUSE */
    lock_grant_t grant;
    file_end_t end;
} lock_request_t;

/* Tries the request once, without replying to the kernel. */
int locks_try (lock_request_t *lock_req);
/* Replies with CODE, the result of the last try. */
void locks_reply (const lock_request_t *lock_req, int code);
/* Commits the file of HANDLE, which is being closed, and releases the file's abandoned
 * locks. */
int locks_release (request_t *request, handle_t *handle);

#endif
