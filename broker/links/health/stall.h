/* SPDX-License-Identifier: MPL-2.0 */
/* Detects that the storage thread cannot make progress, because the metadata disk hangs
 * or is full. The module reports this to the journal, which transfers the leadership,
 * and the reactor refuses requests that would wait for the disk. The module also caches
 * the totals, so that status requests succeed during a stall. Only the reactor thread
 * uses it. */
#ifndef BROKER_LINKS_HEALTH_STALL_H
#define BROKER_LINKS_HEALTH_STALL_H

#include "broker/links/context.h"

typedef struct stall_watch {
    uint64_t busy_since;  /* start of a thread's task at the last tick; 0: idle */
    unsigned stuck_ticks; /* consecutive ticks that found the same task */
} stall_watch_t;

typedef struct stall {
    stall_watch_t storage, reader;
    uint64_t cached_at;    /* monotonic time at which `last` arrived; 0: never */
    mail_totals_t last;    /* latest totals from the storage thread */
    uint64_t requested_at; /* time and log index of the last request for totals */
    uint64_t requested_index;
} stall_t;

/* Checks the storage thread and refreshes the cached totals. The reactor calls this
 * function once a second. */
void stall_tick (links_t *links);
/* Caches the totals in MAIL for use during a stall, and takes ownership of its list of
 * workers. */
void stall_cache_totals (links_t *links, mail_totals_t *mail);
/* Returns a status note about a stall, or NULL if the storage thread is responsive. */
char *stall_note (const links_t *links);

#endif
