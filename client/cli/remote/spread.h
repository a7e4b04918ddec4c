/* SPDX-License-Identifier: MPL-2.0 */
/* Directories that are spread over several clusters: what is made in one is made where there
 * is room, and has a name here that leads there. */
#ifndef CLIENT_CLI_REMOTE_SPREAD_H
#define CLIENT_CLI_REMOTE_SPREAD_H

#include "client/lib/dfs.h"

/* New directories in PATH are made in the clusters NAMES, N of them, which this one knows or
 * is. Again: in these instead. */
int spread_configure (dfs_t *dfs, const char *path, char *const *names, int n,
                 dfs_error_t *err);

/* route_make_f: of the new directory PATH. */
int spread_mkdir (dfs_t *dfs, const char *path, uint32_t mode, dfs_error_t *err);

#endif
