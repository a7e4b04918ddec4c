/* SPDX-License-Identifier: MPL-2.0 */
/* Records which master key and recovery key are in force. The function runs on the
 * storage thread, and never sees a key in plaintext. */
#ifndef BROKER_NAMESPACE_ADMIN_CLUSTER_KEYS_H
#define BROKER_NAMESPACE_ADMIN_CLUSTER_KEYS_H

#include "broker/namespace/db/state.h"

int op_cluster_keys (op_t *op, const Dfs__OpClusterKeys *request, dfs_error_t *err);

#endif
