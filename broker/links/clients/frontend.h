/* SPDX-License-Identifier: MPL-2.0 */
/* The clients' ROUTER: what they may ask, and who answers it. Reactor thread. */
#ifndef BROKER_LINKS_CLIENTS_FRONTEND_H
#define BROKER_LINKS_CLIENTS_FRONTEND_H

#include "broker/links/context.h"

#define ONLY_JOIN "an invitation token can be used only with 'dfs-client join'"

void front_drain (links_t *self);
/* Connections that ended. */
void front_closed (links_t *self);

/* NULL: no client asks that. */
const link_row_t *front_row (Dfs__Envelope__BodyCase body);
link_handler_f front_hello, front_ping, front_ask, front_look_up, front_list,
    front_fetch, front_cancel, front_change, front_place, front_status, front_admin,
    front_scrub, front_watch;
/* Came back from where the tables are: a look-up or listing, totals; or from the
 * workers. */
void front_answered (links_t *self, job_t *job);
void front_totals (links_t *self, mail_totals_t *mail);
/* A transfer or an exchange of brokers has ended; none of them is of interest any more.
 */
void errands_answered (links_t *self, const mail_journal_t *mail);
void errands_clear (links_t *self);
void front_verified (links_t *self, const action_t *action);

/* What an administrator asks for by front_admin; fails as a handler does. */
typedef int (front_admin_f) (links_t *self, job_t *job);
front_admin_f front_policies, front_policy_set, front_policy_remove, front_rebalance,
    front_reclaim_resume, front_reclaim_undo, front_reclaim_explain, front_brokers;
/* The totals that JOB asked for; likewise. */
typedef int (front_totals_f) (links_t *self, job_t *job, const mail_totals_t *mail);
front_totals_f front_reclaim_totals, front_worker_checked, front_policy_looked;

#endif
