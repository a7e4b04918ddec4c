/* SPDX-License-Identifier: MPL-2.0 */
/* What the core, the tables and the journal know, for people: ClusterStatus. Reactor
 * thread. */
#ifndef BROKER_LINKS_STATUS_STATUS_H
#define BROKER_LINKS_STATUS_STATUS_H

#include "broker/links/context.h"

/* Answers JOB, whose reference is taken. MAIL says how things are; it may be of a while
 * ago. */
void status_reply (links_t *self, job_t *job, const mail_totals_t *mail);

/* TEXT is a line for people, if there is room; NULL: there is none. */
void status_add_note (links_t *self, Dfs__ClusterStatusReply *out, char *text);
#define status_note(self, out, ...)                                                    \
    status_add_note (self, out, links_printf (self, __VA_ARGS__))
/* Puts the notes of a status that is filled in but for them. */
void status_notes (links_t *self, const mail_totals_t *mail,
                   Dfs__ClusterStatusReply *out);

/* status_brokers.c: how each broker does, as this one sees it. MEMORY: resident bytes of this
 * one. */
void status_fill_brokers (links_t *self, const mail_totals_t *totals, uint64_t memory,
                  Dfs__ClusterStatusReply *out);
/* Notes about them; false when one that should be there is not. */
bool status_broker_notes (links_t *self, Dfs__ClusterStatusReply *out);

#endif
