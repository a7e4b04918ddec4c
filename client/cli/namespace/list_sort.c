/* SPDX-License-Identifier: MPL-2.0 */
/* Entries with equal sort keys are ordered by path. */
#include "client/cli/namespace/list_sort.h"

#include <stdlib.h>
#include <string.h>

#include "common/memory.h"

void list_sort_add (list_sort_t *self, const char *path, const char *name,
                    const dfs_stat_t *st)
{
    if (self->n == self->cap) {
        self->cap = self->cap ? 2 * self->cap : 64;
        self->entries =
            memory_realloc (self->entries, self->cap * sizeof *self->entries);
    }
    list_sort_entry_t *entry = &self->entries[self->n++];
    *entry = (list_sort_entry_t){memory_strdup (path), memory_strdup (name), *st};
    if (st->target)
        entry->st.target = memory_strdup (st->target);
}

/* Times are compared as signed numbers, because those before 1970 are negative. */
static int compare (const void *left, const void *right, void *arg)
{
    const list_sort_entry_t *a = left, *b = right;
    const list_sort_t *self = arg;
    int64_t ta = (int64_t)a->st.mtime_ns, tb = (int64_t)b->st.mtime_ns;
    int order = 0;
    if (self->by == LIST_SORT_TIME)
        order = (ta < tb) - (ta > tb);
    else if (self->by == LIST_SORT_SIZE)
        order = (a->st.size < b->st.size) - (a->st.size > b->st.size);
    if (order == 0)
        order = strcmp (a->path, b->path);
    return self->reverse ? -order : order;
}

void list_sort_drain (list_sort_t *self,
                      void (*each) (const list_sort_entry_t *entry, void *arg),
                      void *arg)
{
    if (self->n)
        qsort_r (self->entries, self->n, sizeof *self->entries, compare, self);
    for (size_t i = 0; i < self->n; i++) {
        list_sort_entry_t *entry = &self->entries[i];
        each (entry, arg);
        free (entry->path);
        free (entry->name);
        dfs_stat_clear (&entry->st);
    }
    free (self->entries);
    self->entries = NULL;
    self->n = self->cap = 0;
}
