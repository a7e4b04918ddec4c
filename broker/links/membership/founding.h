/* SPDX-License-Identifier: MPL-2.0 */
/* Decides whether a leader without metadata may seed a new cluster. Only "dfs-cluster
 * init" knows that a cluster is new. On a disk that it has not labeled, the leader
 * waits until every worker has reported that it has neither chunks nor a metadata
 * backup. No worker is admitted before the seed, so their disks stay as they are.
 *
 * Only the reactor thread uses this module. */
#ifndef BROKER_LINKS_MEMBERSHIP_FOUNDING_H
#define BROKER_LINKS_MEMBERSHIP_FOUNDING_H

#include "broker/links/context.h"

/* Records the authenticated HELLO of a worker. */
void founding_note_worker (links_t *links, const Dfs__Hello *hello);
/* Forgets which workers have data, because one of them may have stopped to get empty
 * disks. The leader waits for them instead, and those that still run report again. */
void founding_note_disconnect (links_t *links);
/* Returns true if the leader may propose the seed now, and otherwise logs why not. */
bool founding_is_allowed (links_t *links);
/* Returns DFS_ECLUSTER while this leader refuses to seed, DFS_EUNAVAIL while it waits
 * for a worker, and otherwise 0. */
int founding_obstacle (const links_t *links, dfs_error_t *err);

#endif
