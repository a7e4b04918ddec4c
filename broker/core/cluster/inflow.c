/* SPDX-License-Identifier: MPL-2.0 */
/* Measures the wait of a transfer in the bytes that its receiver reports in heartbeats,
 * so the rule is the same for links of any speed. */
#include "broker/core/cluster/inflow.h"

#include <sys/param.h>

#define PROGRESS_MIN MIB /* a trickle of small chunks does not keep a link busy */
#define BACKLOGS     8   /* TCP shares a link unevenly among connections */

inflow_t inflow_begin (const core_t *core, const worker_t *receiver)
{
    const uint64_t count = receiver->beat.bytes_in;

    return (inflow_t){count, core->now, count, core->now, receiver->granted};
}

bool inflow_advances (const core_t *core, inflow_t *self, const worker_t *receiver)
{
    if (!receiver)
        return false;
    const uint64_t count = receiver->beat.bytes_in;

    self->backlog = MAX (self->backlog, receiver->granted);
    if (core->now < self->last_at + INFLOW_PERIOD ||
        count < self->last + PROGRESS_MIN ||
        count - self->first > BACKLOGS * self->backlog)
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
