/* SPDX-License-Identifier: MPL-2.0 */
/* Brings the hosts and their nodes to the state that cluster.cfg describes. Each step
 * follows from the state that the hosts report, so a second run completes an
 * interrupted one. The functions run on the main thread, and return an exit status. */
#ifndef CLIENT_CLUSTER_SERVICE_APPLY_H
#define CLIENT_CLUSTER_SERVICE_APPLY_H

#include "client/cluster/service/survey.h"
#include "client/lib/dfs.h"

typedef struct apply_plan {
    bool dry_run;
    bool force;       /* as for "deploy" */
    bool now;         /* restarts the nodes together, whatever the health is */
    bool unchecked;   /* skips the preconditions, and any unreachable host */
    unsigned wait_ms; /* for each node; 0: the default */
    const char *only; /* if set, starts and restarts only this gateway; "*": all */
} apply_plan_t;

/* The caller holds reconfigure_lock, unless this is a dry run. */
int apply_cluster (const char *dir, const apply_plan_t *plan);
/* Reloads the chosen nodes, and waits until each has confirmed its new settings. */
int apply_reload (const nodes_t *nodes);

/* --- difference.c --- */

/* Returns the configuration that the nodes had before the edit, or NULL if it is
 * unknown. */
cluster_t *difference_previous (const nodes_t *nodes, const node_view_t *views);
void difference_print (const cluster_t *previous, const cluster_t *cluster);
/* Warns if the default policy has fewer replicas than the file, however old the edit
 * is. */
void difference_warn_replicas (const cluster_t *cluster, dfs_t *dfs);
/* Refuses edits that would lose data or votes. PREVIOUS may be NULL. */
int difference_check (const cluster_t *previous, const nodes_t *nodes,
                      const node_view_t *views);
/* Creates the keys of new workers, and retires the gateways and links that have left
 * their hosts. Takes PREVIOUS. */
int difference_prepare (cluster_t *previous, const nodes_t *nodes, bool dry_run);

/* --- move.c --- */

/* Finds the hosts whose nodes are plain processes and should use systemd. MOVES[I]
 * receives a number above 0 for the host of node I. Fails if the data would not fit. */
int move_find (const nodes_t *nodes, const node_view_t *views, size_t *moves);
/* Moves the files of the stopped nodes of HOST to the service directory. */
int move_host (const nodes_t *nodes, const char *host);

#endif
