/* SPDX-License-Identifier: MPL-2.0 */
/* Time. Code that must run on virtual time takes `now` as an argument and never calls
 * this. Any thread. */
#ifndef COMMON_CLOCK_H
#define COMMON_CLOCK_H

#include <stdbool.h>
#include <stdint.h>

/* CLOCK_MONOTONIC in ns. */
uint64_t clock_mono (void);
/* CLOCK_BOOTTIME in ns: like CLOCK_MONOTONIC, and it runs while the machine sleeps. */
uint64_t clock_boot (void);
/* Wall clock (CLOCK_REALTIME) in ns since 1970: for log lines, file times and the log
 * time that a leader puts into entries; never compared between machines. */
uint64_t clock_wall (void);

/* Tracks how long the wall clock has run without a jump. It starts zeroed, and belongs
 * to one thread. */
typedef struct clock_watch {
    uint64_t wall, boot; /* at the last check */
    uint64_t steady;     /* since the first check or the last jump */
    bool jumped;
} clock_watch_t;

/* Takes a reading of both clocks, and returns the jump since the last one, or 0. */
int64_t clock_watch_check (clock_watch_t *self, uint64_t wall, uint64_t boot);
/* Returns the wall time before which a stamp is older than AGE, or 0 while the clock is
 * in doubt: for AGE after a jump, and for at most an hour after the start. */
uint64_t clock_watch_cutoff (const clock_watch_t *self, uint64_t age);

#endif
