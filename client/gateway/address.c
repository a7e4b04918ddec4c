/* SPDX-License-Identifier: MPL-2.0 */
/* keepalived gives up the address while the file run/NAME.leaving exists. */
#include "client/gateway/address.h"

#include <linux/sockios.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "common/io.h"
#include "common/memory.h"
#include "common/net/addresses.h"
#include "common/net/interface.h"
#include "common/net/listen.h"

#define LEAVING "%s/%s.leaving"

enum { STEP_MS = 50, QUIET_MS = 300, DRAIN_MS = 5000, RELEASE_MS = 10000 };

#define KEEPALIVED_CONF                                                                \
    "global_defs {\n"                                                                  \
    "  script_user nobody\n"                                                           \
    "  enable_script_security\n"                                                       \
    "  vrrp_mcast_group4 224.0.0.254\n"                                                \
    "  vrrp_mcast_group6 ff02::114\n"                                                  \
    "  vrrp_garp_master_delay 1\n"                                                     \
    "  vrrp_garp_lower_prio_delay 1\n"                                                 \
    "  vrrp_garp_master_refresh 60\n"                                                  \
    "}\n"                                                                              \
    "vrrp_script health {\n"                                                           \
    "  script \"/usr/bin/curl -q -fsk -m 3 %s://127.0.0.1:%u/health\"\n"               \
    "  interval 2\n"                                                                   \
    "  timeout 4\n"                                                                    \
    "  fall 2\n"                                                                       \
    "  init_fail\n"                                                                    \
    "}\n"                                                                              \
    "track_file leaving {\n"                                                           \
    "  file \"" LEAVING "\"\n"                                                         \
    "  weight 0\n"                                                                     \
    "}\n"                                                                              \
    "vrrp_instance dfs {\n"                                                            \
    "  interface %s\n"                                                                 \
    "  virtual_router_id %u\n"                                                         \
    "  priority 250\n"                                                                 \
    "  virtual_ipaddress {\n    %s\n  }\n"                                             \
    "  track_script {\n    health\n  }\n"                                              \
    "  track_file {\n    leaving\n  }\n"                                               \
    "}\n"

/* Takes TEXT. */
static int write_text (const char *path, char *text, dfs_error_t *err)
{
    const int rc = io_replace (path, text, strlen (text), 0600, err);

    free (text);
    return rc;
}

/* The link SYSCONFDIR/dfs keeps the name of the service directory out of the file. */
int address_configure (const cluster_t *cluster, const cluster_node_t *node,
                       dfs_error_t *err)
{
    const char *address = cluster->public_address;
    struct in6_addr ip;
    interface_t interface;

    addresses_to_ipv6 (address, strlen (address), &ip);
    /* Any 255 consecutive addresses get different router IDs. */
    const unsigned router = (ip.s6_addr[14] * 256U + ip.s6_addr[15] + 254) % 255 + 1;
    if (interface_find (address, &interface, err) < 0 ||
        write_text (
            "./release",
            memory_printf ("address flush dev %s to %s\n", interface.name, address),
            err) < 0)
        return err->code;
    return write_text ("./keepalived.conf",
                       memory_printf (KEEPALIVED_CONF,
                                      node->gateway.certificate ? "https" : "http",
                                      node->port + 1U, SYSCONFDIR "/dfs/run",
                                      node->name, interface.name, router, address),
                       err);
}

void address_join (const cluster_t *cluster, const cluster_node_t *node)
{
    char *path = memory_printf (LEAVING, cluster->run_dir, node->name);

    unlink (path);
    free (path);
}

static bool holds_address (const cluster_t *cluster)
{
    interface_t interface;

    return interface_find (cluster->public_address, &interface, NULL) == 0 &&
           interface.has_address;
}

/* Returns the number of HTTP connections with undelivered data. With END, it resets
 * these and closes the others. A client that waits for a reply would otherwise not
 * notice that the address has moved. */
static unsigned visit_connections (const cluster_node_t *node, bool end)
{
    DIR *dir = opendir ("/proc/self/fd");
    const struct sockaddr reset = {.sa_family = AF_UNSPEC};
    const char *name;
    unsigned busy = 0;

    while (dir && io_next_name (dir, &name, NULL) == 1) {
        const int fd = (int)strtol (name, NULL, 10), port = listen_port (fd);
        int queued;

        /* The ioctl fails for a listening socket. */
        if ((port != node->port && port != node->port + 1) ||
            ioctl (fd, SIOCOUTQ, &queued) < 0)
            continue;
        busy += queued > 0;
        if (end && (queued == 0 || connect (fd, &reset, sizeof reset) < 0))
            shutdown (fd, SHUT_RDWR);
    }
    if (dir)
        closedir (dir);
    return busy;
}

void address_leave (const cluster_t *cluster, const cluster_node_t *node, server_t *s3,
                    server_t *web)
{
    if (!cluster->public_address)
        return;
    /* The quiet period covers connections that the servers have yet to accept. */
    for (int ms = 0, quiet = 0; ms < DRAIN_MS && quiet < QUIET_MS; ms += STEP_MS) {
        const bool busy = server_drain (s3) + server_drain (web) > 0 ||
                          visit_connections (node, false) > 0;
        quiet = busy ? 0 : quiet + STEP_MS;
        poll (NULL, 0, STEP_MS);
    }
    visit_connections (node, true);
    char *path = memory_printf (LEAVING, cluster->run_dir, node->name);
    io_replace (path, "1\n", 2, 0644, NULL);
    free (path);
    for (int ms = 0; ms < RELEASE_MS && holds_address (cluster); ms += STEP_MS)
        poll (NULL, 0, STEP_MS);
}
