/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the callbacks through which libdfs routes paths between clusters. */
#include "client/cli/remote/mirror_routing.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/remote/clusters.h"
#include "client/cli/remote/mirror_fallback.h"
#include "client/cli/remote/spread.h"
#include "client/lib/internal.h"
#include "client/tool/output.h"
#include "client/tool/paths.h"
#include "client/tool/tool.h"
#include "common/error.h"
#include "common/memory.h"

const mirror_record_t *mirror_routing_find (const mirror_records_t *trees,
                                            const char *name, const char *path)
{
    const mirror_record_t *best = NULL;
    size_t longest = 0;

    for (size_t i = 0; i < trees->n; i++) {
        const mirror_record_t *tree = &trees->all[i];
        const char *top = name ? tree->source : tree->path;
        if (tree->is_primary || tree->version == 0 ||
            (name && strcmp (tree->cluster, name) != 0) ||
            !path_is_within (path, top) || (best && strlen (top) < longest))
            continue;
        best = tree;
        longest = strlen (top);
    }
    return best;
}

/* Reports that the cluster NAME is unreachable, and that its mirror TREE in CLUSTER is
 * read instead. A NULL CLUSTER means this cluster. Several threads may call the
 * function, and only the first call prints. */
static void print_notice (const char *name, const char *cluster,
                          const mirror_record_t *tree)
{
    static atomic_flag printed = ATOMIC_FLAG_INIT;
    char when[64];

    if (!tool_common.quiet && !atomic_flag_test_and_set (&printed))
        fprintf (
            stderr,
            "cluster %s is unreachable; reading from its mirror %s%s%s, as of %s\n",
            name, cluster ? cluster : "", cluster ? ":" : "", tree->path,
            out_time (tree->time_ns, when, sizeof when));
}

/* Returns the path in a mirror of a third cluster as "OTHER:/PATH", or NULL. */
static char *find_remote_mirror (const char *name, const char *path)
{
    const char *cluster = NULL;
    dfs_error_t err = {0};
    char id[33], *copy = NULL;
    const mirror_record_t *tree = clusters_id (name, id, &err) < 0
                                      ? NULL
                                      : mirror_fallback_find (id, path, &cluster);

    if (!tree)
        return NULL;
    char *mirrored = mirror_fallback_path (tree, path);
    copy = memory_printf ("%s:%s", cluster, mirrored);
    free (mirrored);
    print_notice (name, cluster, tree);
    return copy;
}

static char *find_mirror (dfs_t *dfs, const char *name, const char *path)
{
    mirror_records_t trees = {0};
    char *copy = NULL;

    /* A user who may not read the records can still use the mirrors of other
     * clusters. */
    mirror_records_load (dfs, &trees, NULL);
    const mirror_record_t *tree = mirror_routing_find (&trees, name, path);
    if (tree) {
        copy = mirror_fallback_path (tree, path);
        print_notice (name, NULL, tree);
    }
    mirror_records_clear (&trees);
    return copy ? copy : find_remote_mirror (name, path);
}

const mirror_records_t *mirror_routing_records (dfs_t *dfs)
{
    static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
    static mirror_records_t trees;
    static bool known;

    pthread_mutex_lock (&lock);
    if (!known)
        known = mirror_records_load (dfs, &trees, NULL) >= 0;
    pthread_mutex_unlock (&lock);
    return &trees;
}

static bool find_primary (dfs_t *dfs, const char *path, char **top, char **name,
                          char **source)
{
    const mirror_record_t *tree =
        mirror_routing_find (mirror_routing_records (dfs), NULL, path);
    bool below = tree && tree->path[1] && strcmp (tree->path, path) != 0;
    if (below) {
        *top = memory_strdup (tree->path);
        *name = memory_strdup (tree->cluster);
        *source = memory_strdup (tree->source);
    }
    return below;
}

void mirror_routing_enable (dfs_t *dfs)
{
    static const route_mirror_hooks_t trees = {find_mirror, find_primary, spread_mkdir};

    route_set_mirror_hooks (dfs, &trees);
    mirror_fallback_lend_vaults (dfs);
}

int mirror_routing_sync_point (dfs_t *dfs, const char *path, dfs_moment_t *moment,
                               dfs_error_t *err)
{
    char *top = path_remote (path);
    mirror_record_t tree = {0};
    int rc = mirror_record_load (dfs, top, &tree, err);

    if (rc == 0 && tree.local_version == 0)
        rc = fail (err, DFS_ENOENT, "the mirror %s has not completed its initial sync",
                   top);
    if (rc == 0)
        *moment =
            (dfs_moment_t){.version = tree.local_version, .time_ns = tree.time_ns};
    mirror_record_clear (&tree);
    free (top);
    return rc;
}
