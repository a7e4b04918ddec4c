/* SPDX-License-Identifier: MPL-2.0 */
/* Submits read requests to the storage thread. A linearizable read must see every
 * change that was acknowledged before the read arrived. If the cluster has several
 * brokers, a quorum must therefore confirm that this broker is still the leader. A
 * follower gets that confirmation from the leader, with the index that it must apply
 * first. One confirmation covers all reads of one wakeup. Only the reactor thread uses
 * this module. */
#ifndef BROKER_LINKS_CLIENTS_READS_H
#define BROKER_LINKS_CLIENTS_READS_H

#include "broker/links/context.h"

typedef struct reads reads_t;

/* SERVE checks and handles a confirmed job that has `on_follower` set. */
reads_t *reads_new (link_handler_f *serve);
void reads_destroy (reads_t **self_p);

/* Sends JOB to the storage thread without a confirmation, and takes a new reference to
 * it. A client's job returns through frontend_lookup_done. A listing is refused
 * immediately if too many are in flight. */
void reads_submit (links_t *links, job_t *job);
/* Requests the totals for JOB, which continues in frontend_totals_done. If WORKER is
 * not 0, the storage thread also checks whether that worker can be removed. Takes over
 * the caller's reference to JOB. */
void reads_request_totals (links_t *links, job_t *job, uint32_t worker);
/* Starts the next round of an Admin request by calling reads_request_totals. */
void reads_next_round (links_t *links, job_t *job);
/* Sends JOB to the storage thread once the leadership is confirmed and the confirmed
 * index is applied, or refuses JOB. On a follower, JOB goes to SERVE instead.
 * Takes a new reference to JOB. */
void reads_submit_linearizable (links_t *links, job_t *job);
/* Requests one confirmation for the reads of this wakeup. */
void reads_flush (links_t *links);
/* Handles the journal's reply to a request for confirmation. */
void reads_confirmed (links_t *links, const mail_journal_t *mail);
/* Submits the confirmed reads whose index has now been applied. */
void reads_applied (links_t *links);
/* Refuses the reads that have waited too long for a quorum or for their index. */
void reads_tick (links_t *links);
/* Refuses all waiting reads after this broker has lost the leadership. */
void reads_step_down (links_t *links);

#endif
