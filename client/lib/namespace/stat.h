/* SPDX-License-Identifier: MPL-2.0 */
/* Looks up many paths at once. Any thread may call this function. */
#ifndef CLIENT_LIB_NAMESPACE_STAT_H
#define CLIENT_LIB_NAMESPACE_STAT_H

#include "client/lib/dfs.h"

/* Works like dfs_stat_many, but never continues in another cluster. */
int stat_many_local (dfs_t *dfs, const char *const *paths, size_t n, bool follow,
                     dfs_stat_t *st, int *codes, dfs_error_t *err);

#endif
