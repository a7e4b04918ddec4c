/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the clock checks. The callers pass all clock readings, so tests can
 * simulate any clock. */
#include "broker/links/health/timekeeper.h"

#include "common/units.h"

#define JUMP         (5 * SEC) /* tolerance; NTP adjustments are far smaller */
#define SLEW_DIVISOR 8         /* log time that is ahead runs slower by one eighth */

void timekeeper_start (timekeeper_t *self, uint64_t wall, uint64_t boot)
{
    *self = (timekeeper_t){.wall = wall, .boot = boot};
}

static bool within_tolerance (int64_t a, int64_t b)
{
    return a - b > -(int64_t)JUMP && a - b < (int64_t)JUMP;
}

static size_t count_near (const int64_t *offsets, size_t n, int64_t at)
{
    size_t sum = 0;

    for (size_t i = 0; i < n; i++)
        sum += within_tolerance (offsets[i], at);
    return sum;
}

bool timekeeper_compare (timekeeper_t *self, const int64_t *offsets, size_t n,
                         size_t voters)
{
    size_t majority = voters / 2 + 1;
    bool trusted = self->ahead == 0;
    int64_t far = 0;

    self->ahead = self->shift = 0;
    self->no_quorum = 1 + n < majority;
    if (self->no_quorum || 1 + count_near (offsets, n, 0) >= majority)
        return !trusted;
    for (size_t i = 0; i < n; i++) {
        if (!within_tolerance (offsets[i], 0) && self->shift == 0 &&
            count_near (offsets, n, offsets[i]) >= majority)
            self->shift = offsets[i];
        if (!within_tolerance (offsets[i], 0))
            far = offsets[i];
    }
    self->ahead = self->shift ? -self->shift : -far;
    return trusted;
}

bool timekeeper_untrusted (const timekeeper_t *self)
{
    return self->jump || self->ahead || self->no_quorum;
}

bool timekeeper_check_jump (timekeeper_t *self, uint64_t wall, uint64_t boot)
{
    int64_t jump = (int64_t)(wall - self->wall) - (int64_t)(boot - self->boot);
    bool trusted = self->jump == 0;
    bool good = jump > -(int64_t)JUMP && jump < (int64_t)JUMP;

    self->jump = good ? 0 : jump;
    if (good) {
        self->wall = wall;
        self->boot = boot;
    }
    return trusted != good;
}

bool timekeeper_confirmed (const timekeeper_t *self)
{
    return !self->no_quorum && (self->ahead == 0 || self->shift != 0);
}

uint64_t timekeeper_now (const timekeeper_t *self, uint64_t wall, uint64_t boot)
{
    return self->jump == 0 ? wall + (uint64_t)self->shift
                           : self->wall + (boot - self->boot);
}

uint64_t timekeeper_log_time (uint64_t now, uint64_t last, uint64_t elapsed)
{
    return now > last ? now : last + elapsed - elapsed / SLEW_DIVISOR;
}
