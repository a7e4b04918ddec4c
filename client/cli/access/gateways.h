/* SPDX-License-Identifier: MPL-2.0 */
/* Finds gateways in cluster.cfg and builds their URLs, for "login" and "key". The
 * functions run on the main thread and contact no server. */
#ifndef CLIENT_CLI_ACCESS_GATEWAYS_H
#define CLIENT_CLI_ACCESS_GATEWAYS_H

#include "client/lib/dfs.h"
#include "msgs/config/cluster.h"

/* Loads the configuration that the common options select. The caller owns the result,
 * which is NULL on failure. */
cluster_t *gateways_load_config (dfs_error_t *err);
/* Returns the gateway NAME, or the first gateway if NAME is NULL. The result is
 * borrowed, and is NULL if there is no such gateway. */
const cluster_node_t *gateways_find (const cluster_t *cluster, const char *name);
/* Works like gateways_find, but prints an error before it returns NULL. */
const cluster_node_t *gateways_choose (const cluster_t *cluster, const char *name);

/* in the order of the ports in the gateway's ready file */
enum gateways_endpoint { GATEWAYS_S3, GATEWAYS_WEB };

/* Returns a URL such as "http://127.0.0.1:9081", or NULL on failure. The caller frees
 * it. */
char *gateways_url (const cluster_t *cluster, const cluster_node_t *node,
                    enum gateways_endpoint endpoint, dfs_error_t *err);
/* Returns the port if other hosts can reach it only through a tunnel, and otherwise
 * 0. */
unsigned gateways_tunnel_port (const cluster_t *cluster, const cluster_node_t *node,
                               enum gateways_endpoint endpoint);
/* Requests a *LOGIN token for the gateway NAME (NULL: the first), and returns the URL
 * of its web interface, which the caller frees. *TUNNEL receives gateways_tunnel_port.
 */
char *gateways_login (dfs_t *dfs, const cluster_t *cluster, const char *name,
                      dfs_login_t *login, unsigned *tunnel, dfs_error_t *err);

#endif
