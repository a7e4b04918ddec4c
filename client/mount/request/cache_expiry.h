/* SPDX-License-Identifier: MPL-2.0 */
/* Expires the cached names and attributes of the whole mount, so that the new holder of
 * a lock sees everything that its last holder did (doc/design/locks.md). */
#ifndef CLIENT_MOUNT_REQUEST_CACHE_EXPIRY_H
#define CLIENT_MOUNT_REQUEST_CACHE_EXPIRY_H

#include "client/mount/mount.h"

/* Returns true if a cache may be older than RELEASED, which is as in lock_grant_t. */
static inline bool cache_expiry_is_due (const mount_t *mount, uint64_t released)
{
    return mount->cache_ns > 0 && released > mount->expired_index;
}

/* Only an asynchronous task may call this function, because the kernel waits for the
 * requests in a directory before it drops a name. */
void cache_expiry_run (mount_t *mount, uint64_t released);

#endif
