/* SPDX-License-Identifier: MPL-2.0 */
/* The number of a new inode identifies most successors. Older files are looked up in
 * the primary's history, in batches, because most of them have only changed in place.
 */
#include "client/link/file_successors.h"

#include <stdlib.h>

#include "client/lib/dfs_past.h"

enum { EVENTS_MAX = 64, BATCH = 128 };

typedef struct name_search {
    const link_renames_t *renames;
    bool earlier_file; /* the following events belong to earlier files of the name */
    bool found;
} name_search_t;

static int on_event (const dfs_event_t *event, void *arg)
{
    name_search_t *search = arg;

    if (event->version > search->renames->round.version)
        return 0;
    if (event->version <= search->renames->from_version)
        return 1;
    search->found = search->earlier_file;
    search->earlier_file = event->what == DFS_WHAT_REPLACED ||
                           event->what == DFS_WHAT_REMOVED ||
                           event->what == DFS_WHAT_MOVED_TO;
    return search->found;
}

/* Returns 1 if another file has changed at the path of FROM since the trees matched. An
 * incomplete round may have copied that file. */
static int had_predecessor (const link_renames_t *self, const tree_entry_t *from,
                            dfs_error_t *err)
{
    char *source = tree_join (self->round.from->path, from->path);
    name_search_t search = {.renames = self};
    const int rc = dfs_history (self->round.from->dfs, source, true, EVENTS_MAX,
                                on_event, &search, err);

    free (source);
    return link_outage (rc) ? rc : search.found;
}

int link_successors_visit (link_renames_t *self, const tree_entry_t *from,
                           const tree_entry_t *to, dfs_error_t *err)
{
    if (to->type != DFS_FILE || !self->from_version || !self->to_version ||
        link_bucket_set_find (self->round.set, to->path))
        return 0;
    if (spool_get (&self->successors, to->path, NULL))
        return 1;
    if (to->version <= self->to_version && link_is_new (self, from))
        return 1;
    if (to->version > self->to_version) {
        if (from->size == to->size && from->mtime_ns == to->mtime_ns)
            return 0;
        const int rc = had_predecessor (self, from, err);
        if (rc != 0)
            return rc;
    }
    if (from->ctime_ns >= self->matched_ns) /* a rename sets that time too */
        spool_add (&self->changed, &(tree_step_t){.from = *from, .to = *to});
    return 0;
}

/* Examines the N changed FILES. Their former parents matter only if they were not at
 * their paths. */
static int examine (link_renames_t *self, const tree_step_t *files, size_t n,
                    dfs_error_t *err)
{
    const tree_root_t *source = self->round.from;
    char *paths[BATCH];
    dfs_stat_t then[BATCH] = {0};
    int codes[BATCH] = {0};

    for (size_t i = 0; i < n; i++)
        paths[i] = tree_join (source->path, files[i].from.path);
    dfs_read_at (source->dfs, self->earlier ? self->earlier : self->from_version);
    int rc = link_outage (dfs_stat_many (source->dfs, (const char *const *)paths, n,
                                         false, then, codes, err));
    dfs_read_at (source->dfs, self->round.version);
    for (size_t i = 0; i < n; i++) {
        const tree_step_t *file = &files[i];

        if (rc >= 0 && codes[i] != DFS_EPERM && codes[i] != DFS_EPRUNED &&
            then[i].inode != file->from.inode &&
            (rc = link_check_canceled (self, err)) == 0 &&
            (rc = link_renames_took_name (self, &file->from, &file->to, err)) > 0)
            spool_put (&self->successors, file->to.path, NULL);
        dfs_stat_clear (&then[i]);
        free (paths[i]);
    }
    return rc < 0 ? rc : link_check_canceled (self, err);
}

int link_successors_find (link_renames_t *self, dfs_error_t *err)
{
    tree_step_t files[BATCH] = {0};
    uint64_t at = 0;
    int rc = 0;

    if (self->successors.count)
        return 0;
    for (size_t n = BATCH; rc == 0 && n == BATCH;) {
        for (n = 0; n < BATCH && spool_read (&self->changed, &at, &files[n]);)
            n++;
        rc = n ? examine (self, files, n, err) : 0;
    }
    for (size_t i = 0; i < BATCH; i++)
        tree_step_clear (&files[i]);
    return self->failure.code ? fail_from (err, self->failure.code, &self->failure)
           : rc < 0           ? rc
                              : self->successors.count > 0;
}
