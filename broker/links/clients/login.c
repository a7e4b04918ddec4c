/* SPDX-License-Identifier: MPL-2.0 */
/* Implements login links and session tokens. Both are signed with the handle key and
 * expire, so the broker does not store them. */
#include "broker/links/clients/login.h"

#include <stdio.h>

#include "broker/links/membership/registry.h"
#include "broker/links/transport/reply.h"
#include "common/units.h"
#include "msgs/auth/token.h"
#include "msgs/check.h"

#define LINK_SECONDS    (5 * 60)
#define TOKEN_SECONDS   (12 * 3600)
#define NAME_LEN        63
#define SESSION_PURPOSE "speaks"

const Dfs__User *login_resolve_user (links_t *self, const Dfs__User *gateway,
                                     const char *as, dfs_error_t *err)
{
    uint32_t user = token_check_user (self->config.handle_key, SESSION_PURPOSE, as,
                                      links_log_time (self) / SEC);
    const Dfs__User *target = user ? registry_user_by_id (self->registry, user)
                                   : registry_user_by_access_key (self->registry, as);
    uint64_t id = 0, expires = 0;

    if (user)
        token_parse (as, &id, &expires);
    if (target && registry_can_act_for (self->registry, gateway, target) &&
        !registry_logged_out (target, id, expires))
        return target;
    fail (err, DFS_EAUTH,
          "the login or access key used through gateway %s is no longer valid",
          gateway->name);
    return NULL;
}

static int send_token (links_t *self, job_t *job, const char *token,
                       const cluster_node_t *node)
{
    Dfs__UsersReply *reply = links_new_message (self, users_reply);

    reply->secret = links_strdup (self, token);
    if (node) {
        Dfs__GatewayAt *at = links_new_message (self, gateway_at);
        at->name = node->name;
        at->host = node->host;
        message_set (at, port, node->port);
        message_set (at, tls, node->gateway.certificate != NULL);
        message_set (at, plain, node->gateway.plain);
        reply->gateway = at;
    }
    return reply_with (self, job, &reply->base);
}

/* Returns the gateway NAME from this broker's configuration, or NULL. An empty NAME
 * selects the first gateway. */
static const cluster_node_t *find_gateway (const cluster_t *cluster, const char *name)
{
    return *name                 ? cluster_gateway (cluster, name)
           : cluster->n_gateways ? &cluster->gateways[0]
                                 : NULL;
}

int login_request (links_t *self, conn_t *conn, job_t *job)
{
    const Dfs__Users *request = job->env->users;
    const cluster_node_t *node = find_gateway (self->config.cluster, request->login);
    const char *name = node ? node->name : request->login;
    const Dfs__User *requester = registry_user_by_id (self->registry, job->user);
    uint64_t now = links_log_time (self) / SEC;
    char purpose[NAME_LEN + 16], token[TOKEN_USER];

    /* Otherwise a gateway could renew a user's session forever. */
    if (conn->session->acts_for || !requester || requester->owner)
        return fail (&job->err, DFS_EPERM,
                     "logging in requires a user's own key: a program key or an "
                     "existing gateway session cannot be used");
    if (!*name)
        return fail (&job->err, DFS_ENOENT, "the cluster has no gateway");
    if (check_text (name, NAME_LEN, "the gateway name", &job->err) < 0)
        return job->err.code;
    snprintf (purpose, sizeof purpose, "login at %s", name);
    if (!request->link) {
        token_make_for_user (self->config.handle_key, purpose, job->user,
                             now + LINK_SECONDS, token);
        return send_token (self, job, token, node);
    }
    uint32_t user =
        token_check_user (self->config.handle_key, purpose, request->link, now);
    const Dfs__User *target = user ? registry_user_by_id (self->registry, user) : NULL;
    if (!target || !registry_can_act_for (self->registry, requester, target))
        return fail (&job->err, DFS_EPERM,
                     "this login link is invalid or has expired: get a new one with "
                     "'dfs-client login'");
    token_make_for_user (self->config.handle_key, SESSION_PURPOSE, user,
                         now + TOKEN_SECONDS, token);
    return send_token (self, job, token, NULL);
}
