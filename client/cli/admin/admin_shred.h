/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "admin encryption shred", on the main thread. */
#ifndef CLIENT_CLI_ADMIN_ADMIN_SHRED_H
#define CLIENT_CLI_ADMIN_ADMIN_SHRED_H

#include "client/lib/dfs.h"

/* Shreds the directory that had PATH at version AT, or the last one if AT is 0. Without
 * FORCE, only shows what would be destroyed. Returns the exit status. */
int admin_shred (dfs_t *dfs, const char *path, uint64_t at, bool force);

#endif
