/* SPDX-License-Identifier: MPL-2.0 */
/* Enumerates keys for brokers older than dfs 0.4.0, which cannot list objects. The walk
 * is depth-first, and reads each directory in pages through dir_scan. */
#include "client/gateway/s3/buckets/key_walk.h"

#include <stdlib.h>
#include <string.h>

#include "client/gateway/s3/buckets/dir_scan.h"
#include "client/gateway/s3/request/path.h"
#include "client/gateway/s3/storage/object.h"
#include "common/memory.h"
#include "msgs/key_path.h"

#define ENTRIES_MIN 100 /* the smallest page that is requested from a directory */

typedef struct walk {
    const s3_t *s3;
    dfs_t *dfs;
    const key_walk_query_t *query;
    size_t n;
    bool more;
    char common[OBJECT_KEY_MAX + 1]; /* the last common prefix that was reported */
    dfs_error_t *err;
} walk_t;

static bool begins (const char *text, const char *with)
{
    return strncmp (text, with, strlen (with)) == 0;
}

/* Reports KEY or its common prefix. Returns 1 if the result limit has been reached. */
static int emit (walk_t *w, const char *key, const dir_scan_entry_t *entry)
{
    const key_walk_query_t *query = w->query;
    key_walk_item_t object = {.key = key,
                              .size = entry->size,
                              .written_ns = entry->ctime_ns,
                              .etag = entry->etag};
    char common[OBJECT_KEY_MAX + 1];
    if (!begins (key, query->prefix) || strcmp (key, query->after) <= 0)
        return 0;
    const char *at = *query->delimiter
                         ? strstr (key + strlen (query->prefix), query->delimiter)
                         : NULL;
    if (at) {
        snprintf (common, sizeof common, "%.*s",
                  (int)(at - key + (ptrdiff_t)strlen (query->delimiter)), key);
        if (strcmp (common, w->common) == 0 || strcmp (common, query->after) == 0)
            return 0;
        object = (key_walk_item_t){.key = common, .common = true};
    }
    if (w->n == query->max) {
        w->more = true;
        return 1;
    }
    if (at)
        strcpy (w->common, common);
    w->n++;
    query->each (&object, query->arg);
    return 0;
}

static int walk (walk_t *w, const char *dir, const char *base, bool top);

/* Visits the subdirectory ENTRY, whose keys begin with KEY. */
static int enter (walk_t *w, const char *dir, const char *key,
                  const dir_scan_entry_t *entry)
{
    const key_walk_query_t *query = w->query;
    /* One common prefix covers the whole directory, unless the listing resumes inside
     * it. */
    if (strcmp (query->delimiter, "/") == 0 && begins (key, query->prefix) &&
        strlen (key) > strlen (query->prefix) &&
        (!begins (query->after, key) || strcmp (query->after, key) == 0))
        return emit (w, key, entry);
    char *path = key_path_concat (dir, "/", entry->name);
    int rc = walk (w, path, key, false);
    free (path);
    return rc == DFS_ENOENT || rc == DFS_ENOTDIR ? 0 : rc; /* removed meanwhile */
}

/* Visits the entries of SCAN in order. */
static int visit (walk_t *w, const char *dir, const dir_scan_t *scan)
{
    int rc = 0;
    for (size_t i = 0; i < scan->n && rc == 0; i++) {
        const dir_scan_entry_t *entry = &scan->entries[i];
        rc = entry->directory ? enter (w, dir, entry->key, entry)
                              : emit (w, entry->key, entry);
    }
    return rc;
}

static size_t max_size (size_t a, size_t b)
{
    return a > b ? a : b;
}

/* Reports the directory DIR as the key BASE, if it is a key. */
static int emit_folder (walk_t *w, const char *dir, const char *base,
                        const dir_scan_t *scan)
{
    const int is_key = !scan->self.implicit ? 1
                       : scan->has_names    ? 0
                                         : object_is_empty_folder (w->dfs, dir, w->err);

    return is_key > 0 ? emit (w, base, &scan->self) : is_key;
}

/* Reports the keys in the directory DIR, which all begin with BASE. The directory
 * itself can be the key BASE, unless it is the bucket (TOP) or contains a file for that
 * key. */
static int walk (walk_t *w, const char *dir, const char *base, bool top)
{
    char *resume_after = NULL;
    int rc = 0;
    bool first = true, truncated = true;
    while (rc == 0 && truncated) {
        dir_scan_t scan = {.base = base,
                           .prefix = w->query->prefix,
                           .after = w->query->after,
                           .resume_after = resume_after,
                           .limit = max_size (w->query->max - w->n + 1, ENTRIES_MIN)};
        rc = dir_scan (w->dfs, dir, &scan, w->err);
        truncated = scan.truncated;
        bool own = scan.n > 0 && !*scan.entries[0].part;
        if (rc == 0 && first && !top && !own)
            rc = emit_folder (w, dir, base, &scan);
        if (rc == 0)
            rc = visit (w, dir, &scan);
        if (scan.n > 0) {
            free (resume_after);
            resume_after = memory_strdup (scan.entries[scan.n - 1].part);
        }
        dir_scan_clear (&scan);
        first = false;
    }
    free (resume_after);
    return rc;
}

int dir_walk (const s3_t *s3, dfs_t *dfs, const key_walk_query_t *query, bool *more,
              dfs_error_t *err)
{
    walk_t *w = memory_zalloc (sizeof *w);
    *w = (walk_t){.s3 = s3, .dfs = dfs, .query = query, .err = err};
    /* Start in the deepest directory that the prefix names completely. */
    const char *slash = strrchr (query->prefix, '/');
    char *base =
        strndup (query->prefix, slash ? (size_t)(slash - query->prefix) + 1 : 0);
    bool folder;
    char *name = key_path_encode (base, &folder);
    char *dir = s3_path_join (s3, query->bucket, name);
    int rc = walk (w, dir, base, !slash);
    *more = w->more;
    free (base);
    free (name);
    free (dir);
    free (w);
    return rc < 0 ? rc : 0;
}
