/* SPDX-License-Identifier: MPL-2.0 */
/* The details of a status for which the released dfs_status_t has no space. They follow
 * its array of workers in the same allocation, so dfs_status_clear frees them. The
 * module has no state, and any thread may call it. */
#ifndef CLIENT_LIB_ADMIN_STORAGE_H
#define CLIENT_LIB_ADMIN_STORAGE_H

#include "client/lib/session/client.h"

/* Returns a zeroed array for the workers of REPLY, followed by the details. The caller
 * owns it. */
dfs_worker_info_t *storage_new_workers (const Dfs__ClusterStatusReply *reply);
/* Returns whether the broker that sent STATUS understands a Census request. */
bool storage_has_census (const dfs_status_t *status);

#endif
