/* SPDX-License-Identifier: MPL-2.0 */
/* Cluster-wide flock and fcntl locks. A lock hands over data, as on NFS: the mount
 * commits a file before it releases or downgrades a lock, and revalidates the file
 * before it grants one. */
#ifndef CLIENT_MOUNT_HANDLERS_LOCKS_H
#define CLIENT_MOUNT_HANDLERS_LOCKS_H

#include "client/mount/mount.h"

/* A request of the kernel to take or release a lock. */
typedef struct lock_request {
    fuse_req_t req;
    fuse_ino_t id;
    handle_t *handle;
    dfs_lock_t lock;
    bool waits;
    atomic_bool interrupted;
    dfs_lock_t blocker; /* after DFS_EINUSE: the lock that is in the way */
} lock_request_t;

/* Tries once. Does not reply. */
int locks_try (lock_request_t *lock_req);
/* Replies with CODE, the result of the last try. */
void locks_reply (const lock_request_t *lock_req, int code);
/* HANDLE is being closed: commits, and releases the abandoned locks of its file. */
int locks_release (request_t *request, handle_t *handle);

#endif
