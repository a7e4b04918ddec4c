/* SPDX-License-Identifier: MPL-2.0 */
/* Revokes the keys of gateways and mirroring daemons that were replaced after a
 * metadata backup, and that its restore has made valid again. It runs on the main
 * thread. */
#ifndef CLIENT_CLUSTER_REVIVED_KEYS_H
#define CLIENT_CLUSTER_REVIVED_KEYS_H

#include "client/lib/dfs_admin.h"
#include "msgs/config/cluster.h"

/* Returns true from a recovery until the administrator resumes reclaim. */
bool revived_keys_possible (const dfs_status_t *status);
/* Revokes the keys that the keys directory no longer has. Returns an exit status. */
int revived_keys_revoke (dfs_t *dfs, const cluster_t *cluster);

#endif
