/* SPDX-License-Identifier: MPL-2.0 */
/* The kernel drops a name only if the cluster no longer has it, because dropping a name
 * also detaches the mounts on it. */
#include "client/mount/request/cache_expiry.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/mount/request/invalidate.h"
#include "common/clock.h"

static bool is_outdated (const cached_node_t *cached, int code, const dfs_attr_t *attr)
{
    if (code < 0)
        return code == DFS_ENOENT || code == DFS_ESTALE || !cached->directory;
    return attr->inode != cached->node->inode || attr->generation > cached->generation;
}

/* RC is the result of the previous call. After an error, the cluster is not asked. */
static int check_names (mount_t *mount, const cached_node_t *cached, size_t n, int rc)
{
    dfs_at_t names[STAT_NAMES_MAX];
    dfs_attr_t attrs[STAT_NAMES_MAX];
    int codes[STAT_NAMES_MAX];

    for (size_t i = 0; i < n; i++)
        names[i] = (dfs_at_t){cached[i].parent, cached[i].name};
    if (rc == 0)
        rc = client_stat_names (mount->dfs, names, n, attrs, codes, &(dfs_error_t){0});
    for (size_t i = 0; i < n; i++)
        if (is_outdated (&cached[i], rc < 0 ? DFS_EUNAVAIL : codes[i], &attrs[i]))
            invalidate_entry (mount, names[i]);
    return rc;
}

void cache_expiry_run (mount_t *mount, uint64_t released)
{
    size_t n, named = 0;
    int rc = 0;

    name_cache_flush (mount->name_cache);
    dir_attr_cache_invalidate (mount->dir_attr_cache, 0);
    open_files_links_changed (mount->open_files);
    mount->expired_at = clock_mono ();
    cached_node_t *cached = node_table_cached (mount->nodes, &n);
    for (size_t i = 0; i < n; i++) {
        cached[i].node->xattrs_valid_until = 0;
        invalidate_attr (mount, cached[i].node);
        if (cached[i].name)
            cached[named++] = cached[i];
        else
            node_table_put (mount->nodes, cached[i].node, 1);
    }
    for (size_t i = 0; i < named; i += STAT_NAMES_MAX)
        rc = check_names (mount, cached + i, MIN (named - i, STAT_NAMES_MAX), rc);
    for (size_t i = 0; i < named; i++) {
        free (cached[i].name);
        node_table_put (mount->nodes, cached[i].node, 1);
    }
    free (cached);
    if (rc == 0 && released != UINT64_MAX && released > mount->expired_index)
        mount->expired_index = released;
}
