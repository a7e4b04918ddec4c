/* SPDX-License-Identifier: MPL-2.0 */
/* The versions are copied between two phases of the plan, when every directory has its
 * protection and nothing has been deleted yet. */
#include <stdlib.h>
#include <string.h>

#include "client/link/buckets/bucket_steps.h"
#include "client/tool/admin/bucket_remove.h"
#include "common/error.h"
#include "common/memory.h"

static bool is_object (const link_buckets_t *self, const tree_entry_t *entry)
{
    return entry->type == DFS_FILE && link_bucket_set_has_key (self->set, entry->path);
}

int link_buckets_visit (const tree_entry_t *from, const tree_entry_t *to, void *buckets,
                        dfs_error_t *err)
{
    const link_buckets_t *self = buckets;

    (void)err;
    if (self->set)
        link_bucket_set_note (self->set, from->path, from->inode,
                              from->is_mirrored_bucket || to->is_mirrored_bucket);
    return 0;
}

/* A new directory takes an object in, and otherwise its versions decide. */
bool link_buckets_drop (const tree_step_t *step, void *buckets)
{
    if (step->phase == TREE_LINK && is_object (buckets, &step->from))
        ((link_buckets_t *)buckets)->split_links++;
    if (!tree_step_deletes (step))
        return is_object (buckets, &step->from);
    return is_object (buckets, &step->to) &&
           (step->phase == TREE_DELETE || step->from.type == DFS_DIRECTORY);
}

/* In a mirror's bucket, the versions decide what a removal leaves. */
int link_buckets_before (const tree_step_t *step, void *buckets, dfs_error_t *err)
{
    link_buckets_t *self = buckets;

    if (!tree_step_deletes (step) ||
        !(step->to.type == DFS_DIRECTORY
              ? link_bucket_set_find (self->set, step->to.path) != NULL
              : is_object (self, &step->to)))
        return 0;
    return link_buckets_remove (self, step, err) < 0 ? err->code : TREE_SKIP;
}

/* The file of a key may have the name of the directory or of a parent. The brokers also
 * remove an implicit directory with its last object, even if the source has kept it. */
int link_buckets_recover (const tree_step_t *step, void *buckets, dfs_error_t *err)
{
    link_buckets_t *self = buckets;
    const link_bucket_t *bucket = link_bucket_set_find (self->set, step->to.path);
    const bool missing = step->phase == TREE_DIRECTORY
                             ? err->code == DFS_EEXIST || err->code == DFS_ENOTDIR
                             : err->code == DFS_ENOENT && !self->base;

    if (tree_step_deletes (step))
        return remover_is_needed (err) ? link_buckets_remove (self, step, err)
                                       : err->code;
    if (!bucket || !missing || step->from.type != DFS_DIRECTORY)
        return err->code;
    char *top = tree_join (self->to->path, bucket->path);
    char *object = memory_printf (
        "%s//%s", top, step->to.path + strlen (bucket->path) + (*bucket->path != 0));
    const int rc = remote_bucket_make_directory (self->to->dfs, object, err);
    free (object);
    free (top);
    return rc < 0 ? rc : TREE_RETRY;
}

dfs_progress_t link_buckets_progress (const link_buckets_t *self)
{
    dfs_progress_t now = tree_result (self->job)->progress;

    now.files += self->totals.copied;
    now.bytes += self->totals.bytes;
    now.files_total += self->totals.copied + self->totals.waiting;
    now.bytes_total += self->totals.bytes + self->totals.waiting_bytes;
    return now;
}

int link_buckets_apply (link_buckets_t *self, tree_job_t *job, dfs_error_t *err)
{
    const tree_result_t *result = tree_result (job);
    dfs_error_t cause = {0};

    self->job = job;
    int rc = tree_apply (job, 0, TREE_SETTINGS, err);
    if (result->stopped)
        return rc;
    const int copied =
        self->set ? link_buckets_copy (self, rc == 0 && !result->again, &cause) : 0;
    if (copied != DFS_ECANCELED)
        rc = tree_apply (job, copied < 0 || self->again ? TREE_ATTRIBUTES : TREE_DELETE,
                         TREE_FINISH, err);
    self->again |= result->again;
    return copied == DFS_ECANCELED || (rc == 0 && copied < 0)
               ? fail_from (err, copied, &cause)
               : rc;
}
