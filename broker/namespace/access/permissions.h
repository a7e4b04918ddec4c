/* SPDX-License-Identifier: MPL-2.0 */
/* Who may do what, for every door alike. A directory says it for itself and all below,
 * until one that is private begins anew; what it says is for a user, a group or
 * everyone, and the highest counts. Administrators may do everything. Without a right
 * the answer is DFS_EPERM, whether the name is there or not. */
#ifndef BROKER_NAMESPACE_ACCESS_PERMISSIONS_H
#define BROKER_NAMESPACE_ACCESS_PERMISSIONS_H

#include "broker/namespace/records/dentry.h"

/* What is done with a path, and the least right for it. */
enum use {
    USE_NOTHING,
    USE_STAT,    /* attributes: read at the directory of the name, or where it leads */
    USE_READ,    /* read; a directory that leads to something of theirs can be listed */
    USE_HISTORY, /* the same of what was under a name: its directory is still there */
    USE_ENSURE,  /* read; where it is missing, add */
    USE_ADD,     /* add, whether it is there or not */
    USE_PUT,     /* makes it (add), or changes what is there */
    USE_RESTORE_FROM, /* the same with what was under that name */
    USE_RESTORE_TO,   /* as USE_PUT; a directory goes, and nothing private with it */
    USE_CHANGE,       /* write; add for what the same user made less than a day ago */
    USE_REMOVE,       /* the same, at the directory of the name */
    USE_REMOVE_TREE,  /* write, and nothing private below is taken along */
    USE_MANAGE,       /* manage */
    USE_SET_QUOTA, /* manage, at the directory of the name: nobody lifts their own limit
                    */
    USE_ADMIN,     /* an administrator's */
};

/* Whether USER may do that with WHERE. FLAGS: enum walk_flags; WALK_LIFT: the path is
 * that of an object. */
int permissions_check (view_t *view, arena_t *arena, uint32_t user,
                       const where_t *where, unsigned flags, enum use use,
                       dfs_error_t *err);
/* The same at log time NOW, which tells what is young. */
int permissions_check_at (view_t *view, arena_t *arena, uint32_t user,
                          const where_t *where, unsigned flags, enum use use,
                          uint64_t now, dfs_error_t *err);
/* A walk for VIEW->asker may follow a symlink that stands in DIR: where it leads tells
 * that it is there. */
int permissions_check_symlink (view_t *view, arena_t *arena, uint64_t dir,
                               dfs_error_t *err);
/* Whether the one who asks for OP may have WHAT: there is a row for each operation. */
int permissions_check_op (op_t *op, const Dfs__Op *what, dfs_error_t *err);

/* The right of USER at directory DIR; 0: none. Administrators: RIGHT_MANAGE. */
int permissions_at (view_t *view, arena_t *arena, uint32_t user, uint64_t dir,
                    int *right, dfs_error_t *err);
/* The same, but the least that USER has at DIR or below it. */
int permissions_min_in_tree (view_t *view, arena_t *arena, uint32_t user, uint64_t dir,
                             int *right, dfs_error_t *err);
/* USER has RIGHT at the root, and nothing is private: there is nothing to look up. */
bool permissions_everywhere (view_t *view, arena_t *arena, uint32_t user, int right);
/* The directories that lead to something that USER may read, and these, sorted: N in
 * ARENA. */
int permissions_visible_dirs (view_t *view, arena_t *arena, uint32_t user,
                              uint64_t **out, size_t *n, dfs_error_t *err);
bool permissions_dirs_contain (const uint64_t *dirs, size_t n, uint64_t dir);

enum { SHARES_MAX = 256 }; /* at one directory */
/* Somebody has less rights from here on: files that are open are opened anew. */
int permissions_note_revoked (op_t *op, dfs_error_t *err);
/* A directory moves from directory FROM to TO: where less is shared with somebody, they
 * lose a right. */
int permissions_note_move (op_t *op, uint64_t from, uint64_t to, dfs_error_t *err);
int op_share (op_t *op, const Dfs__OpShare *request, dfs_error_t *err);

/* Adds the settings to ATTR if it is a directory's, as far as USER may see them. */
int permissions_describe (view_t *view, arena_t *arena, uint32_t user, Dfs__Attr *attr,
                          dfs_error_t *err);

#endif
