/* SPDX-License-Identifier: MPL-2.0 */
/* Sets and checks `public-address`. Nothing is installed on the hosts, because the unit
 * of each gateway starts keepalived from cluster.cfg. The functions run on the main
 * thread. */
#ifndef CLIENT_CLUSTER_SERVICE_ADDRESS_H
#define CLIENT_CLUSTER_SERVICE_ADDRESS_H

#include "client/cluster/exchange/exchange.h"
#include "client/tool/tool.h"

extern const tool_topic_t address_topics[];

/* Fails if the cluster has a public address that this machine cannot hold. */
int address_check_host (const cluster_t *cluster, bool systemd, dfs_error_t *err);
/* Refuses an address that is in use, unless a gateway or PREVIOUS, which may be NULL,
 * already has it. Returns an exit status. */
int address_check_unused (const cluster_t *previous, const nodes_t *nodes);
/* Waits until exactly one chosen host has the address. Returns an exit status. */
int address_confirm (const nodes_t *nodes);

exchange_handler_f address_probe_handler, address_start_handler;

#endif
