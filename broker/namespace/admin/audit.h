/* SPDX-License-Identifier: MPL-2.0 */
/* Who changed users, rights, quotas, members, policies and holds: a row for each such
 * entry, kept for a year. */
#ifndef BROKER_NAMESPACE_ADMIN_AUDIT_H
#define BROKER_NAMESPACE_ADMIN_AUDIT_H

#include "broker/namespace/db/state.h"

/* WHAT was done. Nothing for changes of files: history has them. */
int audit_record_op (op_t *op, const Dfs__Op *what, dfs_error_t *err);
/* Records TEXT as an action of USER. An entry has at most one such record. */
int audit_write (op_t *op, uint32_t user, const char *text, dfs_error_t *err);

#endif
