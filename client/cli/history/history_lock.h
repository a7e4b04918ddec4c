/* SPDX-License-Identifier: MPL-2.0 */
/* Locks that keep what was at a path although somebody wants it gone. */
#ifndef CLIENT_CLI_HISTORY_HISTORY_LOCK_H
#define CLIENT_CLI_HISTORY_HISTORY_LOCK_H

#include "client/lib/dfs.h"

/* DFS_EPERM when the policy of PATH, or of the directory that it was in, locks the
 * past: what dfs_erase would say. */
int history_lock_check (dfs_t *dfs, const char *path, dfs_error_t *err);
/* Tells of each locked snapshot that has what is under that policy. */
void history_lock_print_snapshots (dfs_t *dfs, const char *path);

#endif
