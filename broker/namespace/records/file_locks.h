/* SPDX-License-Identifier: MPL-2.0 */
/* The flock and fcntl locks of sessions, and their fencing (doc/design/locks.md). The
 * functions run on the storage thread. */
#ifndef BROKER_NAMESPACE_RECORDS_FILE_LOCKS_H
#define BROKER_NAMESPACE_RECORDS_FILE_LOCKS_H

#include "broker/namespace/db/state.h"

int op_lock (op_t *op, const Dfs__OpLock *request, dfs_error_t *err);
/* Deletes the locks of SESSION on inode ID, but not its row in `held`. */
int file_locks_remove (op_t *op, uint64_t session, uint64_t id, dfs_error_t *err);
/* Refuses OP unless its session still has the lock token TOKEN. */
int file_locks_check_token (op_t *op, uint64_t token, dfs_error_t *err);
/* Refuses OP if the lock of FENCE has ended, and sets op->late. */
int file_locks_check_fence (op_t *op, const Dfs__Fence *fence, dfs_error_t *err);
/* Returns OpResult.released for the lock that SESSION was GRANTED. */
uint64_t file_locks_released (namespace_t *ns, uint64_t session,
                              const Dfs__OpLock *granted);

#endif
