/* SPDX-License-Identifier: MPL-2.0 */
/* Tells the user about the history locks and locked snapshots that prevent old versions
 * from being erased. The broker enforces the locks, and this module only reports them.
 * The functions run on the main thread. */
#ifndef CLIENT_CLI_HISTORY_HISTORY_LOCK_H
#define CLIENT_CLI_HISTORY_HISTORY_LOCK_H

#include "client/lib/dfs.h"

/* Returns DFS_EPERM, as dfs_erase would, if the policy of PATH has a history lock. For
 * a deleted PATH, the policy of its parent directory applies. */
int history_lock_check (dfs_t *dfs, const char *path, dfs_error_t *err);
/* Returns DFS_EPERM, and names the path, if an existing file or directory at or below
 * PATH has a history lock. It does the same for a locked snapshot of a policy that
 * begins below PATH. */
int history_lock_check_tree (dfs_t *dfs, const char *path, dfs_error_t *err);
/* Returns DFS_EPERM if a locked snapshot has PATH. Otherwise ERR stays unchanged. */
int history_lock_check_snapshots (dfs_t *dfs, const char *path, dfs_error_t *err);
/* Returns the format level, which decides how much the brokers enforce and report. */
uint32_t history_lock_level (dfs_t *dfs);
/* Prints a note for each locked snapshot that covers the policy of PATH. */
void history_lock_print_snapshots (dfs_t *dfs, const char *path);

#endif
