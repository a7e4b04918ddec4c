/* SPDX-License-Identifier: MPL-2.0 */
/* Checks permissions, in the same way for every interface. The permissions of a
 * directory apply to the directory and to everything below it, except that a private
 * directory inherits none. Each permission is granted to a user, a group or everyone,
 * and the highest one that applies to a user counts. Administrators may do everything.
 * A user who lacks a permission gets DFS_EPERM, whether or not the name exists.
 *
 * The functions that take a view run on the thread that owns the view. The functions
 * that take an operation run on the storage thread. */
#ifndef BROKER_NAMESPACE_ACCESS_PERMISSIONS_H
#define BROKER_NAMESPACE_ACCESS_PERMISSIONS_H

#include "broker/namespace/records/dentry.h"

/* The ways in which a request can use a path, each with the permission that it needs.
 * The order matters, because the checks compare these values. */
enum use {
    USE_NOTHING,
    /* Reads attributes. Needs read on the parent. For a directory, it is enough that
     * the user may read the directory itself or a directory below it. */
    USE_STAT,
    /* Reads a file or lists a directory. Needs read. A user may also list a directory
     * that leads to a directory that the user may read. */
    USE_READ,
    /* Obtains a directory key. Works like USE_READ, but needs no mode bit, because
       writers need the key too. */
    USE_KEY,
    /* Reads the history of a name. Works like USE_STAT, but the parent directory must
     * still exist. */
    USE_HISTORY,
    /* Creates the name unless it exists. Needs read if the name exists, and otherwise
     * add. */
    USE_ENSURE,
    /* Creates the name. Needs add, regardless of whether the name already exists. */
    USE_ADD,
    /* Creates the name, which needs add, or replaces an existing file, which needs
     * write. */
    USE_PUT,
    /* Works like USE_PUT, but replaces the name instead of the content of its file. */
    USE_REPLACE,
    /* Names the source of a restore. Works like USE_PUT. Below
     * FEATURE_RESTORE_PARENTS, the parent directory must still exist. */
    USE_RESTORE_FROM,
    /* Names the target of a restore. Works like USE_PUT, but replacing a directory also
     * needs write on every private directory below it. */
    USE_RESTORE_TO,
    /* Changes an inode. Needs write, or only add if the same user created the inode
     * less than a day ago. */
    USE_CHANGE,
    /* Removes a name. Works like USE_CHANGE, but always checks the parent directory. */
    USE_REMOVE,
    /* Removes a tree. Needs write on the parent and on every private directory in the
     * tree. */
    USE_REMOVE_TREE,
    /* Changes the permissions of a directory. Needs manage on that directory. */
    USE_MANAGE,
    /* Sets a quota. Needs manage on the parent, so that users cannot raise their own
     * limit. */
    USE_SET_QUOTA,
    /* Performs an administrative operation. The user must be an administrator. */
    USE_ADMIN,
};

/* Returns 0 if USER may use the path WHERE as USE says, else DFS_EPERM or another
 * negative code. FLAGS is a set of enum walk_flags, in which WALK_LIFT means that the
 * path names an S3 object. */
int permissions_check (view_t *view, arena_t *arena, uint32_t user,
                       const where_t *where, unsigned flags, enum use use,
                       dfs_error_t *err);
/* Works like permissions_check at the log time NOW, which determines whether an inode
 * was created recently. */
int permissions_check_at (view_t *view, arena_t *arena, uint32_t user,
                          const where_t *where, unsigned flags, enum use use,
                          uint64_t now, dfs_error_t *err);
/* Works like permissions_check_at for the user of OP, and also sets op->not_owner. */
int permissions_check_change (op_t *op, const where_t *where, unsigned flags,
                              enum use use, dfs_error_t *err);
/* Returns 0 if a walk for view->asker may follow a symbolic link in DIR. This needs
 * read on DIR, because following the link reveals that the link exists. */
int permissions_check_symlink (view_t *view, arena_t *arena, uint64_t dir,
                               dfs_error_t *err);
/* Returns 0 if the user of OP may perform the operation WHAT. Also sets op->proves. */
int permissions_check_op (op_t *op, const Dfs__Op *what, dfs_error_t *err);
/* Applies version_check_old_gateway to the paths of the operation WHAT. */
int permissions_check_old_gateway (op_t *op, const Dfs__Op *what, dfs_error_t *err);

/* Sets *RIGHT to the permission of USER on the directory DIR, or to 0 if USER has none.
 * An administrator has RIGHT_MANAGE. */
int permissions_shared_at (view_t *view, arena_t *arena, uint32_t user, uint64_t dir,
                           int *right, dfs_error_t *err);
/* Works like permissions_shared_at, but the result is 0 if enforced modes do not let
 * USER list DIR. */
int permissions_at (view_t *view, arena_t *arena, uint32_t user, uint64_t dir,
                    int *right, dfs_error_t *err);
/* Returns 1 if USER may read DIR, which may have been deleted, 0 if not, or a negative
 * code. This is a last_name_filter_f. */
int permissions_may_read_history (const view_t *view, arena_t *arena, uint32_t user,
                                  uint64_t dir, dfs_error_t *err);
/* Works like permissions_shared_at, but finds the lowest permission on DIR and on all
 * directories below it. */
int permissions_min_in_tree (view_t *view, arena_t *arena, uint32_t user, uint64_t dir,
                             int *right, dfs_error_t *err);
/* Returns true if USER has RIGHT on every directory, so that no path needs a check. For
 * a user other than an administrator, the root must grant RIGHT, and no directory may
 * be private or enforce modes. */
bool permissions_everywhere (view_t *view, arena_t *arena, uint32_t user, int right);
/* Returns in *OUT the sorted inode numbers of the directories that are shared with USER
 * for reading, and of their ancestors. The array belongs to ARENA or to the cache of
 * VIEW. */
int permissions_visible_dirs (view_t *view, arena_t *arena, uint32_t user,
                              uint64_t **out, size_t *n, dfs_error_t *err);
bool permissions_dirs_contain (const uint64_t *dirs, size_t n, uint64_t dir);
/* Replaces *DIR by the nearest directory, itself or above, whose public grants run as
 * KEY. Returns 1, 0 if a private directory or the root comes first, or a negative code.
 */
int permissions_find_published (view_t *view, arena_t *arena, uint32_t key,
                                uint64_t *dir, dfs_error_t *err);
/* Returns 1 if DIR is ABOVE or lies below ABOVE, else 0 or a negative code. */
int permissions_is_below (view_t *view, arena_t *arena, uint64_t dir, uint64_t above,
                          dfs_error_t *err);

enum { SHARES_MAX = 256 }; /* users and groups on one directory */
/* Records that a user has lost a permission, so that open files must be opened
 * again. */
int permissions_note_revoked (op_t *op, dfs_error_t *err);
/* Calls permissions_note_revoked if moving a directory from the parent FROM to the
 * parent TO may take an inherited permission away from a user. */
int permissions_note_move (op_t *op, uint64_t from, uint64_t to, dfs_error_t *err);
int op_share (op_t *op, const Dfs__OpShare *request, dfs_error_t *err);

/* Adds the settings of a directory to its attributes ATTR, as far as USER may see them.
 * Does nothing for other types of inode. */
int permissions_describe (view_t *view, arena_t *arena, uint32_t user, Dfs__Attr *attr,
                          dfs_error_t *err);

#endif
