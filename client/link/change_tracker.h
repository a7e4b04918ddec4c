/* SPDX-License-Identifier: MPL-2.0 */
/* Which directories of a home have changed: its brokers tell which inodes did, and this
 * remembers which directories of the tree those are. One thread, but for one of its own that
 * hears the brokers. */
#ifndef CLIENT_LINK_CHANGE_TRACKER_H
#define CLIENT_LINK_CHANGE_TRACKER_H

#include "client/link/compare.h"

typedef struct touched change_tracker_t;

/* DFS must stay open for as long. */
change_tracker_t *change_tracker_new (dfs_t *dfs);
void change_tracker_destroy (change_tracker_t **self_p);

/* As link_scope_t wants it, with SELF as its ARG: PATH is directory INODE. */
bool change_tracker_note_directory (const char *path, uint64_t inode, void *self);
/* Likewise: of each comparison. */
uint64_t *change_tracker_max_inode (change_tracker_t *self);
/* What was taken last is not done: the whole is to be compared. */
void change_tracker_invalidate (change_tracker_t *self);

/* The directories in which something has changed since the last call and until *VERSION,
 * which is that of now: 1, and *DIRS is owned, N of them in the order of listings; for
 * link_dirs_free. 0: not all is known, the whole is to be compared, and tells of each
 * directory. What comes later is kept for the next call. */
int change_tracker_collect (change_tracker_t *self, uint64_t *version, link_dir_t **dirs, size_t *n,
                  dfs_error_t *err);
/* Something was told since, maybe of a change that the last call should have known: it
 * is to be called again even if the version is the same. */
bool change_tracker_has_late_events (change_tracker_t *self);

#endif
