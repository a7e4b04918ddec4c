/* SPDX-License-Identifier: MPL-2.0 */
/* Maintains the audit log, which records the administrative changes and their authors:
 * changes to users, keys, permissions, quotas, members, policies, snapshots and the
 * format level, policy assignments, erasures, and pauses of reclaim. The functions run
 * on the storage thread.
 *
 * A row is keyed by its log index and is retained for one year. */
#ifndef BROKER_NAMESPACE_ADMIN_AUDIT_H
#define BROKER_NAMESPACE_ADMIN_AUDIT_H

#include "broker/namespace/db/state.h"

/* Records the successful operation WHAT if it is an administrative change. Changes to
 * files are not recorded, because the history covers them. */
int audit_record_op (op_t *op, const Dfs__Op *what, dfs_error_t *err);
/* Records REASON as an action of USER. An entry has at most one such record. */
int audit_write (op_t *op, uint32_t user, Dfs__Reason *reason, dfs_error_t *err);
/* Records that the operation assigned POLICY to PATH. The assignments of one policy by
 * one user within a minute share a record, which counts them. */
int audit_write_assignment (op_t *op, uint32_t policy, reason_path_t path,
                            dfs_error_t *err);

/* Writes REASON, or counts PATH in a recent record with the same first argument. */
int audit_write_run (op_t *op, Dfs__Reason *reason, reason_path_t path,
                     dfs_error_t *err);

#endif
