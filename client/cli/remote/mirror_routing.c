/* SPDX-License-Identifier: MPL-2.0 */
#include "client/cli/remote/mirror_routing.h"

#include <assert.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/remote/clusters.h"
#include "client/cli/remote/mirror_fallback.h"
#include "client/cli/remote/spread.h"
#include "client/lib/route/routes.h"
#include "client/tool/output.h"
#include "client/tool/paths.h"
#include "client/tool/tool.h"
#include "common/error.h"

const mirror_record_t *mirror_routing_find (const mirror_records_t *trees, const char *name, const char *path)
{
    const mirror_record_t *best = NULL;
    size_t longest = 0;

    for (size_t i = 0; i < trees->n; i++) {
        const mirror_record_t *tree = &trees->all[i];
        const char *top = name ? tree->source : tree->path;
        if (tree->home || tree->version == 0 ||
            (name && strcmp (tree->cluster, name) != 0) ||
            !path_is_within (path, top) || (best && strlen (top) < longest))
            continue;
        best = tree;
        longest = strlen (top);
    }
    return best;
}

/* NAME is silent, and TREE its copy in CLUSTER, or here (NULL). May be called by
 * several threads: the first one tells. */
static void tell (const char *name, const char *cluster, const mirror_record_t *tree)
{
    static atomic_flag told = ATOMIC_FLAG_INIT;
    char when[64];

    if (!tool_common.quiet && !atomic_flag_test_and_set (&told))
        fprintf (
            stderr,
            "cluster %s is unreachable; reading from its mirror %s%s%s, as of %s\n",
            name, cluster ? cluster : "", cluster ? ":" : "", tree->path,
            out_time (tree->time_ns, when, sizeof when));
}

/* The copy that another cluster has: "OTHER:/PATH", or NULL. */
static char *find_abroad (const char *name, const char *path)
{
    const char *cluster = NULL;
    dfs_error_t err = {0};
    char id[33], *copy = NULL;
    const mirror_record_t *tree =
        clusters_id (name, id, &err) < 0 ? NULL : mirror_fallback_find (id, path, &cluster);

    if (!tree)
        return NULL;
    char *there = mirror_fallback_path (tree, path);
    if (asprintf (&copy, "%s:%s", cluster, there) < 0)
        abort ();
    free (there);
    tell (name, cluster, tree);
    return copy;
}

static char *find (dfs_t *dfs, const char *name, const char *path)
{
    mirror_records_t trees = {0};
    char *copy = NULL;

    mirror_records_load (dfs, &trees, NULL); /* who may not read them has others' */
    const mirror_record_t *tree = mirror_routing_find (&trees, name, path);
    if (tree) {
        copy = mirror_fallback_path (tree, path);
        tell (name, NULL, tree);
    }
    mirror_records_clear (&trees);
    return copy ? copy : find_abroad (name, path);
}

static char *text_copy (const char *text)
{
    char *copy = strdup (text);

    assert (copy);
    return copy;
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

static bool find_home (dfs_t *dfs, const char *path, char **top, char **name,
                       char **source)
{
    const mirror_record_t *tree = mirror_routing_find (mirror_routing_records (dfs), NULL, path);
    bool below = tree && tree->path[1] && strcmp (tree->path, path) != 0;
    if (below) {
        *top = text_copy (tree->path);
        *name = text_copy (tree->cluster);
        *source = text_copy (tree->source);
    }
    return below;
}

void mirror_routing_enable (dfs_t *dfs)
{
    static const route_trees_t trees = {find, find_home, spread_mkdir};

    route_trees (dfs, &trees);
}

int mirror_routing_sync_point (dfs_t *dfs, const char *path, dfs_moment_t *moment, dfs_error_t *err)
{
    char *top = path_remote (path);
    mirror_record_t tree = {0};
    int rc = mirror_record_load (dfs, top, &tree, err);

    if (rc == 0 && tree.whole == 0)
        rc = fail (err, DFS_ENOENT, "the mirror %s has not completed its initial sync",
                   top);
    if (rc == 0)
        *moment = (dfs_moment_t){.version = tree.whole, .time_ns = tree.time_ns};
    mirror_record_clear (&tree);
    free (top);
    return rc;
}
