/* SPDX-License-Identifier: MPL-2.0 */
/* One request for each 128 buckets fetches their settings and their changed versions,
 * so a bucket without changes costs nothing else. */
#include "client/link/buckets/bucket_job.h"
#include "client/link/buckets/bucket_steps.h"
#include "client/link/buckets/version_expiry.h"
#include "common/error.h"
#include "common/memory.h"
#include "msgs/key_path.h"

#include <stdlib.h>
#include <string.h>

#define RETRY_MAX 1000 /* beyond this, the whole bucket is compared again */

/* --- the callbacks of a job --- */

static char *path_of_key (const bucket_job_t *self, const char *key)
{
    bool directory;
    char *below = key_path_encode (key, &directory);
    char *path = tree_join (self->path, below);

    free (below);
    return path;
}

static bool is_excluded (const char *key, void *arg)
{
    bucket_job_t *self = arg;
    char *path = path_of_key (self, key);
    const bool blocked = tree_is_blocked (self->round->job, path);
    const bool omitted = link_paths_contain (self->round->omitted, path);

    self->incomplete |= blocked;
    free (path);
    return blocked || omitted;
}

/* Expired versions do not count. Finding them takes a listing of the bucket, so that is
 * done only if a large part of it has changed. */
static int may_delete (uint64_t n, void *arg, dfs_error_t *err)
{
    bucket_job_t *self = arg;
    const link_buckets_t *round = self->round;
    unexpired_t counts = {.versions = self->dest.versions, .deleted = n};
    uint64_t now;
    int rc = 0;

    self->incomplete |= !self->may_remove;
    if (!self->may_remove)
        return 0;
    if (n > tree_deletion_limit (counts.versions) && self->source &&
        self->source->settings->lifecycle->n_rules > 0 &&
        (rc = dfs_confirmed_time (self->sync.buckets.from, &now, err)) == 0)
        rc = version_count_unexpired (&self->sync, self->source, now, &counts, err);
    if (rc == 0)
        rc = round->may_delete (counts.deleted, counts.versions, round->arg, err);
    return rc < 0 ? rc : 1;
}

static int on_progress (void *arg)
{
    link_buckets_t *round = ((bucket_job_t *)arg)->round;

    if (!round->progress)
        return 0;
    const dfs_progress_t now = link_buckets_progress (round);
    return round->progress (&now, round);
}

static void on_report (const remote_object_t *version, const dfs_error_t *why,
                       void *arg)
{
    bucket_job_t *self = arg;
    link_bucket_t *known = self->known;
    char id[DFS_VERSION_ID_MAX + 1], *path = tree_join (self->path, version->key);

    version_object_id (version, id);
    if (self->differs)
        self->differs (path, id, self->arg);
    else if (self->round->locked++ == 0)
        fail (&self->round->refusal, why->code, "%.120s, version %.40s: %.150s", path,
              id, why->text);
    free (path);
    if (self->differs || !known || known->n_retry == RETRY_MAX) {
        self->incomplete = true;
        return;
    }
    ARRAY_GROW (known->retry, known->retry_cap, known->n_retry);
    known->retry[known->n_retry++] =
        (remote_change_t){memory_strdup (version->key), version->number};
}

/* --- jobs --- */

static void free_text (const char *text)
{
    free ((char *)(uintptr_t)text);
}

void bucket_job_init (bucket_job_t *self, link_buckets_t *round, const char *path)
{
    *self = (bucket_job_t){.round = round, .path = path, .may_remove = true};
    self->dest.path = tree_join (round->to->path, path);
    self->sync =
        (version_sync_t){.buckets = {.from = round->from->dfs,
                                     .to = round->to->dfs,
                                     .source = tree_join (round->from->path, path),
                                     .dest = self->dest.path},
                         .queue = {.copy = {.pace = round->pace, .arg = round},
                                   .totals = &round->totals,
                                   .progress = on_progress,
                                   .report = on_report,
                                   .arg = self},
                         .is_excluded = is_excluded,
                         .may_delete = may_delete};
}

void bucket_job_clear (bucket_job_t *self)
{
    remote_bucket_clear (&self->dest);
    free_text (self->dest.path);
    free_text (self->sync.buckets.source);
}

static int check_queried (const remote_bucket_t *bucket, dfs_error_t *err)
{
    const int code = bucket->code;

    return code == 0 || code == DFS_ENOENT || code == DFS_ENOTDIR
               ? 0
               : fail (err, code, "%.300s: %s", bucket->path, dfs_error_text (code));
}

int bucket_job_query_dest (bucket_job_t *self, dfs_error_t *err)
{
    remote_bucket_clear (&self->dest);
    const int rc = remote_buckets_query (self->round->to->dfs, &self->dest, 1, 0, err);
    self->sync.buckets.versioned = self->dest.versioned;
    return rc < 0 ? rc : check_queried (&self->dest, err);
}

int bucket_job_configure (bucket_job_t *self, int fields, dfs_error_t *err)
{
    if (remote_bucket_configure (self->round->to->dfs, self->dest.path, self->source,
                                 fields, err) < 0)
        return wrap (err, "%.200s: cannot copy the bucket's settings", self->dest.path);
    return bucket_job_query_dest (self, err);
}

int bucket_job_each (link_buckets_t *round, const bucket_job_t *like,
                     bucket_job_f *each, dfs_error_t *err)
{
    link_bucket_set_t *set = round->set;
    remote_bucket_t *sources = memory_zalloc ((set->n + 1) * sizeof *sources);
    uint64_t after = 0;

    for (size_t i = 0; i < set->n; i++) {
        sources[i].path = tree_join (round->from->path, set->all[i].path);
        if (set->all[i].version && (!after || set->all[i].version < after))
            after = set->all[i].version;
    }
    const int queried =
        remote_buckets_query (round->from->dfs, sources, set->n, after, err);
    int rc = queried;
    for (size_t i = 0; queried == 0 && rc != DFS_ECANCELED && i < set->n; i++) {
        bucket_job_t job;
        dfs_error_t cause = {0};
        bucket_job_init (&job, round, set->all[i].path);
        job.known = &set->all[i];
        job.source = &sources[i];
        job.may_remove = like->may_remove;
        job.differs = like->differs;
        job.arg = like->arg;
        int code = check_queried (job.source, &cause);
        if (code == 0 && !round->base && job.source->inode != job.known->inode)
            job.known->inode = 0; /* the plan removes it, or has noted its successor */
        else if (code == 0)
            code = each (&job, &cause);
        if (code < 0 && (rc == 0 || code == DFS_ECANCELED))
            rc = fail_from (err, code, &cause);
        bucket_job_clear (&job);
    }
    for (size_t i = set->n; i-- > 0;) {
        remote_bucket_clear (&sources[i]);
        free_text (sources[i].path);
        if (set->all[i].inode == 0)
            link_bucket_set_note (set, set->all[i].path, 0, false);
    }
    free (sources);
    return rc;
}
