/* SPDX-License-Identifier: MPL-2.0 */
/* Decides whether the wall clock can be trusted. A trusted clock advances at the same
 * rate as the machine's boot clock, and agrees with the clocks of a majority of the
 * brokers. While the clock is not trusted, the leader suspends irreversible work that
 * depends on log time, such as pruning and expiry.
 *
 * Only one thread may use an instance. All times are in nanoseconds. */
#ifndef BROKER_LINKS_HEALTH_TIMEKEEPER_H
#define BROKER_LINKS_HEALTH_TIMEKEEPER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

typedef struct timekeeper {
    uint64_t wall; /* both clocks at the last check that found no jump */
    uint64_t boot;
    int64_t jump;   /* deviation from the expected wall time; 0 without a jump */
    int64_t ahead;  /* lead over the other clocks; 0 if a majority agrees */
    int64_t shift;  /* correction on which a majority agrees, or 0 */
    bool no_quorum; /* the known clocks are fewer than a majority */
} timekeeper_t;

/* Initializes SELF. WALL is CLOCK_REALTIME. BOOT is CLOCK_BOOTTIME, which keeps running
 * while the machine sleeps. */
void timekeeper_start (timekeeper_t *self, uint64_t wall, uint64_t boot);
/* Checks the wall clock for a jump relative to the boot clock. Returns true if a jump
 * has just appeared or disappeared. */
bool timekeeper_check_jump (timekeeper_t *self, uint64_t wall, uint64_t boot);
/* Compares the clock with the N known OFFSETS of the other voters' clocks. VOTERS
 * counts all voters including this broker, which is not in OFFSETS. Returns true if the
 * clock has just begun or ceased to disagree with the majority. */
bool timekeeper_compare (timekeeper_t *self, const int64_t *offsets, size_t n,
                         size_t voters);
/* Returns true while decisions that need a trusted clock must wait. */
bool timekeeper_untrusted (const timekeeper_t *self);
/* Returns true if a majority would agree with the result of timekeeper_now. */
bool timekeeper_confirmed (const timekeeper_t *self);
/* Returns the best estimate of the time of day. After a jump, that is the time without
 * the jump. Otherwise it is the wall clock plus any correction on which a majority
 * agrees. */
uint64_t timekeeper_now (const timekeeper_t *self, uint64_t wall, uint64_t boot);
/* Returns the log time for the time of day NOW, given that the log time was LAST at
 * ELAPSED nanoseconds ago. Log time never decreases. If it is ahead because a wrong
 * clock once wrote an entry, it runs slightly slower than real time. It does not stop,
 * because that would delay every timeout by the whole error. */
uint64_t timekeeper_log_time (uint64_t now, uint64_t last, uint64_t elapsed);

#endif
