/* SPDX-License-Identifier: MPL-2.0 */
/* Declares the steps of "resurrect" that run on the host of a node. They run on the
 * main thread, and act only on chosen nodes of this machine. */
#ifndef CLUSTER_RESURRECT_H
#define CLUSTER_RESURRECT_H

#include "client/cluster/node.h"

/* Each function prints its errors on stderr, and returns an exit status. */
/* Prints "NODE names INDEX" for each worker that has a metadata backup, and "NODE log
 * 0" for each broker that has metadata. */
int resurrect_scan (const nodes_t *nodes);
/* Verifies the backup of the chosen worker, and prints the output of "dfs-broker
 * --check-backup". */
int resurrect_check (const nodes_t *nodes);
/* Writes the backup of the chosen worker to stdout. */
int resurrect_read (const nodes_t *nodes);
/* Labels the data directory of the chosen broker as new, and restores the backup on
 * stdin into it. The backup must end at the log entry INDEX. */
int resurrect_write (const nodes_t *nodes, uint64_t index);

#endif
