/* SPDX-License-Identifier: MPL-2.0 */
/* Finds the gateways of the cluster, and chooses one for a link. The functions run on
 * the main thread. */
#ifndef CLIENT_CLI_ACCESS_GATEWAYS_H
#define CLIENT_CLI_ACCESS_GATEWAYS_H

#include "client/lib/dfs.h"
#include "msgs/config/public_url.h"

/* Loads the configuration that the common options select. The caller owns the result,
 * which is NULL on failure. */
cluster_t *gateways_load_config (dfs_error_t *err);
/* Returns the gateway NAME (NULL: the first), or prints an error and returns NULL. */
const cluster_node_t *gateways_choose (const cluster_t *cluster, const char *name);

/* Adds the public URLs and the gateways that only the brokers know to CLUSTER. Those
 * that report to the leader are added first. */
int gateways_fetch (dfs_t *dfs, cluster_t *cluster, dfs_error_t *err);
/* Sets *URL to the S3 endpoint, which the caller frees, or to NULL if none is known. */
int gateways_s3_url (dfs_t *dfs, char **url, dfs_error_t *err);
/* Requests a *LOGIN token, and returns the URL of the web interface, which the caller
 * frees. NAME selects one gateway, or is NULL. *TUNNEL receives the port if other hosts
 * can reach it only through a tunnel, and otherwise 0. */
char *gateways_login (dfs_t *dfs, cluster_t *cluster, const char *name,
                      dfs_login_t *login, unsigned *tunnel, dfs_error_t *err);

#endif
