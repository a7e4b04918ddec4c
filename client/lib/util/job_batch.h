/* SPDX-License-Identifier: MPL-2.0 */
/* Collects jobs that are cheaper to run together, such as hashing in SIMD lanes, and
 * submits them to the pool as one batch. Without this delay, the jobs would arrive and
 * run one at a time. A batch belongs to the thread that owns the pool. */
#ifndef CLIENT_LIB_UTIL_JOB_BATCH_H
#define CLIENT_LIB_UTIL_JOB_BATCH_H

#include <stdint.h>

#include "client/lib/util/pool.h"

/* An empty batch is all zeros. */
typedef struct job_batch {
    job_t *first, *last;
    size_t n;
    uint64_t bytes; /* memory that the waiting jobs hold */
    uint64_t due;
} job_batch_t;

/* Adds JOB, which holds BYTES of memory. The batch is submitted at once if it fills the
 * lanes of POOL or holds too much memory. Otherwise job_batch_tick submits it when its
 * first job has waited LANE_DELAY for each additional lane. */
void job_batch_add (job_batch_t *self, pool_t *pool, job_t *job, uint64_t bytes,
                    uint64_t lane_delay);
/* Submits the waiting jobs now. Use this function when no more jobs are expected. */
void job_batch_submit (job_batch_t *self, pool_t *pool);
/* Brings the deadline forward to at most LANE_DELAY for each additional lane, counted
 * from now. */
void job_batch_limit_delay (job_batch_t *self, const pool_t *pool, uint64_t lane_delay);
/* Submits the batch if its deadline has passed. Returns the deadline, or UINT64_MAX if
 * no job is waiting. */
uint64_t job_batch_tick (job_batch_t *self, pool_t *pool, uint64_t now);

#endif
