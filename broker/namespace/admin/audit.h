/* SPDX-License-Identifier: MPL-2.0 */
/* Maintains the audit log, which records the administrative changes and their authors:
 * changes to users, keys, permissions, quotas, members, policies, snapshots and the
 * format level, erasures, and pauses of reclaim. The functions run on the storage
 * thread.
 *
 * A row is keyed by its log index and is retained for one year. Its text is part of the
 * state hash, so the wording must never change (db/reword.h). */
#ifndef BROKER_NAMESPACE_ADMIN_AUDIT_H
#define BROKER_NAMESPACE_ADMIN_AUDIT_H

#include "broker/namespace/db/state.h"

/* Records the successful operation WHAT if it is an administrative change. Changes to
 * files are not recorded, because the history covers them. */
int audit_record_op (op_t *op, const Dfs__Op *what, dfs_error_t *err);
/* Records TEXT as an action of USER. An entry has at most one such record. */
int audit_write (op_t *op, uint32_t user, const char *text, dfs_error_t *err);

#endif
