/* SPDX-License-Identifier: MPL-2.0 */
/* Resolves a path to a directory entry, in the current state or at the point in time of
 * the view. A walk changes nothing, and runs on the thread that owns the view. It
 * follows a symbolic link only if view->asker may read the directory of the link, and
 * fails with DFS_EAGAIN inside a tree that a restore has blocked. */
#ifndef BROKER_NAMESPACE_ACCESS_WALK_H
#define BROKER_NAMESPACE_ACCESS_WALK_H

#include "broker/namespace/records/dentry.h"

enum walk_flags {
    WALK_FOLLOW = 1,  /* also follow a symbolic link in the last component */
    WALK_PARENTS = 2, /* stop without an error at a missing parent directory */
    WALK_LIFT = 4,    /* with WALK_PARENTS: also stop at a parent that is a file */
    WALK_PUBLIC = 8,  /* fail with DFS_ELOOP instead of following a symbolic link */
};

/* Resolves WHERE, and follows symbolic links in its parents. If only the last component
 * is missing, the walk succeeds and out->inode is 0. Returns DFS_ESTALE if the base
 * inode no longer exists or lies in a deleted tree. */
int walk (view_t *view, arena_t *arena, const where_t *where, unsigned flags,
          place_t *out, dfs_error_t *err);
/* Works like walk, but returns DFS_ENOENT if the last component is missing. */
int walk_existing (view_t *view, arena_t *arena, const where_t *where, unsigned flags,
                   place_t *out, dfs_error_t *err);

#endif
