/* SPDX-License-Identifier: MPL-2.0 */
/* Overlaps are detected by hashes of the paths. A collision causes only an early
 * flush. */
#include "client/cli/util/change_batch.h"

#include <stdlib.h>
#include <string.h>

#include "common/memory.h"

/* Returns the next component of *PATH and advances *PATH, or returns NULL at the
 * end. */
static const char *next_name (const char **path, size_t *len)
{
    const char *name = *path + strspn (*path, "/");

    *len = strcspn (name, "/");
    *path = name + *len;
    return *len ? name : NULL;
}

static bool overlaps (const change_batch_t *self, const char *path)
{
    uint64_t id = idset_text (0, "/", 1);
    bool found = idset_has (&self->paths, id);
    const char *name;
    size_t len;

    while (!found && (name = next_name (&path, &len)) != NULL) {
        id = idset_text (id, name, len);
        found = idset_has (&self->paths, id);
    }
    return found || idset_has (&self->ancestors, id);
}

static void record_path (change_batch_t *self, const char *path)
{
    uint64_t id = idset_text (0, "/", 1);
    const char *name;
    size_t len;

    while ((name = next_name (&path, &len)) != NULL) {
        idset_add (&self->ancestors, id);
        id = idset_text (id, name, len);
    }
    idset_add (&self->paths, id);
}

void change_batch_flush_overlap (change_batch_t *self, const char *path,
                                 const char *other)
{
    if (self->n > 0 && (overlaps (self, path) || (other && overlaps (self, other))))
        change_batch_flush (self);
}

void change_batch_add (change_batch_t *self, const dfs_change_t *change)
{
    const char *other = change->other;

    change_batch_flush_overlap (self, change->path, other);
    if (!self->changes)
        self->changes = memory_zalloc (CHANGE_BATCH_MAX * sizeof *self->changes);
    dfs_change_t *queued = &self->changes[self->n++];
    *queued = *change;
    queued->path = memory_strdup (change->path);
    queued->other = other ? memory_strdup (other) : NULL;
    record_path (self, change->path);
    if (other)
        record_path (self, other);
    if (self->n == CHANGE_BATCH_MAX)
        change_batch_flush (self);
}

void change_batch_flush (change_batch_t *self)
{
    size_t n = self->n;

    if (n == 0)
        return;
    self->n = 0;
    idset_clear (&self->paths);
    idset_clear (&self->ancestors);
    dfs_change_many (self->dfs, self->changes, n, NULL);
    for (size_t i = 0; i < n; i++) {
        const dfs_change_t *change = &self->changes[i];
        self->done (change, self->arg);
        free ((void *)(uintptr_t)change->path);
        free ((void *)(uintptr_t)change->other);
    }
}

void change_batch_finish (change_batch_t *self)
{
    change_batch_flush (self);
    free (self->changes);
    self->changes = NULL;
}
