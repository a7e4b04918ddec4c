/* SPDX-License-Identifier: MPL-2.0 */
/* Stops and flushes the mounts of a cluster before its nodes stop. The functions run on
 * the main thread, print their progress, and return an exit status. */
#ifndef CLIENT_CLUSTER_SHUTDOWN_MOUNTS_H
#define CLIENT_CLUSTER_SHUTDOWN_MOUNTS_H

#include "client/cluster/node.h"
#include "client/lib/dfs.h"

/* Returns a handle for the functions below, or NULL. */
dfs_t *mounts_connect (const cluster_t *cluster);
/* Names each mount on stderr. Returns their number, or -1 if it is unknown. */
int mounts_list (const cluster_t *cluster);
/* Works like hosts_script, but includes this machine if it has nodes. */
struct remote *mounts_hosts (const nodes_t *nodes, char *command, size_t *n);
/* Stops the permanent mounts on the hosts of the chosen nodes, and the systemd units
 * that require them. DRY_RUN also lists all other mounts. */
int mounts_stop (dfs_t *dfs, const nodes_t *nodes, unsigned wait_s, bool dry_run);
/* Has all mounts commit their writes, and names those that have not after WAIT_S. */
int mounts_flush (dfs_t *dfs, unsigned wait_s);
/* Starts the units that mounts_stop has stopped on this machine since its boot. */
void mounts_resume (const cluster_t *cluster);

#endif
