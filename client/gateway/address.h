/* SPDX-License-Identifier: MPL-2.0 */
/* The gateway's side of `public-address`, which keepalived holds in the unit
 * dfs-address@NAME. doc/design/address.md gives the reasons. The functions run on the
 * main thread. */
#ifndef CLIENT_GATEWAY_ADDRESS_H
#define CLIENT_GATEWAY_ADDRESS_H

#include "client/gateway/http/server.h"
#include "msgs/config/cluster.h"

/* Writes keepalived.conf, and the file "release" for `ip -batch`, to the working
 * directory. */
int address_configure (const cluster_t *cluster, const cluster_node_t *node,
                       dfs_error_t *err);
/* Lets keepalived take the address. */
void address_join (const cluster_t *cluster, const cluster_node_t *node);
/* Finishes the running requests, and then gives the address to another host. */
void address_leave (const cluster_t *cluster, const cluster_node_t *node, server_t *s3,
                    server_t *web);

#endif
