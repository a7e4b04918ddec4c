/* SPDX-License-Identifier: MPL-2.0 */
/* Authenticates users who connect through a gateway. A user requests a login link from
 * the broker and opens it at the gateway. The gateway exchanges the link for a token
 * with which it acts for that user. A gateway can create neither a link nor a token
 * itself. These functions run on the reactor thread. */
#ifndef BROKER_LINKS_CLIENTS_LOGIN_H
#define BROKER_LINKS_CLIENTS_LOGIN_H

#include "broker/links/context.h"

/* Handles Users.login: issues a login link, or exchanges a link for a token. */
link_handler_f login_request;
/* If TEXT is a session token, sets job->token, and fails unless it is still valid. */
int login_check_token (links_t *self, job_t *job, const char *text);
/* Handles Users.gateways. */
int login_list_gateways (links_t *self, conn_t *conn, job_t *job);
/* Returns the user for whom GATEWAY acts. AS is the value of Hello.as, which is a token
 * or the ID of an access key. The result is valid until the registry is replaced.
 * For a token, MACHINE receives the public key with which the user logged in.
 * Returns NULL and sets ERR if AS is not valid. */
const Dfs__User *login_resolve_user (links_t *self, const Dfs__User *gateway,
                                     const char *as, uint8_t machine[32],
                                     dfs_error_t *err);
/* Returns true if TOKEN belongs to a live session in the record of USER. */
bool login_is_recorded (links_t *self, const Dfs__User *user, const char *token);
/* Prepares an OpAccount of SESSION for the log. It replaces the credential by its
 * digest, and refuses a wrong password or login link without a log entry. */
int login_admit (links_t *self, const session_t *session, job_t *job,
                 Dfs__OpAccount *request, dfs_error_t *err);

#endif
