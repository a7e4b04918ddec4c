/* SPDX-License-Identifier: MPL-2.0 */
/* The configuration of a machine that has joined lists no gateways. */
#include "client/cli/access/gateways.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/internal.h"
#include "client/tool/tool.h"
#include "common/memory.h"
#include "common/net/resolve.h"
#include "common/net/tcp_probe.h"

enum { PROBE_MS = 2000 };

cluster_t *gateways_load_config (dfs_error_t *err)
{
    char *path = cluster_find (tool_common.config, err);
    cluster_t *cluster = path ? cluster_load_client (path, err) : NULL;
    free (path);
    return cluster;
}

const cluster_node_t *gateways_choose (const cluster_t *cluster, const char *name)
{
    const cluster_node_t *node =
        name ? cluster_gateway (cluster, name) : cluster->gateways;
    if (!node && name)
        tool_error (name, "no such gateway in %s", cluster->path);
    else if (!node)
        tool_error (cluster->path,
                    "no gateway is configured; see dfs-gateway(8) to add one");
    return node;
}

static void add_gateway (cluster_t *cluster, const Dfs__GatewayAt *at)
{
    cluster->gateways = memory_realloc (
        cluster->gateways, (cluster->n_gateways + 1) * sizeof *cluster->gateways);
    cluster->gateways[cluster->n_gateways++] =
        (cluster_node_t){.name = memory_strdup (at->name),
                         .host = memory_strdup (at->host),
                         .port = (uint16_t)at->port,
                         .gateway = {.certificate = at->tls ? memory_strdup ("") : NULL,
                                     .plain = at->plain}};
}

static void set_url (char **setting, const char *url)
{
    free (*setting);
    *setting =
        url && public_url_parse (url, &(url_parts_t){0}) ? memory_strdup (url) : NULL;
}

int gateways_fetch (dfs_t *dfs, cluster_t *cluster, dfs_error_t *err)
{
    SCOPED Dfs__UsersReply *list = NULL;
    /* With this FROM, an older broker lists no users. */
    const int rc = client_ask (
        dfs, MESSAGE (Users, users, WITH (gateways, true), WITH (from, INT32_MAX)),
        &list, err);

    if (rc == 0) {
        for (int down = 0; down <= 1; down++)
            for (size_t i = 0; i < list->n_gateways; i++)
                if (list->gateways[i]->down == down &&
                    !cluster_gateway (cluster, list->gateways[i]->name))
                    add_gateway (cluster, list->gateways[i]);
        set_url (&cluster->web_url, list->web_url);
        set_url (&cluster->s3_url, list->s3_url);
    }
    return rc == DFS_EVERSION ? DFS_OK : rc;
}

/* Returns the first gateway that accepts connections, or else the first one or NULL.
 * The leader would notice a dead host only some seconds later. */
static const cluster_node_t *find_running (const cluster_t *cluster)
{
    for (size_t i = 0; cluster->n_gateways > 1 && i < cluster->n_gateways; i++) {
        dfs_error_t err;
        url_parts_t parts;
        char address[64];
        char *url =
            public_url_of_node (cluster, &cluster->gateways[i], GATEWAY_WEB, &err);
        const bool runs = url && public_url_parse (url, &parts) &&
                          resolve_peer (parts.host, parts.port, address, sizeof address,
                                        PROBE_MS, &err) == 0 &&
                          tcp_probe (address, parts.port, PROBE_MS) == TCP_PORT_OPEN;

        free (url);
        if (runs)
            return &cluster->gateways[i];
    }
    return cluster->gateways;
}

int gateways_s3_url (dfs_t *dfs, char **url, dfs_error_t *err)
{
    cluster_t *cluster = gateways_load_config (err);
    const int rc = cluster ? gateways_fetch (dfs, cluster, err) : err->code;

    *url = NULL;
    if (cluster && rc == 0 && cluster->n_gateways)
        *url = public_url (cluster,
                           cluster->s3_url ? cluster->gateways : find_running (cluster),
                           GATEWAY_S3, NULL);
    cluster_destroy (&cluster);
    return rc;
}

/* An older broker supplies the gateway's address only together with the token. */
char *gateways_login (dfs_t *dfs, cluster_t *cluster, const char *name,
                      dfs_login_t *login, unsigned *tunnel, dfs_error_t *err)
{
    url_parts_t parts = {0};

    if (gateways_fetch (dfs, cluster, err) < 0)
        return NULL;
    const cluster_node_t *node = name               ? cluster_gateway (cluster, name)
                                 : cluster->web_url ? cluster->gateways
                                                    : find_running (cluster);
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
    node = node ? node : &reported;
    char *url =
        (name ? public_url_of_node : public_url) (cluster, node, GATEWAY_WEB, err);
    if (url && (name || !cluster->web_url) && public_url_is_hidden (node) &&
        strncmp (node->host, "127.", 4) != 0)
        public_url_parse (url, &parts);
    *tunnel = parts.port;
    return url;
}
