/* SPDX-License-Identifier: MPL-2.0 */
/* Lays out the nodes and ports of a new cluster. The functions run on the main thread.
 */
#ifndef CLIENT_CLUSTER_SERVICE_LAYOUT_H
#define CLIENT_CLUSTER_SERVICE_LAYOUT_H

#include <stdio.h>

#include "msgs/config/cluster.h"

enum {
    LAYOUT_BASE_PORT = 9000,
    LAYOUT_BROKER_PORTS = 5,
    LAYOUT_GATEWAY_PORTS = 2,
    LAYOUT_GATEWAY_OFFSET = 80, /* from the base port */
    LAYOUT_STREAM_FIRST = 20000,
    LAYOUT_STREAM_PORTS = 1000, /* for each worker of a host */
};

/* N nodes are assigned round-robin to HOSTS, a list with commas. */
typedef struct layout_role {
    const char *hosts;
    unsigned n;
} layout_role_t;

typedef struct layout {
    layout_role_t brokers, workers, gateways;
    unsigned base_port;
    bool one_location; /* the workers' locations begin with "local" */
    const char *gateway_user, *worker_data; /* the latter may be NULL */
} layout_t;

unsigned layout_count_hosts (const char *hosts);
/* Returns true if TEST holds for the host of any node. */
bool layout_any_host (const layout_t *self, bool (*test) (const char *host));
/* Writes the sections of the nodes. */
void layout_print (const layout_t *self, FILE *file);
/* Prints the firewall rule that fits every host of CLUSTER. */
void layout_say_firewall (const cluster_t *cluster);

#endif
