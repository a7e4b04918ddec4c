/* SPDX-License-Identifier: MPL-2.0 */
/* Manages remote users, who belong to a known cluster and authenticate here with the
 * keys that they already have. The functions run on the main thread. Those without ERR
 * return an exit status. */
#ifndef CLIENT_CLI_REMOTE_CLUSTERS_USERS_H
#define CLIENT_CLI_REMOTE_CLUSTERS_USERS_H

#include "client/lib/dfs.h"
#include "msgs/control.pb-c.h"

/* Admits the users of the cluster NAME. dfs-link then keeps the list of these users up
 * to date. */
int clusters_users_admit (const char *name);
/* Revokes the access of all users of the cluster NAME. */
int clusters_users_revoke (const char *name);
/* Lists the users and the mirrors that depend on the cluster NAME. Returns the exit
 * status. */
int clusters_users_preview (const char *name);
/* Joins another cluster as a remote user, and stores that cluster under NAME. CARD is
 * its invitation for all users of this cluster. */
int clusters_users_join (const Dfs__Invitation *card, const char *name);
/* Returns the current name of the user of DFS, or NULL after a failure. The name in the
 * configuration may be from before a rename. The caller frees the result. */
char *clusters_users_own_name (dfs_t *dfs, dfs_error_t *err);
/* Creates the user of dfs-link, unless it exists. Only that user may change the
 * contents of a mirror. If this machine configures nodes, it also gets a key. */
int clusters_users_add_link (dfs_t *dfs, dfs_error_t *err);

#endif
