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

/* A path whose access has been checked. Until the operation writes its first record, a
 * walk of that path receives the checked place. A walk with other flags must end there.
 */
typedef struct checked_path {
    where_t where;
    unsigned flags;
    uint64_t at; /* of the view */
    place_t place;
    bool resolved; /* the walk has reached the end of the path */
    const undo_t *undo;
    const struct checked_path *next;
} checked_path_t;

/* Resolves WHERE, and follows symbolic links in its parents. If only the last component
 * is missing, the walk succeeds and out->inode is 0. Returns DFS_ESTALE if the base
 * inode no longer exists or lies in a deleted tree. */
int walk (view_t *view, arena_t *arena, const where_t *where, unsigned flags,
          place_t *out, dfs_error_t *err);
/* Works like walk, but returns DFS_ENOENT if the last component is missing. */
int walk_existing (view_t *view, arena_t *arena, const where_t *where, unsigned flags,
                   place_t *out, dfs_error_t *err);

/* Refuses AT, which was resolved in several walks, if WHERE was checked at another
 * place. */
int walk_confirm (const view_t *view, const where_t *where, const place_t *at,
                  dfs_error_t *err);
/* Looks up the inode of PATH_PARTS. Returns 1, 0 if it does not exist, or a negative
 * code. */
int walk_to_uploads (view_t *view, arena_t *arena, uint64_t *top, dfs_error_t *err);

#endif
