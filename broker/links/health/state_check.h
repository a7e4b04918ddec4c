/* SPDX-License-Identifier: MPL-2.0 */
/* Whether the brokers agree: on what the namespace is, by the hash that the leader puts
 * into the log now and then, and on what time it is. One whose namespace is not that of
 * the others neither leads nor answers. Reactor thread. */
#ifndef BROKER_LINKS_HEALTH_STATE_CHECK_H
#define BROKER_LINKS_HEALTH_STATE_CHECK_H

#include "broker/links/context.h"
#include "broker/links/health/hash_votes.h"

typedef struct state_check {
    hash_votes_t votes;
    uint8_t hash[16]; /* of the namespace after... */
    uint64_t index;   /* ...this entry */
    uint64_t told_at; /* monotonic: when the log was told a hash */
    bool odd;         /* a majority has another namespace */
    bool doubt;       /* the log says so, nobody else yet */
} state_check_t;

/* Tells the journal, for the others. */
void state_check_publish (links_t *links);
/* A batch of entries was applied. */
void state_check_applied (links_t *links, const mail_applied_t *mail);
void state_check_disk_result (links_t *links, const mail_checked_t *mail);
/* What time it is for the others. */
void state_check_compare_clocks (links_t *links);
/* Once a second: all that the others say. */
void state_check_tick (links_t *links);
/* Why broker M is not fit, for people; NULL when it is. */
char *state_check_broker_note (const links_t *links, const journal_member_t *m);
/* The same for time; of this broker. */
char *state_check_clock_note (const links_t *links);

#endif
