/* SPDX-License-Identifier: MPL-2.0 */
/* Resolves remote links, which are symlinks that lead to another cluster, and caches
 * their targets for one minute. Any thread may call these functions. */
#ifndef CLIENT_LIB_ROUTE_REMOTE_LINKS_H
#define CLIENT_LIB_ROUTE_REMOTE_LINKS_H

#include "client/lib/dfs.h"

typedef struct remote_links remote_links_t;

remote_links_t *remote_links_new (void);
void remote_links_destroy (remote_links_t **self_p);

/* Looks up the components of PATH in order, until one is a remote link. The final
 * component counts only if LAST is true. Returns 1 if there is such a link, 0 if there
 * is none, or a negative code. After 1, *NAME is the local name of the other cluster,
 * and *REMOTE_PATH is the path in it. The caller frees both. */
int remote_links_resolve (remote_links_t *self, dfs_t *dfs, const char *path, bool last,
                          char **name, char **remote_path, dfs_error_t *err);
/* Records for one minute that the tree below PREFIX is at REMOTE_PATH in the cluster
 * NAME. */
void remote_links_cache (remote_links_t *self, const char *prefix, const char *name,
                         const char *remote_path);
/* Works like remote_links_resolve, but uses only the cache. Only a path below a link
 * matches, because a call with the link's own path may refer to the link itself. */
bool remote_links_find_cached (remote_links_t *self, const char *path, char **name,
                               char **remote_path);

#endif
