/* SPDX-License-Identifier: MPL-2.0 */
/* Decides the URLs at which users reach the gateways. Every printed link comes from
 * here. The module has no state, and any thread may call it. */
#ifndef MSGS_CONFIG_PUBLIC_URL_H
#define MSGS_CONFIG_PUBLIC_URL_H

#include "msgs/config/cluster.h"

/* The order is that of the ports. */
enum gateway_endpoint { GATEWAY_S3, GATEWAY_WEB, GATEWAY_ENDPOINTS };

typedef struct url_parts {
    char host[256]; /* without brackets */
    uint16_t port;
    bool tls;
} url_parts_t;

/* Returns false unless URL has the form http[s]://HOST[:PORT]. */
bool public_url_parse (const char *url, url_parts_t *parts);
/* Returns `s3-url` or `web-url` if it is set, and otherwise the URL of NODE. The caller
 * frees the result, which is NULL if the port is unknown. */
char *public_url (const cluster_t *cluster, const cluster_node_t *node,
                  enum gateway_endpoint endpoint, dfs_error_t *err);
/* Works like public_url, but ignores the two settings. */
char *public_url_of_node (const cluster_t *cluster, const cluster_node_t *node,
                          enum gateway_endpoint endpoint, dfs_error_t *err);
/* Returns true if NODE listens only on the loopback address. */
bool public_url_is_hidden (const cluster_node_t *node);
/* Normalizes and checks `web-url`, `s3-url` and `public-address`. */
int public_url_check (cluster_t *cluster, dfs_error_t *err);

#endif
