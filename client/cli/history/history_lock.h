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
/* Prints a note for each locked snapshot that covers the policy of PATH. */
void history_lock_print_snapshots (dfs_t *dfs, const char *path);

#endif
