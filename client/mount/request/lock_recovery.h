/* SPDX-License-Identifier: MPL-2.0 */
/* Moves the locks of a crashed server to the session of its successor
 * (doc/design/mount-restart.md). The locks of a lost handle stay until its program
 * closes or unlocks it. The main thread calls these functions, except where noted. */
#ifndef CLIENT_MOUNT_REQUEST_LOCK_RECOVERY_H
#define CLIENT_MOUNT_REQUEST_LOCK_RECOVERY_H

#include "client/mount/mount.h"

/* Ends the session of the previous server, and releases its files without locks. */
int lock_recovery_end_session (const dfs_options_t *options, dfs_error_t *err);
/* Takes over the LOCKS of the previous server. Returns a map, which the caller
 * destroys, of the IDs of the nodes that have kept all their locks. */
map_t *lock_recovery_adopt (dfs_t *dfs, saved_lock_t **locks, saved_handle_t **handles);
/* Gives LOCKS to the HANDLES, which have been restored, and frees the records. */
void lock_recovery_finish (mount_t *mount, saved_lock_t **locks,
                           saved_handle_t **handles);
/* Releases the locks that were taken through the lost handle FH of NODE, or with OWNER
 * those of that owner on any node of the inode. Any thread may call this function. */
void lock_recovery_release (mount_t *mount, uint64_t node, uint64_t fh,
                            const uint64_t *owner);

#endif
