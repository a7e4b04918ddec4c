/* SPDX-License-Identifier: MPL-2.0 */
/* Estimates the number of concurrent requests from their peak in the current and the
 * previous period. */
#include "client/lib/session/coalesce.h"

#include "common/units.h"

#define PERIOD_REPLIES   8  /* replies in one period */
#define BATCH_TARGET_MAX 32 /* larger batches hardly lower the cost per request */
#define WAIT_MAX         (20 * MS) /* also limited to half of the latency */
#define CONCURRENCY_MIN  4         /* fewer concurrent requests never wait */

uint64_t coalesce_deadline (coalesce_t *self, size_t n, size_t in_flight,
                            uint64_t since, uint64_t now)
{
    size_t all = n + in_flight;
    uint64_t wait = self->latency / 2 < WAIT_MAX ? self->latency / 2 : WAIT_MAX;

    if (all > self->peak)
        self->peak = all;
    size_t peak = self->peak > self->previous_peak ? self->peak : self->previous_peak;
    size_t wanted = peak < CONCURRENCY_MIN ? 1 : peak - peak / 4;
    wanted = wanted < BATCH_TARGET_MAX ? wanted : BATCH_TARGET_MAX;
    return n >= wanted || now >= since + wait ? 0 : since + wait;
}

void coalesce_record_reply (coalesce_t *self, uint64_t ns)
{
    self->latency = self->latency > 0 ? (7 * self->latency + ns) / 8 : ns;
    if (++self->replies < PERIOD_REPLIES)
        return;
    self->previous_peak = self->peak;
    self->peak = 0;
    self->replies = 0;
}
