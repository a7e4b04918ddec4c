/* SPDX-License-Identifier: MPL-2.0 */
/* If cluster.cfg sets no port for a gateway, the port is read from its ready file. */
#include "msgs/config/public_url.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/memory.h"

enum { HTTP_PORT = 80, HTTPS_PORT = 443 };

bool public_url_parse (const char *url, url_parts_t *parts)
{
    int len = 0;
    char *end = NULL;

    parts->tls = strncmp (url, "https://", 8) == 0;
    if (!parts->tls && strncmp (url, "http://", 7) != 0)
        return false;
    url += parts->tls ? 8 : 7;
    if (sscanf (url, *url == '[' ? "[%255[0-9a-fA-F:.]]%n" : "%255[a-zA-Z0-9._-]%n",
                parts->host, &len) != 1 ||
        len == 0)
        return false;
    unsigned long port = parts->tls ? HTTPS_PORT : HTTP_PORT;
    if (url[len] == ':' && isdigit ((unsigned char)url[len + 1]))
        port = strtoul (url + len + 1, &end, 10);
    parts->port = (uint16_t)port;
    return !(end ? *end : url[len]) && port > 0 && port <= UINT16_MAX;
}

bool public_url_is_hidden (const cluster_node_t *node)
{
    return !node->gateway.certificate && !node->gateway.plain;
}

char *public_url_of_node (const cluster_t *cluster, const cluster_node_t *node,
                          enum gateway_endpoint endpoint, dfs_error_t *err)
{
    const char *host = public_url_is_hidden (node) ? "127.0.0.1" : node->host;
    const bool tls = node->gateway.certificate != NULL;
    cluster_ready_t ready = {.ports = {node->port, (uint16_t)(node->port + 1)},
                             .n_ports = GATEWAY_ENDPOINTS};
    char port[8] = "";

    if (!node->port && cluster_ready_read (cluster, node->name, &ready, err) < 0)
        return NULL;
    if (ready.n_ports <= (size_t)endpoint) {
        fail (err, DFS_EUNAVAIL, "gateway %s is not listening", node->name);
        return NULL;
    }
    if (ready.ports[endpoint] != (tls ? HTTPS_PORT : HTTP_PORT))
        snprintf (port, sizeof port, ":%u", ready.ports[endpoint]);
    return memory_printf (strchr (host, ':') && *host != '[' ? "%s://[%s]%s"
                                                             : "%s://%s%s",
                          tls ? "https" : "http", host, port);
}

char *public_url (const cluster_t *cluster, const cluster_node_t *node,
                  enum gateway_endpoint endpoint, dfs_error_t *err)
{
    const char *url = endpoint == GATEWAY_WEB ? cluster->web_url : cluster->s3_url;

    return url ? memory_strdup (url)
               : public_url_of_node (cluster, node, endpoint, err);
}

static int check_url (const char *key, char *url, dfs_error_t *err)
{
    for (char *at = url; at && *at; at++)
        *at = (char)(*at == '/' && !at[1] ? 0 : tolower ((unsigned char)*at));
    if (url && !public_url_parse (url, &(url_parts_t){0}))
        return fail (err, DFS_ECONFIG,
                     "%s: '%.200s' is not of the form http[s]://HOST[:PORT], in ASCII "
                     "and without a path",
                     key, url);
    return DFS_OK;
}

/* Returns the reason why NODE cannot take the place of FIRST, or NULL. */
static const char *find_obstacle (const cluster_node_t *node,
                                  const cluster_node_t *first)
{
    if (!node->port || strcmp (node->bind, "*") != 0)
        return "it needs a fixed port on all interfaces, with a certificate or 'plain "
               "= yes'";
    if (node->port != first->port ||
        !node->gateway.certificate != !first->gateway.certificate ||
        strcmp (node->gateway.user, first->gateway.user) != 0 ||
        strcmp (node->gateway.s3_root, first->gateway.s3_root) != 0)
        return "all gateways need separate hosts, and the same 'port', 'user', "
               "'s3-root' and use of TLS";
    return NULL;
}

int public_url_check (cluster_t *cluster, dfs_error_t *err)
{
    const char *address = cluster->public_address, *obstacle;
    struct in6_addr ip;

    if (address &&
        inet_pton (strchr (address, ':') ? AF_INET6 : AF_INET, address, &ip) != 1)
        return fail (
            err, DFS_ECONFIG,
            "public-address: '%.100s' is not a plain IP address, such as 192.0.2.10",
            address);
    for (size_t i = 0; address && i < cluster->n_gateways; i++)
        if ((obstacle = find_obstacle (&cluster->gateways[i], cluster->gateways)))
            return fail (err, DFS_ECONFIG,
                         "gateway %s cannot serve the public address: %s",
                         cluster->gateways[i].name, obstacle);
    const int rc = check_url ("web-url", cluster->web_url, err);
    return rc < 0 ? rc : check_url ("s3-url", cluster->s3_url, err);
}
