/* SPDX-License-Identifier: MPL-2.0 */
/* Connects the routing of libdfs to the mirrors of this cluster: reads fall back to a
 * mirror while its primary is unreachable, and changes go to the primary. Any thread
 * may call these functions. */
#ifndef CLIENT_CLI_REMOTE_MIRROR_ROUTING_H
#define CLIENT_CLI_REMOTE_MIRROR_ROUTING_H

#include "client/lib/dfs_past.h"
#include "client/link/mirror_record.h"

/* Returns the innermost mirror in TREES that contains PATH of the cluster NAME, or
 * NULL. If NAME is NULL, PATH is a path of this cluster. A mirror counts only after its
 * initial sync. The result is borrowed. */
const mirror_record_t *mirror_routing_find (const mirror_records_t *trees,
                                            const char *name, const char *path);

/* Returns the mirror records of this cluster. They are loaded only once, because each
 * file of an upload may need them. The result is borrowed. */
const mirror_records_t *mirror_routing_records (dfs_t *dfs);

/* Enables this routing for DFS. The first read that falls back to a mirror prints the
 * mirror's point in time. */
void mirror_routing_enable (dfs_t *dfs);

/* Finds the latest point in time at which the mirror PATH matched one consistent state
 * of its primary. */
int mirror_routing_sync_point (dfs_t *dfs, const char *path, dfs_moment_t *moment,
                               dfs_error_t *err);

#endif
