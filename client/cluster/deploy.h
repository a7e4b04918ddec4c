/* SPDX-License-Identifier: MPL-2.0 */
/* What the hosts of a cluster need before their nodes can start. Main thread. */
#ifndef CLUSTER_DEPLOY_H
#define CLUSTER_DEPLOY_H

#include "client/cluster/node.h"

/* Gives the hosts of the chosen nodes config, keys and marks and, unless PREFIX is
 * NULL, the programs installed under TREE/PREFIX. Unchooses nodes whose host failed.
 * Returns an exit status. */
int deploy_hosts (nodes_t *nodes, const char *prefix, const char *tree);
/* These are the two steps of deploy_hosts. AGAIN has the meaning of "mark --new". */
int deploy_files (nodes_t *nodes, const char *prefix, const char *tree);
int deploy_mark (const nodes_t *nodes, bool again);
/* "mark --dry-run" prints this text, and "replace" looks for it. */
#define DEPLOY_UNLABELED "is empty or missing, and needs a label"
/* NAME is a file in the keys directory. A node needs all public keys and its own secret
 * one, and a broker also the key that signs grants. */
bool deploy_is_secret (const cluster_t *cluster, const char *name);
bool deploy_needs_key (const cluster_t *cluster, const node_t *node, const char *name);

#endif
