/* SPDX-License-Identifier: MPL-2.0 */
/* Tracks the advisory locks that a handle holds, notices their loss, and repeats the
 * unlocks that the brokers have not confirmed (doc/design/locks.md). Any thread may
 * call these functions, except where noted. */
#ifndef CLIENT_LIB_FILE_LOCK_TABLE_H
#define CLIENT_LIB_FILE_LOCK_TABLE_H

#include "client/lib/handover.h"
#include "msgs/entry.pb-c.h"

struct lock_table *lock_table_new (void);
/* The I/O thread must have stopped. */
void lock_table_destroy (struct lock_table **self_p);

/* Returns the number of times that the handle has lost its locks. */
uint64_t lock_table_losses (const dfs_t *dfs);
/* Records that the brokers have set LOCK on INODE under TOKEN. Returns false instead if
 * the locks were lost since the count of LOSSES. The I/O thread calls this. */
bool lock_table_record (dfs_t *dfs, uint64_t inode, const dfs_lock_t *lock,
                        uint64_t token, uint64_t losses);
/* Releases the range of LOCK in the background, after a request whose effect is
 * unknown. An owner that holds a part of the range will unlock it by itself. */
void lock_table_undo (dfs_t *dfs, uint64_t inode, const dfs_lock_t *lock);
/* Returns true while the owner of LOCK, or without LOCK any owner of any inode, waits
 * for such a release. */
bool lock_table_is_releasing (dfs_t *dfs, uint64_t inode, const dfs_lock_t *lock);
/* Returns the token for a commit to INODE, or 0 if it needs none. */
uint64_t lock_table_token (dfs_t *dfs, uint64_t inode);
/* Returns an owned array of the *N inodes on which the brokers may have locks. */
uint64_t *lock_table_inodes (dfs_t *dfs, size_t *n);

/* Pings the broker, sends the releases, and checks the token periodically. The I/O
 * thread calls this in each turn. */
void lock_table_keep_alive (dfs_t *dfs);
/* If TOKEN is the current one, gives up all locks, marks their open files, and fails
 * the pending commits of these files. The I/O thread calls this. */
void lock_table_lose (dfs_t *dfs, uint64_t token);
/* Does the same for any token, when a session ends. */
void lock_table_mark_lost (dfs_t *dfs);
/* No release may be in progress. */
void lock_table_handover (dfs_t *dfs, handover_t *state);

/* Fills OUT with LOCK. */
void lock_to_message (const dfs_lock_t *lock, Dfs__Lock *out);

#endif
