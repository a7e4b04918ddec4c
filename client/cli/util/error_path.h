/* SPDX-License-Identifier: MPL-2.0 */
/* Determines which path caused an operation to fail, so that the error message names
 * that path. The functions run on the main thread and only read. */
#ifndef CLIENT_CLI_UTIL_ERROR_PATH_H
#define CLIENT_CLI_UTIL_ERROR_PATH_H

#include "client/lib/dfs.h"

/* Returns 1 for a directory, 0 for any other entry, or a negative code. PATH is local
 * if DFS is NULL. */
int path_is_directory (dfs_t *dfs, const char *path, bool follow, dfs_error_t *err);
/* Works like tool_fail for a copy or move from FROM to TO. FROM is NULL for a new
 * entry. The message names FROM, TO, or the ancestor of TO that is missing or is not a
 * directory. If DFS is NULL, TO is a local path and FROM must be NULL. */
int error_path_report (dfs_t *dfs, const char *from, const char *to,
                       const dfs_error_t *err);

#endif
