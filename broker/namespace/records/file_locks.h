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
/* Returns 1 if ID is a removed file that can still be locked, and then sets *AT to the
 * last log index at which it existed. Otherwise returns 0 or a negative code. */
int file_locks_find_removed (op_t *op, uint64_t id, uint64_t *at, dfs_error_t *err);
/* Makes the last releases of locks on, or in, the inode SOURCE count for TARGET too. */
void file_locks_pass_releases (op_t *op, uint64_t source, uint64_t target);
/* Records that a subdirectory has moved away from its name in DIR. It may contain lock
 * files, so this counts as a release in DIR for every session. */
void file_locks_note_move (op_t *op, uint64_t dir);
/* Records that inode ID loses a name in DIR. Another lock file may take that name, so
 * the past and present locks on ID count as released in DIR. Resets ARENA. */
int file_locks_note_leaving (op_t *op, arena_t *arena, uint64_t dir, uint64_t id,
                             dfs_error_t *err);
/* Returns OpResult.released for the lock that SESSION was GRANTED on a file in DIR. */
uint64_t file_locks_released (namespace_t *ns, uint64_t session,
                              const Dfs__OpLock *granted, uint64_t dir);

#endif
