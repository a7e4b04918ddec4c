/* SPDX-License-Identifier: MPL-2.0 */
/* Copies here of what is in other clusters: trees that follow their homes there. */
#ifndef CLIENT_CLI_REMOTE_MIRROR_ROUTING_H
#define CLIENT_CLI_REMOTE_MIRROR_ROUTING_H

#include "client/lib/dfs_past.h"
#include "client/link/mirror_record.h"

/* Of TREES the one whose copy has PATH of cluster NAME, the nearest one; NULL: none is whole.
 * With NAME NULL: the one here that PATH of this cluster is in. Returns borrowed. */
const mirror_record_t *mirror_routing_find (const mirror_records_t *trees, const char *name, const char *path);

/* Those of this cluster, asked for once: each file of an upload may want to know. Borrowed;
 * any thread. */
const mirror_records_t *mirror_routing_records (dfs_t *dfs);

/* From now on DFS reads them while their homes are silent, and the user is told of when they
 * are. What is changed in them is changed at their homes. */
void mirror_routing_enable (dfs_t *dfs);

/* The last moment at which all of the copy PATH was as its home at one moment. */
int mirror_routing_sync_point (dfs_t *dfs, const char *path, dfs_moment_t *moment, dfs_error_t *err);

#endif
