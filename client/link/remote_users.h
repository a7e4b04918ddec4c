/* SPDX-License-Identifier: MPL-2.0 */
/* Who is in another cluster comes in here, too, as NAME@CLUSTER, by the keys that they have
 * there. Plain functions. */
#ifndef CLIENT_LINK_REMOTE_USERS_H
#define CLIENT_LINK_REMOTE_USERS_H

#include "client/lib/dfs.h"

/* Makes the people of CLUSTER, as they are called HERE, those who are there now: *N of them
 * have keys. CONFIG is the path of the own cluster.cfg. For administrators. */
int remote_users_sync (dfs_t *here, const char *config, const char *cluster, size_t *n,
                  dfs_error_t *err);
/* Nobody comes in from there any more. */
int remote_users_remove_all (dfs_t *here, const char *cluster, dfs_error_t *err);

#endif
