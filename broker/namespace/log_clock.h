/* SPDX-License-Identifier: MPL-2.0 */
/* Defines the clocks of the metadata log, for the state machine and for the leader.
 *
 * - Log time is the date of an entry. It follows the clocks of the brokers.
 * - Running time advances only by the time that a leader has measured. A *leap* is a
 *   change of log time relative to it, through an outage or a change of the clocks.
 * - Confirmed time is log time without the forward leaps that have not lasted yet.
 *
 * Log time never decides a deletion: periods use running time, and dates use confirmed
 * time. doc/design/clocks.md gives the reasons. All times are in nanoseconds. */
#ifndef BROKER_NAMESPACE_LOG_CLOCK_H
#define BROKER_NAMESPACE_LOG_CLOCK_H

#include <stdbool.h>
#include <stdint.h>

#define LEAP_NOISE_NS   (5 * 1000000000LL)   /* clocks that differ less agree */
#define LEAP_SMALL_NS   (300 * 1000000000LL) /* such a leap needs no confirmation */
#define LEAP_CONFIRM_NS (1000000000ULL * 3 * 24 * 3600) /* of running time */

typedef struct log_clock {
    uint64_t time, running; /* of the last entry */
    uint64_t unconfirmed;   /* the sum of the forward leaps that have not lasted yet */
    bool measured;          /* an entry has carried the running time (format level 5) */
} log_clock_t;

/* Returns the leap that an entry with the log time TIME and the running time RUNNING
 * would make. */
static inline int64_t log_clock_leap (const log_clock_t *self, uint64_t time,
                                      uint64_t running)
{
    return self->time ? (int64_t)((time - self->time) - (running - self->running)) : 0;
}

/* Returns true if the backward LEAP takes back no confirmed time, or only a little. */
static inline bool log_clock_undoes (const log_clock_t *self, int64_t leap)
{
    return 0 - (uint64_t)leap <= self->unconfirmed + LEAP_SMALL_NS;
}

/* Returns true if even the date at which the cluster was created is unconfirmed. */
static inline bool log_clock_is_new (const log_clock_t *self)
{
    return self->running < LEAP_CONFIRM_NS;
}

#endif
