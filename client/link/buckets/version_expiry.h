/* SPDX-License-Identifier: MPL-2.0 */
/* Tells the versions that the lifecycle rules of a primary have expired from those that
 * were deleted in another way. The function blocks the calling thread. */
#ifndef CLIENT_LINK_BUCKETS_VERSION_EXPIRY_H
#define CLIENT_LINK_BUCKETS_VERSION_EXPIRY_H

#include "client/link/buckets/version_sync.h"

typedef struct unexpired {
    uint64_t versions; /* at the destination */
    uint64_t deleted;  /* those of them that the source does not have */
} unexpired_t;

/* Counts all versions of the bucket of SYNC, except for those whose deletion the rules
 * of SOURCE explain at the time NOW_NS. */
int version_count_unexpired (const version_sync_t *sync, const remote_bucket_t *source,
                             uint64_t now_ns, unexpired_t *counts, dfs_error_t *err);

#endif
