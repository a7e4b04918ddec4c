/* SPDX-License-Identifier: MPL-2.0 */
/* Reads and writes the rows of the table `acl` for an operation, on the storage thread.
 * Each row holds the permissions of one directory, except for row 0, which holds the
 * cluster-wide totals. */
#ifndef BROKER_NAMESPACE_RECORDS_ACL_H
#define BROKER_NAMESPACE_RECORDS_ACL_H

#include "broker/namespace/db/state.h"

/* Reads the row of DIR. Returns 1, 0 with an empty *OUT, or a negative code. */
int acl_read (op_t *op, uint64_t dir, Dfs__RecAcl *out, dfs_error_t *err);
int acl_write (op_t *op, uint64_t dir, const Dfs__RecAcl *row, dfs_error_t *err);
/* Deletes the row of DIR, if there is one. */
int acl_delete (op_t *op, uint64_t dir, dfs_error_t *err);
/* Removes the public grants of DIR, if it has any. */
int acl_unpublish (op_t *op, uint64_t dir, dfs_error_t *err);
/* Records a request for the public grants or bucket settings of DIR, even if it changes
 * nothing. It writes, so it must follow all refusals. */
int acl_note_request (op_t *op, uint64_t dir, dfs_error_t *err);
/* Refuses a late OP that another such request has overtaken. */
int acl_check_request (op_t *op, uint64_t dir, dfs_error_t *err);
/* Updates the totals in row 0. BY is the change in the number of private directories.
 * If LOST is true, records that a user has lost a permission in this entry. */
int acl_update_totals (op_t *op, int by, bool lost, dfs_error_t *err);

/* Records that a user has lost a permission, so that open files must be opened again.
 */
int acl_note_revoked (op_t *op, dfs_error_t *err);
/* Calls acl_note_revoked if moving a directory from the parent FROM to the parent TO
 * may take an inherited permission away from a user. */
int acl_note_move (op_t *op, uint64_t from, uint64_t to, dfs_error_t *err);

/* --- lookups, on the thread that owns the view; they return 1, 0 or a negative code
 * --- */

int acl_get (view_t *view, arena_t *arena, uint64_t dir, Dfs__RecAcl **out,
             dfs_error_t *err);
/* Reads the first row after that of *DIR, and advances *DIR. */
int acl_next (view_t *view, arena_t *arena, uint64_t *dir, Dfs__RecAcl **out,
              dfs_error_t *err);
/* Replaces *DIR by the directory from which it inherits, or by 0. Permissions are not
 * versioned: in the history, that is the successor of its latest parent. */
int acl_to_parent (view_t *view, arena_t *arena, uint64_t *dir, dfs_error_t *err);
/* Is DIR the directory ABOVE, or below it? */
int acl_is_below (view_t *view, arena_t *arena, uint64_t dir, uint64_t above,
                  dfs_error_t *err);
bool acl_any_enforces (view_t *view, arena_t *arena);
/* Does DIR or an ancestor enforce modes? The result is IF_TOO_DEEP, or yes, if the root
 * is out of reach. */
int acl_enforces_or (view_t *view, arena_t *arena, uint64_t dir, bool if_too_deep,
                     dfs_error_t *err);
int acl_enforces (view_t *view, arena_t *arena, uint64_t dir, dfs_error_t *err);
/* Works like acl_enforces, and with the result 1 stores Attr.access_class in *OUT. */
int acl_classify (view_t *view, arena_t *arena, uint64_t dir, uint64_t *out,
                  dfs_error_t *err);
/* Does DIR, an ancestor or a descendant enforce modes? */
int acl_tree_enforces (view_t *view, arena_t *arena, uint64_t dir, dfs_error_t *err);

#endif
