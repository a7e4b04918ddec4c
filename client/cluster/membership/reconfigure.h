/* SPDX-License-Identifier: MPL-2.0 */
/* Changes the nodes in cluster.cfg, and brings the change to the running cluster.
 * Comments and the lines of other nodes stay as they are. The functions run on the main
 * thread. ROLE is "broker" or "worker". */
#ifndef CLIENT_CLUSTER_MEMBERSHIP_RECONFIGURE_H
#define CLIENT_CLUSTER_MEMBERSHIP_RECONFIGURE_H

#include "client/cluster/node.h"

/* Keeps other commands from changing the nodes. Returns a descriptor to close, or an
 * error. */
int reconfigure_lock (const cluster_t *cluster, dfs_error_t *err);
/* Adds the node NAME with the text LINES, and creates its key and its local data
 * directories. */
int reconfigure_add (const cluster_t *cluster, const char *role, const char *name,
                     const char *lines, dfs_error_t *err);
int reconfigure_remove (const cluster_t *cluster, const char *role, const char *name,
                        dfs_error_t *err);
int reconfigure_move_worker (const cluster_t *cluster, const char *name,
                             const char *host, const char *location, dfs_error_t *err);
/* Deletes the keys of a node, so that a later node of that name is a different one. */
void reconfigure_drop_keys (const cluster_t *cluster, const char *role,
                            const char *name);

/* Returns true if HOST is this machine or runs commands. Otherwise it is named on
 * stderr. */
bool reconfigure_host_answers (const char *host);
/* Sends SIGHUP to the running nodes of ROLE on all hosts. Returns their number. */
size_t reconfigure_reload (nodes_t *nodes, const char *role, int *status);
/* Deploys the configuration in DIR to all reachable hosts, and makes their brokers and
 * workers reload it, except for the node STOPPED. Warns about the other hosts. Returns
 * an exit status. */
int reconfigure_spread (const char *dir, const char *stopped);

#endif
