/* SPDX-License-Identifier: MPL-2.0 */
/* The list of clusters is stored in a mirror record of the spread directory. */
#include "client/cli/remote/spread.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/remote/clusters.h"
#include "client/cli/remote/mirror_routing.h"
#include "client/lib/internal.h"
#include "client/link/remote_clusters.h"
#include "client/tool/paths.h"
#include "client/tool/tool.h"
#include "common/error.h"
#include "common/memory.h"
#include "msgs/config/cluster.h"

/* --- configuration --- */

static int join_names (char *const *names, int n, char **joined, dfs_error_t *err)
{
    char *own = clusters_own_name ();
    size_t len;
    FILE *file = open_memstream (joined, &len);
    int rc = 0;

    assert (file);
    for (int i = 0; i < n; i++) {
        if (rc == 0 && strcmp (names[i], own) != 0)
            rc = clusters_check (names[i], err);
        fprintf (file, "%s%s", i ? " " : "", names[i]);
    }
    fclose (file);
    free (own);
    return rc;
}

int spread_configure (dfs_t *dfs, const char *path, char *const *names, int n,
                      dfs_error_t *err)
{
    mirror_record_t tree = {0};
    char *joined = NULL;
    int rc = join_names (names, n, &joined, err);

    if (rc == 0)
        rc = path_make (dfs, path, 0755, err);
    if (rc == 0)
        rc = mirror_record_load (dfs, path, &tree, err);
    if (rc == DFS_ENOENT)
        rc = 0;
    else if (rc == 0 && !tree.spread)
        rc = fail (
            err, DFS_EEXIST, "%s %s %s:%s; run 'dfs-client mirror remove' first", path,
            tree.is_primary ? "is already the primary of" : "is already a mirror of",
            tree.cluster, tree.source);
    if (rc == 0) {
        mirror_record_set_text (&tree.path, path);
        mirror_record_set_text (&tree.cluster, joined);
        mirror_record_set_text (&tree.source, path);
        tree.is_primary = tree.spread = true;
        rc = mirror_record_save (dfs, &tree, err);
    }
    mirror_record_clear (&tree);
    free (joined);
    return rc;
}

/* --- creating directories --- */

/* Returns the record of the spread directory above PATH, or NULL. */
static const mirror_record_t *spread_above (dfs_t *dfs, const char *path)
{
    const mirror_records_t *trees = mirror_routing_records (dfs);

    for (size_t i = 0; i < trees->n; i++)
        if (trees->all[i].spread && strcmp (path, trees->all[i].path) != 0 &&
            path_is_within (path, trees->all[i].path))
            return &trees->all[i];
    return NULL;
}

/* Creates the directory PATH in the cluster NAME, and a remote link to it in this
 * cluster. */
static int mkdir_remote (dfs_t *dfs, const char *name, const char *path, uint32_t mode,
                         dfs_error_t *err)
{
    const dfs_options_t options = tool_options (tool_common.timeout_ms);
    char *config = clusters_config (NULL), *parent = path_above (path), *target = NULL;
    dfs_t *remote = remote_clusters_open (config, name, &options, err);
    dfs_error_t why = {0};

    target = memory_printf ("%s:%s", name, path);
    int rc = remote ? dfs_mkdir (remote, parent, 0755, true, &why) : err->code;
    if (rc == 0)
        rc = dfs_mkdir (remote, path, mode, false, &why);
    if (rc == 0) {
        rc = remote_path_link (dfs, path, target, err);
        /* After a lost reply, the link may exist. */
        if (rc < 0 && rc != DFS_ETIMEOUT && rc != DFS_EUNAVAIL)
            dfs_rmdir (remote, path, NULL);
    } else if (remote)
        fail (err, rc, "%s: %.300s", target, why.text);
    dfs_close (&remote);
    free (config);
    free (parent);
    free (target);
    return rc;
}

int spread_mkdir (dfs_t *dfs, const char *path, uint32_t mode, dfs_error_t *err)
{
    const mirror_record_t *tree = spread_above (dfs, path);
    dfs_stat_t st = {0};
    int rc = 0;

    if (!tree)
        return 0;
    size_t top = strlen (tree->path) == 1 ? 0 : strlen (tree->path);
    size_t len = top + 1 + strcspn (path + top + 1, "/");
    char *unit = memory_strndup (path, len);
    if (dfs_stat (dfs, unit, false, &st, NULL) == DFS_ENOENT) {
        char *name = clusters_choose (tree->cluster), *own = clusters_own_name ();
        if (!name)
            rc = fail (err, DFS_ENOSPC,
                       "none of these clusters is reachable and has free space: %.200s",
                       tree->cluster);
        else if (strcmp (name, own) != 0)
            rc = mkdir_remote (dfs, name, unit, path[len] ? 0755 : mode, err);
        if (rc == 0 && name && strcmp (name, own) != 0)
            rc = path[len] == 0;
        free (name);
        free (own);
    }
    dfs_stat_clear (&st);
    free (unit);
    return rc;
}
