/* SPDX-License-Identifier: MPL-2.0 */
/* What the hosts of a cluster need before their nodes can start. Main thread. */
#ifndef CLUSTER_DEPLOY_H
#define CLUSTER_DEPLOY_H

#include "client/cluster/node.h"

#define DEPLOY_MARK_MS 30000

typedef struct deploy_plan {
    const char *prefix,
        *tree; /* with PREFIX, the programs in TREE/PREFIX are copied too */
    bool force, dry_run;
    bool only_files; /* omits the check that no worker would lose a disk */
} deploy_plan_t;

/* Gives the hosts of the chosen nodes the configuration, keys and disk labels.
 * Unchooses nodes whose host failed. Changes no host if any of them has newer files.
 * Returns an exit status. */
int deploy_hosts (nodes_t *nodes, const deploy_plan_t *plan);
/* Only compares DIR with the brokers' hosts. Commands call this before they change DIR.
 */
int deploy_check (const char *dir);
/* These are the two steps of deploy_hosts. AGAIN has the meaning of "mark --new". */
int deploy_files (nodes_t *nodes, const deploy_plan_t *plan);
int deploy_mark (const nodes_t *nodes, bool again);
/* NAME is a file in the keys directory. A node needs all public keys and its own secret
 * one, and a broker also the key that signs grants. */
bool deploy_is_secret (const cluster_t *cluster, const char *name);
bool deploy_needs_key (const cluster_t *cluster, const node_t *node, const char *name);
bool deploy_is_master_key (const cluster_t *cluster, const char *name);
bool deploy_host_needs_key (const nodes_t *nodes, const char *host, const char *name);
bool deploy_host_needs_clusters (const nodes_t *nodes, const char *host);
/* Returns the name of the master key file in the keys directory, which the caller
 * frees, or NULL. */
char *deploy_master_key (const cluster_t *cluster);

#endif
