/* SPDX-License-Identifier: MPL-2.0 */
/* Tracks which directories of a primary have changed. The brokers' change feed reports
 * inodes, and the tracker maps them to directories of the tree, which it learns from
 * the comparisons. Whenever a change may have been missed, the tracker asks for a full
 * comparison. The mirror's thread calls these functions, and the tracker has its own
 * thread for the feed. */
#ifndef CLIENT_LINK_CHANGE_TRACKER_H
#define CLIENT_LINK_CHANGE_TRACKER_H

#include "client/lib/tree/plan.h"

typedef struct change_tracker change_tracker_t;

/* DFS must stay open until the tracker is destroyed. */
change_tracker_t *change_tracker_new (dfs_t *dfs);
void change_tracker_destroy (change_tracker_t **self_p);

/* Records that the directory INODE is at PATH, and returns true if it was already
 * there before the last collection. */
bool change_tracker_note_directory (const char *path, uint64_t inode, void *self);
/* Every comparison must raise this number to the highest inode that it visits. */
uint64_t *change_tracker_max_inode (change_tracker_t *self);
/* Forces a full comparison, for example because the last collected changes were not
 * applied. */
void change_tracker_invalidate (change_tracker_t *self);

/* Sets *VERSION to the current version, and collects the directories that have changed
 * from the previous call up to that version. Later changes are kept for the next call.
 *
 * Returns 1 with *N directories in *DIRS, in listing order; free them with
 * link_dirs_free. Returns 0 if the changes are not fully known. The caller must then
 * compare the whole tree, and report each directory to change_tracker_note_directory.
 * Returns a negative code on failure. */
int change_tracker_collect (change_tracker_t *self, uint64_t *version,
                            tree_scope_t **dirs, size_t *n, dfs_error_t *err);
void link_dirs_free (tree_scope_t *dirs, size_t n);
/* Returns true if an event has arrived since the last change_tracker_collect. The event
 * may concern a change that this call should have returned, so the caller must collect
 * again even if the version is unchanged. */
bool change_tracker_has_late_events (change_tracker_t *self);

#endif
