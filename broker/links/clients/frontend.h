/* SPDX-License-Identifier: MPL-2.0 */
/* The clients' ROUTER: what they may ask, and who answers it. Reactor thread. */
#ifndef BROKER_LINKS_CLIENTS_FRONTEND_H
#define BROKER_LINKS_CLIENTS_FRONTEND_H

#include "broker/links/context.h"

#define ONLY_JOIN_TEXT "an invitation token can be used only with 'dfs-client join'"

void frontend_receive (links_t *self);
/* Connections that ended. */
void frontend_reap_closed (links_t *self);

/* NULL: no client asks that. */
const link_handler_entry_t *frontend_find_handler (Dfs__Envelope__BodyCase body);
link_handler_f frontend_hello, frontend_ping, frontend_query, frontend_lookup, frontend_list,
    frontend_fetch, frontend_cancel, frontend_change, frontend_place, frontend_status, frontend_admin,
    frontend_scrub, frontend_watch;
/* Came back from where the tables are: a look-up or listing, totals; or from the
 * workers. */
void frontend_lookup_done (links_t *self, job_t *job);
void frontend_totals_done (links_t *self, mail_totals_t *mail);
/* A transfer or an exchange of brokers has ended; none of them is of interest any more.
 */
void frontend_broker_op_done (links_t *self, const mail_journal_t *mail);
void frontend_broker_ops_clear (links_t *self);
void frontend_verify_done (links_t *self, const action_t *action);

/* What an administrator asks for by frontend_admin; fails as a handler does. */
typedef int (frontend_admin_f) (links_t *self, job_t *job);
frontend_admin_f frontend_policy_list, frontend_policy_set, frontend_policy_remove, frontend_rebalance,
    frontend_reclaim_resume, frontend_reclaim_undo, frontend_reclaim_explain, frontend_brokers;
/* The totals that JOB asked for; likewise. */
typedef int (frontend_totals_f) (links_t *self, job_t *job, const mail_totals_t *mail);
frontend_totals_f frontend_reclaim_undo_round, frontend_worker_remove_checked, frontend_policy_remove_round;

#endif
