/* SPDX-License-Identifier: MPL-2.0 */
/* Opens the handles of other clusters on demand, and keeps them until the first handle
 * is closed. If a cluster is unreachable, a read falls back to a mirror once. */
#include "client/lib/route/routes.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/lib/route/remote_links.h"
#include "client/lib/session/at.h"
#include "client/lib/session/client.h"
#include "common/clock.h"
#include "common/memory.h"
#include "common/rng.h"
#include "common/units.h"

/* before an unreachable cluster is tried again */
#define UNREACHABLE_DELAY (10 * SEC)
#define STEPS_MAX         16 /* redirects and retries of one call */
#define DEPTH_MAX         8  /* clusters in one chain of remote links */

typedef struct remote_cluster {
    char *name;
    dfs_t *dfs; /* NULL: not connected yet */
    uint64_t unreachable_until;
    dfs_error_t why;
} remote_cluster_t;

struct routes {
    route_open_f *open;
    route_close_f *close;
    remote_links_t *links;
    unsigned depth; /* the number of links from the application's handle to this one */
    uint64_t tag;   /* see route_inode_tag */
    atomic_bool confined;    /* dfs_confine */
    pthread_mutex_t opening; /* serializes the connection attempts */
    pthread_mutex_t lock;    /* guards ALL and N */
    remote_cluster_t *all;
    size_t n;
    route_mirror_hooks_t hooks;
};

routes_t *routes_new (route_open_f *open, route_close_f *close)
{
    routes_t *self = memory_zalloc (sizeof *self);

    self->open = open;
    self->close = close;
    self->links = remote_links_new ();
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
    remote_links_destroy (&self->links);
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

void route_set_mirror_hooks (dfs_t *dfs, const route_mirror_hooks_t *hooks)
{
    dfs->routes->hooks = *hooks;
}

int route_mkdir (dfs_t *dfs, const char *path, uint32_t mode, dfs_error_t *err)
{
    int rc = client_check (dfs, err);

    return rc == 0 && dfs->routes->hooks.place_dir
               ? dfs->routes->hooks.place_dir (dfs, path, mode, err)
               : rc;
}

/* --- other clusters --- */

/* Returns the entry for the cluster NAME, and creates it if necessary. The caller holds
 * the lock. */
static remote_cluster_t *remote_cluster (routes_t *self, const char *name)
{
    for (size_t i = 0; i < self->n; i++)
        if (strcmp (self->all[i].name, name) == 0)
            return &self->all[i];
    self->all = memory_realloc (self->all, (self->n + 1) * sizeof *self->all);
    self->all[self->n] = (remote_cluster_t){.name = memory_strdup (name)};
    return &self->all[self->n++];
}

static bool is_unreachable (int code)
{
    return code == DFS_EUNAVAIL || code == DFS_ETIMEOUT;
}

static void mark_unreachable (routes_t *self, const char *name, const dfs_error_t *why)
{
    pthread_mutex_lock (&self->lock);
    remote_cluster_t *remote = remote_cluster (self, name);
    remote->unreachable_until = clock_mono () + UNREACHABLE_DELAY;
    remote->why = *why;
    pthread_mutex_unlock (&self->lock);
}

/* Opens a new handle for the cluster NAME. Returns NULL on failure. */
static dfs_t *connect_to (dfs_t *dfs, const char *name, dfs_error_t *err)
{
    char *config = cluster_known (dfs->cluster->path, name),
         *user = cluster_user (config);
    const dfs_options_t options = {.config = config,
                                   .user = user,
                                   .timeout_ms = dfs->timeout_ms,
                                   .log = dfs->log,
                                   .log_arg = dfs->log_arg,
                                   .stale = dfs->stale,
                                   .trace = dfs->trace_done,
                                   .trace_arg = dfs->trace_arg};
    dfs_t *there = NULL;

    if (dfs->routes->depth == DEPTH_MAX)
        fail (err, DFS_ELOOP,
              "too many levels of remote links between clusters: the links may form a "
              "loop");
    else if (cluster_check_name (name, NULL) < 0 || access (config, F_OK) != 0)
        fail (err, DFS_EELSEWHERE,
              "the path is in cluster %.100s, which is not configured on this machine: "
              "add it with 'dfs-client remote add INVITATION'",
              name);
    else
        there = dfs->routes->open (&options, err);
    if (there) {
        atomic_store (&there->bandwidth.rate, atomic_load (&dfs->bandwidth.rate));
        there->routes->depth = dfs->routes->depth + 1;
        there->routes->tag = (rng_secret_u64 () | 1ULL << 63) & INODE_TAG_MASK;
    }
    free (user);
    free (config);
    return there;
}

/* Returns the handle for the cluster NAME, which DFS owns, or NULL on failure. If the
 * cluster was unreachable recently, the function fails at once with the earlier
 * error. */
static dfs_t *remote_handle (dfs_t *dfs, const char *name, dfs_error_t *err)
{
    routes_t *self = dfs->routes;

    pthread_mutex_lock (&self->opening);
    pthread_mutex_lock (&self->lock);
    const remote_cluster_t *remote = remote_cluster (self, name);
    dfs_t *there = remote->dfs;
    bool unreachable = remote->unreachable_until > clock_mono ();
    if (unreachable)
        *err = remote->why;
    pthread_mutex_unlock (&self->lock);
    if (!unreachable && !there) {
        there = connect_to (dfs, name, err);
        if (!there && is_unreachable (err->code))
            mark_unreachable (self, name, err);
        pthread_mutex_lock (&self->lock);
        remote_cluster (self, name)->dfs = there;
        pthread_mutex_unlock (&self->lock);
    }
    pthread_mutex_unlock (&self->opening);
    return unreachable ? NULL : there;
}

/* --- calls with one path --- */

static void set_target (route_call_t *self, dfs_t *dfs, char *path, char *name)
{
    free (self->owned_path);
    free (self->name);
    self->dfs = dfs;
    self->path = self->owned_path = path;
    self->name = name;
}

/* Redirects a read of PATH in the unreachable cluster NAME to a mirror, which is in the
 * application's cluster or in a third one. Returns false if that is not possible. */
static bool fall_back_to_mirror (route_call_t *self, const char *name, const char *path)
{
    route_find_mirror_f *find = self->origin->routes->hooks.find_mirror;
    char *copy = self->reads && find ? find (self->origin, name, path) : NULL;
    dfs_error_t err;

    if (!copy)
        return false;
    self->reads = false;
    if (*copy == '/') {
        set_target (self, self->origin, copy, NULL);
        return true;
    }
    char *there = strchr (copy, ':');
    *there++ = 0;
    dfs_t *dfs = remote_handle (self->origin, copy, &err);
    if (dfs)
        set_target (self, dfs, memory_strdup (there), memory_strdup (copy));
    free (copy);
    return dfs != NULL;
}

/* Redirects the call to PATH in the cluster that the current handle knows as NAME.
 * Takes ownership of both strings. Returns false if neither that cluster nor a mirror
 * is available. */
static bool redirect (route_call_t *self, char *name, char *path, dfs_error_t *err)
{
    dfs_t *there = remote_handle (self->dfs, name, err);

    if (there) {
        bool first = self->dfs == self->origin;
        set_target (self, there, path, first ? name : NULL);
        if (!first) /* other clusters use their own names for clusters */
            free (name);
        return true;
    }
    bool use_mirror = self->dfs == self->origin && is_unreachable (err->code) &&
                      fall_back_to_mirror (self, name, path);
    free (name);
    free (path);
    return use_mirror;
}

/* A confined handle stays in its cluster. So does a handle that acts for another user
 * or reads the history, because credentials and versions are valid in only one
 * cluster. */
static bool may_redirect (const dfs_t *dfs)
{
    return !atomic_load (&dfs->routes->confined) && !dfs->as &&
           atomic_load (&dfs->at) == 0;
}

/* A write to a mirror fails with DFS_EROFS. The mirror is then cached like a remote
 * link to its primary, so later reads also go there and the application sees its own
 * changes. The mirror's top directory is not redirected, because removing it must
 * remove the mirror and not the primary. */
bool route_redirects_write (dfs_t *dfs, int code, const char *path)
{
    char *top, *name, *there;

    if (code != DFS_EROFS || !may_redirect (dfs))
        return code == DFS_EELSEWHERE;
    if (!remote_links_find_cached (dfs->routes->links, path, &name, &there)) {
        if (!dfs->routes->hooks.find_primary || !client_facts (dfs).leads ||
            !dfs->routes->hooks.find_primary (dfs, path, &top, &name, &there))
            return false;
        remote_links_cache (dfs->routes->links, top, name, there);
        free (top);
    }
    free (name);
    free (there);
    return true;
}

/* A mirror lags a few seconds behind its primary. */
bool route_redirects_change (dfs_t *dfs, int code, const char *path)
{
    return route_redirects_write (dfs, code == DFS_ENOENT ? DFS_EROFS : code, path);
}

void route_begin (route_call_t *self, dfs_t *dfs, const char *path, bool reads)
{
    char *name, *there;
    dfs_error_t err = {0};

    *self = (route_call_t){.origin = dfs, .dfs = dfs, .path = path, .reads = reads};
    if (client_check (dfs, NULL) == 0 && may_redirect (dfs) &&
        remote_links_find_cached (dfs->routes->links, path, &name, &there))
        /* on failure, the first attempt finds the error again */
        redirect (self, name, there, &err);
}

void route_prefix_error (const dfs_t *dfs, dfs_error_t *err)
{
    const dfs_error_t why = *err;

    if (!dfs->routes->depth || why.code >= 0)
        return;
    fail (err, why.code, "in cluster %.60s: %.400s", dfs->cluster->name,
          *why.text ? why.text : dfs_error_text (why.code));
    error_set_reason (err, error_reason (&why), NULL, 0);
}

static int find_link (dfs_t *dfs, const char *path, bool last, char **name,
                      char **there, dfs_error_t *err)
{
    return remote_links_find_cached (dfs->routes->links, path, name, there)
               ? 1
               : remote_links_resolve (dfs->routes->links, dfs, path, last, name, there,
                                       err);
}

bool route_retry (route_call_t *self, int *rc, dfs_error_t *err)
{
    char *name = NULL, *there = NULL;
    dfs_error_t why = {0};
    bool again = false;

    if (may_redirect (self->origin) &&
        (self->reads ? *rc == DFS_EELSEWHERE
                     : route_redirects_change (self->dfs, *rc, self->path))) {
        int found = ++self->steps > STEPS_MAX
                        ? fail (&why, DFS_ELOOP, "%s", dfs_error_text (DFS_ELOOP))
                        : find_link (self->dfs, self->path, true, &name, &there, &why);
        /* If FOUND is 0, the link is gone, and the call is repeated in the same
         * cluster. */
        again = found == 0 || (found > 0 && redirect (self, name, there, &why));
        if (!again)
            *rc = fail_from (err, why.code, &why);
    } else if (is_unreachable (*rc) && self->name) {
        fail (&why, *rc, "%s", err ? err->text : dfs_error_text (*rc));
        mark_unreachable (self->origin->routes, self->name, &why);
        char *cluster = memory_strdup (self->name), *path = memory_strdup (self->path);
        again = fall_back_to_mirror (self, cluster, path);
        free (cluster);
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
    set_target (self, NULL, NULL, NULL);
}

/* --- calls with several paths --- */

int route_pair (dfs_t *dfs, const char *const paths[2], dfs_t **there, char *found[2],
                dfs_error_t *err)
{
    char *names[2] = {NULL, NULL};
    dfs_error_t local;
    int rc = may_redirect (dfs) ? 0 : DFS_EELSEWHERE;

    if (rc < 0) /* ERR already has this error */
        return rc;
    if (!err)
        err = &local;
    for (int i = 0; i < 2 && rc >= 0; i++)
        rc = find_link (dfs, paths[i], false, &names[i], &found[i], err);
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
        *there = remote_handle (dfs, names[0], err);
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

/* Collects those of the N ROUTES that go to the same cluster as the first remaining
 * one, and marks them as done. Returns their number. */
static size_t next_group (route_call_t *routes, const size_t *numbers, size_t n,
                          dfs_t **dfs, size_t *which, const char **paths)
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
    size_t *numbers = NULL, n = 0, group_size;
    dfs_t *there;

    for (size_t i = 0; may_redirect (dfs) && i < items->n; i++) {
        const char *path = items->path (i, items->arg);
        dfs_error_t err = {0};
        int rc = DFS_EELSEWHERE;
        if (!path)
            continue;
        if (!routes) {
            routes = memory_calloc (items->n, sizeof *routes);
            numbers = memory_calloc (items->n, sizeof *numbers);
        }
        route_begin (&routes[n], dfs, path, items->reads);
        numbers[n] = i;
        if (routes[n].dfs == dfs && !route_retry (&routes[n], &rc, &err))
            items->failed (i, &err, items->arg);
        n++;
    }
    size_t *which = memory_calloc (n + 1, sizeof *which);
    const char **paths = memory_calloc (n + 1, sizeof *paths);
    while ((group_size = next_group (routes, numbers, n, &there, which, paths)) > 0)
        items->run (there, which, paths, group_size, items->arg);
    for (size_t i = 0; i < n; i++)
        route_end (&routes[i]);
    free (which);
    free (paths);
    free (routes);
    free (numbers);
    return n;
}

/* --- the public API --- */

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
    return rc < 0 ? rc
                  : remote_links_resolve (dfs->routes->links, dfs, path, true, cluster,
                                          there, err);
}
