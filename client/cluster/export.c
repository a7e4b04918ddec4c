/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "export", which copies the configuration and keys of some nodes to a local
 * directory, for a container or a sandbox. The export contains no secret key that these
 * nodes do not need. The command runs on the main thread. */
#include <dirent.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/cluster/deploy.h"
#include "client/cluster/membership/host_files.h"
#include "client/cluster/verbs.h"
#include "common/io.h"

enum { FILE_MAX = 16 * 1024 * 1024 };

static int copy_file (const char *from, const char *dir, const char *name, mode_t mode,
                      dfs_error_t *err)
{
    char *to = node_path (dir, name, "");
    void *data = NULL;
    size_t len = 0;
    int rc = io_slurp (from, FILE_MAX, &data, &len, err);

    if (rc == 0) {
        rc = io_replace (to, data, len, mode, err);
        explicit_bzero (data, len);
    }
    free (data);
    free (to);
    return rc;
}

static bool is_needed (const nodes_t *nodes, const char *name)
{
    for (const node_t *node = nodes->all; node < nodes->all + nodes->n; node++)
        if (node->chosen && deploy_needs_key (nodes->cluster, node, name))
            return true;
    return false;
}

static int copy_keys (const nodes_t *nodes, const char *dir, dfs_error_t *err)
{
    const cluster_t *cluster = nodes->cluster;
    DIR *keys = opendir (cluster->keys_dir);
    int rc = keys || !cluster->secure ? 0 : fail_errno (err, "%s", cluster->keys_dir);

    for (const struct dirent *entry; rc == 0 && keys && (entry = readdir (keys));) {
        char *path = node_path (cluster->keys_dir, entry->d_name, "");
        if (is_needed (nodes, entry->d_name))
            rc = copy_file (path, dir, entry->d_name, 0600, err);
        free (path);
    }
    if (keys)
        closedir (keys);
    return rc;
}

/* An earlier export to DIR may have been for other nodes. */
static int check_leftovers (const nodes_t *nodes, const char *dir, dfs_error_t *err)
{
    DIR *keys = opendir (dir);
    int rc = keys ? 0 : fail_errno (err, "%s", dir);

    for (const struct dirent *entry; rc == 0 && (entry = readdir (keys));)
        if (deploy_is_secret (nodes->cluster, entry->d_name) &&
            !is_needed (nodes, entry->d_name))
            rc = fail (err, DFS_EEXIST,
                       "%s contains the secret key %s, which these nodes must not "
                       "have: export to a new directory",
                       dir, entry->d_name);
    if (keys)
        closedir (keys);
    return rc;
}

/* A broker may run from DIR, and have the only copy of its master key there. */
static int check_master_key (const nodes_t *nodes, const char *dir, dfs_error_t *err)
{
    char *name = deploy_master_key (nodes->cluster);
    char *path = name && is_needed (nodes, name) ? node_path (dir, name, "") : NULL;
    key_list_t theirs = {0};
    int rc = path ? key_list_read (&theirs, path, err) : DFS_ENOENT;

    if (rc == DFS_ENOENT || (rc == DFS_ENOKEY && theirs.n == 0))
        rc = 0;
    else if (rc == 0 && host_files_check_master (nodes->cluster, &theirs, err) < 0)
        rc = wrap (err, "%s", path);
    key_list_clear (&theirs);
    free (path);
    free (name);
    return rc;
}

static int check_same_cluster (const cluster_t *cluster, const char *dest,
                               dfs_error_t *err)
{
    char *path = node_path (dest, "cluster.cfg", "");
    cluster_t *other = cluster_load_client (path, err);
    int rc = other || access (path, F_OK) < 0 ? 0 : err->code;

    if (other && memcmp (other->id, cluster->id, sizeof cluster->id) != 0)
        rc = fail (err, DFS_EEXIST, "%s already holds another cluster", dest);
    cluster_destroy (&other);
    free (path);
    return rc;
}

static int make_directory (const char *path, dfs_error_t *err)
{
    const int rc = io_mkdir (path, 0700, err);

    return rc == DFS_EEXIST ? 0 : rc;
}

int verb_export (tool_call_t *call)
{
    dfs_error_t err = {0};
    nodes_t *nodes =
        nodes_new (call->operands[0], call->operands + 2, call->n - 2, true);
    const char *dest = call->operands[1];
    char *keys = node_path (dest, "keys", "");
    int rc = check_same_cluster (nodes->cluster, dest, &err);
    if (rc == 0)
        rc = make_directory (dest, &err);
    if (rc == 0)
        rc = make_directory (keys, &err);
    if (rc == 0)
        rc = check_leftovers (nodes, keys, &err);
    if (rc == 0)
        rc = check_master_key (nodes, keys, &err);
    if (rc == 0)
        rc = copy_keys (nodes, keys, &err);
    if (rc == 0)
        rc = copy_file (nodes->cluster->path, dest, "cluster.cfg", 0644, &err);
    free (keys);
    nodes_destroy (&nodes);
    return rc < 0 ? tool_fail (NULL, &err) : 0;
}
