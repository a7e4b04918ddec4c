/* SPDX-License-Identifier: MPL-2.0 */
/* Enforces modes and POSIX ACLs in the trees that have the setting `enforce_modes`.
 * They only restrict what the permissions of dfs grant. A user without a UID counts as
 * one of the others, except on the files that this user has uploaded. The functions run
 * on the thread that owns the view. */
#ifndef BROKER_NAMESPACE_ACCESS_MODES_H
#define BROKER_NAMESPACE_ACCESS_MODES_H

#include "broker/namespace/access/permissions.h"

enum { MODE_X = 1, MODE_W = 2, MODE_R = 4, MODE_OWNER = 8 /* only the owner has it */ };

/* Returns true if any tree enforces modes, and USER is not exempt. Administrators,
 * users with the UID 0 and their keys are exempt. So are mount keys, whose kernel
 * checks the modes. */
bool modes_restrict (view_t *view, arena_t *arena, uint32_t user);
bool modes_exempt (const catalog_t *catalog, uint32_t user);
/* Returns true if the mode and ACL of REC alone give USER all of NEEDED. The owner has
 * every permission, because the owner could change the mode. */
bool modes_grant (const view_t *view, uint32_t user, const Dfs__RecInode *rec,
                  unsigned needed);

/* The following functions return 1 for yes, 0 for no, or a negative code. */

/* Does the directory DIR, or one of its ancestors, enforce modes? */
int modes_enforced (view_t *view, arena_t *arena, uint64_t dir, dfs_error_t *err);
/* Does DIR, an ancestor or a descendant enforce modes? */
int modes_overlap (view_t *view, arena_t *arena, uint64_t dir, dfs_error_t *err);
/* Does USER have NEEDED on INODE, and may USER search all of its enforcing ancestors?
 * DIR is the directory of a file, or 0 for the one in its record. In the history, both
 * the old and the latest attributes must allow the access. */
int modes_allow (view_t *view, arena_t *arena, uint32_t user, uint64_t dir,
                 uint64_t inode, unsigned needed, dfs_error_t *err);
/* May USER remove the name of INODE from DIR or, if INODE is 0, add a name? */
int modes_allow_rename (view_t *view, arena_t *arena, uint32_t user, uint64_t dir,
                        uint64_t inode, dfs_error_t *err);
/* May USER read the file AT? An old version also needs the permission on the file that
 * has taken its name. */
int modes_allow_read (view_t *view, arena_t *arena, uint32_t user, const place_t *at,
                      dfs_error_t *err);
/* May USER use AT as USE says? */
int modes_allow_use (view_t *view, arena_t *arena, uint32_t user, const place_t *at,
                     enum use use, dfs_error_t *err);

/* Converts such a result into 0 or a negative code. */
int modes_require (int allowed, dfs_error_t *err);
/* Returns DFS_EXDEV if a name in the directory TO would take FROM out of an enforcing
 * tree, so that other users could read it. */
int modes_check_move (op_t *op, const place_t *from, uint64_t to, dfs_error_t *err);
/* Removes the hash of the content and the extended attributes, except for ACLs, from
 * ATTR unless USER may read its inode. */
int modes_redact (view_t *view, arena_t *arena, uint32_t user, Dfs__Attr *attr,
                  dfs_error_t *err);

/* Returns true if USER belongs to the group with GID. */
bool modes_in_group (const catalog_t *catalog, uint32_t user, uint32_t gid);

#endif
