/* SPDX-License-Identifier: MPL-2.0 */
/* Reads and writes the rows of the table `acl` for an operation. Row 0 holds the
 * totals. */
#ifndef BROKER_NAMESPACE_RECORDS_ACL_H
#define BROKER_NAMESPACE_RECORDS_ACL_H

#include "broker/namespace/db/state.h"

/* Returns 1, or 0 with an empty row, or a negative code. */
int acl_read (op_t *op, uint64_t dir, Dfs__RecAcl *out, dfs_error_t *err);
int acl_write (op_t *op, uint64_t dir, const Dfs__RecAcl *row, dfs_error_t *err);
/* Deletes the row of DIR, if there is one. */
int acl_delete (op_t *op, uint64_t dir, dfs_error_t *err);
/* Updates the totals: BY more directories are private; LOST: a user has lost a
 * permission.
 */
int acl_update_totals (op_t *op, int by, bool lost, dfs_error_t *err);

#endif
