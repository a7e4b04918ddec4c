/* SPDX-License-Identifier: MPL-2.0 */
/* Interprets the operands of sync as rsync does, and selects the cluster. */
#include <stdlib.h>
#include <string.h>

#include "client/cli/remote/clusters.h"
#include "client/cli/sync/sync.h"
#include "client/cli/util/cluster_path.h"
#include "client/lib/internal.h"
#include "client/tool/paths.h"
#include "client/tool/tool.h"
#include "common/memory.h"
#include "msgs/config/cluster.h"

/* Returns the path in OPERAND. If the operand names a cluster, *CLUSTER becomes that
 * name. */
static const char *split_operand (const char *operand, bool *in_cluster, char **cluster)
{
    char *name = NULL;
    const char *path =
        *operand == ':' ? operand + 1 : cluster_path_split (operand, &name);

    if (!path && path_prefix_length (operand))
        path = operand + path_prefix_length (operand);
    if (name) {
        free (*cluster);
        *cluster = name;
    }
    *in_cluster = path != NULL;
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
static char *normalize (const tree_root_t *tree, const char *operand)
{
    size_t len = strlen (operand);
    const char *name;

    if (tree->dfs)
        return path_source (operand, &name);
    while (len > 1 && operand[len - 1] == '/')
        len--;
    return memory_printf ("%.*s", (int)len, operand);
}

/* Returns the type of PATH on the side of TREE, or an error. A remote link is always
 * followed, and a followed symlink must lead somewhere. */
static int type_at (const tree_root_t *tree, const char *path, bool follow,
                    dfs_error_t *err)
{
    const tree_root_t top = {tree->dfs, path};
    tree_entry_t entry;
    int rc = tree_stat (&top, "", 0, &entry, err);

    if (entry.remote_link || (follow && entry.type == DFS_SYMLINK)) {
        tree_entry_clear (&entry);
        if ((rc = tree_stat (&top, "", TREE_FOLLOW, &entry, err)) == 0 &&
            entry.type == DFS_NONE)
            rc = fail (err, DFS_ENOENT, "%s: no such file or directory", path);
    }
    rc = rc < 0 ? rc : (int)entry.type;
    tree_entry_clear (&entry);
    return rc;
}

/* Adds a source, and returns its type or an error. */
static int find_source (sync_t *self, const char *operand, dfs_error_t *err)
{
    const char *path = self->sources[self->n_sources++] =
        normalize (&self->tree.from, operand);

    free (self->name);
    self->name = path_local_name (path_means_directory (operand) ? "." : operand);
    self->tree.from.path = path;
    self->tree.follow_from = !*self->name;
    const int type = type_at (&self->tree.from, path, !*self->name, err);
    if (type == DFS_NONE)
        return fail (err, DFS_ENOENT, "%s: no such file or directory", path);
    if (type > 0 && !*self->name && type != DFS_DIRECTORY)
        return fail (err, DFS_ENOTDIR, "%s: not a directory", path);
    return type;
}

/* Two sources for one path would overwrite or delete each other's files in every run.
 */
static int find_sources (sync_t *self, const char *const *paths, size_t n,
                         dfs_error_t *err)
{
    for (size_t i = 0; i < n; i++) {
        if (find_source (self, paths[i], err) < 0)
            return err->code;
        if (!*self->name)
            return fail (
                err, DFS_EINVAL,
                "%s: cannot merge the contents of a directory with other sources; "
                "name the directory without a final slash, or sync it separately",
                paths[i]);
    }
    qsort (self->sources, n, sizeof *self->sources, path_by_name);
    for (size_t i = 1; i < n; i++)
        if (path_by_name (&self->sources[i - 1], &self->sources[i]) == 0)
            return fail (err, DFS_EINVAL, "%s: another source has the same name",
                         self->sources[i]);
    *self->name = 0;
    self->tree.sources = self->sources;
    self->tree.n_sources = n;
    return DFS_DIRECTORY;
}

/* Fails unless the parent of the missing destination PATH exists. */
static int check_parent (sync_t *self, const char *path, dfs_error_t *err)
{
    char *dir = strchr (path, '/') ? path_above (path) : memory_strdup (".");
    int rc = type_at (&self->tree.to, dir, true, err);

    if (rc >= 0 && rc != DFS_DIRECTORY)
        rc = fail (
            err, DFS_ENOENT,
            "%s: no such directory; sync creates only the last component of DEST", dir);
    free (dir);
    return rc;
}

static int find_dest (sync_t *self, const char *path, bool must_be_directory,
                      dfs_error_t *err)
{
    const int type = type_at (&self->tree.to, path, true, err);
    const bool into = must_be_directory || type == DFS_DIRECTORY;

    if ((type < 0 && (into || (type != DFS_ENOENT && type != DFS_ELOOP))) ||
        (type == DFS_NONE && check_parent (self, path, err) < 0))
        return err->code;
    if (into && type != DFS_NONE && type != DFS_DIRECTORY)
        return fail (err, DFS_ENOTDIR, "%s: not a directory", path);
    if (into && type == DFS_NONE && (*self->name || self->tree.sources))
        self->missing_parent = memory_strdup (path);
    self->tree.to.path = self->dest = path_join (path, into ? self->name : "");
    self->tree.follow_to = !*self->name;
    return 0;
}

static void check_operands (const sync_t *self, const char *source, const char *dest)
{
    if (!*source || !*dest)
        tool_usage ("SRC and DEST must not be empty");
    if (self->download && self->upload)
        tool_usage ("either SRC or DEST must be local; to copy within or between "
                    "clusters, use 'cp -r'");
    if (!self->download && !self->upload)
        tool_usage ("mark the path in the cluster with a colon: 'sync %s :%s' uploads, "
                    "and 'sync :%s %s' downloads",
                    source, dest, source, dest);
    if (self->upload && (tool_common.at || self->tree.fsync))
        tool_usage ("%s applies only to downloads",
                    tool_common.at ? "--at" : "--fsync");
}

/* Replaces the N operands in PATHS by their paths. Returns the name of their cluster,
 * which the caller frees, or NULL. */
static char *split_operands (sync_t *self, const char **paths, size_t n)
{
    const char *first = paths[0];
    char *cluster = NULL;

    paths[n - 1] = split_operand (paths[n - 1], &self->upload, &cluster);
    for (size_t i = 0; i < n - 1; i++) {
        const char *operand = paths[i];
        paths[i] = split_operand (operand, &self->download, &cluster);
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
    (self->upload ? &self->tree.to : &self->tree.from)->dfs = self->dfs;
    self->sources = memory_calloc (n, sizeof *self->sources);
    rc = n > 2 ? find_sources (self, operands, n - 1, err)
               : find_source (self, operands[0], err);
    if (rc < 0)
        return rc;
    char *path = normalize (&self->tree.to, dest);
    rc =
        find_dest (self, path, path_means_directory (dest) || rc == DFS_DIRECTORY, err);
    free (path);
    return rc;
}
