/* SPDX-License-Identifier: MPL-2.0 */
/* Collects the state of each node's process from its host. The functions run on the
 * main thread. */
#ifndef CLIENT_CLUSTER_SERVICE_SURVEY_H
#define CLIENT_CLUSTER_SERVICE_SURVEY_H

#include <jansson.h>

#include "client/cluster/node.h"
#include "msgs/config/cluster_settings.h"

typedef struct node_view {
    const char *state; /* running, starting, stopped, refused or silent */
    long pid;          /* 0: the node has no process */
    char endpoint[320];
    bool differs; /* the host has another cluster.cfg */
    bool bare;    /* the host has no cluster.cfg at all; DIFFERS is also set */
    bool systemd; /* the host runs its nodes under systemd */
    bool labeled; /* the host has labeled a data directory of the node */
    /* The process lags behind the files on its host. Both can be true. */
    bool needs_reload, needs_restart;
    bool relocates; /* set by "apply": a broker that does not listen at its new address
                     */
    settings_digests_t running;
    char *config; /* the text of the host's cluster.cfg if it differs, or NULL */
} node_view_t;

/* Returns one view for each of NODES, and asks the hosts of the chosen ones. Sets
 * *STATUS if a host does not respond. */
node_view_t *survey_take (const nodes_t *nodes, int *status);
void survey_free (const nodes_t *nodes, node_view_t *views);
/* Returns the report of "status --json" without the cluster's health. */
json_t *survey_json (const nodes_t *nodes, const node_view_t *views);
/* Sets the needs of VIEW that follow from CLUSTER, for the effects before END. */
void survey_compare (const cluster_t *cluster, const node_t *node, node_view_t *view,
                     enum setting_effect end);
/* Returns "restart", "reload" or NULL. */
const char *survey_need (const node_view_t *view);

#endif
