/* SPDX-License-Identifier: MPL-2.0 */
/* Gives access to the other clusters that this machine knows, and implements
 * "remote". The configuration and keys of a known cluster are stored next to the local
 * cluster.cfg. The commands belong to the main thread. The other functions keep no
 * state, and helper threads call them too. */
#ifndef CLIENT_CLI_REMOTE_CLUSTERS_H
#define CLIENT_CLI_REMOTE_CLUSTERS_H

#include "client/cli/access/users.h"
#include "client/lib/dfs.h"

/* Opens the known cluster NAME. Exits with a message on failure. */
dfs_t *clusters_open (const char *name);
/* Returns the path of the cluster.cfg of NAME, or of this cluster if NAME is NULL. The
 * caller frees the result. */
char *clusters_config (const char *name);
/* Returns the name of this cluster, which the caller frees. Exits if the configuration
 * cannot be loaded. */
char *clusters_own_name (void);
/* Stores the hexadecimal ID of the cluster NAME, or of this cluster if NAME is NULL. */
int clusters_id (const char *name, char id[33], dfs_error_t *err);
/* Returns 0 if the cluster NAME is known, and otherwise fails with the reason. */
int clusters_check (const char *name, dfs_error_t *err);

/* Chooses the cluster for a new directory from the space-separated NAMES, which may
 * include this cluster. Healthy clusters come first, and then those with the most free
 * space. Among clusters with similar free space, the lowest latency wins. Returns a
 * name that the caller frees, or NULL if no reachable cluster has free space. */
char *clusters_choose (const char *names);

/* Fails unless NAME still stands for the cluster with the hexadecimal ID. */
int clusters_check_id (const char *name, const char *id, dfs_error_t *err);

#endif
