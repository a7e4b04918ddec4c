/* SPDX-License-Identifier: MPL-2.0 */
/* Nothing is cached, so each call sees the current directory of clusters. */
#include "client/link/remote_clusters.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/error.h"
#include "common/hash/digest.h"
#include "common/memory.h"
#include "msgs/config/cluster.h"

const char *remote_clusters_split_path (const char *operand, char **name)
{
    const char *colon = strstr (operand, ":/");

    *name = NULL;
    if (!colon || colon == operand || memchr (operand, '/', (size_t)(colon - operand)))
        return NULL;
    *name = memory_strndup (operand, (size_t)(colon - operand));
    return colon + 1;
}

static bool is_known (const char *config, const char *name)
{
    char *path = cluster_known (config, name);
    bool known = cluster_check_name (name, NULL) == 0 && access (path, F_OK) == 0;

    free (path);
    return known;
}

static int by_name (const void *a, const void *b)
{
    return strcmp (*(char *const *)a, *(char *const *)b);
}

char **remote_clusters_names (const char *config)
{
    char *path = cluster_known (config, NULL);
    char **names = memory_zalloc (sizeof *names);
    size_t n = 0;
    DIR *dir = opendir (path);

    for (struct dirent *e; dir && (e = readdir (dir));)
        if (is_known (config, e->d_name)) {
            names = memory_realloc (names, (n + 2) * sizeof *names);
            names[n] = memory_strdup (e->d_name);
            names[++n] = NULL;
        }
    if (dir)
        closedir (dir);
    if (n > 1)
        qsort (names, n, sizeof *names, by_name);
    free (path);
    return names;
}

void remote_clusters_free_names (char **names)
{
    for (char **name = names; name && *name; name++)
        free (*name);
    free (names);
}

int remote_clusters_check (const char *config, const char *name, dfs_error_t *err)
{
    char list[300] = "";

    if (is_known (config, name))
        return 0;
    char **names = remote_clusters_names (config);
    for (char **known = names; *known; known++) {
        size_t len = strlen (list);
        snprintf (list + len, sizeof list - len, "%s%.100s", len ? ", " : "", *known);
    }
    remote_clusters_free_names (names);
    return fail (err, DFS_ENOENT,
                 *list ? "unknown cluster '%.100s'; the known clusters are: %s"
                       : "unknown cluster '%.100s'; no remote clusters are configured: "
                         "add one with 'dfs-client remote add INVITATION'%s",
                 name, list);
}

int remote_clusters_check_id (const char *config, const char *name, const char *id,
                              dfs_error_t *err)
{
    char known[33];
    int rc = remote_clusters_check (config, name, err);

    if (rc < 0 || !id)
        return rc;
    char *path = cluster_known (config, name);
    cluster_t *cluster = cluster_load_client (path, err);
    free (path);
    if (!cluster)
        return err->code;
    digest_hex (cluster->id, 16, known);
    cluster_destroy (&cluster);
    return strcmp (known, id) == 0
               ? 0
               : fail (err, DFS_ECONFLICT,
                       "the name '%.64s' now stands for a different cluster; add the "
                       "original cluster under this name again",
                       name);
}

dfs_t *remote_clusters_open (const char *config, const char *name,
                             const dfs_options_t *options, dfs_error_t *err)
{
    char *path = cluster_known (config, name), *user = cluster_user (path);
    dfs_options_t remote_options = *options;
    dfs_t *dfs = NULL;

    remote_options.config = path;
    remote_options.user = user;
    if (remote_clusters_check (config, name, err) == 0)
        dfs = dfs_open (&remote_options, err);
    free (user);
    free (path);
    return dfs;
}
