/* SPDX-License-Identifier: MPL-2.0 */
/* Jobs that cost less together wait for each other before the pool gets them: they
 * would otherwise come, and be done, one at a time. Of the pool's owner. */
#ifndef CLIENT_LIB_UTIL_JOB_BATCH_H
#define CLIENT_LIB_UTIL_JOB_BATCH_H

#include <stdint.h>

#include "client/lib/util/pool.h"

/* All zeros when it is empty. */
typedef struct job_batch {
    job_t *first, *last;
    size_t n;
    uint64_t bytes; /* of memory that they keep from others meanwhile */
    uint64_t due;
} job_batch_t;

/* JOB keeps BYTES. They go when the lanes of POOL are full or they keep too much; else
 * by job_batch_tick, when the first has waited PATIENCE for each other lane. */
void job_batch_add (job_batch_t *self, pool_t *pool, job_t *job, uint64_t bytes,
                    uint64_t patience);
/* What there is goes now: no others are to be expected. */
void job_batch_submit (job_batch_t *self, pool_t *pool);
/* They wait no longer from now on than PATIENCE for each other lane. */
void job_batch_limit_delay (job_batch_t *self, const pool_t *pool, uint64_t patience);
/* The same if their time is up. Returns when it is, UINT64_MAX when none waits. */
uint64_t job_batch_tick (job_batch_t *self, pool_t *pool, uint64_t now);

#endif
