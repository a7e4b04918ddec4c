/* SPDX-License-Identifier: MPL-2.0 */
/* A copy becomes the home, and a home that was replaced comes back. Main thread. */
#ifndef CLIENT_CLI_REMOTE_TAKEOVER_H
#define CLIENT_CLI_REMOTE_TAKEOVER_H

#include <stdbool.h>

#include "client/lib/dfs.h"

/* PATH, which follows, is the home from now on. LOST: the other cluster is not asked. */
int takeover_run (dfs_t *dfs, const char *path, bool lost, dfs_error_t *err);

/* PATH was the home of what is now at home in SOURCE of cluster NAME: what has changed
 * here since that one took over is carried over to it. Returns 1, or 0 when it was not
 * so. LATE: nothing is changed here, not even when that fails. */
int takeover_rejoin (dfs_t *dfs, const char *name, const char *source, const char *path,
                 bool late, dfs_error_t *err);

#endif
