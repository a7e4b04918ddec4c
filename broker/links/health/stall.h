/* SPDX-License-Identifier: MPL-2.0 */
/* A storage thread that does not go on, because the disk of the namespace hangs, or has
 * no room for more: the journal is told, which hands the lead on, and what would wait
 * for it is refused.
 * Reactor thread only. */
#ifndef BROKER_LINKS_HEALTH_STALL_H
#define BROKER_LINKS_HEALTH_STALL_H

#include "broker/links/context.h"

typedef struct stall {
    uint64_t since;     /* it was at that thing when last looked at; 0: at none */
    unsigned looks;     /* in a row that found it there */
    uint64_t told_at;   /* monotonic: when LAST was; 0: never */
    mail_totals_t last; /* what the storage thread told */
    uint64_t asked_at;  /* it was asked for that, when the log was */
    uint64_t asked_index;
} stall_t;

/* Once a second. */
void stall_tick (links_t *links);
/* What is answered while it hangs is what was known last: takes what MAIL owns. */
void stall_cache_totals (links_t *links, mail_totals_t *mail);
/* A note for status; NULL: all is well. */
char *stall_note (const links_t *links);

#endif
