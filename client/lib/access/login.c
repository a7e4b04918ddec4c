/* SPDX-License-Identifier: MPL-2.0 */
/* Requests, exchanges and revokes the tokens with which users log in at a gateway. The
 * brokers issue the tokens. Any thread may call these functions. */
#include <stdio.h>
#include <string.h>

#include "client/lib/dfs_people.h"
#include "client/lib/internal.h"
#include "client/lib/session/client.h"
#include "msgs/auth/token.h"
#include "msgs/transport/envelope.h"

static int request_token (dfs_t *dfs, const char *gateway, const char *link,
                          dfs_login_t *login, dfs_error_t *err)
{
    Dfs__Users body = DFS__USERS__INIT;
    Dfs__Envelope env = DFS__ENVELOPE__INIT, *reply = NULL;

    *login = (dfs_login_t){0};
    body.login = (char *)(uintptr_t)gateway;
    body.link = (char *)(uintptr_t)link;
    env.body_case = DFS__ENVELOPE__BODY_USERS;
    env.users = &body;
    int rc = client_query (dfs, &env, &reply, err);
    if (rc == 0 && (reply->body_case != DFS__ENVELOPE__BODY_USERS_REPLY ||
                    !reply->users_reply->secret))
        rc = fail (err, DFS_EVERSION,
                   "the broker is too old to support web logins: upgrade the brokers");
    if (rc == 0) {
        const Dfs__UsersReply *result = reply->users_reply;
        const Dfs__GatewayAt *at = result->gateway;
        snprintf (login->token, sizeof login->token, "%s", result->secret);
        explicit_bzero (result->secret, strlen (result->secret));
        if (at) {
            snprintf (login->gateway, sizeof login->gateway, "%s", at->name);
            snprintf (login->host, sizeof login->host, "%s", at->host);
            login->port = (uint16_t)at->port;
            login->tls = at->tls;
            login->plain = at->plain;
        }
    }
    if (reply)
        dfs__envelope__free_unpacked (reply, NULL);
    return rc;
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

int client_gateways_reply (dfs_t *dfs, Dfs__Envelope **reply, dfs_error_t *err)
{
    Dfs__Users body = DFS__USERS__INIT;
    Dfs__Envelope env = DFS__ENVELOPE__INIT;

    message_set (&body, gateways, true);
    message_set (&body, from, INT32_MAX); /* an older broker lists no user either */
    env.body_case = DFS__ENVELOPE__BODY_USERS;
    env.users = &body;
    return client_query (dfs, &env, reply, err);
}

int dfs_logout (dfs_t *dfs, const char *token, dfs_error_t *err)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpLogout body = DFS__OP_LOGOUT__INIT;
    call_t call;

    if (!token_parse (token, &body.id, &body.expires))
        return fail (err, DFS_EINVAL, "the session has no valid token");
    int rc = call_begin (&call, dfs, err);
    if (rc < 0)
        return rc;
    op.op_case = DFS__OP__OP_LOGOUT;
    op.logout = &body;
    rc = call_change (&call, &op, NULL, NULL, err);
    call_end (&call);
    return rc;
}
