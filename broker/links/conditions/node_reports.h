/* SPDX-License-Identifier: MPL-2.0 */
/* Keeps the conditions that other nodes have found and reported, on the reactor thread.
 * The caller authenticates the node, which bounds the number of reports. */
#ifndef BROKER_LINKS_CONDITIONS_NODE_REPORTS_H
#define BROKER_LINKS_CONDITIONS_NODE_REPORTS_H

#include "broker/links/context.h"
#include "msgs/health/condition.h"

/* Replaces the previous report of NODE with a copy of REPORT. */
void node_reports_store (links_t *links, const char *node,
                         const Dfs__NodeReport *report);
/* Returns the time since the last report of NODE, or UINT64_MAX if there is none. */
uint64_t node_reports_age (const links_t *links, const char *node);
/* Returns NodeReport.holds_address of that report, or -1 if it is absent. */
int node_reports_holds_address (const links_t *links, const char *node);
/* Adds the conditions of all recent reports to LIST. */
void node_reports_list (const links_t *links, condition_list_t *list);
void node_reports_destroy (links_t *links);

#endif
