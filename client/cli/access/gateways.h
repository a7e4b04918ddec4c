/* SPDX-License-Identifier: MPL-2.0 */
/* Gateways as verbs need them: which one, where it listens. Main thread. */
#ifndef CLIENT_CLI_ACCESS_GATEWAYS_H
#define CLIENT_CLI_ACCESS_GATEWAYS_H

#include "msgs/config/cluster.h"

/* The configuration of the common options; returns owned, NULL on failure. */
cluster_t *gateways_load_config (dfs_error_t *err);
/* The one called NAME, or the first one (NULL). Returns borrowed; NULL: there is
 * none. */
const cluster_node_t *gateways_find (const cluster_t *cluster, const char *name);
/* The same; NULL: said so. */
const cluster_node_t *gateways_choose (const cluster_t *cluster, const char *name);

enum gateways_endpoint { GATEWAYS_S3, GATEWAYS_WEB }; /* as in its ready file */

/* "http://127.0.0.1:9081"; returns owned, NULL on failure. */
char *gateways_url (const cluster_t *cluster, const cluster_node_t *node,
                    enum gateways_endpoint door, dfs_error_t *err);
/* Its port when others cannot reach it, else 0. */
unsigned gateways_tunnel_port (const cluster_t *cluster, const cluster_node_t *node,
                          enum gateways_endpoint door);

#endif
