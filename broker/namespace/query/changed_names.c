/* SPDX-License-Identifier: MPL-2.0 */
/* Reports the recently changed names of a directory, or versions of a bucket, on the
 * storage thread. A user who may not read them gets no names and no error. */
#include <stdlib.h>
#include <string.h>

#include "broker/namespace/access/access.h"
#include "broker/namespace/query/version_lookup.h"
#include "broker/namespace/records/recent_versions.h"
#include "broker/namespace/versions/version_key.h"
#include "msgs/key_path.h"
#include "msgs/path.h"

int namespace_changed (namespace_t *self, uint64_t dir, uint64_t after, size_t *room,
                       arena_t *arena, Dfs__StatResult *out, dfs_error_t *err)
{
    arena_reset (self->scratch);
    const int rc = access_decide (&self->view, self->scratch, SUBJECT (self->asker),
                                  INSIDE (dir), ACCESS_READ_IN, NULL, err);
    if (rc <= 0)
        return rc;
    recent_changes_list (self, false, dir, after, room, arena, out);
    return 0;
}

/* Returns 1 if the asker may read the versions of the key NAME, 0 or a negative code.
 */
static int may_read_key (namespace_t *self, uint64_t dir, const Dfs__ChangedName *name,
                         dfs_error_t *err)
{
    tracked_t bucket;
    bool is_folder;

    arena_reset (self->scratch);
    int rc = bucket_read (&self->view, self->scratch, dir, &bucket, err);
    if (rc <= 0)
        return rc;
    char *path = key_path_encode ((const char *)name->name.data, &is_folder);
    char *file = key_path_concat (path, is_folder ? "/" OBJECT_SLASH : "", "");
    const version_key_t key = {bucket, file, strlen (file)};
    rc = version_lookup_may_read (&self->view, self->scratch, self->asker, &key, err);
    free (file);
    free (path);
    return rc;
}

int namespace_changed_versions (namespace_t *self, uint64_t dir, uint64_t after,
                                size_t *room, arena_t *arena, Dfs__StatResult *out,
                                dfs_error_t *err)
{
    tracked_t bucket;
    size_t kept = 0;

    arena_reset (self->scratch);
    int rc = bucket_read (&self->view, self->scratch, dir, &bucket, err);
    if (rc <= 0 ||
        bucket.rec->label_job) /* changes of unlabeled files are not recorded */
        return rc < 0 ? rc : 0;
    const bool reads_all = access_everywhere (&self->view, self->scratch,
                                              SUBJECT (self->asker), ACCESS_READ_IN);
    recent_changes_list (self, true, dir, after, room, arena, out);
    for (size_t i = 0; rc >= 0 && out->all_changed && i < out->n_changed; i++)
        if (out->changed[i]->inode == RECENT_VERSION_ANY)
            out->has_all_changed = out->all_changed = false;
        else if (reads_all || (rc = may_read_key (self, dir, out->changed[i], err)) > 0)
            out->changed[kept++] = out->changed[i];
    out->n_changed = out->all_changed ? kept : 0;
    return rc < 0 ? rc : 0;
}
