/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the clock checks. The callers pass all clock readings, so tests can
 * simulate any clock. */
#include "broker/links/health/timekeeper.h"

#include <stdlib.h>
#include <sys/param.h>

#include "common/units.h"

#define SETTLE       (7 * SEC) /* after this time, no known offset is older than a jump */
#define ENTRY_EVERY  (3600 * SEC) /* a restart loses the running time since an entry */
#define GAP_MAX      (3600 * SEC)
#define SLEW_DIVISOR 8 /* log time that is ahead runs slower by one eighth */

void timekeeper_start (timekeeper_t *self, uint64_t wall, uint64_t boot)
{
    *self = (timekeeper_t){.wall = wall, .boot = boot};
}

static bool within_tolerance (int64_t a, int64_t b)
{
    return llabs (a - b) < LEAP_NOISE_NS;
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

    if (voters == 1 || self->boot - self->jumped_at >= SETTLE)
        self->jump = 0;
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

/* --- log time --- */

/* Returns true if log time may be set back to TARGET. A slow clock would give new files
 * old timestamps, and lifecycle rules would delete them early. Confirmed time is
 * therefore set back only after the difference has persisted. */
static bool may_go_back (const timekeeper_t *self, uint64_t target)
{
    const int64_t leap = log_clock_leap (&self->log, target, self->running);

    /* A delayed message makes the clock of its sender seem behind. */
    if (self->lead < LEAP_NOISE_NS || (self->shift && self->leads_for < SETTLE))
        return false;
    if (!self->reversible)
        return target >= self->log.time;
    return leap >= 0 || log_clock_undoes (&self->log, leap) || !self->log.measured ||
           log_clock_is_new (&self->log) ||
           self->leads_for >= MIN ((uint64_t)self->lead, LEAP_CONFIRM_NS);
}

/* A large leap that cannot be taken back needs a restart. */
static bool may_go_forward (const timekeeper_t *self)
{
    return self->reversible || !self->followed || -self->lead <= LEAP_SMALL_NS;
}

/* Moves log time, which has just advanced by ELAPSED, toward TARGET. */
static void follow (timekeeper_t *self, uint64_t target, uint64_t elapsed)
{
    const bool led = self->lead >= LEAP_NOISE_NS;

    self->lead = (int64_t)(self->time - target);
    self->leads_for = led ? self->leads_for + elapsed : 0;
    if (self->lead <= 0 ? may_go_forward (self) : may_go_back (self, target)) {
        if (llabs (self->lead) > LEAP_SMALL_NS)
            self->leaped_at = self->boot;
        self->time = target;
        self->lead = 0;
        self->followed = true;
    } else if (self->lead > 0 && (!self->reversible || self->lead < LEAP_NOISE_NS))
        self->time -= MIN (elapsed / SLEW_DIVISOR, (uint64_t)self->lead);
}

uint64_t timekeeper_read (timekeeper_t *self, uint64_t wall, uint64_t boot)
{
    /* The kernel takes the length of a sleep from the hardware clock, which may be
     * wrong. A long gap between readings is therefore a jump, and ends no lock. */
    const uint64_t gap = boot - self->boot;
    const uint64_t elapsed = self->reversible && gap > GAP_MAX ? 0 : gap;
    const int64_t jump = (int64_t)(wall - self->wall - elapsed);

    if (!within_tolerance (jump, 0)) {
        self->jump = jump;
        self->jumped_at = boot;
    }
    self->wall = wall;
    self->boot = boot;
    if (self->log.time == 0)
        return wall + (uint64_t)self->shift;
    self->time += elapsed;
    self->running += elapsed;
    if (!self->jump && !self->no_quorum && (self->ahead == 0 || self->shift != 0))
        follow (self, wall + (uint64_t)self->shift, elapsed);
    else
        self->lead = 0;
    return self->time;
}

void timekeeper_applied (timekeeper_t *self, const log_clock_t *log, bool own)
{
    const bool is_new =
        log->time != self->log.time || log->running != self->log.running;

    self->log = *log;
    if (!is_new || (own && log->measured))
        return;
    self->time = log->measured ? log->time : MAX (self->time, log->time);
    self->running = log->running;
}

/* The state machine can discount a leap only after it has seen it. */
static bool has_unrecorded_leap (const timekeeper_t *self)
{
    return self->reversible && (self->time < self->log.time ||
                                llabs (log_clock_leap (&self->log, self->time,
                                                       self->running)) > LEAP_SMALL_NS);
}

bool timekeeper_untrusted (const timekeeper_t *self)
{
    return self->jump || self->ahead || self->no_quorum || has_unrecorded_leap (self);
}

bool timekeeper_needs_entry (const timekeeper_t *self)
{
    return has_unrecorded_leap (self) ||
           (self->reversible && self->running >= self->log.running + ENTRY_EVERY);
}

bool timekeeper_leaped (const timekeeper_t *self, uint64_t period)
{
    return self->leaped_at && self->boot - self->leaped_at < period;
}
