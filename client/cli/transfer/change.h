/* SPDX-License-Identifier: MPL-2.0 */
/* Changes of names, many at a time (tool_start). What fails is said, and kept in
 * *STATUS.
 */
#ifndef CLIENT_CLI_TRANSFER_CHANGE_H
#define CLIENT_CLI_TRANSFER_CHANGE_H

#include "client/lib/dfs.h"

/* mkdir -p. */
void change_mkdir (dfs_t *dfs, int *status, const char *path, uint32_t mode);
/* PATH is a directory, and keeps its set-ID bits. */
void change_attributes (dfs_t *dfs, int *status, const char *path, uint32_t mode,
                        uint64_t mtime_ns);
/* MTIME_NS UINT64_MAX: now. */
void change_symlink (dfs_t *dfs, int *status, const char *target, const char *path,
                     uint64_t mtime_ns, bool replace);

#endif
