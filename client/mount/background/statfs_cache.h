/* SPDX-License-Identifier: MPL-2.0 */
/* Caches the free space that df shows for a directory. A periodic task queries the
 * cluster on demand, so that df does not hang during an outage. Any thread may call
 * these functions. */
#ifndef CLIENT_MOUNT_BACKGROUND_STATFS_CACHE_H
#define CLIENT_MOUNT_BACKGROUND_STATFS_CACHE_H

#include <sys/statvfs.h>

#include "client/lib/dfs.h"

typedef struct statfs_cache statfs_cache_t;

statfs_cache_t *statfs_cache_new (dfs_t *dfs);
void statfs_cache_destroy (statfs_cache_t **self_p);
/* Fills in OUT for DIRECTORY and the local user UID. If the cluster does not reply in
 * time, OUT receives the last known values, if necessary those of another query. */
void statfs_cache_get (statfs_cache_t *self, uint64_t directory, uint32_t uid,
                       struct statvfs *out);

#endif
