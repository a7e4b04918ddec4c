/* SPDX-License-Identifier: MPL-2.0 */
/* Imports the users of another cluster as remote users. They are named NAME@CLUSTER,
 * and authenticate with the keys that they have in their own cluster. The functions
 * require administrator permissions. They keep no state, and any thread may call
 * them. */
#ifndef CLIENT_LINK_REMOTE_USERS_H
#define CLIENT_LINK_REMOTE_USERS_H

#include "client/lib/dfs.h"

/* Creates, updates and removes the remote users in LOCAL so that they match the current
 * users of CLUSTER. Sets *N to the number of those users that have keys. CONFIG is the
 * path of the local cluster.cfg. */
int remote_users_sync (dfs_t *local, const char *config, const char *cluster, size_t *n,
                       dfs_error_t *err);
/* Removes all remote users, groups and keys of CLUSTER. Returns 1 and removes nothing
 * if a local primary was taken over from that cluster. */
int remote_users_remove_all (dfs_t *local, const char *cluster, dfs_error_t *err);

#endif
