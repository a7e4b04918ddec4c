/* SPDX-License-Identifier: MPL-2.0 */
/* Splits an operand of the form CLUSTER:/PATH. The module has no state. */
#ifndef CLIENT_CLI_UTIL_CLUSTER_PATH_H
#define CLIENT_CLI_UTIL_CLUSTER_PATH_H

/* Works like remote_clusters_split_path, but "dfs:///PATH" names no cluster unless a
 * remote cluster is called "dfs". */
const char *cluster_path_split (const char *operand, char **name);

#endif
