/* SPDX-License-Identifier: MPL-2.0 */
/* The frontend serves the ROUTER socket for clients. It authenticates clients, checks
 * their sessions, and passes each request to a handler in one of the frontend_*.c
 * files. All functions run on the reactor thread and never wait for a disk. */
#ifndef BROKER_LINKS_CLIENTS_FRONTEND_H
#define BROKER_LINKS_CLIENTS_FRONTEND_H

#include "broker/links/context.h"

#define ONLY_JOIN_TEXT "an invitation token can be used only with 'dfs-client join'"

void frontend_receive (links_t *self);
/* Removes the connections that the socket's monitor reports as closed. */
void frontend_reap_closed (links_t *self);

/* The column `handler` of msgs/request_table.h. frontend_query validates the paths of a
 * request and submits it as a linearizable read. frontend_lookup submits it at once. */
link_handler_f frontend_hello, frontend_ping, frontend_query, frontend_lookup,
    frontend_list, frontend_fetch, frontend_cancel, frontend_change, frontend_place,
    frontend_status, frontend_admin, frontend_scrub, frontend_watch,
    frontend_master_key, frontend_mount_state, frontend_flush, frontend_open,
    frontend_backup;
/* Checks a request again that was held by a rate limit, and calls its handler. */
link_handler_f frontend_serve_held;
/* Does the same for a read on a follower, whose read index is now applied. */
link_handler_f frontend_serve_confirmed;

/* frontend_follower.c: Returns true if this broker may serve the reads of a SESSION
 * with `on_follower`. */
bool frontend_follower_accepts (links_t *self, const session_t *session);
/* Returns true if the leader may have a better reply than the one in JOB. */
bool frontend_follower_lacks_key (const job_t *job);
/* Names a follower in the reply of JOB, if SESSION competes with other readers. */
void frontend_follower_offer (links_t *self, session_t *session, job_t *job);

/* These functions continue a request when the storage thread returns a lookup, a
 * listing or the totals. */
void frontend_lookup_done (links_t *self, job_t *job);
void frontend_master_key_done (links_t *self, job_t *job);
void frontend_totals_done (links_t *self, mail_totals_t *mail);
/* frontend_broker_op_done records the outcome of a leadership transfer or a broker
 * replacement. frontend_broker_ops_clear discards all such operations. */
void frontend_broker_op_done (links_t *self, const mail_journal_t *mail);
void frontend_broker_ops_clear (links_t *self);
/* Rebuilds the list of brokers from the configuration, and sends it to all sessions. */
void frontend_announce_brokers (links_t *self);
void frontend_verify_done (links_t *self, const action_t *action);
/* Formats the address of the client of CONN. SIZE is at least LOCALITY_TEXT. */
void frontend_peer_text (const conn_t *conn, char *text, size_t size);

/* Handles one action of an Admin request. Errors are returned as for link_handler_f. */
typedef int (frontend_admin_f) (links_t *self, job_t *job);
frontend_admin_f frontend_policy_list, frontend_policy_set, frontend_policy_remove,
    frontend_rebalance, frontend_reclaim_resume, frontend_reclaim_undo,
    frontend_reclaim_explain, frontend_brokers;
/* Continues the Admin request JOB with the totals that it waited for. Errors are
 * returned as for link_handler_f. */
typedef int (frontend_totals_f) (links_t *self, job_t *job, const mail_totals_t *mail);
frontend_totals_f frontend_reclaim_undo_round, frontend_worker_remove_checked,
    frontend_policy_remove_round;

/* frontend_keys.c: Refuses data that may be plaintext for an encrypted directory.
 * CHECKED says that the client has looked up the key of the destination. */
int frontend_keys_check_data (const links_t *self, const job_t *job, bool checked,
                              bool encrypted, dfs_error_t *err);
/* Completes a request for a managed key with a new generation. */
int frontend_keys_prepare (links_t *self, job_t *job, Dfs__OpDirKey *request,
                           dfs_error_t *err);

#endif
