/* SPDX-License-Identifier: MPL-2.0 */
/* Login sessions of the web interface. A browser exchanges a link from `dfs-client
 * login`, or a password (passwords.h), for a cookie. The cookie contains a token, with
 * which the gateway acts for the user.
 *
 * The gateway remembers only the used links and the ended sessions. Any thread may call
 * these functions. */
#ifndef CLIENT_GATEWAY_WEB_LOGIN_H
#define CLIENT_GATEWAY_WEB_LOGIN_H

#include "client/gateway/gateway.h"
#include "client/gateway/http/request.h"
#include "client/lib/dfs_account.h"
#include "msgs/auth/token.h"

#define LOGIN_SECONDS   (5 * 60)
#define SESSION_SECONDS (12ULL * 3600)

/* Returns true if the request belongs to a login session, and sets AS to its identity
 * for dfs_open_as. A request other than GET or HEAD also needs the header X-Dfs, which
 * a form or link on another site cannot send. */
bool login_check (const gateway_t *gateway, const head_t *head, char as[TOKEN_USER]);
/* Returns true if the request may read /metrics. Sets AS if it uses a session. */
bool login_check_metrics (const gateway_t *gateway, const head_t *head,
                          char as[TOKEN_USER]);
/* Returns true if no credential of REQUEST has crossed a network without TLS. */
bool login_is_confidential (request_t *request);
/* Describes a session of SESSION_SECONDS for the client of REQUEST. */
dfs_session_options_t login_session_options (const gateway_t *gateway,
                                             request_t *request);
/* Ends the browser's previous session, and sends the cookie and a confirmation for
 * TOKEN. With more than SESSION_SECONDS, the cookie is persistent and has no idle
 * limit. The same holds for a script, unless session-idle is set. */
int login_set_session (const gateway_t *gateway, request_t *request, const char *token,
                       uint64_t seconds, dfs_error_t *err);
/* Returns the remaining lifetime of the session with TOKEN. */
uint64_t login_seconds_left (const char *token);
/* Restarts the idle limit of the request's session. */
void login_note_activity (const gateway_t *gateway, request_t *request);
/* Sends a confirmation, which proves for 15 minutes that the holder of the session with
 * TOKEN has presented a credential. It is a header, so a stolen cookie lacks it. */
void login_confirm (const gateway_t *gateway, request_t *request, const char *token);
/* Returns true if the request has a confirmation for its session. */
bool login_is_confirmed (const gateway_t *gateway, const head_t *head);
/* Sets a cookie that proves that this browser has once logged in as NAME. It grants
 * only that the failures of other browsers do not delay it. */
void login_remember_browser (const gateway_t *gateway, request_t *request,
                             const char *name);
/* Returns true if the request has that cookie for NAME. */
bool login_knows_browser (const gateway_t *gateway, const head_t *head,
                          const char *name);
/* Sets the cookie with SUFFIX, of at most 11 bytes, to a token for PURPOSE under KEY.
 * It lasts until the browser closes, and for at most SESSION_SECONDS. */
void login_set_proof (const gateway_t *gateway, request_t *request, const char *suffix,
                      const uint8_t key[32], const char *purpose);
/* Returns true if the request has that cookie. */
bool login_has_proof (const gateway_t *gateway, const head_t *head, const char *suffix,
                      const uint8_t key[32], const char *purpose);
/* Exchanges the login token in the body for a session cookie. */
void login_begin (const gateway_t *gateway, request_t *request);
/* Returns true if the brokers refuse the session of GATEWAY's backend, for example
 * because it was ended at another gateway. The function does not wait for a cluster
 * that is down. */
bool login_is_refused (const gateway_t *gateway);
/* Ends the session on all gateways, and clears the cookie. */
void login_end (const gateway_t *gateway, request_t *request);

#endif
