/* SPDX-License-Identifier: MPL-2.0 */
#include "client/cli/util/change_batch.h"

#include <stdlib.h>
#include <string.h>

#include "common/memory.h"

/* The next name of *PATH, which goes on behind it; NULL: there is none. */
static const char *next_name (const char **path, size_t *len)
{
    const char *name = *path + strspn (*path, "/");

    *len = strcspn (name, "/");
    *path = name + *len;
    return *len ? name : NULL;
}

static bool touches (const change_batch_t *self, const char *path)
{
    uint64_t id = idset_text (0, "/", 1);
    bool found = idset_has (&self->names, id);
    const char *name;
    size_t len;

    while (!found && (name = next_name (&path, &len)) != NULL) {
        id = idset_text (id, name, len);
        found = idset_has (&self->names, id);
    }
    return found || idset_has (&self->above, id);
}

static void note (change_batch_t *self, const char *path)
{
    uint64_t id = idset_text (0, "/", 1);
    const char *name;
    size_t len;

    while ((name = next_name (&path, &len)) != NULL) {
        idset_add (&self->above, id);
        id = idset_text (id, name, len);
    }
    idset_add (&self->names, id);
}

static char *copy (const char *text)
{
    size_t size = text ? strlen (text) + 1 : 0;

    return text ? memcpy (memory_zalloc (size), text, size) : NULL;
}

void change_batch_flush_overlap (change_batch_t *self, const char *path, const char *other)
{
    if (self->n > 0 && (touches (self, path) || (other && touches (self, other))))
        change_batch_flush (self);
}

void change_batch_add (change_batch_t *self, const dfs_change_t *change)
{
    /* Only a symlink's target is no name here. */
    const char *other = change->kind == DFS_CHANGE_SYMLINK ? NULL : change->other;

    change_batch_flush_overlap (self, change->path, other);
    if (!self->changes)
        self->changes = memory_zalloc (CHANGE_BATCH_MAX * sizeof *self->changes);
    dfs_change_t *own = &self->changes[self->n++];
    *own = *change;
    own->path = copy (change->path);
    own->other = copy (change->other);
    note (self, change->path);
    if (other)
        note (self, other);
    if (self->n == CHANGE_BATCH_MAX)
        change_batch_flush (self);
}

void change_batch_flush (change_batch_t *self)
{
    size_t n = self->n;

    if (n == 0)
        return;
    self->n = 0;
    idset_clear (&self->names);
    idset_clear (&self->above);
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
