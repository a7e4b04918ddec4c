/* SPDX-License-Identifier: MPL-2.0 */
/* Who may use the page: a browser that has traded a link of `dfs-client login` for a
 * cookie. That has what a broker gave for it, by which the gateway speaks for the user.
 * The gateway remembers only the used links and the ended sessions. Any thread. */
#ifndef WEB_LOGIN_H
#define WEB_LOGIN_H

#include "client/gateway/gateway.h"
#include "client/gateway/http/request.h"
#include "msgs/auth/token.h"

#define LOGIN_SECONDS   (5 * 60)
#define SESSION_SECONDS (12 * 3600)

/* Whether REQUEST comes from one that is logged in, for whom AS is (dfs_open_as). What
 * changes something must have the header X-Dfs as well, which no form or link of
 * another site can send. */
bool login_check (const gateway_t *gateway, const head_t *head, char as[TOKEN_USER]);
/* Whether it may read the figures. */
bool login_check_metrics (const gateway_t *gateway, const head_t *head);
/* POST of a token: answers with the cookie. */
void login_begin (const gateway_t *gateway, request_t *request);
/* Returns true if the brokers refuse the session of GATEWAY's store, for example
 * because it was ended at another gateway. It does not wait for a cluster that is down.
 */
bool login_is_refused (const gateway_t *gateway);
/* Ends the session on all gateways, and clears the cookie. */
void login_end (const gateway_t *gateway, request_t *request);

#endif
