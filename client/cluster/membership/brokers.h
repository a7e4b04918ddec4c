/* SPDX-License-Identifier: MPL-2.0 */
/* Changes the voters among the brokers, on the main thread. Each step can be repeated.
 */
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
/* Takes the vote of the broker NAME away. Returns an exit status. */
int brokers_dismiss (dfs_t *dfs, const char *name);
/* These return an exit status. The first fails if the cluster needs the chosen brokers;
 * FORCE accepts fewer than three. The second fails if a node is too old for changes. */
int brokers_check_removal (const dfs_status_t *status, const nodes_t *nodes,
                           bool force);
int brokers_check_versions (dfs_t *dfs);
void brokers_print_voters (dfs_t *dfs);

#endif
