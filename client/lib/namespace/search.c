/* SPDX-License-Identifier: MPL-2.0 */
/* Implements search_run: a recursive listing that can end after any page. The callbacks
 * run in the calling thread. */
#include "client/lib/namespace/listing.h"
#include "client/lib/session/at.h"
#include "client/lib/util/attr.h"
#include "common/memory.h"

static int report (const listing_t *self, const Dfs__ListEntry *wire,
                   const search_step_t *step)
{
    search_result_t result = {
        .entry = {.path = self->path,
                  .target = wire->attr->has_target ? self->target : NULL},
        .removed = {.path = self->path,
                    .version = wire->removed,
                    .time_ns = wire->removed_ns,
                    .user = wire->removed_by ? wire->removed_by : ""},
        .wire = wire};

    attr_take (wire->attr, &result.entry.attr);
    if (step->deleted)
        attr_to_stat (wire->attr, &result.removed.st);
    const int rc = step->each (step->arg, &result);
    dfs_stat_clear (&result.removed.st);
    return rc;
}

int search_run (dfs_t *dfs, search_step_t *step, char **next, dfs_error_t *err)
{
    listing_t *self = listing_open (dfs);
    Dfs__List *query = &self->query;
    int rc;

    query->path = at_path ((dfs_at_t){0, step->path});
    query->cursor = at_path ((dfs_at_t){0, step->after});
    query->search = at_path ((dfs_at_t){0, step->text});
    query->has_search = query->search.len > 0;
    query->has_recursive = query->recursive = true;
    query->has_removed = query->removed = step->deleted;
    query->has_restorable = query->restorable = step->deleted;
    do {
        rc = listing_next_page (self, err);
        /* An older broker lists deleted trees only for users who may read all files. */
        if (rc == DFS_EPERM && step->deleted && !self->page) {
            query->recursive = false;
            step->shallow = true;
            rc = listing_next_page (self, err);
        }
        for (size_t i = 0; rc >= 0 && i < self->page->n_entries; i++)
            if ((rc = listing_read (self, err)) > 0)
                rc = report (self, self->page->entries[i], step);
    } while (rc >= 0 && !self->ended && !step->has_ended (step->arg));
    if (rc >= 0 && !self->ended)
        *next = memory_printf ("%.*s", (int)query->cursor.len, query->cursor.data);
    step->omission = self->omission;
    listing_close (&self);
    return rc < 0 ? rc : 0;
}
