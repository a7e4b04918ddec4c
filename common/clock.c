/* SPDX-License-Identifier: MPL-2.0 */
#include <time.h>

#include "common/clock.h"
#include "common/units.h"

#define JUMP_MIN   (60 * (int64_t)SEC)
#define START_WAIT (3600 * SEC)

static uint64_t read_clock (clockid_t id)
{
    struct timespec ts;
    clock_gettime (id, &ts);
    return (uint64_t)ts.tv_sec * 1000000000ULL + (uint64_t)ts.tv_nsec;
}

uint64_t clock_mono (void)
{
    return read_clock (CLOCK_MONOTONIC);
}

uint64_t clock_wall (void)
{
    return read_clock (CLOCK_REALTIME);
}

uint64_t clock_boot (void)
{
    return read_clock (CLOCK_BOOTTIME);
}

int64_t clock_watch_check (clock_watch_t *self, uint64_t wall, uint64_t boot)
{
    const uint64_t elapsed = self->boot ? boot - self->boot : 0;
    const int64_t jump = self->boot ? (int64_t)(wall - self->wall - elapsed) : 0;
    const bool jumps = jump >= JUMP_MIN || jump <= -JUMP_MIN;

    *self = (clock_watch_t){wall, boot, jumps ? 0 : self->steady + elapsed,
                            self->jumped || jumps};
    return jumps ? jump : 0;
}

uint64_t clock_watch_cutoff (const clock_watch_t *self, uint64_t age)
{
    const bool trusted =
        self->steady >= age || (!self->jumped && self->steady >= START_WAIT);

    return trusted && self->wall > age ? self->wall - age : 0;
}
