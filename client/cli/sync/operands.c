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

static int find_source (sync_t *self, sync_tree_t *tree, const char *operand,
                        dfs_error_t *err)
{
    char *path = normalize (tree, operand);

    free (self->name);
    self->name = path_local_name (path_means_directory (operand) ? "." : operand);
    int rc = sync_set_top (self, tree, path, !*self->name, err);
    if (rc == 0 && tree->top_entry.type == DFS_NONE)
        rc = fail (err, DFS_ENOENT, "%s: no such file or directory", path);
    else if (rc == 0 && !*self->name && tree->top_entry.type != DFS_DIRECTORY)
        rc = fail (err, DFS_ENOTDIR, "%s: not a directory", path);
    free (path);
    return rc;
}

static int by_name (const void *a, const void *b)
{
    return strcmp (path_last (((const sync_tree_t *)a)->top),
                   path_last (((const sync_tree_t *)b)->top));
}

/* Two sources for one path would overwrite or delete each other's files in every run.
 */
static int find_sources (sync_t *self, const char *const *paths, size_t n,
                         dfs_error_t *err)
{
    self->operands = memory_zalloc (n * sizeof *self->operands);
    self->n_operands = n;
    for (size_t i = 0; i < n; i++) {
        self->operands[i].in_cluster = self->source.in_cluster;
        if (find_source (self, &self->operands[i], paths[i], err) < 0)
            return err->code;
        if (!*self->name)
            return fail (
                err, DFS_EINVAL,
                "%s: cannot merge the contents of a directory with other sources; "
                "name the directory without a final slash, or sync it separately",
                paths[i]);
    }
    qsort (self->operands, n, sizeof *self->operands, by_name);
    for (size_t i = 1; i < n; i++)
        if (by_name (&self->operands[i - 1], &self->operands[i]) == 0)
            return fail (err, DFS_EINVAL, "%s: another source has the same name",
                         self->operands[i].top);
    *self->name = 0;
    self->source.top = memory_strdup (".");
    self->source.top_entry = (tree_entry_t){.type = DFS_DIRECTORY};
    return 0;
}

const sync_tree_t *sync_operand_of (const sync_t *self, const char *rel)
{
    if (self->n_operands == 0)
        return NULL;
    const sync_tree_t key = {.top =
                                 memory_printf ("%.*s", (int)strcspn (rel, "/"), rel)};
    const sync_tree_t *found =
        bsearch (&key, self->operands, self->n_operands, sizeof key, by_name);
    free (key.top);
    return found;
}

char *sync_path (const sync_t *self, const sync_tree_t *tree, const char *rel)
{
    const sync_tree_t *operand =
        tree == &self->source ? sync_operand_of (self, rel) : NULL;

    return operand ? memory_printf ("%s%s", operand->top, rel + strcspn (rel, "/"))
                   : path_join (tree->top, rel);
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
    self->parent_enforces = parent.top_entry.modes_apply;
    sync_tree_clear (&parent);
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
    tree->keeps_attributes |= self->n_operands > 0;
    if (self->n_operands && type == DFS_NONE)
        self->missing_parent = memory_strdup (path);
    if (!*self->name)
        return 0;
    if (type == DFS_NONE)
        self->missing_parent = memory_strdup (path);
    else
        self->parent_mode = tree->top_entry.mode;
    self->parent_enforces |= tree->top_entry.modes_apply;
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

/* Replaces the N operands in PATHS by their paths. Returns the name of their cluster,
 * which the caller frees, or NULL. */
static char *split_operands (sync_t *self, const char **paths, size_t n)
{
    const char *first = paths[0];
    char *cluster = NULL;

    paths[n - 1] = split_operand (paths[n - 1], &self->dest, &cluster);
    for (size_t i = 0; i < n - 1; i++) {
        const char *operand = paths[i];
        paths[i] = split_operand (operand, &self->source, &cluster);
        if (paths[i] - operand != paths[0] - first ||
            strncmp (operand, first, (size_t)(paths[0] - first)) != 0)
            tool_usage ("the sources must all be local, or all be in the same cluster");
        check_operands (self, paths[i], paths[n - 1]);
    }
    return cluster;
}

int sync_open (sync_t *self, const char **operands, size_t n, dfs_error_t *err)
{
    char *cluster = split_operands (self, operands, n);
    const char *dest = operands[n - 1];
    int rc = cluster ? select_cluster (cluster, err) : 0;
    free (cluster);
    if (rc < 0)
        return rc;
    self->dfs = tool_open ();
    client_limit_bandwidth (self->dfs, self->bandwidth);
    /* A mirror may be out of date, so it must not stand in for its primary. */
    route_set_mirror_hooks (self->dfs, &(route_mirror_hooks_t){0});
    rc = n > 2 ? find_sources (self, operands, n - 1, err)
               : find_source (self, &self->source, operands[0], err);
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
