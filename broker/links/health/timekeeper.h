/* SPDX-License-Identifier: MPL-2.0 */
/* Decides the log time and the running time of each entry (namespace/log_clock.h). Log
 * time follows the clock on which a majority of the brokers agrees. Without such a
 * clock, it continues at the pace of the machine's boot clock.
 *
 * Only one thread may use an instance. All times are in nanoseconds. */
#ifndef BROKER_LINKS_HEALTH_TIMEKEEPER_H
#define BROKER_LINKS_HEALTH_TIMEKEEPER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "broker/namespace/log_clock.h"

typedef struct timekeeper {
    uint64_t wall, boot; /* both clocks at the last reading */
    int64_t jump; /* the last jump of the wall clock, until it has been compared */
    uint64_t jumped_at; /* boot clock, like the other members that end in _at */
    int64_t ahead;  /* lead over the other clocks; 0 if a majority agrees */
    int64_t shift;  /* correction on which a majority agrees, or 0 */
    bool no_quorum; /* the known clocks are fewer than a majority */

    bool reversible; /* the format level lets log time go back; set by the owner */
    log_clock_t log; /* after the last applied entry */
    uint64_t time, running; /* at the last reading */
    int64_t lead;           /* of log time over the majority's clock */
    uint64_t leads_for;     /* how long that lead has been more than noise */
    bool followed;          /* log time has followed the clocks since the start */
    uint64_t leaped_at;     /* the last large leap, or 0 */
} timekeeper_t;

/* Initializes SELF. WALL is CLOCK_REALTIME. BOOT is CLOCK_BOOTTIME, which keeps running
 * while the machine sleeps. */
void timekeeper_start (timekeeper_t *self, uint64_t wall, uint64_t boot);
/* Takes a reading of both clocks, and returns the log time. */
uint64_t timekeeper_read (timekeeper_t *self, uint64_t wall, uint64_t boot);
/* Notes that the clocks of the log were LOG at the last reading. OWN says that this
 * broker has dated the entries. */
void timekeeper_applied (timekeeper_t *self, const log_clock_t *log, bool own);
/* Compares the clock with the N known OFFSETS of the other voters' clocks. VOTERS
 * counts all voters including this broker, which is not in OFFSETS. Returns true if the
 * clock has just begun or ceased to disagree with the majority. */
bool timekeeper_compare (timekeeper_t *self, const int64_t *offsets, size_t n,
                         size_t voters);
/* Returns true while decisions that need a trusted clock must wait. */
bool timekeeper_untrusted (const timekeeper_t *self);
/* Returns true if the leader must write an entry only to record the time. */
bool timekeeper_needs_entry (const timekeeper_t *self);
/* Returns true if log time has made a large leap within the last PERIOD. */
bool timekeeper_leaped (const timekeeper_t *self, uint64_t period);

#endif
