/* SPDX-License-Identifier: MPL-2.0 */
/* Measures the wait of a transfer in the bytes that its receiver reports in heartbeats,
 * so the rule is the same for links of any speed. */
#include "broker/core/cluster/inflow.h"

#include <sys/param.h>

#define PROGRESS_MIN MIB /* a trickle of small chunks does not keep a link busy */
#define BACKLOGS     8   /* TCP shares a link unevenly among connections */

/* Only differences of this count have a meaning. It falls after a compressed chunk. */
static int64_t queued_bytes (const worker_t *receiver)
{
    return (int64_t)(receiver->beat.bytes_in - receiver->prompt_bytes);
}

inflow_t inflow_begin (const core_t *core, const worker_t *receiver)
{
    return (inflow_t){receiver->beat.bytes_in, core->now, queued_bytes (receiver),
                      core->now, receiver->granted};
}

void inflow_end (const core_t *core, const inflow_t *self, worker_t *receiver,
                 uint64_t bytes)
{
    if (core->now < self->first_at + INFLOW_PERIOD)
        receiver->prompt_bytes += bytes;
}

bool inflow_advances (const core_t *core, inflow_t *self, const worker_t *receiver)
{
    if (!receiver)
        return false;
    const int64_t count = queued_bytes (receiver);

    self->backlog = MAX (self->backlog, receiver->granted);
    if (core->now < self->last_at + INFLOW_PERIOD ||
        core->now > self->first_at + INFLOW_WAIT_MAX || count <= self->last ||
        (uint64_t)count - (uint64_t)self->last < PROGRESS_MIN ||
        receiver->beat.bytes_in - self->first > BACKLOGS * self->backlog)
        return false;
    self->last = count;
    self->last_at = core->now;
    return true;
}

bool inflow_is_fast (const core_t *core, const inflow_t *self, const worker_t *receiver,
                     double rate)
{
    const uint64_t received = receiver->beat.bytes_in - self->first;

    return received >= PROGRESS_MIN && received <= BACKLOGS * self->backlog &&
           (double)received * SEC > rate * (double)(core->now - self->first_at);
}
