/* SPDX-License-Identifier: MPL-2.0 */
/* Tracks the advisory locks that a handle holds. The brokers release the locks of a
 * client that has been unreachable for 30 seconds. The client considers its locks lost
 * before that, and then no longer commits changes to the affected files. */
#ifndef CLIENT_LIB_FILE_LOCK_H
#define CLIENT_LIB_FILE_LOCK_H

#include "client/lib/handover.h"

struct lock_table *lock_table_new (void);
void lock_table_destroy (struct lock_table **self_p);

/* Pings the broker periodically, and detects the loss of the locks. The I/O thread
 * calls this in each turn. */
void lock_table_keep_alive (struct dfs *dfs);
/* Forgets all locks, marks their open files, and fails the pending commits of these
 * files. The I/O thread calls this after a timeout, and when a new session begins. */
void lock_table_mark_lost (struct dfs *dfs);
/* Releases all locks in the cluster, when the handle is closed. */
void lock_table_release_all (struct dfs *dfs);
/* Releases everything that the session holds of the N INODES, in at least one request.
 */
int lock_release_inodes (dfs_t *dfs, uint64_t *inodes, size_t n, dfs_error_t *err);
/* Returns true while a lock that a canceled request may have taken is being released.
 */
bool lock_table_is_undoing (const dfs_t *dfs);
void lock_table_handover (dfs_t *dfs, handover_t *state);

#endif
