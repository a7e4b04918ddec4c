/* SPDX-License-Identifier: MPL-2.0 */
/* Interprets the operands of sync as rsync does, and selects the cluster. */
#include <stdlib.h>
#include <string.h>

#include "client/cli/remote/clusters.h"
#include "client/cli/sync/sync.h"
#include "client/lib/internal.h"
#include "client/link/remote_clusters.h"
#include "client/tool/paths.h"
#include "client/tool/tool.h"
#include "common/memory.h"
#include "msgs/config/cluster.h"

/* Returns the path in OPERAND. If the operand names a cluster, *CLUSTER becomes that
 * name. */
static const char *split_operand (const char *operand, sync_tree_t *tree,
                                  char **cluster)
{
    char *name = NULL;
    const char *path =
        *operand == ':' ? operand + 1 : remote_clusters_split_path (operand, &name);

    if (name) {
        free (*cluster);
        *cluster = name;
    }
    tree->in_cluster = path != NULL;
    return path ? path : operand;
}

/* Makes tool_open connect to the cluster NAME for the rest of the run. */
static int select_cluster (const char *name, dfs_error_t *err)
{
    char *own = clusters_own_name ();
    bool is_own = strcmp (name, own) == 0;

    free (own);
    if (is_own)
        return 0;
    if (clusters_check (name, err) < 0)
        return err->code;
    tool_common.config = clusters_config (name);
    tool_common.user = cluster_user (tool_common.config);
    return 0;
}

/* Returns OPERAND in the form that TREE uses for paths. The caller frees the result. */
static char *normalize (const sync_tree_t *tree, const char *operand)
{
    size_t len = strlen (operand);
    const char *name;

    if (tree->in_cluster)
        return path_source (operand, &name);
    while (len > 1 && operand[len - 1] == '/')
        len--;
    return memory_printf ("%.*s", (int)len, operand);
}

static int find_source (sync_t *self, const char *operand, dfs_error_t *err)
{
    sync_tree_t *tree = &self->source;
    char *path = normalize (tree, operand);

    self->name = path_local_name (path_means_directory (operand) ? "." : operand);
    int rc = sync_set_top (self, tree, path, !*self->name, err);
    if (rc == 0 && tree->top_entry.type == DFS_NONE)
        rc = fail (err, DFS_ENOENT, "%s: no such file or directory", path);
    else if (rc == 0 && !*self->name && tree->top_entry.type != DFS_DIRECTORY)
        rc = fail (err, DFS_ENOTDIR, "%s: not a directory", path);
    free (path);
    return rc;
}

/* Fails unless the parent of the missing destination PATH exists. */
static int check_parent (sync_t *self, const char *path, dfs_error_t *err)
{
    sync_tree_t parent = {.in_cluster = self->dest.in_cluster};
    char *dir = strchr (path, '/') ? path_above (path) : memory_strdup (".");
    int rc = sync_set_top (self, &parent, dir, true, err);

    if (rc == 0 && parent.top_entry.type != DFS_DIRECTORY)
        rc = fail (
            err, DFS_ENOENT,
            "%s: no such directory; sync creates only the last component of DEST", dir);
    self->parent_mode = parent.top_entry.mode;
    free (parent.top);
    free (dir);
    return rc;
}

static int find_dest (sync_t *self, const char *path, bool must_be_directory,
                      dfs_error_t *err)
{
    sync_tree_t *tree = &self->dest;
    int rc = sync_set_top (self, tree, path, true, err);
    enum dfs_type type = tree->top_entry.type;

    if (rc == 0 && type == DFS_NONE && check_parent (self, path, err) < 0)
        return err->code;
    if (!must_be_directory && type != DFS_DIRECTORY) /* PATH names the copy of a file */
        return sync_set_top (self, tree, path, false, err);
    if (rc < 0)
        return rc;
    if (type != DFS_NONE && type != DFS_DIRECTORY)
        return fail (err, DFS_ENOTDIR, "%s: not a directory", path);
    if (!*self->name)
        return 0;
    if (type == DFS_NONE)
        self->missing_parent = memory_strdup (path);
    else
        self->parent_mode = tree->top_entry.mode;
    char *top = path_join (path, self->name);
    rc = sync_set_top (self, tree, top, false, err);
    free (top);
    return rc;
}

static void check_operands (const sync_t *self, const char *source, const char *dest)
{
    if (!*source || !*dest)
        tool_usage ("SRC and DEST must not be empty");
    if (self->source.in_cluster && self->dest.in_cluster)
        tool_usage ("either SRC or DEST must be local; to copy within or between "
                    "clusters, use 'cp -r'");
    if (!self->source.in_cluster && !self->dest.in_cluster)
        tool_usage ("mark the path in the cluster with a colon: 'sync %s :%s' uploads, "
                    "and 'sync :%s %s' downloads",
                    source, dest, source, dest);
    if (self->dest.in_cluster && (tool_common.at || self->fsync))
        tool_usage ("%s applies only to downloads",
                    tool_common.at ? "--at" : "--fsync");
}

int sync_open (sync_t *self, const char *source, const char *dest, dfs_error_t *err)
{
    char *cluster = NULL;

    source = split_operand (source, &self->source, &cluster);
    dest = split_operand (dest, &self->dest, &cluster);
    check_operands (self, source, dest);
    int rc = cluster ? select_cluster (cluster, err) : 0;
    free (cluster);
    if (rc < 0)
        return rc;
    self->dfs = tool_open ();
    client_limit_bandwidth (self->dfs, self->bandwidth);
    /* A mirror may be out of date, so it must not stand in for its primary. */
    route_set_mirror_hooks (self->dfs, &(route_mirror_hooks_t){0});
    rc = find_source (self, source, err);
    if (rc < 0)
        return rc;
    char *path = normalize (&self->dest, dest);
    rc = find_dest (self, path,
                    path_means_directory (dest) ||
                        self->source.top_entry.type == DFS_DIRECTORY,
                    err);
    free (path);
    return rc;
}
