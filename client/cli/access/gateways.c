/* SPDX-License-Identifier: MPL-2.0 */
/* If cluster.cfg sets no port for a gateway, the port is read from its ready file. */
#include "client/cli/access/gateways.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/tool/tool.h"
#include "common/memory.h"

cluster_t *gateways_load_config (dfs_error_t *err)
{
    char *path = cluster_find (tool_common.config, err);
    cluster_t *cluster = path ? cluster_load_client (path, err) : NULL;
    free (path);
    return cluster;
}

const cluster_node_t *gateways_find (const cluster_t *cluster, const char *name)
{
    return name                  ? cluster_gateway (cluster, name)
           : cluster->n_gateways ? &cluster->gateways[0]
                                 : NULL;
}

const cluster_node_t *gateways_choose (const cluster_t *cluster, const char *name)
{
    const cluster_node_t *node = gateways_find (cluster, name);
    if (!node && name)
        tool_error (name, "no such gateway in %s", cluster->path);
    else if (!node)
        tool_error (cluster->path,
                    "no gateway is configured; see dfs-gateway(8) to add one");
    return node;
}

static unsigned port_of (const cluster_t *cluster, const cluster_node_t *node,
                         enum gateways_endpoint endpoint, dfs_error_t *err)
{
    cluster_ready_t ready;
    if (node->port)
        return node->port + (unsigned)endpoint;
    if (cluster_ready_read (cluster, node->name, &ready, err) < 0)
        return 0;
    if (ready.n_ports <= (size_t)endpoint) {
        fail (err, DFS_EUNAVAIL, "gateway %s is not listening", node->name);
        return 0;
    }
    return ready.ports[endpoint];
}

/* A gateway without a certificate listens only on the loopback address, unless plain
 * HTTP is enabled. */
static bool is_loopback_only (const cluster_node_t *node)
{
    return !node->gateway.certificate && !node->gateway.plain;
}

char *gateways_url (const cluster_t *cluster, const cluster_node_t *node,
                    enum gateways_endpoint endpoint, dfs_error_t *err)
{
    unsigned port = port_of (cluster, node, endpoint, err);
    const char *host = is_loopback_only (node) ? "127.0.0.1" : node->host;
    bool bare6 = strchr (host, ':') && *host != '[';
    char *url = NULL;
    if (port)
        url = memory_printf (bare6 ? "%s://[%s]:%u" : "%s://%s:%u",
                             node->gateway.certificate ? "https" : "http", host, port);
    return url;
}

unsigned gateways_tunnel_port (const cluster_t *cluster, const cluster_node_t *node,
                               enum gateways_endpoint endpoint)
{
    return is_loopback_only (node) && strncmp (node->host, "127.", 4) != 0
               ? port_of (cluster, node, endpoint, NULL)
               : 0;
}

/* If the local configuration lacks the gateway, the broker's reply supplies its
 * address. */
char *gateways_login (dfs_t *dfs, const cluster_t *cluster, const char *name,
                      dfs_login_t *login, unsigned *tunnel, dfs_error_t *err)
{
    const cluster_node_t *node = gateways_find (cluster, name);

    if (dfs_login (dfs, node ? node->name : name, login, err) < 0)
        return NULL;
    if (node)
        snprintf (login->host, sizeof login->host, "%s", node->host);
    else if (!*login->gateway) {
        fail (err, DFS_ENOENT, "no such gateway");
        return NULL;
    }
    const cluster_node_t reported = {
        .name = login->gateway,
        .host = login->host,
        .port = login->port,
        .gateway = {.certificate = login->tls ? login->host : NULL,
                    .plain = login->plain}};
    *tunnel = gateways_tunnel_port (cluster, node ? node : &reported, GATEWAYS_WEB);
    return gateways_url (cluster, node ? node : &reported, GATEWAYS_WEB, err);
}
