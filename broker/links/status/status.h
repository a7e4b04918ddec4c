/* SPDX-License-Identifier: MPL-2.0 */
/* Builds the reply to a ClusterStatus request from the state of the core, the namespace
 * and the journal. The reply is built in the scratch arena, on the reactor thread. */
#ifndef BROKER_LINKS_STATUS_STATUS_H
#define BROKER_LINKS_STATUS_STATUS_H

#include "broker/links/context.h"

/* Expands a row of counter_table.h in a function that builds the message OUT. */
#define STATUS_SET(field, source, ...)                                                 \
    counters_set (&out->base, #field, source, self->scratch);

/* Returns the status for the totals in MAIL, without the list of lost files. The
 * conditions name paths only with SHOW_PATHS. */
Dfs__ClusterStatusReply *status_build (links_t *self, const mail_totals_t *mail,
                                       bool show_paths);
/* Replies to JOB and releases the caller's reference to it. MAIL holds the totals,
 * which may be cached. */
void status_reply (links_t *self, job_t *job, const mail_totals_t *mail);

/* Adds the notes to a status that is otherwise complete. */
void status_notes (links_t *self, const mail_totals_t *mail,
                   Dfs__ClusterStatusReply *out);

/* Adds the state of each broker as this broker sees it. MEMORY is the resident size of
 * this process in bytes. */
void status_fill_brokers (links_t *self, const mail_totals_t *totals, uint64_t memory,
                          Dfs__ClusterStatusReply *out);

#endif
