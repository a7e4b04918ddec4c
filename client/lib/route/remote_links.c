/* SPDX-License-Identifier: MPL-2.0 */
/* Resolves a path with one lookup for each component. The cache is a fixed array whose
 * entries are replaced in turn. */
#include "client/lib/route/remote_links.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/session/at.h"
#include "client/lib/session/client.h"
#include "common/clock.h"
#include "common/memory.h"
#include "common/units.h"

#define CACHE_TTL    (60 * SEC)
#define CACHE_MAX    256 /* entries */
#define SYMLINKS_MAX 40  /* in one path */

/* The remote link PREFIX leads to REMOTE_PATH in the cluster NAME. */
typedef struct cache_entry {
    char *prefix, *name, *remote_path;
    uint64_t expires;
} cache_entry_t;

struct remote_links {
    pthread_mutex_t lock;
    cache_entry_t all[CACHE_MAX];
    size_t n, next;
};

remote_links_t *remote_links_new (void)
{
    remote_links_t *self = memory_zalloc (sizeof *self);

    pthread_mutex_init (&self->lock, NULL);
    return self;
}

static void entry_clear (cache_entry_t *entry)
{
    free (entry->prefix);
    free (entry->name);
    free (entry->remote_path);
    *entry = (cache_entry_t){0};
}

void remote_links_destroy (remote_links_t **self_p)
{
    remote_links_t *self = *self_p;

    if (!self)
        return;
    *self_p = NULL;
    for (size_t i = 0; i < self->n; i++)
        entry_clear (&self->all[i]);
    pthread_mutex_destroy (&self->lock);
    free (self);
}

/* Joins "/docs/" and "/a" to "/docs/a", and "/" and "" to "/". The caller frees the
 * result. */
static char *join_path (const char *top, const char *rest)
{
    size_t len = strlen (top);
    char *path = NULL;

    while (len > 0 && top[len - 1] == '/')
        len--;
    path = memory_printf ("%.*s%s", (int)len, top, len || *rest ? rest : "/");
    return path;
}

void remote_links_cache (remote_links_t *self, const char *prefix, const char *name,
                         const char *remote_path)
{
    size_t i = 0;

    pthread_mutex_lock (&self->lock);
    while (i < self->n && strcmp (self->all[i].prefix, prefix) != 0)
        i++;
    if (i == self->n)
        i = self->n < CACHE_MAX ? self->n++ : self->next++ % CACHE_MAX;
    entry_clear (&self->all[i]);
    self->all[i] =
        (cache_entry_t){memory_strdup (prefix), memory_strdup (name),
                        memory_strdup (remote_path), clock_mono () + CACHE_TTL};
    pthread_mutex_unlock (&self->lock);
}

bool remote_links_find_cached (remote_links_t *self, const char *path, char **name,
                               char **remote_path)
{
    uint64_t now = clock_mono ();
    const cache_entry_t *best = NULL;
    size_t longest = 0;

    pthread_mutex_lock (&self->lock);
    for (size_t i = 0; i < self->n; i++) {
        const cache_entry_t *entry = &self->all[i];
        size_t len = strlen (entry->prefix);
        if (entry->expires > now && len > longest &&
            strncmp (path, entry->prefix, len) == 0 && path[len] == '/' &&
            path[len + strspn (path + len, "/")]) {
            best = entry;
            longest = len;
        }
    }
    if (best) {
        *name = memory_strdup (best->name);
        *remote_path = join_path (best->remote_path, path + longest);
    }
    pthread_mutex_unlock (&self->lock);
    return best != NULL;
}

typedef struct symlink {
    char *target; /* owned; NULL: not a symlink */
    bool elsewhere;
} symlink_t;

static int use_symlink (void *arg, const Dfs__Attr *attr, dfs_error_t *err)
{
    symlink_t *out = arg;

    (void)err;
    if (attr->type != DFS__FILE_TYPE__FILE_SYMLINK || !attr->has_target)
        return 0;
    out->target = memory_strndup ((const char *)attr->target.data, attr->target.len);
    out->elsewhere = attr->elsewhere;
    return 0;
}

/* Appends the components of TEXT to PATH, and resolves "." and "..". The buffer must be
 * large enough. */
static void append (char *path, const char *text)
{
    for (const char *p = text + strspn (text, "/"); *p; p += strspn (p, "/")) {
        size_t len = strcspn (p, "/"), end = strlen (path);
        if (len == 2 && strncmp (p, "..", 2) == 0)
            *(end ? strrchr (path, '/') : path) = 0;
        else if (len != 1 || *p != '.') {
            path[end] = '/';
            memcpy (path + end + 1, p, len);
            path[end + 1 + len] = 0;
        }
        p += len;
    }
}

/* Returns the path that results from replacing the symlink PREFIX with its TARGET, and
 * appending REST. The caller frees it. */
static char *expand_symlink (const char *prefix, const char *target, const char *rest)
{
    char *path = memory_alloc (strlen (prefix) + strlen (target) + strlen (rest) + 4);

    *path = 0;
    if (*target != '/') {
        append (path, prefix);
        append (path, "..");
    }
    append (path, target);
    append (path, rest);
    return path;
}

/* Implements remote_links_resolve. LINKS counts the local symlinks that were followed
 * so far. */
static int follow (remote_links_t *self, dfs_t *dfs, const char *path, bool last,
                   unsigned links, char **name, char **remote_path, dfs_error_t *err)
{
    for (const char *p = path + strspn (path, "/"); *p; p += strspn (p, "/")) {
        symlink_t found = {0};
        p += strcspn (p, "/");
        if (!last && !p[strspn (p, "/")])
            return 0;
        char *prefix = memory_strndup (path, (size_t)(p - path));
        int rc = at_lookup (dfs, (dfs_at_t){0, prefix}, false, false, use_symlink,
                            &found, err);
        char *colon = rc == 0 && found.elsewhere ? strchr (found.target, ':') : NULL;
        if (colon) {
            *colon = 0;
            *name = memory_strdup (found.target);
            *remote_path = join_path (colon + 1, p);
            remote_links_cache (self, prefix, *name, colon + 1);
            rc = 1;
        } else if (rc == 0 && found.target && links == SYMLINKS_MAX)
            rc = fail (err, DFS_ELOOP, "%s", dfs_error_text (DFS_ELOOP));
        else if (rc == 0 && found.target) {
            char *expanded = expand_symlink (prefix, found.target, p);
            rc = follow (self, dfs, expanded, last, links + 1, name, remote_path, err);
            free (expanded);
        }
        bool ends = rc != 0 || found.target;
        free (found.target);
        free (prefix);
        if (ends)
            return rc;
    }
    return 0;
}

int remote_links_resolve (remote_links_t *self, dfs_t *dfs, const char *path, bool last,
                          char **name, char **remote_path, dfs_error_t *err)
{
    return follow (self, dfs, path, last, 0, name, remote_path, err);
}
