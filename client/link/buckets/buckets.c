/* SPDX-License-Identifier: MPL-2.0 */
/* Decides what each bucket needs in a mirror, a merge and a check. */
#include "client/link/buckets/bucket_job.h"

#include <stdlib.h>
#include <string.h>

#include "common/error.h"
#include "common/memory.h"

#define ALL_SETTINGS                                                                   \
    (DFS_BUCKET_VERSIONING | DFS_BUCKET_OBJECT_LOCK | DFS_BUCKET_RULES |               \
     DFS_BUCKET_SPLIT_LINKS)

/* --- a mirror --- */

/* Neither versioning nor object lock can be switched off, so the primary has another
 * bucket, or never received the versions. All of them need a confirmation. */
static int replace_bucket (bucket_job_t *self, dfs_error_t *err)
{
    link_buckets_t *round = self->round;

    if (!*self->path)
        return fail (
            err, DFS_ECONFLICT,
            "the mirror has versioning or object lock, but its primary does not; "
            "move the mirror's directory away, or change the primary's settings");
    int rc = round->may_delete (self->dest.versions, 0, round->arg, err);
    if (rc == 0 && (rc = bucket_job_purge (self, err)) == 0)
        rc = bucket_remove_tree (round->to->dfs, self->dest.path, err);
    self->known->inode = 0;
    round->again = true;
    return rc;
}

/* Moves the versions that wait for a lock to the changes of the source. */
static void take_retries (bucket_job_t *self)
{
    remote_bucket_t *source = self->source;
    link_bucket_t *known = self->known;
    size_t cap = source->n_changes + 1;

    for (; known->n_retry > 0; source->n_changes++) {
        ARRAY_GROW (source->changes, cap, source->n_changes);
        source->changes[source->n_changes] = known->retry[--known->n_retry];
    }
}

static int mirror_versions (bucket_job_t *self, bool incremental, dfs_error_t *err)
{
    self->sync.changes = incremental ? self->source->changes : NULL;
    self->sync.n = self->source->n_changes;
    self->round->compared += !incremental;
    int rc = version_sync_mirror (&self->sync, err);
    self->round->again |= rc > 0;
    if (rc == 0 && !self->incomplete)
        self->known->version = self->round->version;
    return rc < 0 ? rc : 0;
}

static int mirror_bucket (bucket_job_t *self, dfs_error_t *err)
{
    link_bucket_t *known = self->known;
    const remote_bucket_t *source = self->source, *dest = &self->dest;
    const bool incremental = known->version && source->complete;

    take_retries (self);
    if (incremental && source->n_changes == 0 &&
        memcmp (known->settings, source->digest, sizeof source->digest) == 0) {
        known->version = self->round->version;
        return 0;
    }
    known->version = 0;
    if (tree_is_blocked (self->round->job, self->path) ||
        link_paths_contain (self->round->omitted, self->path))
        return 0;
    int rc = bucket_job_query_dest (self, err);
    if (rc < 0)
        return rc;
    if (dest->versioned > source->versioned || dest->object_lock > source->object_lock)
        return self->may_remove ? replace_bucket (self, err) : 0;
    const bool was_versioned = dest->versioned;
    if ((dest->code < 0 ||
         memcmp (dest->digest, source->digest, sizeof dest->digest) != 0) &&
        (rc = bucket_job_configure (self, ALL_SETTINGS, err)) < 0)
        return rc;
    memcpy (known->settings, source->digest, sizeof source->digest);
    if (source->tracked)
        return mirror_versions (self, incremental && was_versioned == dest->versioned,
                                err);
    known->inode = 0; /* its files are ordinary ones again */
    self->round->again = true;
    return 0;
}

/* --- a merge --- */

static int stop_at_new_version (const version_pair_t *pair, void *arg, dfs_error_t *err)
{
    (void)arg;
    return pair->source && !pair->base ? fail (err, DFS_EEXIST, "found") : 0;
}

/* A bucket that the new primary has removed returns only for new versions. The settings
 * of the new primary stay, unless they cannot hold the versions or their locks. */
static int unite_bucket (bucket_job_t *self, dfs_error_t *err)
{
    const remote_bucket_t *source = self->source, *dest = &self->dest;
    bucket_pair_t *buckets = &self->sync.buckets;
    dfs_t *base = self->round->base;
    enum dfs_type at_base = DFS_NONE;
    int rc = tree_is_blocked (self->round->job, self->path)
                 ? 1
                 : bucket_job_query_dest (self, err);

    if (rc == 0 && !self->round->send_all)
        rc = bucket_type_at (base, buckets->source, &at_base, err);
    buckets->base = at_base == DFS_DIRECTORY ? base : NULL;
    if (rc == 0 && dest->code < 0) {
        const bucket_pair_t own = {.from = buckets->from,
                                   .base = buckets->base,
                                   .source = buckets->source,
                                   .versioned = true};
        rc = version_diff_prefix (&own, "", false, stop_at_new_version, NULL, err);
        if (rc != DFS_EEXIST)
            return rc;
        rc = dfs_mkdir (buckets->to, dest->path, 0755, true, err);
    }
    if (rc == 0 && (!dest->versioned || source->object_lock > dest->object_lock))
        rc = bucket_job_configure (
            self, dest->tracked ? ALL_SETTINGS & ~DFS_BUCKET_RULES : ALL_SETTINGS, err);
    return rc == 0 ? version_sync_unite (&self->sync, err) : rc < 0 ? rc : 0;
}

int link_buckets_copy (link_buckets_t *self, bool may_remove, dfs_error_t *err)
{
    return bucket_job_each (self, &(bucket_job_t){.may_remove = may_remove},
                            self->base ? unite_bucket : mirror_bucket, err);
}

static int keep_if_versioned (bucket_job_t *self, dfs_error_t *err)
{
    (void)err;
    self->known->inode = self->source->versioned ? self->known->inode : 0;
    return 0;
}

int link_buckets_narrow_merge (link_buckets_t *self, dfs_error_t *err)
{
    return bucket_job_each (self, &(bucket_job_t){0}, keep_if_versioned, err);
}

/* --- a check --- */

static int check_bucket (bucket_job_t *self, dfs_error_t *err)
{
    const int rc = bucket_job_query_dest (self, err);

    if (rc < 0 || self->dest.code < 0 ||
        link_paths_contain (self->round->omitted, self->path))
        return rc; /* the plan has a missing directory */
    if (memcmp (self->dest.digest, self->source->digest, sizeof self->dest.digest) != 0)
        self->differs (self->path, NULL, self->arg);
    self->sync.buckets.versioned |= self->source->versioned;
    return version_sync_check (&self->sync, self->round->arg, err);
}

int link_buckets_check (link_buckets_t *self, link_differs_f *differs, void *arg,
                        version_counts_t *counts, dfs_error_t *err)
{
    self->arg = counts;
    return bucket_job_each (self, &(bucket_job_t){.differs = differs, .arg = arg},
                            check_bucket, err);
}
