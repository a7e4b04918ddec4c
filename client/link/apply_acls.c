/* SPDX-License-Identifier: MPL-2.0 */
/* The phase of link_apply that gives new directories the ACLs of their sources, instead
 * of inherited ones. It precedes the files, so that these are never exposed. */
#include "client/link/apply_private.h"

#include <stdlib.h>

#include "client/link/planner/list_stream.h"
#include "common/memory.h"

typedef struct acl_op {
    apply_t *apply;
    const link_change_t *change;
    char *source, *dest;
} acl_op_t;

/* Returns 1 if the directory PATH has extended attributes, 0 if not, or an error. */
static int has_xattrs (dfs_t *dfs, const char *path, dfs_error_t *err)
{
    dfs_stat_t st = {0};
    list_extra_t extra = {0};
    int code, rc = stat_with_extra (dfs, &path, 1, false, &st, &extra, &code, err);

    dfs_stat_clear (&st);
    return rc < 0 ? rc : extra.xattrs != 0;
}

static int op_run (dfs_t *dfs, void *arg, dfs_error_t *err)
{
    const acl_op_t *self = arg;
    dfs_t *planned = self->apply->options->planned;

    /* If both sides of a merge have created the directory, its attributes are merged.
     */
    int rc = planned ? has_xattrs (planned, self->dest, err) : DFS_ENOENT;
    if (rc != DFS_ENOENT && rc != DFS_ENOTDIR)
        return rc < 0 ? rc : 0;
    rc = self->change->has_xattrs ? 1 : has_xattrs (dfs, self->dest, err);
    return rc <= 0 ? rc
                   : remote_copy_acls (self->apply->from->dfs, self->source, dfs,
                                       self->dest, err);
}

static void op_done (void *arg, int code, const dfs_error_t *err)
{
    acl_op_t *self = arg;

    self->apply->running--;
    /* The failure to create the directory has been reported already. */
    if (code < 0 && code != DFS_ENOENT && code != DFS_ENOTDIR) {
        apply_record_failure (self->apply, self->dest, err);
        link_paths_add (&self->apply->skipped, self->change->path);
    }
    free (self->source);
    free (self->dest);
    free (self);
}

/* An existing directory may lack its ACL because an earlier run has failed here. */
static bool needs_acls (const apply_t *self, const link_change_t *change)
{
    return change->type == DFS_DIRECTORY && apply_is_wanted (self, change) &&
           (change->action == LINK_MAKE ||
            (change->xattrs && !change->is_new && !self->options->planned));
}

void apply_directory_acls (apply_t *self, const link_plan_t *plan)
{
    for (size_t i = 0; i < plan->n_changes && !self->canceled; i++) {
        const link_change_t *change = &plan->changes[i];
        if (!needs_acls (self, change))
            continue;
        acl_op_t *op = memory_zalloc (sizeof *op);
        *op = (acl_op_t){self, change, link_path_join (self->from->path, change->path),
                         link_path_join (self->to->path, apply_dest_of (change))};
        apply_wait_for_calls (self, CALLS_MAX);
        apply_start (self, op_run, op, op_done);
    }
    apply_wait_for_calls (self, 1);
}
