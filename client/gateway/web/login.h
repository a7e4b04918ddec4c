/* SPDX-License-Identifier: MPL-2.0 */
/* Login sessions of the web interface. A browser exchanges a link from `dfs-client
 * login` for a cookie. The cookie contains a token from a broker, with which the
 * gateway acts for the user.
 *
 * The gateway remembers only the used links and the ended sessions. Any thread may call
 * these functions. */
#ifndef CLIENT_GATEWAY_WEB_LOGIN_H
#define CLIENT_GATEWAY_WEB_LOGIN_H

#include "client/gateway/gateway.h"
#include "client/gateway/http/request.h"
#include "msgs/auth/token.h"

#define LOGIN_SECONDS   (5 * 60)
#define SESSION_SECONDS (12 * 3600)

/* Returns true if the request belongs to a login session, and sets AS to its identity
 * for dfs_open_as. A request other than GET or HEAD also needs the header X-Dfs, which
 * a form or link on another site cannot send. */
bool login_check (const gateway_t *gateway, const head_t *head, char as[TOKEN_USER]);
/* Returns true if the request may read /metrics. Sets AS if it uses a session. */
bool login_check_metrics (const gateway_t *gateway, const head_t *head,
                          char as[TOKEN_USER]);
/* Exchanges the login token in the body for a session cookie. */
void login_begin (const gateway_t *gateway, request_t *request);
/* Returns true if the brokers refuse the session of GATEWAY's backend, for example
 * because it was ended at another gateway. The function does not wait for a cluster
 * that is down. */
bool login_is_refused (const gateway_t *gateway);
/* Ends the session on all gateways, and clears the cookie. */
void login_end (const gateway_t *gateway, request_t *request);

#endif
