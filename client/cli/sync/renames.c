/* SPDX-License-Identifier: MPL-2.0 */
/* Follows a change of case on a local file system that ignores case. A lookup there
 * finds the source's name although the listing has only another spelling. Copying the
 * new name and deleting the old one would delete the file. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "client/cli/sync/sync.h"
#include "client/cli/transfer/name_case.h"
#include "client/tool/paths.h"
#include "common/memory.h"
#include "common/rng.h"

typedef struct matcher {
    sync_t *sync;
    map_t *wanted; /* the source's paths that only a lookup finds, by name_case_key */
} matcher_t;

static uint64_t exact_key (const char *rel)
{
    return idset_text (0, rel, strlen (rel));
}

const char *sync_renamed (const sync_t *self, const char *rel)
{
    const char *renamed =
        self->renames ? map_get (self->renames, exact_key (rel)) : NULL;

    return renamed ? renamed : rel;
}

bool sync_dest_resolves (const sync_t *self, const char *rel)
{
    char *path = path_join (self->dest.top, rel);
    struct stat st;
    bool found = lstat (path, &st) == 0;

    free (path);
    return found;
}

/* Calls VISIT for the top of each subtree that is in OURS and not in THEIRS. */
static void each_unmatched (matcher_t *self, spool_t *ours, spool_t *theirs,
                            void (*visit) (matcher_t *self, const tree_entry_t *entry))
{
    const tree_entry_t *other = spool_first (theirs);
    char *top = NULL;

    for (const tree_entry_t *entry = spool_first (ours); entry;
         entry = spool_next (ours)) {
        while (other && path_order (other->path, entry->path) < 0)
            other = spool_next (theirs);
        if ((other && strcmp (other->path, entry->path) == 0) ||
            (top && path_is_within (entry->path, top)))
            continue;
        free (top);
        top = memory_strdup (entry->path);
        if (entry->state == ENTRY_NORMAL)
            visit (self, entry);
    }
    free (top);
}

static void note_wanted (matcher_t *self, const tree_entry_t *entry)
{
    const uint64_t key = name_case_key (entry->path);

    if (!map_get (self->wanted, key) && sync_dest_resolves (self->sync, entry->path))
        map_put (self->wanted, key, memory_strdup (entry->path));
}

static void match_extra (matcher_t *self, const tree_entry_t *entry)
{
    sync_t *sync = self->sync;

    if (sync_renamed (sync, entry->path) != entry->path)
        return;
    char *path = map_remove (self->wanted, name_case_key (entry->path));
    if (!path)
        return;
    if (!sync->renames)
        sync->renames = map_new (0);
    map_put (sync->renames, exact_key (entry->path), path);
    spool_add (&sync->plan[SYNC_RENAME],
               &(tree_entry_t){.path = path, .target = entry->path});
}

bool sync_find_renames (sync_t *self)
{
    const uint64_t before = self->plan[SYNC_RENAME].count;
    matcher_t matcher = {self, map_new (0)};

    each_unmatched (&matcher, &self->source.entries, &self->dest.entries, note_wanted);
    if (map_count (matcher.wanted) > 0)
        each_unmatched (&matcher, &self->dest.entries, &self->source.entries,
                        match_extra);
    map_destroy (&matcher.wanted, free);
    return self->plan[SYNC_RENAME].count > before;
}

/* The kernel ignores a rename between two names of one inode, so this takes two steps.
 */
int sync_rename (const sync_t *self, const tree_entry_t *step, dfs_error_t *err)
{
    char *from = path_join (self->dest.top, step->target);
    char *to = path_join (self->dest.top, step->path);
    char *temp = memory_printf ("%.*sdfs-rename-%016" PRIx64,
                                (int)(path_last (to) - to), to, rng_secret_u64 ());
    int rc = rename (from, temp) < 0 ? fail_errno (err, "cannot rename") : 0;

    if (rc == 0 && rename (temp, to) < 0) {
        rc = fail_errno (err, "cannot rename");
        if (rename (temp, from) < 0)
            rc = fail_errno (err, "cannot rename it back from %s", temp);
    }
    free (from);
    free (to);
    free (temp);
    return rc;
}
