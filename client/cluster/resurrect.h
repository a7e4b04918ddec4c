/* SPDX-License-Identifier: MPL-2.0 */
/* What resurrect does on the host of a node. Main thread. */
#ifndef CLUSTER_RESURRECT_H
#define CLUSTER_RESURRECT_H

#include "client/cluster/node.h"

/* Each returns an exit status, having said on stderr what failed. */
/* A line on stdout for each chosen node of this machine: a worker's copy of the names,
 * "NODE names INDEX"; a broker that has any, "NODE log 0". */
int resurrect_scan (const nodes_t *nodes);
/* Prints what the copy of the one chosen worker holds, as dfs-broker --check-backup. */
int resurrect_check (const nodes_t *nodes);
/* The copy itself, on stdout. */
int resurrect_read (const nodes_t *nodes);
/* Marks the one chosen broker as new and restores it from stdin, a backup that ends at
 * INDEX. */
int resurrect_write (const nodes_t *nodes, uint64_t index);

#endif
