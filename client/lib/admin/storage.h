/* SPDX-License-Identifier: MPL-2.0 */
/* The details of a status for which the released dfs_status_t has no space. They follow
 * its array of workers in the same allocation, so dfs_status_clear frees them. The
 * module has no state, and any thread may call it. */
#ifndef CLIENT_LIB_ADMIN_STORAGE_H
#define CLIENT_LIB_ADMIN_STORAGE_H

#include "client/lib/session/client.h"

#define COPY_TEXT(to, from) snprintf (to, sizeof (to), "%s", (from) ? (from) : "")

/* Fills in the nodes, counters and details of STATUS, whose array of brokers the caller
 * has allocated. It completes REPLY with the values that older brokers omit. */
void storage_read (Dfs__ClusterStatusReply *reply, dfs_status_t *status);
/* Returns whether the broker that sent STATUS understands a Census request. */
bool storage_has_census (const dfs_status_t *status);

#endif
