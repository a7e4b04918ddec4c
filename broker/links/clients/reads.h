/* SPDX-License-Identifier: MPL-2.0 */
/* What is asked of the storage thread for clients. Reads must see every change
 * acknowledged before they were asked: where there are several brokers, a majority of
 * them has to confirm that this one still leads, once for all that came in one wake.
 * Reactor thread. */
#ifndef BROKER_LINKS_CLIENTS_READS_H
#define BROKER_LINKS_CLIENTS_READS_H

#include "broker/links/context.h"

typedef struct reads reads_t;

reads_t *reads_new (void);
void reads_destroy (reads_t **self_p);

/* Sends JOB to storage; it comes back to frontend_lookup_done. A listing may be refused at
 * once instead. */
void reads_submit (links_t *links, job_t *job);
/* JOB, whose reference is taken, goes on when storage has told the totals (of WORKER as
 * well, if not 0). */
void reads_request_totals (links_t *links, job_t *job, uint32_t worker);
/* What an administrator asked for goes on with its next round: as reads_request_totals. */
void reads_next_round (links_t *links, job_t *job);
/* JOB goes to storage when that is confirmed and applied, or is refused (a reference is
 * taken). */
void reads_submit_linearizable (links_t *links, job_t *job);
/* Asks for what was collected. */
void reads_flush (links_t *links);
/* The journal's answer. */
void reads_confirmed (links_t *links, const mail_journal_t *mail);
/* More entries are applied. */
void reads_applied (links_t *links);
/* Refuses what has waited too long: no majority answers. */
void reads_tick (links_t *links);
/* This broker does not lead any more. */
void reads_step_down (links_t *links);

#endif
