/* SPDX-License-Identifier: MPL-2.0 */
/* Queries the known clusters in parallel, with one thread for each. */
#include "client/cli/remote/mirror_fallback.h"

#include <assert.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/remote/clusters.h"
#include "client/lib/internal.h"
#include "client/link/remote_clusters.h"
#include "client/tool/output.h"
#include "client/tool/paths.h"
#include "client/tool/tool.h"
#include "common/memory.h"
#include "msgs/config/cluster.h"

#define QUERY_TIMEOUT_MS                                                               \
    3000 /* per cluster; one of them may be the unreachable one                        \
          */

typedef struct remote {
    char *name;
    mirror_records_t trees; /* empty if the cluster was unreachable or denied access */
    pthread_t thread;
} remote_t;

/* --- the mirrors in other clusters --- */

static void *query (void *arg)
{
    remote_t *remote = arg;
    dfs_options_t options = tool_options (QUERY_TIMEOUT_MS);
    char *config = clusters_config (NULL);

    options.trace = NULL; /* tracing supports only one call at a time */
    dfs_t *dfs = remote_clusters_open (config, remote->name, &options, NULL);
    if (dfs)
        mirror_records_load (dfs, &remote->trees, NULL);
    dfs_close (&dfs);
    free (config);
    return NULL;
}

/* Queries all known clusters. The array ends with an element whose name is NULL. */
static remote_t *query_all (void)
{
    char *config = clusters_config (NULL), **names = remote_clusters_names (config);
    size_t n = 0;

    while (names[n])
        n++;
    remote_t *remotes = memory_calloc (n + 1, sizeof *remotes);
    for (size_t i = 0; i < n; i++) {
        remotes[i].name = names[i];
        int rc = pthread_create (&remotes[i].thread, NULL, query, &remotes[i]);
        assert (rc == 0);
        (void)rc;
    }
    for (size_t i = 0; i < n; i++)
        pthread_join (remotes[i].thread, NULL);
    free (names); /* the array elements now own the names */
    free (config);
    return remotes;
}

static const remote_t *all_remotes (void)
{
    static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
    static remote_t *remotes;

    pthread_mutex_lock (&lock);
    if (!remotes)
        remotes = query_all ();
    pthread_mutex_unlock (&lock);
    return remotes;
}

static bool has_path (const mirror_record_t *tree, const char *id, const char *path)
{
    return !tree->is_primary && tree->version > 0 && tree->id &&
           strcmp (tree->id, id) == 0 && path_is_within (path, tree->source);
}

const mirror_record_t *mirror_fallback_find (const char *id, const char *path,
                                             const char **cluster)
{
    const mirror_record_t *best = NULL;
    const char *only = *cluster;

    for (const remote_t *remote = all_remotes (); remote->name; remote++)
        for (size_t i = 0; i < remote->trees.n; i++) {
            const mirror_record_t *tree = &remote->trees.all[i];
            if ((only && strcmp (remote->name, only) != 0) ||
                !has_path (tree, id, path) || (best && tree->time_ns <= best->time_ns))
                continue;
            best = tree;
            *cluster = remote->name;
        }
    return best;
}

void mirror_fallback_each (const char *id, const char *path,
                           void (*each) (const char *mirror, void *arg), void *arg)
{
    for (const remote_t *remote = all_remotes (); remote->name; remote++)
        for (size_t i = 0; i < remote->trees.n; i++) {
            const mirror_record_t *tree = &remote->trees.all[i];
            const char *part = tree->source && path_is_within (tree->source, path)
                                   ? tree->source
                                   : path;
            if (!has_path (tree, id, part))
                continue;
            char *there = mirror_fallback_path (tree, part);
            char *mirror = memory_printf ("%s:%s", remote->name, there);
            each (mirror, arg);
            free (mirror);
            free (there);
        }
}

char *mirror_fallback_path (const mirror_record_t *tree, const char *path)
{
    const char *rest = path + strlen (tree->source);

    while (*rest == '/')
        rest++;
    return path_join (tree->path, rest);
}

/* --- redirecting a command --- */

/* These are the read-only commands. Their operands from FIRST on are paths in the
 * cluster, except that the last of several operands is a local path if LOCAL is set. */
static const struct {
    const char *verb;
    int first;
    bool local;
} reads[] = {{"cat", 0, false}, {"ls", 0, false},   {"stat", 0, false},
             {"du", 0, false},  {"find", 1, false}, {"get", 0, true}};

/* After a redirection, these name the unreachable cluster and the mirrors in use. */
static struct {
    const char *config, *user, *cluster;
    char id[33];
} redirected;

void mirror_fallback_lend_vaults (dfs_t *dfs)
{
    if (!redirected.cluster)
        return;
    const remote_t *remote = all_remotes ();
    while (strcmp (remote->name, redirected.cluster) != 0)
        remote++;
    for (size_t i = 0; i < remote->trees.n; i++) {
        const mirror_record_t *tree = &remote->trees.all[i];
        dfs_error_t err = {0};
        if (has_path (tree, redirected.id, tree->source) &&
            remote_key_borrow_vaults (dfs, tree->path, redirected.config,
                                      redirected.user, tree->source, &err) < 0)
            exit (tool_fail (NULL, &err));
    }
}

/* Translates OPERAND to a path in a mirror of the cluster ID, or returns NULL if no
 * mirror has it. A trailing "/" or "/." is preserved, because it changes the meaning.
 * The caller frees the result. */
static char *translate (const char *id, const char *operand, const char **cluster,
                        const mirror_record_t **tree)
{
    size_t len = strlen (operand), cut = 0;
    char *out = NULL;

    if (len > 2 && strcmp (operand + len - 2, "/.") == 0)
        cut = 2;
    else if (len > 1 && operand[len - 1] == '/')
        cut = 1;
    char *plain = memory_strndup (operand, len - cut);
    char *path = path_remote (plain);
    *tree = mirror_fallback_find (id, path, cluster);
    char *mirrored = *tree ? mirror_fallback_path (*tree, path) : NULL;
    if (mirrored)
        out = memory_printf ("%s%s", mirrored, operand + len - cut);
    free (mirrored);
    free (path);
    free (plain);
    return out;
}

/* Replaces OPERANDS with their paths in mirrors. Returns false, and changes no operand,
 * unless the mirrors of one cluster have all of them. */
static bool translate_all (const char *id, char **operands, int n, const char **cluster,
                           const mirror_record_t **tree)
{
    char **paths = memory_calloc ((size_t)n + 1, sizeof *paths);
    bool found = n > 0;

    for (int i = 0; i < n && found; i++)
        found = (paths[i] = translate (id, operands[i], cluster, tree)) != NULL;
    for (int i = 0; i < n; i++)
        if (found)
            operands[i] = paths[i]; /* kept until the program exits */
        else
            free (paths[i]);
    free (paths);
    return found;
}

bool mirror_fallback_redirect (const char *verb, char **operands, int n,
                               const dfs_error_t *err)
{
    const char *cluster = NULL;
    const mirror_record_t *tree = NULL;
    dfs_error_t why = {0};
    char id[33], when[64], *found = cluster_find (tool_common.config, &why);
    bool configured = found != NULL;
    size_t i = 0;

    free (found);
    while (i < sizeof reads / sizeof *reads && strcmp (reads[i].verb, verb) != 0)
        i++;
    if (i == sizeof reads / sizeof *reads || tool_common.at || !configured ||
        clusters_id (NULL, id, &why) < 0)
        return false;
    /* The pattern of find is optional, and never starts with a slash. */
    const int first =
        n > 0 && *path_without_colon (operands[0]) == '/' ? 0 : reads[i].first;
    int count = n - first - (reads[i].local && n > 1);
    if (!translate_all (id, operands + first, count, &cluster, &tree))
        return false;
    char *own = clusters_own_name (), *config = clusters_config (cluster);
    if (!tool_common.quiet)
        fprintf (
            stderr,
            "cluster %s is unreachable (%s); reading from its mirror %s:%s, as of %s\n",
            own, err->text, cluster, tree->path,
            out_time (tree->time_ns, when, sizeof when));
    free (own);
    redirected.config = tool_common.config;
    redirected.user = tool_common.user;
    redirected.cluster = cluster;
    memcpy (redirected.id, id, sizeof id);
    tool_common.config = config; /* for the rest of the run */
    tool_common.user = NULL;
    return true;
}
