/* SPDX-License-Identifier: MPL-2.0 */
/* Raises the format level of the cluster. The operation runs on the storage thread. The
 * level never falls. */
#ifndef BROKER_NAMESPACE_ADMIN_UPGRADE_H
#define BROKER_NAMESPACE_ADMIN_UPGRADE_H

#include "broker/namespace/db/state.h"

/* Applies OpLevel. A request for a level that is already in force changes nothing. */
int op_level (op_t *op, const Dfs__OpLevel *request, dfs_error_t *err);

#endif
