/* SPDX-License-Identifier: MPL-2.0 */
/* Checks the preconditions of a command on the hosts, and changes nothing. The
 * functions run on the main thread. */
#ifndef CLIENT_CLUSTER_SERVICE_PREFLIGHT_H
#define CLIENT_CLUSTER_SERVICE_PREFLIGHT_H

#include "client/cluster/exchange/exchange.h"

/* The first three flags turn some failed checks into warnings. */
enum {
    PREFLIGHT_ANY_VERSION = 1,
    PREFLIGHT_SERVING = 2, /* all except for ssh and versions: the nodes run already */
    PREFLIGHT_NEW_DISKS = 4,  /* a data directory may have lost its label */
    PREFLIGHT_KEEP_DATA = 8,  /* fails if a node or all brokers would start empty */
    PREFLIGHT_INHERITED = 16, /* the data directories are those of another machine */
    PREFLIGHT_ONLY_KEPT = 32, /* checks only that no worker would lose a disk */
    PREFLIGHT_LOCAL = 64,     /* contacts no other host */
};

/* Checks ssh, sudo, versions, clocks, names, ports and disks for the chosen nodes,
 * which may be those of a draft. Prints every finding, and returns an exit status. */
int preflight_hosts (nodes_t *nodes, unsigned flags);

/* Appends a finding to the array FINDINGS, and returns it borrowed. KIND is "fatal",
 * "error", "warning", "label" for a lost disk label, "abandon" for a node without any
 * of its former directories, or "peer" for an unreachable host. The kind "used" reports
 * a data directory in which a node has run, and its text is the role. */
json_t *host_finding (json_t *findings, const char *kind, const char *format, ...)
    __attribute__ ((format (printf, 3, 4)));
/* These check the chosen nodes of this machine. GUARD has the flags of disk_guard.h. */
void host_check_nodes (const nodes_t *nodes, unsigned guard, json_t *findings);
void host_check_kept (const nodes_t *nodes, json_t *findings);
/* Checks that this machine reaches the ports that its chosen nodes need. */
void host_check_peers (const nodes_t *nodes, json_t *findings);
/* Reports the OBSTACLE to systemd, unless it is NULL or empty. OCCUPIED means that it
 * is another cluster, and names its own remedy. */
void host_check_service (const char *obstacle, bool occupied, json_t *findings);
exchange_handler_f host_check_handler;

#endif
