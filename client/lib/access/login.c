/* SPDX-License-Identifier: MPL-2.0 */
/* Requests, exchanges and revokes the tokens with which users log in at a gateway. The
 * brokers issue the tokens. Any thread may call these functions. */
#include <stdio.h>
#include <string.h>

#include "client/lib/dfs_people.h"
#include "client/lib/internal.h"
#include "client/lib/session/client.h"
#include "msgs/auth/token.h"

static int request_token (dfs_t *dfs, const char *gateway, const char *link,
                          dfs_login_t *login, dfs_error_t *err)
{
    SCOPED Dfs__UsersReply *reply = NULL;

    *login = (dfs_login_t){0};
    const int rc = client_ask (dfs,
                               MESSAGE (Users, users, .login = message_text (gateway),
                                        .link = message_text (link)),
                               &reply, err);
    if (rc < 0)
        return rc;
    if (!reply->secret)
        return fail (
            err, DFS_EVERSION,
            "the broker is too old to support web logins: upgrade the brokers");
    const Dfs__GatewayAt *at = reply->gateway;
    snprintf (login->token, sizeof login->token, "%s", reply->secret);
    explicit_bzero (reply->secret, strlen (reply->secret));
    if (at) {
        snprintf (login->gateway, sizeof login->gateway, "%s", at->name);
        snprintf (login->host, sizeof login->host, "%s", at->host);
        login->port = (uint16_t)at->port;
        login->tls = at->tls;
        login->plain = at->plain;
    }
    return 0;
}

int dfs_login (dfs_t *dfs, const char *gateway, dfs_login_t *login, dfs_error_t *err)
{
    return request_token (dfs, gateway ? gateway : "", NULL, login, err);
}

int dfs_login_take (dfs_t *dfs, const char *gateway, const char *token,
                    dfs_login_t *login, dfs_error_t *err)
{
    return request_token (dfs, gateway, token, login, err);
}

int dfs_logout (dfs_t *dfs, const char *token, dfs_error_t *err)
{
    Dfs__OpLogout body = DFS__OP_LOGOUT__INIT;

    if (!token_parse (token, &body.id, &body.expires))
        return fail (err, DFS_EINVAL, "the session has no valid token");
    return client_change (dfs, OP_OF (logout, &body), err);
}
