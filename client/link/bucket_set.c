/* SPDX-License-Identifier: MPL-2.0 */
/* Buckets do not nest, so the only one that can contain a path is its predecessor in
 * listing order. */
#include "client/link/bucket_set.h"

#include <stdlib.h>
#include <string.h>

#include "common/memory.h"
#include "msgs/key_path.h"
#include "msgs/path.h"

/* Returns the index of the first bucket that does not sort before PATH. */
static size_t position (const link_bucket_set_t *self, const char *path)
{
    size_t low = 0, high = self->n;

    while (low < high) {
        const size_t middle = low + (high - low) / 2;
        if (path_order (self->all[middle].path, path) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static bool is_below (const char *path, const char *top)
{
    const size_t len = strlen (top);

    return len == 0 ? *path != 0 : strncmp (path, top, len) == 0 && path[len] == '/';
}

void link_bucket_clear_retry (link_bucket_t *self)
{
    for (size_t i = 0; i < self->n_retry; i++)
        free (self->retry[i].key);
    free (self->retry);
    self->retry = NULL;
    self->n_retry = self->retry_cap = 0;
}

static void drop (link_bucket_set_t *self, size_t i)
{
    link_bucket_clear_retry (&self->all[i]);
    free (self->all[i].path);
    memmove (&self->all[i], &self->all[i + 1], (--self->n - i) * sizeof *self->all);
}

void link_bucket_set_note (link_bucket_set_t *self, const char *path, uint64_t inode,
                           bool is_bucket)
{
    const size_t i = position (self, path);

    if (i < self->n && strcmp (self->all[i].path, path) == 0) {
        if (is_bucket && self->all[i].inode == inode)
            return;
        drop (self, i);
    }
    /* One side may still have a bucket above a new one of the other side. The outer one
     * is settled first. */
    if (!is_bucket || link_bucket_set_find (self, path))
        return;
    while (i < self->n && is_below (self->all[i].path, path))
        drop (self, i);
    ARRAY_GROW (self->all, self->cap, self->n);
    memmove (&self->all[i + 1], &self->all[i], (self->n++ - i) * sizeof *self->all);
    self->all[i] = (link_bucket_t){.path = memory_strdup (path), .inode = inode};
}

void link_bucket_set_clear (link_bucket_set_t *self)
{
    while (self->n > 0)
        drop (self, self->n - 1);
    free (self->all);
    *self = (link_bucket_set_t){0};
}

link_bucket_t *link_bucket_set_find (const link_bucket_set_t *self, const char *path)
{
    const size_t i = self ? position (self, path) : 0;

    return i > 0 && is_below (path, self->all[i - 1].path) ? &self->all[i - 1] : NULL;
}

char *link_bucket_set_key (const link_bucket_set_t *self, const char *path)
{
    const link_bucket_t *bucket = link_bucket_set_find (self, path);

    return bucket
               ? key_path_decode (path + strlen (bucket->path) + (*bucket->path != 0))
               : NULL;
}

bool link_bucket_set_has_key (const link_bucket_set_t *self, const char *path)
{
    char *key = link_bucket_set_key (self, path);
    const bool has_key = key != NULL;

    free (key);
    return has_key;
}

void link_paths_add (link_paths_t *list, const char *path)
{
    ARRAY_GROW (list->paths, list->cap, list->n);
    list->paths[list->n++] = memory_strdup (path);
}

bool link_paths_contain (const link_paths_t *dirs, const char *path)
{
    for (size_t i = 0; dirs && i < dirs->n; i++)
        if (path_is_within (path, dirs->paths[i]))
            return true;
    return false;
}

void link_paths_clear (link_paths_t *list)
{
    for (size_t i = 0; i < list->n; i++)
        free (list->paths[i]);
    free (list->paths);
    *list = (link_paths_t){0};
}
