/* SPDX-License-Identifier: MPL-2.0 */
/* Implements a batch as a linked list of jobs with one deadline. */
#include "client/lib/util/job_batch.h"

#include "common/clock.h"
#include "common/units.h"

/* About half of a handle's transfer memory. The rest stays available for data in
 * flight. */
#define BYTES_MAX (30 * MIB)

void job_batch_add (job_batch_t *self, pool_t *pool, job_t *job, uint64_t bytes,
                    uint64_t lane_delay)
{
    if (self->n == 0)
        self->due = clock_mono () + (pool_lanes (pool) - 1) * lane_delay;
    job->next = NULL;
    *(self->last ? &self->last->next : &self->first) = job;
    self->last = job;
    self->n++;
    self->bytes += bytes;
    if (self->n >= pool_lanes (pool) || self->bytes >= BYTES_MAX)
        job_batch_submit (self, pool);
}

void job_batch_submit (job_batch_t *self, pool_t *pool)
{
    if (self->n > 0)
        pool_submit (pool, self->first);
    *self = (job_batch_t){0};
}

uint64_t job_batch_tick (job_batch_t *self, pool_t *pool, uint64_t now)
{
    if (now >= self->due)
        job_batch_submit (self, pool);
    return self->n > 0 ? self->due : UINT64_MAX;
}

void job_batch_limit_delay (job_batch_t *self, const pool_t *pool, uint64_t lane_delay)
{
    uint64_t due = clock_mono () + (pool_lanes (pool) - 1) * lane_delay;

    self->due = due < self->due ? due : self->due;
}
