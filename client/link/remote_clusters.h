/* SPDX-License-Identifier: MPL-2.0 */
/* Lists and opens the remote clusters that are configured here. Each has a directory
 * clusters/NAME next to cluster.cfg, with its own cluster.cfg and keys. CONFIG is
 * always the path of the local cluster.cfg. The functions keep no state, and any thread
 * may call them. */
#ifndef CLIENT_LINK_REMOTE_CLUSTERS_H
#define CLIENT_LINK_REMOTE_CLUSTERS_H

#include <stdbool.h>

#include "client/lib/dfs.h"

/* Splits an operand such as "b:/docs". Sets *NAME to "b", which the caller frees, and
 * returns a pointer to "/docs" within OPERAND. If OPERAND has another form, the result
 * and *NAME are NULL. */
const char *remote_clusters_split_path (const char *operand, char **name);

/* Returns 0 if the cluster NAME is configured. Otherwise returns DFS_ENOENT, with a
 * message that lists the configured clusters. */
int remote_clusters_check (const char *config, const char *name, dfs_error_t *err);
/* Also fails if NAME now stands for a cluster with another ID than the hexadecimal ID,
 * which may be NULL. */
int remote_clusters_check_id (const char *config, const char *name, const char *id,
                              dfs_error_t *err);
/* Returns the sorted, NULL-terminated list of cluster names. Free it with
 * remote_clusters_free_names. */
char **remote_clusters_names (const char *config);
void remote_clusters_free_names (char **names);
/* Connects to the cluster NAME. The configuration and the user in OPTIONS are ignored.
 * Returns NULL on failure. The caller closes the handle. */
dfs_t *remote_clusters_open (const char *config, const char *name,
                             const dfs_options_t *options, dfs_error_t *err);

#endif
