/* SPDX-License-Identifier: MPL-2.0 */
/* The warnings of "share" and "unshare", and the parts that concern modes. They run on
 * the main thread. */
#ifndef CLIENT_CLI_ACCESS_SHARE_MODES_H
#define CLIENT_CLI_ACCESS_SHARE_MODES_H

#include "client/lib/dfs_people.h"

/* Warns if the permissions on PATH give access to files whose modes exclude other
 * users. */
void share_warn_of_private_files (dfs_t *dfs, const char *path);
/* Warns of the shares below PATH that apply to one of NAMES, which ends in NULL. If
 * NAMES is NULL, all shares count. */
void share_warn_of_subdirectories (dfs_t *dfs, const char *path, char **names);
/* Warns if WHO has more than RIGHT at PATH, such as from a group or a parent. */
void share_warn_of_higher (dfs_t *dfs, const char *path, const char *who,
                           enum dfs_right right);
/* Warns if the private directory PATH is open to the users of a shared mount. */
void share_warn_of_mounts (dfs_t *dfs, const char *path);
/* Warns, if the cluster has a mount key, that a disabled user keeps some access. */
void share_warn_of_unchecked_callers (dfs_t *dfs);
/* Runs "unshare --enforce-modes". */
int share_stop_enforcing (dfs_t *dfs, const char *path, bool dry_run, dfs_error_t *err);

#endif
