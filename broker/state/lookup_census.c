/* SPDX-License-Identifier: MPL-2.0 */
/* Handles a Census request, which counts one page of the location table and predicts
 * the effect of failures on these chunks. It runs on the storage thread and changes
 * nothing. A page is short, so that log entries are not delayed. */
#include <stdlib.h>
#include <string.h>

#include "broker/state/storage_private.h"
#include "common/map.h"
#include "common/memory.h"
#include "msgs/frames/redundancy.h"
#include "msgs/frames/stripe.h"

#define PAGE_CHUNKS  1024
#define FAILURES_MAX 4096

/* A worker whose replicas and shards count before the failure. */
typedef struct holder {
    bool bucket;
    bool doubtful; /* a read-only bucket, which may be unreadable */
    bool fails;
    uint64_t failing_disks; /* bit i: the disk at position i */
} holder_t;
_Static_assert(CORE_STORES <= 64, "failing_disks has a bit for each disk");

typedef struct census {
    tables_t *tables;
    map_t *holders;   /* by worker ID */
    uint32_t domains; /* of the remaining workers; at most STRIPE_SHARDS_MAX */
    Dfs__CensusReply *out;
} census_t;

/* The usable replicas and shards of one chunk. */
typedef struct copies {
    redundancy_copy_t rows[LOCATIONS_MAX];
    size_t n;
    bool bucket;
} copies_t;

/* --- the workers --- */

static int mark_failures (census_t *self, const Dfs__Census *request, dfs_error_t *err)
{
    for (size_t i = 0; i < request->n_failures; i++) {
        const Dfs__Failure *failure = request->failures[i];
        holder_t *holder = map_get (self->holders, failure->worker);

        if (!holder) /* it is dead already */
            continue;
        if (!failure->has_disk)
            holder->fails = true;
        else if (failure->disk > 0 &&
                 core_worker_disk (self->tables->core, failure->worker,
                                   failure->disk - 1))
            holder->failing_disks |= 1ULL << (failure->disk - 1);
        else
            return fail (err, DFS_ENOENT, "the worker has no usable disk number %u",
                         failure->disk);
    }
    return DFS_OK;
}

/* Returns the free space of WORKER on the disks that do not fail, or 0 if it accepts no
 * chunks after the failure. */
static uint64_t space_left (const census_t *self, const core_worker_status_t *worker)
{
    const holder_t *holder = map_get (self->holders, worker->member.id);
    const event_heartbeat_t *beat = &worker->beat;
    size_t disks = 0, failing;

    if (!holder || holder->fails || holder->bucket || worker->state != WORKER_UP ||
        worker->condition != CONDITION_OK || beat->capacity <= beat->used)
        return 0;
    while (core_worker_disk (self->tables->core, worker->member.id, disks))
        disks++;
    failing = (size_t)__builtin_popcountll (holder->failing_disks);
    /* The brokers know only a worker's total, so its disks count as equal. */
    return failing == 0 ? worker->repair_space
                        : worker->repair_space / disks * (disks - failing);
}

static void count_remaining (census_t *self, const core_worker_status_t *workers,
                             size_t n)
{
    const char *domains[STRIPE_SHARDS_MAX];

    for (size_t i = 0; i < n; i++) {
        uint64_t space = space_left (self, &workers[i]);
        uint32_t at = 0;

        if (space == 0)
            continue;
        self->out->workers_left++;
        self->out->bytes_free += space;
        while (at < self->domains &&
               strcmp (domains[at], workers[i].member.location) != 0)
            at++;
        if (at == self->domains && at < STRIPE_SHARDS_MAX)
            domains[self->domains++] = workers[i].member.location;
    }
}

/* --- one chunk --- */

static bool is_failing (const census_t *self, const holder_t *holder,
                        const location_t *copy)
{
    for (size_t i = 0; i < CORE_STORES && holder->failing_disks >> i; i++)
        if (holder->failing_disks >> i & 1 &&
            locations_on_disk (
                self->tables->locations, copy,
                core_worker_disk (self->tables->core, copy->worker, i)->id))
            return true;
    return holder->fails;
}

static void add_copy (copies_t *copies, const holder_t *holder, const location_t *copy)
{
    copies->rows[copies->n++] = (redundancy_copy_t){
        .worker = copy->worker, .part = copy->part, .stripe = copy->stripe.id};
    copies->bucket |= holder->bucket;
}

/* STORED is the size of the chunk's stored form. */
static void count_form (Dfs__CensusReply *out, const copies_t *copies,
                        const redundancy_t *now, uint64_t length, uint64_t stored)
{
    if (now->decodable) {
        out->coded_chunks++;
        return;
    }
    if (copies->bucket) {
        out->bucket_chunks++;
        return;
    }
    out->replicated_chunks++;
    out->replicas += now->replicas;
    if (stored < STRIPE_BYTES_MIN) {
        out->small_chunks++;
        out->small_bytes += length;
    } else if (stored > STRIPE_BYTES_MAX) {
        out->large_chunks++;
        out->large_bytes += length;
    }
}

/* Returns whether the remaining workers can hold the chunk as its policies require. */
static bool can_place (const census_t *self, const chunk_facts_t *facts,
                       const copies_t *left, bool coded)
{
    if (coded && facts->code.k > 0)
        return self->domains * facts->code.m >= facts->code.k + facts->code.m;
    return self->out->workers_left + (left->bucket ? BUCKET_WORTH : 0) >=
           facts->replicas;
}

static int count_chunk (census_t *self, const copykey_t *key, dfs_error_t *err)
{
    Dfs__CensusReply *out = self->out;
    location_t found[LOCATIONS_MAX];
    copies_t before = {0}, after = {0};
    uint64_t replica_bytes = 0, shard_bytes = 0;
    bool affected = false;
    chunk_facts_t facts;
    int n = namespace_chunk (self->tables->ns, key, &facts, err);

    if (n <= 0 || facts.refs == 0 || facts.carried)
        return n;
    n = locations_find (self->tables->locations, key, found, err);
    for (int i = 0; i < n; i++) {
        const holder_t *holder = map_get (self->holders, found[i].worker);

        if (!holder || found[i].damaged || found[i].birth < facts.condemned ||
            lookup_is_dropped (self->tables, key, &found[i]))
            continue;
        add_copy (&before, holder, &found[i]);
        if (is_failing (self, holder, &found[i]))
            affected = true;
        else if (!holder->doubtful)
            add_copy (&after, holder, &found[i]);
        if (found[i].part > 0)
            shard_bytes = found[i].stored;
        else
            replica_bytes = found[i].stored;
    }
    redundancy_t now = redundancy_of (before.rows, before.n);
    if (now.workers == 0)
        return n;
    count_form (out, &before, &now, facts.length, replica_bytes);
    if (!affected)
        return DFS_OK;
    redundancy_t then = redundancy_of (after.rows, after.n);
    uint32_t replicas = now.replicas - then.replicas;
    uint32_t shards = now.shards > then.shards ? now.shards - then.shards : 0;
    if (then.workers == 0) {
        out->unreadable_chunks++;
        out->unreadable_bytes += facts.length;
    } else if (replicas + shards > 0) {
        out->degraded_chunks++;
        out->exposed_chunks += then.workers == 1;
        out->unplaceable_chunks += !can_place (self, &facts, &after, then.decodable);
        out->repair_replicas += replicas;
        out->repair_shards += shards;
        out->repair_bytes += replicas * replica_bytes + shards * shard_bytes;
    }
    return DFS_OK;
}

/* --- the request --- */

static int count_page (census_t *self, job_t *job, dfs_error_t *err)
{
    const Dfs__Census *request = job->env->census;
    copykey_t *keys = memory_zalloc ((PAGE_CHUNKS + 1) * sizeof *keys);
    uint8_t from[32] = {0}, to[32];

    memset (to, 0xff, sizeof to);
    if (request->has_from)
        memcpy (from, request->from.data, sizeof from);
    int n = locations_between (self->tables->locations, from, to, keys, PAGE_CHUNKS + 1,
                               err);
    int rc = n;
    for (int i = 0; i < n && i < PAGE_CHUNKS && rc >= 0; i++)
        rc = count_chunk (self, &keys[i], err);
    if (n > PAGE_CHUNKS) {
        self->out->has_next = true;
        self->out->next.len = sizeof from;
        self->out->next.data = memcpy (arena_need (job->out, sizeof from),
                                       keys[PAGE_CHUNKS].digest, sizeof from);
    }
    free (keys);
    return rc < 0 ? rc : DFS_OK;
}

int lookup_census (tables_t *tables, job_t *job, void *out, dfs_error_t *err)
{
    const Dfs__Census *request = job->env->census;
    census_t self = {.tables = tables, .out = out};
    size_t n;

    if (request->has_from && request->from.len != 32)
        return fail (err, DFS_EINVAL, "the start of the census is not a digest");
    if (request->n_failures > FAILURES_MAX)
        return fail (err, DFS_ETOOBIG, "cannot predict more than %d failures at once",
                     FAILURES_MAX);
    core_worker_status_t *workers = core_all_workers (tables->core, &n);
    holder_t *holders = memory_zalloc ((n + 1) * sizeof *holders);
    self.holders = map_new (0);
    for (size_t i = 0; i < n; i++)
        if (workers[i].state != WORKER_DEAD && workers[i].state != WORKER_REMOVED) {
            holders[i].bucket = workers[i].member.bucket;
            holders[i].doubtful =
                holders[i].bucket && workers[i].condition == CONDITION_READ_ONLY;
            map_put (self.holders, workers[i].member.id, &holders[i]);
        }
    int rc = mark_failures (&self, request, err);
    if (rc == DFS_OK) {
        count_remaining (&self, workers, n);
        rc = count_page (&self, job, err);
    }
    map_destroy (&self.holders, NULL);
    free (holders);
    free (workers);
    return rc;
}
