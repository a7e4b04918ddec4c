/* SPDX-License-Identifier: MPL-2.0 */
/* The free space that df shows for a directory. A thread of its own asks the cluster,
 * so that df does not hang during an outage. Any thread. */
#ifndef CLIENT_MOUNT_BACKGROUND_STATFS_CACHE_H
#define CLIENT_MOUNT_BACKGROUND_STATFS_CACHE_H

#include <sys/statvfs.h>

#include "client/lib/dfs.h"

typedef struct statfs_cache statfs_cache_t;

statfs_cache_t *statfs_cache_new (dfs_t *dfs);
void statfs_cache_destroy (statfs_cache_t **self_p);
/* Returns the figures for DIRECTORY. If the cluster does not reply soon, they are the
 * last known ones, of another directory if need be. */
void statfs_cache_get (statfs_cache_t *self, uint64_t directory, struct statvfs *out);

#endif
