/* SPDX-License-Identifier: MPL-2.0 */
#include "client/cli/remote/mirror_fallback.h"

#include <assert.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/remote/clusters.h"
#include "client/link/remote_clusters.h"
#include "client/tool/output.h"
#include "client/tool/paths.h"
#include "client/tool/tool.h"
#include "msgs/config/cluster.h"

#define ANSWER_MS 3000 /* for each cluster; the silent one may be among them */

typedef struct place {
    char *name;
    mirror_records_t trees; /* none: it did not answer, or does not tell */
    pthread_t thread;
} place_t;

/* --- what others have --- */

static void *ask (void *arg)
{
    place_t *place = arg;
    dfs_options_t options = tool_options (ANSWER_MS);
    char *config = clusters_config (NULL);

    options.trace = NULL; /* it is for one call at a time */
    dfs_t *dfs = remote_clusters_open (config, place->name, &options, NULL);
    if (dfs)
        mirror_records_load (dfs, &place->trees, NULL);
    dfs_close (&dfs);
    free (config);
    return NULL;
}

/* All clusters that are known here; the last one has no name. */
static place_t *ask_all (void)
{
    char *config = clusters_config (NULL), **names = remote_clusters_names (config);
    size_t n = 0;

    while (names[n])
        n++;
    place_t *places = calloc (n + 1, sizeof *places);
    assert (places);
    for (size_t i = 0; i < n; i++) {
        places[i].name = names[i];
        int rc = pthread_create (&places[i].thread, NULL, ask, &places[i]);
        assert (rc == 0);
        (void)rc;
    }
    for (size_t i = 0; i < n; i++)
        pthread_join (places[i].thread, NULL);
    free (names); /* the places have the names themselves */
    free (config);
    return places;
}

static const place_t *all_places (void)
{
    static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
    static place_t *places;

    pthread_mutex_lock (&lock);
    if (!places)
        places = ask_all ();
    pthread_mutex_unlock (&lock);
    return places;
}

static bool has_path (const mirror_record_t *tree, const char *id, const char *path)
{
    return !tree->home && tree->version > 0 && tree->id && strcmp (tree->id, id) == 0 &&
           path_is_within (path, tree->source);
}

const mirror_record_t *mirror_fallback_find (const char *id, const char *path, const char **cluster)
{
    const mirror_record_t *best = NULL;
    const char *only = *cluster;

    for (const place_t *place = all_places (); place->name; place++)
        for (size_t i = 0; i < place->trees.n; i++) {
            const mirror_record_t *tree = &place->trees.all[i];
            if ((only && strcmp (place->name, only) != 0) ||
                !has_path (tree, id, path) || (best && tree->time_ns <= best->time_ns))
                continue;
            best = tree;
            *cluster = place->name;
        }
    return best;
}

char *mirror_fallback_path (const mirror_record_t *tree, const char *path)
{
    const char *rest = path + strlen (tree->source);

    while (*rest == '/')
        rest++;
    return path_join (tree->path, rest);
}

/* --- when this cluster is silent --- */

/* Which operands of verbs that only read are paths: all from FIRST on, but the LOCAL
 * last one of several. */
static const struct {
    const char *verb;
    int first;
    bool local;
} reads[] = {{"cat", 0, false}, {"ls", 0, false},   {"stat", 0, false},
             {"du", 0, false},  {"find", 1, false}, {"get", 0, true}};

/* What OPERAND is in a copy of the cluster ID; NULL: in none. "DIR/" and "DIR/." mean
 * something else than "DIR". Returns owned. */
static char *translate (const char *id, const char *operand, const char **cluster,
                        const mirror_record_t **tree)
{
    size_t len = strlen (operand), cut = 0;
    char *out = NULL;

    if (len > 2 && strcmp (operand + len - 2, "/.") == 0)
        cut = 2;
    else if (len > 1 && operand[len - 1] == '/')
        cut = 1;
    char *plain = strndup (operand, len - cut);
    assert (plain);
    char *path = path_remote (plain);
    *tree = mirror_fallback_find (id, path, cluster);
    char *there = *tree ? mirror_fallback_path (*tree, path) : NULL;
    if (there && asprintf (&out, "%s%s", there, operand + len - cut) < 0)
        abort ();
    free (there);
    free (path);
    free (plain);
    return out;
}

/* OPERANDS become what they are in a copy; false: one is in none, or they are in
 * several clusters. */
static bool translate_all (const char *id, char **operands, int n, const char **cluster,
                           const mirror_record_t **tree)
{
    char **paths = calloc ((size_t)n + 1, sizeof *paths);
    bool found = n > 0;

    assert (paths);
    for (int i = 0; i < n && found; i++)
        found = (paths[i] = translate (id, operands[i], cluster, tree)) != NULL;
    for (int i = 0; i < n; i++)
        if (found)
            operands[i] = paths[i]; /* until the program ends */
        else
            free (paths[i]);
    free (paths);
    return found;
}

bool mirror_fallback_redirect (const char *verb, char **operands, int n, const dfs_error_t *err)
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
    int count = n - reads[i].first - (reads[i].local && n > 1);
    if (!translate_all (id, operands + reads[i].first, count, &cluster, &tree))
        return false;
    char *own = clusters_own_name (), *config = clusters_config (cluster);
    if (!tool_common.quiet)
        fprintf (
            stderr,
            "cluster %s is unreachable (%s); reading from its mirror %s:%s, as of %s\n",
            own, err->text, cluster, tree->path,
            out_time (tree->time_ns, when, sizeof when));
    free (own);
    tool_common.config = config; /* from now on */
    tool_common.user = NULL;
    return true;
}
