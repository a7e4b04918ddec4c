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
/* Updates the totals in row 0. BY is the change in the number of private directories.
 * If LOST is true, records that a user has lost a permission in this entry. */
int acl_update_totals (op_t *op, int by, bool lost, dfs_error_t *err);

#endif
