/* SPDX-License-Identifier: MPL-2.0 */
/* Removes directories at, above and in tracked buckets, which the brokers do not remove
 * in one operation. */
#include "client/link/buckets/bucket_job.h"

#include <stdlib.h>
#include <string.h>

#include "client/tool/admin/bucket_remove.h"
#include "common/error.h"
#include "common/memory.h"
#include "msgs/path.h"

static void on_removal_failed (const char *path, const dfs_error_t *cause, void *arg)
{
    dfs_error_t *err = arg;

    if (err->code == 0)
        fail (err, cause->code, "%.150s: %.300s", path, cause->text);
}

int bucket_remove_tree (dfs_t *dfs, const char *path, dfs_error_t *err)
{
    dfs_error_t first = {0};
    remover_t remover = {.dfs = dfs, .failed = on_removal_failed, .arg = &first};

    remover_tree (&remover, path);
    return first.code == 0 || first.code == DFS_ENOENT
               ? 0
               : fail_from (err, first.code, &first);
}

int bucket_job_purge (bucket_job_t *self, dfs_error_t *err)
{
    const uint64_t locked = self->round->locked;
    int rc = 1;

    self->sync.buckets.from = NULL;
    self->sync.is_excluded = NULL;
    self->sync.may_delete = NULL; /* the caller has counted them */
    while (rc > 0)
        rc = version_sync_mirror (&self->sync, err);
    return rc < 0 || self->round->locked == locked
               ? rc
               : fail (err, DFS_EPERM,
                       "the primary no longer has this bucket, but a lock keeps it "
                       "here: %.350s",
                       self->round->refusal.text);
}

static int note_bucket (const char *path, const dfs_stat_t *st,
                        const tree_entry_t *extra, void *found)
{
    (void)st;
    if (extra->is_bucket)
        link_paths_add (found, path);
    return 0;
}

/* Purges the buckets at and below the destination's directory TOP. */
static int purge_below (link_buckets_t *round, const char *top, const char *dest,
                        dfs_error_t *err)
{
    const dfs_list_options_t options = {.recursive = true};
    link_paths_t found = {0};

    link_paths_add (&found, "");
    int rc = list_with_extra (round->to->dfs, dest, &options, note_bucket, &found, err);
    for (size_t i = 0; rc == 0 && i < found.n; i++) {
        char *path = tree_join (top, found.paths[i]);
        bucket_job_t job;
        bucket_job_init (&job, round, path);
        if ((rc = bucket_job_query_dest (&job, err)) == 0 && job.dest.versioned)
            rc = bucket_job_purge (&job, err);
        bucket_job_clear (&job);
        free (path);
    }
    link_paths_clear (&found);
    return rc;
}

/* Copies the markers and deletions of the keys at and below the name PATH of BUCKET. */
static int vacate (link_buckets_t *round, link_bucket_t *bucket, const char *path,
                   dfs_error_t *err)
{
    char *key = link_bucket_set_key (round->set, path);
    char *below = key ? memory_printf ("%s/", key) : NULL;
    bucket_job_t job;

    bucket_job_init (&job, round, bucket->path);
    job.sync.no_content = true;
    int rc = key ? bucket_job_query_dest (&job, err) : 0;
    for (int exact = 0; key && exact < 2 && rc >= 0; exact++) {
        job.sync.exact = exact;
        job.sync.prefix = exact ? key : below;
        for (rc = 1; rc > 0;)
            rc = version_sync_mirror (&job.sync, err);
    }
    bucket_job_clear (&job);
    free (below);
    free (key);
    return rc;
}

int bucket_type_at (dfs_t *dfs, const char *path, enum dfs_type *type, dfs_error_t *err)
{
    dfs_stat_t st = {0};
    const int rc = dfs_stat (dfs, path, false, &st, err);

    *type = rc == 0 ? st.type : DFS_NONE;
    dfs_stat_clear (&st);
    return rc == DFS_ENOENT || rc == DFS_ENOTDIR ? 0 : rc;
}

/* The brokers move the file of the key `a` between `a` and `a/%=` as other keys come
 * and go. That file stays if it is still there, because unlinking it would add a
 * marker. */
static int remove_in_bucket (link_buckets_t *round, link_bucket_t *bucket,
                             const tree_step_t *step, const char *dest,
                             dfs_error_t *err)
{
    dfs_t *dfs = round->to->dfs;
    char *lifted = tree_join (dest, OBJECT_PLAIN);
    enum dfs_type type = DFS_NONE, lifted_type = DFS_NONE;
    int rc = 0;

    if (step->phase == TREE_REPLACE && step->to.type == DFS_DIRECTORY)
        rc = dfs_setattr (dfs, dest, 0755 | MODE_IMPLICIT, UINT64_MAX, err);
    if (rc == 0 && step->phase == TREE_REPLACE)
        rc = vacate (round, bucket, step->to.path, err);
    if (rc == 0)
        rc = bucket_type_at (dfs, dest, &type, err);
    if (type == DFS_DIRECTORY && step->phase == TREE_REPLACE)
        rc = bucket_type_at (dfs, lifted, &lifted_type, err);
    if (rc == 0 && type == DFS_DIRECTORY && lifted_type != DFS_FILE)
        rc = bucket_remove_tree (dfs, dest, err);
    free (lifted);
    return rc;
}

int link_buckets_remove (link_buckets_t *self, const tree_step_t *step,
                         dfs_error_t *err)
{
    const bool is_mirror = self->set && !self->base;
    link_bucket_t *bucket =
        is_mirror ? link_bucket_set_find (self->set, step->to.path) : NULL;
    char *dest = tree_join (self->to->path, step->to.path);
    int rc = is_mirror && !bucket ? purge_below (self, step->to.path, dest, err) : 0;

    if (rc == 0)
        rc = bucket ? remove_in_bucket (self, bucket, step, dest, err)
                    : bucket_remove_tree (self->to->dfs, dest, err);
    free (dest);
    /* In a merge, a directory stays for the versions in it. */
    return rc == DFS_ENOTEMPTY && self->base ? 0 : rc;
}
