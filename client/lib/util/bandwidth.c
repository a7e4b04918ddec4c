/* SPDX-License-Identifier: MPL-2.0 */
/* A token bucket whose level is kept as a point in time. */
#include "client/lib/util/bandwidth.h"

#include "common/clock.h"
#include "common/units.h"

#define BURST (250 * MS) /* covers the longest sleep of the event loop */

static uint64_t duration_of (const bandwidth_t *self, uint64_t bytes)
{
    uint64_t rate = atomic_load (&self->rate);

    return rate ? bytes * SEC / rate : 0;
}

bool bandwidth_is_available (const bandwidth_t *self)
{
    return self->free_at == 0 || clock_mono () >= self->free_at;
}

void bandwidth_charge (bandwidth_t *self, uint64_t bytes)
{
    uint64_t duration = duration_of (self, bytes);

    if (duration == 0)
        return;
    uint64_t now = clock_mono ();
    if (self->free_at + BURST < now)
        self->free_at = now - BURST;
    self->free_at += duration;
}

void bandwidth_refund (bandwidth_t *self, uint64_t bytes)
{
    uint64_t duration = duration_of (self, bytes);

    self->free_at -= duration < self->free_at ? duration : self->free_at;
}
