/* SPDX-License-Identifier: MPL-2.0 */
/* Questions about quotas: many paths at once. */
#ifndef CLIENT_LIB_NAMESPACE_QUOTA_H
#define CLIENT_LIB_NAMESPACE_QUOTA_H

#include "client/lib/session/client.h"

/* Is told of path I: CODE, and ATTR with its quotas, borrowed, or NULL. In the I/O
 * thread. */
typedef void (*quota_result_f) (size_t i, int code, const Dfs__Attr *attr, void *arg);
int quota_query (dfs_t *dfs, const char *const *paths, size_t n, quota_result_f told,
               void *arg, dfs_error_t *err);
/* The directory with number INODE, which is PATH or above it; owned, NULL when it is
 * not found, as where a symlink leads there. */
char *quota_directory (dfs_t *dfs, const char *path, uint64_t inode);

#endif
