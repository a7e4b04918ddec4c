/* SPDX-License-Identifier: MPL-2.0 */
/* Brings a change of the nodes to the running cluster, on the main thread. */
#ifndef CLIENT_CLUSTER_MEMBERSHIP_RECONFIGURE_H
#define CLIENT_CLUSTER_MEMBERSHIP_RECONFIGURE_H

#include "client/cluster/node.h"

/* Keeps other commands from changing the nodes. Returns a descriptor to close, or an
 * error. */
int reconfigure_lock (const cluster_t *cluster, dfs_error_t *err);
/* Deletes the keys of a node, so that a later node of that name is a different one. */
void reconfigure_drop_keys (const cluster_t *cluster, const char *role,
                            const char *name);

/* Returns true if HOST is this machine or runs commands. Otherwise it is named on
 * stderr. */
bool reconfigure_host_answers (const char *host);
/* Deploys the configuration in DIR to all reachable hosts, and makes their brokers and
 * workers reload it. Warns about the other hosts. RUNNING_BROKERS is a counter, or
 * NULL. Returns an exit status. */
int reconfigure_spread (const char *dir, size_t *running_brokers);

#endif
