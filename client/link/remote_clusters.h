/* SPDX-License-Identifier: MPL-2.0 */
/* Other clusters that this one knows: each has a directory clusters/NAME beside
 * cluster.cfg, with a cluster.cfg and keys of its own. Plain functions; what they return
 * is owned. */
#ifndef CLIENT_LINK_REMOTE_CLUSTERS_H
#define CLIENT_LINK_REMOTE_CLUSTERS_H

#include <stdbool.h>

#include "client/lib/dfs.h"

/* "b:/docs" names the path "/docs" of cluster "b": *NAME becomes "b", and the path is
 * returned, borrowed. NULL, and *NAME as well, when OPERAND is not of that form. */
const char *remote_clusters_split_path (const char *operand, char **name);

/* CONFIG is the path of the own cluster's cluster.cfg. DFS_ENOENT, with those that are
 * known in its text, when NAME is not. */
int remote_clusters_check (const char *config, const char *name, dfs_error_t *err);
/* All names, sorted, and a NULL; each and the list are to be freed. */
char **remote_clusters_names (const char *config);
void remote_clusters_free_names (char **names);
/* Connects; OPTIONS say all but where. NULL on failure. */
dfs_t *remote_clusters_open (const char *config, const char *name, const dfs_options_t *options,
                   dfs_error_t *err);

#endif
