/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "add-broker" and "remove-broker" on the main thread. No step stops a
 * needed node, and each can be repeated, so the same command continues after an
 * interruption. */
#ifndef CLIENT_CLUSTER_MEMBERSHIP_BROKERS_H
#define CLIENT_CLUSTER_MEMBERSHIP_BROKERS_H

#include "client/cluster/node.h"
#include "client/lib/dfs.h"

/* Connects as an administrator and reads the status. Exits with a message on failure.
 */
dfs_t *brokers_connect (const cluster_t *cluster, dfs_status_t *status);
/* Returns the broker NAME in STATUS, or NULL. */
const dfs_broker_info_t *brokers_find (const dfs_status_t *status, const char *name);
/* Starts the broker NAME, which is the chosen one of NODES, and makes it a voter.
 * Returns an exit status. */
int brokers_admit (dfs_t *dfs, nodes_t *nodes, const char *name);

#endif
