/* SPDX-License-Identifier: MPL-2.0 */
#include "client/lib/route/routes.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/lib/route/remote_links.h"
#include "client/lib/session/at.h"
#include "client/lib/session/client.h"
#include "common/clock.h"
#include "common/rng.h"
#include "common/units.h"

#define SILENT    (10 * SEC) /* a cluster that did not answer is not asked for so long */
#define STEPS_MAX 16         /* clusters, and changes under a call */
#define FAR_MAX   8          /* clusters that lead to each other */
#define FAR_TAG   0xffffff0000000000ULL /* no cluster has so many inodes */

typedef struct neighbour {
    char *name;
    dfs_t *dfs; /* NULL: it was never reached */
    uint64_t silent_until;
    dfs_error_t why;
} remote_cluster_t;

struct routes {
    route_open_f *open;
    route_close_f *close;
    remote_links_t *leads;
    unsigned far; /* the number of clusters between the program's handle and this one */
    uint64_t tag; /* see route_inode_tag */
    atomic_bool confined; /* dfs_confine */
    pthread_mutex_t opening; /* one cluster after the other is connected to */
    pthread_mutex_t lock;    /* of what follows */
    remote_cluster_t *all;
    size_t n;
    route_mirror_hooks_t trees;
};

routes_t *routes_new (route_open_f *open, route_close_f *close)
{
    routes_t *self = calloc (1, sizeof *self);

    assert (self);
    self->open = open;
    self->close = close;
    self->leads = remote_links_new ();
    pthread_mutex_init (&self->opening, NULL);
    pthread_mutex_init (&self->lock, NULL);
    return self;
}

void routes_destroy (routes_t **self_p)
{
    routes_t *self = *self_p;

    if (!self)
        return;
    *self_p = NULL;
    for (size_t i = 0; i < self->n; i++) {
        self->close (&self->all[i].dfs);
        free (self->all[i].name);
    }
    remote_links_destroy (&self->leads);
    pthread_mutex_destroy (&self->opening);
    pthread_mutex_destroy (&self->lock);
    free (self->all);
    free (self);
}

void routes_interrupt (routes_t *self, pthread_t thread)
{
    pthread_mutex_lock (&self->lock);
    for (size_t i = 0; i < self->n; i++)
        dfs_interrupt (self->all[i].dfs, thread);
    pthread_mutex_unlock (&self->lock);
}

uint64_t route_inode_tag (const dfs_t *dfs)
{
    return dfs->routes->tag;
}

void route_set_mirror_hooks (dfs_t *dfs, const route_mirror_hooks_t *trees)
{
    dfs->routes->trees = *trees;
}

int route_mkdir (dfs_t *dfs, const char *path, uint32_t mode, dfs_error_t *err)
{
    int rc = client_check (dfs, err);

    return rc == 0 && dfs->routes->trees.make
               ? dfs->routes->trees.make (dfs, path, mode, err)
               : rc;
}

static char *copy_of (const char *text)
{
    char *copy = strdup (text);

    assert (copy);
    return copy;
}

/* --- other clusters --- */

/* With the lock. */
static remote_cluster_t *neighbour (routes_t *self, const char *name)
{
    for (size_t i = 0; i < self->n; i++)
        if (strcmp (self->all[i].name, name) == 0)
            return &self->all[i];
    self->all = realloc (self->all, (self->n + 1) * sizeof *self->all);
    assert (self->all);
    self->all[self->n] = (remote_cluster_t){.name = copy_of (name)};
    return &self->all[self->n++];
}

static bool is_silence (int code)
{
    return code == DFS_EUNAVAIL || code == DFS_ETIMEOUT;
}

static void note_silence (routes_t *self, const char *name, const dfs_error_t *why)
{
    pthread_mutex_lock (&self->lock);
    remote_cluster_t *it = neighbour (self, name);
    it->silent_until = clock_mono () + SILENT;
    it->why = *why;
    pthread_mutex_unlock (&self->lock);
}

/* Connects to cluster NAME; NULL on failure. */
static dfs_t *connect_to (dfs_t *dfs, const char *name, dfs_error_t *err)
{
    char *config = cluster_known (dfs->cluster->path, name), *user = cluster_user (config);
    const dfs_options_t options = {.config = config,
                                   .user = user,
                                   .timeout_ms = dfs->timeout_ms,
                                   .log = dfs->log,
                                   .log_arg = dfs->log_arg,
                                   .stale = dfs->stale,
                                   .trace = dfs->trace_done,
                                   .trace_arg = dfs->trace_arg};
    dfs_t *there = NULL;

    if (dfs->routes->far == FAR_MAX)
        fail (err, DFS_ELOOP,
              "too many levels of remote links between clusters: the links may form a "
              "loop");
    else if (cluster_check_name (name, NULL) < 0 || access (config, F_OK) != 0)
        fail (err, DFS_EELSEWHERE,
              "the path is in cluster %.100s, which is not configured on this machine: "
              "add it with 'dfs-client admin cluster add CARD'",
              name);
    else
        there = dfs->routes->open (&options, err);
    if (there) {
        there->routes->far = dfs->routes->far + 1;
        there->routes->tag = (rng_secret_u64 () | 1ULL << 63) & FAR_TAG;
    }
    free (user);
    free (config);
    return there;
}

/* The handle for NAME, which DFS keeps; NULL on failure. */
static dfs_t *reach (dfs_t *dfs, const char *name, dfs_error_t *err)
{
    routes_t *self = dfs->routes;

    pthread_mutex_lock (&self->opening);
    pthread_mutex_lock (&self->lock);
    const remote_cluster_t *it = neighbour (self, name);
    dfs_t *there = it->dfs;
    bool silent = it->silent_until > clock_mono ();
    if (silent)
        *err = it->why;
    pthread_mutex_unlock (&self->lock);
    if (!silent && !there) {
        there = connect_to (dfs, name, err);
        if (!there && is_silence (err->code))
            note_silence (self, name, err);
        pthread_mutex_lock (&self->lock);
        neighbour (self, name)->dfs = there;
        pthread_mutex_unlock (&self->lock);
    }
    pthread_mutex_unlock (&self->opening);
    return silent ? NULL : there;
}

/* --- a call with one path --- */

static void move (route_call_t *self, dfs_t *dfs, char *path, char *name)
{
    free (self->own);
    free (self->name);
    self->dfs = dfs;
    self->path = self->own = path;
    self->name = name;
}

/* A copy of PATH in the cluster NAME, which is silent, is read instead: here, or else in
 * another cluster. */
static bool take_copy (route_call_t *self, const char *name, const char *path)
{
    route_find_mirror_f *find = self->home->routes->trees.copy;
    char *copy = self->reads && find ? find (self->home, name, path) : NULL;
    dfs_error_t err;

    if (!copy)
        return false;
    self->reads = false;
    if (*copy == '/') {
        move (self, self->home, copy, NULL);
        return true;
    }
    char *there = strchr (copy, ':');
    *there++ = 0;
    dfs_t *dfs = reach (self->home, copy, &err);
    if (dfs)
        move (self, dfs, copy_of (there), copy_of (copy));
    free (copy);
    return dfs != NULL;
}

/* PATH of cluster NAME (both taken), as DFS calls that, is where the call goes now. */
static bool go_to (route_call_t *self, char *name, char *path, dfs_error_t *err)
{
    dfs_t *there = reach (self->dfs, name, err);

    if (there) {
        bool first = self->dfs == self->home;
        move (self, there, path, first ? name : NULL);
        if (!first) /* others call clusters what they like */
            free (name);
        return true;
    }
    bool copied = self->dfs == self->home && is_silence (err->code) &&
                  take_copy (self, name, path);
    free (name);
    free (path);
    return copied;
}

/* Others' programs, and the past, are of one cluster. */
static bool may_leave (const dfs_t *dfs)
{
    return !atomic_load (&dfs->routes->confined) && !dfs->as && atomic_load (&dfs->at) == 0;
}

/* From then on PATH is read there as well, so that the program sees what it has
 * changed. A tree's own directory is not the home's: who removes a copy means the copy.
 */
bool route_redirects_write (dfs_t *dfs, int code, const char *path)
{
    char *top, *name, *there;

    if (code != DFS_EROFS || !may_leave (dfs))
        return code == DFS_EELSEWHERE;
    if (!remote_links_find_cached (dfs->routes->leads, path, &name, &there)) {
        if (!dfs->routes->trees.home || !client_facts (dfs).leads ||
            !dfs->routes->trees.home (dfs, path, &top, &name, &there))
            return false;
        remote_links_cache (dfs->routes->leads, top, name, there);
        free (top);
    }
    free (name);
    free (there);
    return true;
}

/* A copy is some seconds behind its home. */
bool route_redirects_change (dfs_t *dfs, int code, const char *path)
{
    return route_redirects_write (dfs, code == DFS_ENOENT ? DFS_EROFS : code, path);
}

void route_begin (route_call_t *self, dfs_t *dfs, const char *path, bool reads)
{
    char *name, *there;
    dfs_error_t err = {0};

    *self = (route_call_t){.home = dfs, .dfs = dfs, .path = path, .reads = reads};
    if (client_check (dfs, NULL) == 0 && may_leave (dfs) &&
        remote_links_find_cached (dfs->routes->leads, path, &name, &there))
        go_to (self, name, there, &err); /* else the cluster says why */
}

void route_prefix_error (const dfs_t *dfs, dfs_error_t *err)
{
    const dfs_error_t why = *err;

    if (dfs->routes->far && why.code < 0)
        fail (err, why.code, "in cluster %.60s: %.400s", dfs->cluster->name,
              *why.text ? why.text : dfs_error_text (why.code));
}

static int find_lead (dfs_t *dfs, const char *path, bool last, char **name,
                      char **there, dfs_error_t *err)
{
    return remote_links_find_cached (dfs->routes->leads, path, name, there)
               ? 1
               : remote_links_resolve (dfs->routes->leads, dfs, path, last, name, there, err);
}

bool route_retry (route_call_t *self, int *rc, dfs_error_t *err)
{
    char *name = NULL, *there = NULL;
    dfs_error_t why = {0};
    bool again = false;

    if (may_leave (self->home) &&
        (self->reads ? *rc == DFS_EELSEWHERE
                     : route_redirects_change (self->dfs, *rc, self->path))) {
        int found = ++self->steps > STEPS_MAX
                        ? fail (&why, DFS_ELOOP, "%s", dfs_error_text (DFS_ELOOP))
                        : find_lead (self->dfs, self->path, true, &name, &there, &why);
        /* 0: it leads there no more. */
        again = found == 0 || (found > 0 && go_to (self, name, there, &why));
        if (!again)
            *rc = fail (err, why.code, "%s", why.text);
    } else if (is_silence (*rc) && self->name) {
        fail (&why, *rc, "%s", err ? err->text : dfs_error_text (*rc));
        note_silence (self->home->routes, self->name, &why);
        char *silent = copy_of (self->name), *path = copy_of (self->path);
        again = take_copy (self, silent, path);
        free (silent);
        free (path);
    }
    if (again && err)
        memset (err, 0, sizeof *err);
    if (!again && *rc < 0 && err)
        route_prefix_error (self->dfs, err);
    if (!again)
        route_end (self);
    return again;
}

void route_end (route_call_t *self)
{
    move (self, NULL, NULL, NULL);
}

/* --- calls with several --- */

int route_pair (dfs_t *dfs, const char *const paths[2], dfs_t **there, char *found[2],
                dfs_error_t *err)
{
    char *names[2] = {NULL, NULL};
    dfs_error_t local;
    int rc = may_leave (dfs) ? 0 : DFS_EELSEWHERE;

    if (rc < 0) /* ERR says so already */
        return rc;
    if (!err)
        err = &local;
    for (int i = 0; i < 2 && rc >= 0; i++)
        rc = find_lead (dfs, paths[i], false, &names[i], &found[i], err);
    if (rc >= 0 && (!names[0] || !names[1] || strcmp (names[0], names[1]) != 0))
        rc = fail (err, DFS_EELSEWHERE,
                   "the source and destination are in different clusters: use "
                   "'dfs-client cp -r' to copy from or to %.50s:%.200s",
                   names[0]   ? names[0]
                   : names[1] ? names[1]
                              : "CLUSTER",
                   names[0]   ? found[0]
                   : names[1] ? found[1]
                              : "/");
    if (rc >= 0) {
        *there = reach (dfs, names[0], err);
        rc = *there ? 0 : err->code;
    }
    for (int i = 0; i < 2; i++) {
        free (names[i]);
        if (rc < 0) {
            free (found[i]);
            found[i] = NULL;
        }
    }
    return rc;
}

/* Those of N routes that go to the same cluster as the first that was not made. */
static size_t gather (route_call_t *routes, const size_t *numbers, size_t n, dfs_t **dfs,
                      size_t *which, const char **paths)
{
    size_t found = 0;

    *dfs = NULL;
    for (size_t i = 0; i < n; i++) {
        if (!routes[i].dfs || (*dfs && routes[i].dfs != *dfs))
            continue;
        *dfs = routes[i].dfs;
        routes[i].dfs = NULL;
        which[found] = numbers[i];
        paths[found++] = routes[i].path;
    }
    return found;
}

size_t route_items (dfs_t *dfs, const route_items_t *items)
{
    route_call_t *routes = NULL;
    size_t *numbers = NULL, n = 0, some;
    dfs_t *there;

    for (size_t i = 0; may_leave (dfs) && i < items->n; i++) {
        const char *path = items->path (i, items->arg);
        dfs_error_t err = {0};
        int rc = DFS_EELSEWHERE;
        if (!path)
            continue;
        if (!routes) {
            routes = calloc (items->n, sizeof *routes);
            numbers = calloc (items->n, sizeof *numbers);
            assert (routes && numbers);
        }
        route_begin (&routes[n], dfs, path, items->reads);
        numbers[n] = i;
        if (routes[n].dfs == dfs && !route_retry (&routes[n], &rc, &err))
            items->failed (i, &err, items->arg);
        n++;
    }
    size_t *which = calloc (n + 1, sizeof *which);
    const char **paths = calloc (n + 1, sizeof *paths);
    assert (which && paths);
    while ((some = gather (routes, numbers, n, &there, which, paths)) > 0)
        items->run (there, which, paths, some, items->arg);
    for (size_t i = 0; i < n; i++)
        route_end (&routes[i]);
    free (which);
    free (paths);
    free (routes);
    free (numbers);
    return n;
}

/* --- for programs --- */

void dfs_confine (dfs_t *dfs)
{
    if (dfs)
        atomic_store (&dfs->routes->confined, true);
}

int dfs_where (dfs_t *dfs, const char *path, char **cluster, char **there,
               dfs_error_t *err)
{
    int rc = at_check (dfs, err);

    *cluster = *there = NULL;
    return rc < 0 ? rc : remote_links_resolve (dfs->routes->leads, dfs, path, true, cluster, there, err);
}
