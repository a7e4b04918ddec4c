/* SPDX-License-Identifier: MPL-2.0 */
/* The routes that receive a password or the secret of an invitation link, as a JSON
 * object in the body. They refuse a connection that others could read. Each handler
 * runs on the request's thread. */
#ifndef CLIENT_GATEWAY_WEB_PASSWORDS_H
#define CLIENT_GATEWAY_WEB_PASSWORDS_H

#include "client/gateway/gateway.h"
#include "client/gateway/http/request.h"

#define PASSWORDS_BODY_MAX 4096

/* Starts a session for "name" and "password". With "remember", it lasts 30 days. */
void passwords_login (const gateway_t *gateway, request_t *request);
/* Replies with the name of the user whom "secret" invites. */
void passwords_invited (const gateway_t *gateway, request_t *request);
/* Uses "secret" to set "password", and starts a session. */
void passwords_accept (const gateway_t *gateway, request_t *request);
/* Sends a confirmation (login.h) if "password" is that of the logged-in user. */
void passwords_confirm (const gateway_t *gateway, request_t *request);
/* Replaces the password "current" of the logged-in user by "password", and all sessions
 * by a new one. */
void passwords_change (const gateway_t *gateway, request_t *request);

/* Uses gateway->password. DFS_EPERM counts as a wrong password. */
typedef int (passwords_use_f) (const gateway_t *gateway, request_t *request,
                               dfs_error_t *err);
/* Calls USE with the "password" of the link NAME, within the limits for logins. Replies
 * with its result, unless USE has replied. */
void passwords_run (const gateway_t *gateway, request_t *request, const char *name,
                    passwords_use_f *use);

#endif
