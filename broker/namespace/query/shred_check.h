/* SPDX-License-Identifier: MPL-2.0 */
/* Checks a shred before the leader proposes it, on the reader thread. This protects
 * shared keys at every format level, and with clients that make no check. */
#ifndef BROKER_NAMESPACE_QUERY_SHRED_CHECK_H
#define BROKER_NAMESPACE_QUERY_SHRED_CHECK_H

#include "broker/namespace/namespace.h"

typedef struct shred_check {
    where_t where;
    uint32_t user;
    uint64_t inode;     /* OpDirKey.inode */
    uint64_t key, next; /* the key and the position of the search; 0 at the start */
    dfs_error_t err;
} shred_check_t;

/* Examines at most MAX inodes. Returns 1 if the caller must call again, 0 if the shred
 * may be proposed, or the code of CHECK->err. */
int shred_check_step (namespace_reader_t *reader, shred_check_t *check, size_t max);

#endif
