/* SPDX-License-Identifier: MPL-2.0 */
/* Tracks the software version of each node, and decides whether the cluster's format
 * level can be raised. A raise requires that every broker and worker is reachable and
 * supports the new level. These functions run on the reactor thread. */
#ifndef BROKER_LINKS_MEMBERSHIP_UPGRADE_H
#define BROKER_LINKS_MEMBERSHIP_UPGRADE_H

#include "broker/links/context.h"

/* Records the version in a worker's Hello. Returns DFS_EVERSION if the worker is too
 * old for the current format level. */
int upgrade_check_worker (links_t *links, const Dfs__Member *member,
                          const Dfs__Hello *hello, dfs_error_t *err);
/* Returns DFS_EVERSION if a client's request needs a higher format level than the
 * current one. */
int upgrade_check_request (const links_t *links, const Dfs__Envelope *env,
                           dfs_error_t *err);
/* Returns the format level for a new cluster, which is the highest level that all
 * brokers with a known version support. */
uint32_t upgrade_initial_level (const links_t *links);

/* Adds format levels and versions to a status that already lists its brokers and
 * workers. */
void upgrade_fill_status (links_t *links, Dfs__ClusterStatusReply *out);
/* Returns a status note if worker W was recently refused as too old, or NULL. */
char *upgrade_note (const links_t *links, const Dfs__WorkerStatus *w);
/* Checks whether the cluster can be raised to LEVEL. If not, returns DFS_EVERSION with
 * a text that names the nodes that prevent it. */
int upgrade_check_level (links_t *links, uint32_t level, dfs_error_t *err);

#endif
