/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "mirror check", which compares a mirror with its primary. The command
 * runs on the main thread, and changes no files itself. */
#ifndef CLIENT_CLI_REMOTE_MIRROR_CHECK_H
#define CLIENT_CLI_REMOTE_MIRROR_CHECK_H

#include "client/lib/dfs.h"

/* Compares the mirror PATH with its primary at the last point in time that was mirrored
 * completely, and prints the differences. If there are any, the function fails, and
 * asks dfs-link to compare and repair the entire mirror. */
int mirror_check_run (dfs_t *dfs, const char *path, dfs_error_t *err);

#endif
