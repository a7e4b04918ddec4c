/* SPDX-License-Identifier: MPL-2.0 */
/* The parts of "share" and "unshare" that concern modes. They run on the main thread.
 */
#ifndef CLIENT_CLI_ACCESS_SHARE_MODES_H
#define CLIENT_CLI_ACCESS_SHARE_MODES_H

#include "client/lib/dfs.h"

/* Warns if the permissions on PATH give access to files whose modes exclude other
 * users. */
void share_warn_of_private_files (dfs_t *dfs, const char *path);
/* Warns if the private directory PATH is open to the users of a shared mount. */
void share_warn_of_mounts (dfs_t *dfs, const char *path);
/* Warns, if the cluster has a mount key, that a disabled user keeps some access. */
void share_warn_of_unchecked_callers (dfs_t *dfs);
/* Runs "unshare --enforce-modes". */
int share_stop_enforcing (dfs_t *dfs, const char *path, bool dry_run, dfs_error_t *err);

#endif
