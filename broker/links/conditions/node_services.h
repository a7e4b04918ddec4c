/* SPDX-License-Identifier: MPL-2.0 */
/* Tracks the gateways and the mirroring daemons, which connect to the leader as clients
 * and send it a NodeReport every two seconds. Only the reactor thread uses it. */
#ifndef BROKER_LINKS_CONDITIONS_NODE_SERVICES_H
#define BROKER_LINKS_CONDITIONS_NODE_SERVICES_H

#include "broker/links/context.h"
#include "msgs/health/condition.h"

link_handler_f node_services_report;
/* Adds the faults of the public address, and of such nodes that do not report. */
void node_services_list (const links_t *links, condition_list_t *list);
/* Returns true if NODE has not reported in the last few seconds. */
bool node_services_is_silent (const links_t *links, const cluster_node_t *node);
/* Returns true if any dfs-link reports, even one that cluster.cfg does not list. */
bool node_services_link_runs (const links_t *links);

#endif
