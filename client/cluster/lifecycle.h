/* SPDX-License-Identifier: MPL-2.0 */
/* Starting and stopping chosen nodes. Each returns an exit status, having said on
 * stderr what failed. Main thread. */
#ifndef CLUSTER_LIFECYCLE_H
#define CLUSTER_LIFECYCLE_H

#include "client/cluster/node.h"

/* Unless told otherwise; slow disks and busy machines take their time. */
#define LIFECYCLE_START_MS 120000
#define LIFECYCLE_STOP_MS  60000
#define LIFECYCLE_GONE_MS  60000 /* after SIGKILL */

/* Returns when every chosen node is serving, or TIMEOUT_MS is over. */
int lifecycle_start (nodes_t *nodes, unsigned timeout_ms);
/* Works like lifecycle_start, but a node that is already running is not an error. */
int lifecycle_ensure (nodes_t *nodes);
/* SIGTERM, and SIGKILL after TIMEOUT_MS. */
int lifecycle_stop (nodes_t *nodes, unsigned timeout_ms);
/* Stops the chosen nodes, and keeps them from starting at boot. */
int lifecycle_retire (nodes_t *nodes);
/* Restarts the chosen nodes one after the other, workers first; goes on only when the
 * cluster is healthy, and stops at the first failure. */
int lifecycle_roll (nodes_t *nodes, unsigned stop_ms, unsigned start_ms);
/* Restarts NODE alone: no other is chosen. */
int lifecycle_again (nodes_t *nodes, node_t *node, unsigned stop_ms, unsigned start_ms);
/* Waits until every chunk has its copies and nobody is missing. */
int lifecycle_whole (const nodes_t *nodes, unsigned timeout_ms);
/* Works like lifecycle_whole, but also succeeds if the brokers count NODE as down,
 * and ignores the faults of single disks of NODE. */
int lifecycle_spare (const nodes_t *nodes, const node_t *node, unsigned timeout_ms);
/* Starts the node that an interrupted lifecycle_again has left stopped, if there is
 * one. No node may be chosen. */
int lifecycle_resume (nodes_t *nodes);
/* Waits until the brokers count as up every chosen worker that runs; the log of a
 * started one that ends meanwhile says why. DEADLINE is of the monotonic clock. */
int serving_wait (nodes_t *nodes, uint64_t deadline);
/* Whether some broker runs, or may run on another host. */
bool serving_broker (const nodes_t *nodes);
/* Checks on a started node: exit status when it has ended (said on stderr), else 0. */
int lifecycle_check_child (const cluster_t *cluster, node_t *node);

#endif
