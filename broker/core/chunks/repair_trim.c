/* SPDX-License-Identifier: MPL-2.0 */
/* Trims over-replicated chunks in batches. After a delay, the workers verify the
 * replicas that will remain. Only if enough of them are intact does a log entry drop
 * the surplus copies, or the shards of a chunk that is kept in another form. An object
 * in a bucket is verified like a replica, by reading it back. Any change to a chunk
 * removes it from the batch. This file runs on the storage thread. */
#include <string.h>

#include "broker/core/chunks/repair_private.h"
#include "broker/core/chunks/verify.h"
#include "broker/core/proposals.h"

#define BATCH_BYTES (256 * MIB) /* the most that one worker hashes per batch */
#define RETRY_DELAY (500 * MS)  /* while repair has more important work */

void repair_queue_trim (core_t *core, repair_job_t *job)
{
    repair_t *self = core->care;

    if (job->queue >= QUEUE_SURPLUS_NOW)
        return; /* the job already waits for a trim */
    if (job->source > 0 || job->converting != CONVERT_NONE)
        repair_delay (core, job, QUEUE_SURPLUS_NOW);
    else if (self->counts[QUEUE_SURPLUS] < core->config.max_repairs)
        repair_delay (core, job, QUEUE_SURPLUS);
    else
        repair_forget_job (core, job);
}

/* Retries the trim later. A conversion that waits for it gives up its slot. */
static void postpone (core_t *core, repair_job_t *job)
{
    repair_end_conversion (core, job, false);
    repair_delay (core, job, QUEUE_SURPLUS);
}

size_t repair_surplus (const core_t *core)
{
    const size_t *counts = core->care->counts;

    return counts[QUEUE_SURPLUS_NOW] + counts[QUEUE_SURPLUS] + counts[QUEUE_BATCH];
}

/* --- choosing the replica to drop --- */

/* Returns the number of distinct domains, summed over all levels, of the N workers
 * without the one at index LEFT_OUT. */
static uint32_t spread (worker_t *const *workers, uint32_t n, uint32_t left_out)
{
    worker_t *others[CORE_REPLICAS];
    uint32_t n_others = 0, sum = 0;

    for (uint32_t i = 0; i < n; i++)
        if (i != left_out)
            others[n_others++] = workers[i];
    for (uint32_t level = 0; level < DOMAIN_DEPTH; level++)
        sum += health_count_domains (others, n_others, level);
    return sum;
}

/* Returns the fill of WORKER in millionths, without the replicas that this batch
 * already drops. A batch therefore does not take all its victims from one worker. */
static uint64_t fill (const repair_t *self, const worker_t *worker)
{
    uint64_t used = worker->beat.used, pending = 0;
    uint64_t capacity = worker->beat.capacity >> 10;

    for (size_t i = 0; i < self->n_batch; i++)
        for (uint32_t k = 0; k < self->batch[i].n_victims; k++)
            if (self->batch[i].victims[k].worker == worker->member.id)
                pending += self->batch[i].length;
    used -= pending < used ? pending : used;
    return (used >> 10) * 1000000 / (capacity > 0 ? capacity : 1);
}

/* Returns the index of the replica whose removal leaves the best spread. Ties go to
 * SOURCE, and then to the fullest worker. */
static uint32_t choose_victim (const repair_t *self, worker_t *const *workers,
                               uint32_t n, uint32_t source)
{
    uint32_t best = 0, best_spread = 0;
    uint64_t best_fill = 0;

    for (uint32_t i = 0; i < n; i++) {
        uint32_t left = spread (workers, n, i);
        uint64_t full =
            workers[i]->member.id == source ? UINT64_MAX : fill (self, workers[i]);

        if (i > 0 && (left < best_spread || (left == best_spread && full <= best_fill)))
            continue;
        best = i;
        best_spread = left;
        best_fill = full;
    }
    return best;
}

static void add_victim (trim_candidate_t *candidate, const core_chunk_t *found,
                        const worker_t *worker)
{
    for (uint32_t i = 0; i < found->n_copies; i++)
        if (found->copies[i].worker == worker->member.id)
            candidate->victims[candidate->n_victims++] = found->copies[i];
}

/* Divides the copies of FOUND into victims and keepers. Surplus replicas normally go
 * one at a time. If a bucket has the chunk they go together, so that the object is read
 * only once. */
static void divide_copies (core_t *core, const repair_job_t *job,
                           const core_chunk_t *found, trim_candidate_t *out)
{
    const chunk_health_t *health = &job->health;
    worker_t *good[CORE_REPLICAS], *buckets[CORE_REPLICAS];
    uint32_t n = health_replicas (core, found, FOR_TRIM, good);
    uint32_t n_buckets = health_buckets (core, found, FOR_TRIM, buckets);
    uint32_t keep = health->trim_shards ? n
                    : n_buckets > 0     ? health_local_want (health)
                                        : n - (n > 0);

    while (n > keep) {
        uint32_t victim = choose_victim (core->care, good, n, job->source);

        add_victim (out, found, good[victim]);
        memmove (good + victim, good + victim + 1, (--n - victim) * sizeof *good);
    }
    for (uint32_t i = 0; i < n; i++)
        out->keepers[out->n++] = good[i]->member.id;
    for (uint32_t i = 0; i < n_buckets; i++)
        if (i == 0 && health->archived)
            out->keepers[out->n++] = buckets[i]->member.id;
        else if (!health->trim_shards)
            add_victim (out, found, buckets[i]);
}

/* --- the batch --- */

/* Returns whether the copies on the N KEEPERS satisfy the policy of JOB's chunk. */
static bool is_enough (const core_t *core, const uint32_t *keepers, uint32_t n,
                       const repair_job_t *job)
{
    uint32_t worth = PLANTED (BUG_TRIM_ONE_TOO_MANY);

    for (uint32_t i = 0; i < n; i++) {
        const worker_t *keeper = members_find (core, keepers[i]);

        /* A read-only bucket may have another owner, which can delete the object. */
        if (!keeper || !keeper->member.bucket)
            worth++;
        else if (keeper->condition != CONDITION_READ_ONLY)
            worth += BUCKET_WORTH;
    }
    return worth >= job->health.want;
}

/* Adds JOB to the batch, or requeues it if its chunk cannot be trimmed now. Returns
 * false if the batch is too full for it. */
static bool add_to_batch (core_t *core, repair_job_t *job)
{
    repair_t *self = core->care;
    trim_candidate_t *candidate = &self->batch[self->n_batch];
    core_chunk_t found;

    *candidate = (trim_candidate_t){.job = job, .key = job->chunk->key};
    if (chunks_lookup (core, &job->chunk->key, &found) == DFS_OK) {
        repair_classify (core, job, &found);
        if (job->health.next != NEXT_TRIM) {
            repair_enqueue (core, job, QUEUE_RECHECK);
            return true;
        }
        candidate->length = found.length;
        divide_copies (core, job, &found, candidate);
    }
    if (candidate->n + candidate->n_victims == 0 ||
        (candidate->n_victims == 0 && !job->health.trim_shards) ||
        !is_enough (core, candidate->keepers, candidate->n, job) ||
        !list_empty (&job->chunk->pins)) {
        postpone (core, job);
        return true;
    }
    if (self->batch_bytes > 0 && self->batch_bytes + found.length > BATCH_BYTES)
        return false;
    /* This trim completes a move, even if a slow upload or an earlier attempt has cost
     * the move its slot. */
    if (job->health.archived &&
        (job->health.trim_shards ||
         health_replicas (core, &found, FOR_TRIM, NULL) >= job->health.want))
        repair_begin_conversion (core, job, CONVERT_BUCKET);
    repair_enqueue (core, job, QUEUE_BATCH);
    job->candidate = candidate;
    self->batch_bytes += found.length;
    self->n_batch++;
    return true;
}

static void on_verified (core_t *core, const core_verified_t *rows)
{
    repair_t *self = core->care;

    for (size_t i = 0; i < self->n_batch; i++) {
        trim_candidate_t *candidate = &self->batch[i];
        uint32_t asked = candidate->n;

        candidate->n = 0;
        for (uint32_t k = 0; k < asked; k++, rows++)
            if (rows->code == DFS_OK)
                candidate->keepers[candidate->n++] = rows->worker;
    }
    self->hashing = false;
    core_ring (core, TIMER_TRIM);
}

static void verify_batch (core_t *core)
{
    repair_t *self = core->care;
    core_verified_t *rows;
    size_t n = 0;

    for (size_t i = 0; i < self->n_batch; i++)
        n += self->batch[i].n;
    rows = actions_alloc (core->out, n * sizeof *rows);
    n = 0;
    for (size_t i = 0; i < self->n_batch; i++)
        for (uint32_t k = 0; k < self->batch[i].n; k++)
            rows[n++] = (core_verified_t){.key = self->batch[i].key,
                                          .worker = self->batch[i].keepers[k]};
    self->hashing = true;
    verify_replicas (core, rows, n, on_verified);
}

static void begin_batch (core_t *core)
{
    repair_t *self = core->care;
    size_t visited = 0;

    self->batch_bytes = 0;
    for (int q = QUEUE_SURPLUS_NOW; q <= QUEUE_SURPLUS; q++)
        while (visited < BATCH && !list_empty (&self->queues[q])) {
            repair_job_t *job = LIST_OF (self->queues[q].next, repair_job_t, node);

            if (job->retry_at > core->now)
                core_alarm (core, TIMER_TRIM, job->retry_at);
            if (job->retry_at > core->now || !add_to_batch (core, job))
                break;
            visited++;
        }
    if (self->n_batch > 0 && !PLANTED (BUG_TRIM_UNHASHED))
        verify_batch (core);
    else if (visited > 0)
        core_ring (core, TIMER_TRIM);
}

static void end_batch (core_t *core)
{
    repair_t *self = core->care;

    for (size_t i = 0; i < self->n_batch; i++)
        if (self->batch[i].job)
            postpone (core, self->batch[i].job);
    self->n_batch = 0;
    core_ring (core, TIMER_TRIM);
}

void repair_trim_worker_down (core_t *core, const worker_t *worker)
{
    repair_t *self = core->care;

    /* The worker may return with a different disk, so its verification is void. */
    for (size_t i = 0; i < self->n_batch; i++)
        for (uint32_t k = 0; k < self->batch[i].n; k++)
            if (self->batch[i].job && self->batch[i].keepers[k] == worker->member.id)
                postpone (core, self->batch[i].job);
    core_ring (core, TIMER_TRIM);
}

/* Returns whether enough verified replicas of CANDIDATE remain, and fills in FOUND and
 * the row OUT. */
static bool may_trim (core_t *core, const trim_candidate_t *candidate,
                      core_chunk_t *found, core_reclaim_t *out)
{
    if (!candidate->job || !list_empty (&candidate->job->chunk->pins) ||
        chunks_lookup (core, &candidate->key, found) != DFS_OK)
        return false;
    *out = (core_reclaim_t){.key = candidate->key, .trim = true};
    for (uint32_t k = 0; k < candidate->n; k++)
        if (health_has_replica (core, found, FOR_TRIM, candidate->keepers[k]) ||
            PLANTED (BUG_TRIM_UNHASHED))
            out->keep[out->n_keep++] = candidate->keepers[k];
    return is_enough (core, out->keep, out->n_keep, candidate->job);
}

/* The entry skips rows whose conditions no longer hold when it is applied, so the
 * tables show which replicas were dropped. */
static void on_proposed (core_t *core, int code)
{
    repair_t *self = core->care;

    (void)code;
    for (size_t i = 0; i < self->n_batch; i++) {
        trim_candidate_t *candidate = &self->batch[i];
        uint32_t victim = candidate->victims[0].worker;
        core_chunk_t found;

        if (facts_chunk (core, &candidate->key, &found) != DFS_OK ||
            (candidate->n_victims == 0
                 ? health_stripe (core, &found, FOR_TRIM).n > 0
                 : health_has_replica (core, &found, FOR_ANY, victim)))
            continue;
        self->tally.trimmed++;
        if (!candidate->job)
            continue;
        core->figures.rebalance_moved += victim > 0 && candidate->job->source == victim;
        repair_enqueue (core, candidate->job, QUEUE_RECHECK);
    }
    end_batch (core);
}

static void propose_trim (core_t *core, const trim_candidate_t *candidate)
{
    core_chunk_t found;
    core_reclaim_t row;

    if (!may_trim (core, candidate, &found, &row))
        return;
    for (uint32_t i = 0; i < candidate->n_victims; i++) {
        row.worker = candidate->victims[i].worker;
        row.limit = candidate->victims[i].birth + 1;
        proposals_add (core, PROPOSE_DROP, &row, on_proposed);
    }
    for (uint32_t i = 0; i < found.n_shards && candidate->n_victims == 0; i++) {
        if (!health_shard (core, &found, &found.shards[i], FOR_TRIM))
            continue;
        row.key.part = found.shards[i].part;
        row.worker = found.shards[i].worker;
        row.limit = found.shards[i].birth + 1;
        proposals_add (core, PROPOSE_DROP, &row, on_proposed);
    }
}

void repair_trim (core_t *core)
{
    repair_t *self = core->care;

    if (!core->leader || !core_rang (core, TIMER_TRIM) || self->hashing ||
        proposals_pending (core, on_proposed) > 0)
        return;
    if (self->n_batch == 0 && repair_surplus (core) > 0) {
        if (repair_settled (core))
            begin_batch (core);
        else
            core_alarm (core, TIMER_TRIM, core->now + RETRY_DELAY);
    }
    if (self->n_batch == 0 || self->hashing)
        return;
    for (size_t i = 0; i < self->n_batch; i++)
        propose_trim (core, &self->batch[i]);
    if (proposals_pending (core, on_proposed) > 0)
        return;
    end_batch (core);
    core_alarm (core, TIMER_TRIM, core->now + 1);
}
