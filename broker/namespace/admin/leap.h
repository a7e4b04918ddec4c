/* SPDX-License-Identifier: MPL-2.0 */
/* Advances the clocks of the log (log_clock.h), and repairs the stored times after a
 * correction. It runs on the storage thread. */
#ifndef BROKER_NAMESPACE_ADMIN_LEAP_H
#define BROKER_NAMESPACE_ADMIN_LEAP_H

#include "broker/namespace/db/state.h"

/* Takes the times of ENTRY, before its operation is applied, and sets op->time. Returns
 * 1 if users, members or mutes may have changed, else 0 or a negative code. */
int leap_apply (op_t *op, const Dfs__Entry *entry, dfs_error_t *err);

#endif
