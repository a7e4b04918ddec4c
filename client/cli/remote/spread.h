/* SPDX-License-Identifier: MPL-2.0 */
/* Spreads a directory over several clusters. Each new subdirectory is created in a
 * cluster that has free space, and a remote link in this cluster leads to it.
 * spread_configure runs on the main thread, and spread_mkdir in the thread that calls
 * libdfs. */
#ifndef CLIENT_CLI_REMOTE_SPREAD_H
#define CLIENT_CLI_REMOTE_SPREAD_H

#include "client/lib/dfs.h"

/* Makes new subdirectories of PATH go to the N clusters in NAMES, which are known
 * clusters or this one. A later call replaces the list. */
int spread_configure (dfs_t *dfs, const char *path, char *const *names, int n,
                      dfs_error_t *err);

/* Implements the callback with which libdfs places the new directory PATH. Returns 1 if
 * PATH was created in another cluster, 0 if libdfs must still create it, or a negative
 * code. */
int spread_mkdir (dfs_t *dfs, const char *path, uint32_t mode, dfs_error_t *err);

#endif
