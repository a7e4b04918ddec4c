/* SPDX-License-Identifier: MPL-2.0 */
/* Single sign-on. A proxy such as oauth2-proxy authenticates the person, and the
 * gateway exchanges that identity for an ordinary session. Any thread may call these
 * handlers. */
#ifndef CLIENT_GATEWAY_WEB_SSO_H
#define CLIENT_GATEWAY_WEB_SSO_H

#include "client/gateway/gateway.h"
#include "client/gateway/http/request.h"

/* Tells the login form which methods this gateway offers. */
void sso_describe (const gateway_t *gateway, request_t *request);
/* Starts a session, and redirects the browser to the page. */
void sso_login (const gateway_t *gateway, request_t *request);

#endif
