/* SPDX-License-Identifier: MPL-2.0 */
/* Tracks the mounts that an administrator has declared as file servers. Only the
 * reactor thread uses it. */
#ifndef BROKER_LINKS_CONDITIONS_NODE_FILE_SERVERS_H
#define BROKER_LINKS_CONDITIONS_NODE_FILE_SERVERS_H

#include "broker/links/context.h"
#include "msgs/health/condition.h"

/* Gives REQUEST the stored form of its name, in ARENA, and the key of that mount.
 * Returns 0: the state machine refuses a request, after it has checked the sender. */
int node_file_servers_admit (const links_t *links, arena_t *arena,
                             Dfs__OpFileServer *request);
/* Adds the file servers to OUT, and their faults to LIST. */
void node_file_servers_list (links_t *links, Dfs__ClusterStatusReply *out,
                             condition_list_t *list);

#endif
