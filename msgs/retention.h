/* SPDX-License-Identifier: MPL-2.0 */
/* Validates the locks in requests, and the default retention of a bucket. The module
 * has no state. The checks return 0 or DFS_EINVAL. */
#ifndef MSGS_RETENTION_H
#define MSGS_RETENTION_H

#include "common/error.h"
#include "msgs/entry.pb-c.h"

/* Returns the length of RETENTION in nanoseconds. */
uint64_t retention_period (const Dfs__DefaultRetention *retention);
int retention_check_default (const Dfs__DefaultRetention *retention, dfs_error_t *err);
/* Refuses a compliance lock whose PERIOD exceeds the cluster's LIMIT. */
int retention_check_period (Dfs__RetentionMode mode, uint64_t period, uint64_t limit,
                            dfs_error_t *err);
/* LOCK may be NULL. */
int retention_check_lock (const Dfs__ObjectLock *lock, dfs_error_t *err);
/* Returns the lock that REQUEST asks for. */
Dfs__ObjectLock retention_requested (const Dfs__OpObjectLock *request);

#endif
