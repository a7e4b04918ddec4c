/* SPDX-License-Identifier: MPL-2.0 */
/* Checks the preconditions of a command on the hosts, and changes nothing. The
 * functions run on the main thread. */
#ifndef CLIENT_CLUSTER_SERVICE_PREFLIGHT_H
#define CLIENT_CLUSTER_SERVICE_PREFLIGHT_H

#include <stdio.h>

#include "client/cluster/node.h"

/* The first three flags turn some failed checks into warnings. */
enum {
    PREFLIGHT_ANY_VERSION = 1,
    PREFLIGHT_SERVING = 2, /* all except for ssh and versions: the nodes run already */
    PREFLIGHT_NEW_DISKS = 4, /* a data directory may have lost its label */
    PREFLIGHT_KEEP_DATA = 8, /* fails if a node or all brokers would start empty */
};

/* Checks ssh, sudo, versions, clocks, names, ports and disks for the chosen nodes,
 * which may be those of a draft. Prints every finding, and returns an exit status. */
int preflight_hosts (nodes_t *nodes, unsigned flags);

/* The next two functions write findings as lines of "KIND MESSAGE". KIND is "error",
 * "warning", "label" for a lost disk label, "abandon" for a node without any of its
 * former directories, or "@HOST" for an unreachable host. The line "used ROLE" reports
 * a data directory in which a node has run. */
/* Checks the chosen nodes of this machine. SERVICE says that systemd will run them. */
void host_check_nodes (const nodes_t *nodes, bool service, FILE *findings);
/* Checks that this machine reaches the ports that its chosen nodes need. */
void host_check_peers (const nodes_t *nodes, FILE *findings);

#endif
