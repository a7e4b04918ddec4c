/* SPDX-License-Identifier: MPL-2.0 */
/* Symlinks that lead to other clusters, and what they led to within the last minute. Any
 * thread. */
#ifndef CLIENT_LIB_ROUTE_REMOTE_LINKS_H
#define CLIENT_LIB_ROUTE_REMOTE_LINKS_H

#include "client/lib/dfs.h"

typedef struct leads remote_links_t;

remote_links_t *remote_links_new (void);
void remote_links_destroy (remote_links_t **self_p);

/* Asks for one name of PATH after the other until a symlink leads to another cluster: 1, and
 * *NAME (the cluster, as DFS's calls it) and *THERE (the path there) are owned. 0: none does.
 * LAST: the last name counts as well. */
int remote_links_resolve (remote_links_t *self, dfs_t *dfs, const char *path, bool last, char **name, char **there,
                  dfs_error_t *err);
/* What is below PREFIX is at THERE of cluster NAME, for a minute. */
void remote_links_cache (remote_links_t *self, const char *prefix, const char *name,
                     const char *there);
/* The same from memory. Only for what is below such a symlink: a call with its own path may
 * be about the symlink. */
bool remote_links_find_cached (remote_links_t *self, const char *path, char **name, char **there);

#endif
