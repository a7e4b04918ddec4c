/* SPDX-License-Identifier: MPL-2.0 */
/* Stores the mounts whose absence is a health condition, as a list in the seed record.
 * The functions run on the storage thread. */
#ifndef BROKER_NAMESPACE_ADMIN_FILE_SERVERS_H
#define BROKER_NAMESPACE_ADMIN_FILE_SERVERS_H

#include "broker/namespace/db/state.h"

int op_file_server (op_t *op, const Dfs__OpFileServer *request, dfs_error_t *err);

#endif
