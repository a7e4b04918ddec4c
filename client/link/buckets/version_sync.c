/* SPDX-License-Identifier: MPL-2.0 */
/* Each of the three tasks visits the pairs of versions once, and fills a queue. */
#include "client/link/buckets/version_sync.h"

#include <stdlib.h>
#include <string.h>

#include "common/error.h"
#include "common/memory.h"
#include "msgs/version_id.h"

#define DELETIONS_MAX 50000 /* that are held in memory */

typedef struct visit {
    const version_sync_t *sync;
    version_queue_t *queue;
    version_visit_f *each;
    remote_object_t *extra; /* the first versions that only the destination has */
    size_t n_extra, extra_cap;
    version_counts_t counts;
    uint64_t now; /* in a merge, the confirmed time of the destination */
} visit_t;

int version_sync_selects (const version_sync_t *self, const version_pair_t *pair,
                          dfs_error_t *err)
{
    const remote_object_t *any = pair->source ? pair->source : pair->dest;

    if (self->queue.progress && self->queue.progress (self->queue.arg))
        return fail (err, DFS_ECANCELED, "canceled");
    return any && !(self->is_excluded && self->is_excluded (any->key, self->queue.arg));
}

static int visit_unless_excluded (const version_pair_t *pair, void *arg,
                                  dfs_error_t *err)
{
    const visit_t *self = arg;
    const int rc = version_sync_selects (self->sync, pair, err);

    return rc <= 0 ? rc : self->each (pair, arg, err);
}

static int visit_all (visit_t *self, dfs_error_t *err)
{
    const version_sync_t *sync = self->sync;

    self->queue = version_queue_new (&sync->buckets, &sync->queue);
    const int rc =
        sync->changes
            ? version_diff_changes (&sync->buckets, sync->changes, sync->n,
                                    visit_unless_excluded, self, err)
            : version_diff_prefix (&sync->buckets, sync->prefix ? sync->prefix : "",
                                   sync->exact, visit_unless_excluded, self, err);
    return rc < 0 ? rc : version_queue_finish (self->queue, err);
}

static void visit_clear (visit_t *self)
{
    version_queue_destroy (&self->queue);
    for (size_t i = 0; i < self->n_extra; i++)
        free (self->extra[i].key);
    free (self->extra);
}

/* --- a mirror --- */

static void note_extra (visit_t *self, const remote_object_t *dest)
{
    if (self->counts.extra++ >= DELETIONS_MAX)
        return;
    ARRAY_GROW (self->extra, self->extra_cap, self->n_extra);
    self->extra[self->n_extra] = *dest;
    self->extra[self->n_extra++].key = memory_strdup (dest->key);
}

static int mirror_version (const version_pair_t *pair, void *arg, dfs_error_t *err)
{
    visit_t *self = arg;
    const bucket_pair_t *buckets = &self->sync->buckets;
    const remote_object_t *source = pair->source, *dest = pair->dest;
    int rc = 0;

    if (!source)
        note_extra (self, dest);
    if (!source || (self->sync->no_content && !source->marker))
        return 0;
    if (!version_pair_is_same (buckets, pair))
        return version_queue_import (self->queue, source,
                                     buckets->versioned ? dest : NULL, err);
    if (!version_has_same_file (source, dest))
        rc = version_queue_compare (self->queue, source, dest, err);
    return rc < 0 || version_has_same_lock (&source->lock, &dest->lock)
               ? rc
               : version_queue_lock (self->queue, dest, &source->lock, err);
}

/* The oldest versions go first, so that the brokers need not promote them. */
static int delete_extra (visit_t *self, dfs_error_t *err)
{
    const version_sync_t *sync = self->sync;
    const uint64_t before = sync->queue.totals->deleted;
    int rc = sync->may_delete
                 ? sync->may_delete (self->counts.extra, sync->queue.arg, err)
                 : 1;

    if (rc <= 0)
        return rc;
    for (size_t i = self->n_extra; rc >= 0 && i-- > 0;)
        rc = version_queue_delete (self->queue, &self->extra[i], err);
    if (rc >= 0)
        rc = version_queue_finish (self->queue, err);
    return rc < 0 ? rc
                  : self->counts.extra > self->n_extra &&
                        sync->queue.totals->deleted > before;
}

int version_sync_mirror (const version_sync_t *self, dfs_error_t *err)
{
    visit_t visit = {.sync = self, .each = mirror_version};
    int rc = visit_all (&visit, err);

    if (rc == 0 && visit.n_extra > 0)
        rc = delete_extra (&visit, err);
    visit_clear (&visit);
    return rc;
}

/* --- a check --- */

static int check_version (const version_pair_t *pair, void *arg, dfs_error_t *err)
{
    visit_t *self = arg;
    const version_queue_options_t *options = &self->sync->queue;
    const remote_object_t *source = pair->source, *dest = pair->dest;

    self->counts.versions += dest != NULL;
    self->counts.extra += !source && !dest->latest && !dest->marker;
    if (!version_pair_is_same (&self->sync->buckets, pair) ||
        !version_has_same_lock (&source->lock, &dest->lock))
        options->report (source ? source : dest, NULL, options->arg);
    else if (!version_has_same_file (source, dest))
        return version_queue_compare (self->queue, source, dest, err);
    return 0;
}

int version_sync_check (const version_sync_t *self, version_counts_t *counts,
                        dfs_error_t *err)
{
    version_sync_t reading = *self;
    visit_t visit = {.sync = &reading, .each = check_version, .counts = *counts};

    reading.queue.copy.compare_only = true;
    const int rc = visit_all (&visit, err);
    *counts = visit.counts;
    visit_clear (&visit);
    return rc;
}

/* --- a merge --- */

static bool is_retained (const dfs_object_lock_t *lock, uint64_t now_ns)
{
    return lock->mode != DFS_RETENTION_NONE && lock->until_ns > now_ns;
}

dfs_object_lock_t version_stronger_lock (const dfs_object_lock_t *a,
                                         const dfs_object_lock_t *b, uint64_t now_ns)
{
    const bool a_wins = is_retained (a, now_ns) &&
                        (!is_retained (b, now_ns) ||
                         (a->mode == b->mode ? a->until_ns > b->until_ns
                                             : a->mode == DFS_RETENTION_COMPLIANCE));
    dfs_object_lock_t lock = a_wins ? *a : *b;

    lock.legal_hold = a->legal_hold || b->legal_hold;
    return lock;
}

/* A version that the destination has deleted since the base returns only if it is
 * locked. A new version "null" gets its number as its ID, or it would replace another.
 */
static int unite_missing (visit_t *self, const version_pair_t *pair, dfs_error_t *err)
{
    remote_object_t version = *pair->source;

    if (pair->base && !version.lock.legal_hold &&
        !is_retained (&version.lock, self->now))
        return 0;
    if (strcmp (version.alias, VERSION_NULL) == 0)
        *version.alias = 0;
    return version_queue_import (self->queue, &version, NULL, err);
}

static int unite_version (const version_pair_t *pair, void *arg, dfs_error_t *err)
{
    visit_t *self = arg;
    const remote_object_t *source = pair->source, *dest = pair->dest,
                          *base = pair->base;
    int rc = 0;

    if (!source || !dest)
        return source ? unite_missing (self, pair, err) : 0;
    const dfs_object_lock_t lock =
        version_stronger_lock (&source->lock, &dest->lock, self->now);
    if (!version_has_same_lock (&lock, &dest->lock))
        rc = version_queue_lock (self->queue, dest, &lock, err);
    /* Hashes under different keys cannot show whether the destination has changed too.
     */
    if (rc == 0 && base && base->xattrs != source->xattrs &&
        (dest->xattrs == base->xattrs || dest->key_id != base->key_id))
        rc = version_queue_compare (self->queue, source, dest, err);
    return rc;
}

int version_sync_unite (const version_sync_t *self, dfs_error_t *err)
{
    visit_t visit = {.sync = self, .each = unite_version};
    int rc = dfs_confirmed_time (self->buckets.to, &visit.now, err);

    if (rc == 0)
        rc = visit_all (&visit, err);
    visit_clear (&visit);
    return rc;
}
