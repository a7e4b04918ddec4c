/* SPDX-License-Identifier: MPL-2.0 */
/* Queries the quotas that apply to many paths at once. Any thread may call these
 * functions. */
#ifndef CLIENT_LIB_NAMESPACE_QUOTA_H
#define CLIENT_LIB_NAMESPACE_QUOTA_H

#include "client/lib/session/client.h"

/* Receives the result for path I, in the I/O thread. ATTR includes the quotas and is
 * borrowed. It is NULL if the lookup failed. */
typedef void (*quota_result_f) (size_t i, int code, const Dfs__Attr *attr, void *arg);
int quota_query (dfs_t *dfs, const char *const *paths, size_t n,
                 quota_result_f on_result, void *arg, dfs_error_t *err);
int quota_query_one (dfs_t *dfs, dfs_at_t at, quota_result_f on_result, void *arg,
                     dfs_error_t *err);
/* Implements dfs_file_quota for the file AT. */
int quota_of_file (dfs_t *dfs, dfs_at_t at, uint64_t *max_size, uint64_t *left,
                   dfs_error_t *err);
/* Returns the path of the directory INODE, which is PATH or one of its ancestors. The
 * caller frees the result. Returns NULL if the directory is not found, for example
 * because PATH reaches it through a symlink. */
char *quota_directory (dfs_t *dfs, const char *path, uint64_t inode);

#endif
