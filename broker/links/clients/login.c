/* SPDX-License-Identifier: MPL-2.0 */
#include "broker/links/clients/login.h"

#include <stdio.h>

#include "broker/links/membership/registry.h"
#include "broker/links/transport/reply.h"
#include "common/units.h"
#include "msgs/auth/token.h"
#include "msgs/check.h"

#define LINK_SECONDS  (5 * 60)
#define TOKEN_SECONDS (12 * 3600)
#define NAME_LEN      63
#define SPEAKS        "speaks"

const Dfs__User *login_resolve_user (links_t *self, const Dfs__User *gateway, const char *as,
                            dfs_error_t *err)
{
    uint32_t user =
        token_user (self->config.handle_key, SPEAKS, as, links_log_time (self) / SEC);
    const Dfs__User *who =
        user ? registry_user_by_id (self->roster, user) : registry_user_by_access_key (self->roster, as);
    uint64_t id = 0, expires = 0;

    if (user)
        token_read (as, &id, &expires);
    if (who && registry_can_act_for (self->roster, gateway, who) &&
        !registry_logged_out (who, id, expires))
        return who;
    fail (err, DFS_EAUTH,
          "the login or access key used through gateway %s is no longer valid",
          gateway->name);
    return NULL;
}

static int answer (links_t *self, job_t *job, const char *token,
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

/* The gateway called NAME ("": the first one), if the configuration here has it. */
static const cluster_node_t *find (const cluster_t *cluster, const char *name)
{
    return *name                 ? cluster_gateway (cluster, name)
           : cluster->n_gateways ? &cluster->gateways[0]
                                 : NULL;
}

int login_request (links_t *self, conn_t *conn, job_t *job)
{
    const Dfs__Users *ask = job->env->users;
    const cluster_node_t *node = find (self->config.cluster, ask->login);
    const char *name = node ? node->name : ask->login;
    const Dfs__User *asker = registry_user_by_id (self->roster, job->user);
    uint64_t now = links_log_time (self) / SEC;
    char purpose[NAME_LEN + 16], token[TOKEN_USER];

    /* Else a gateway could keep who came once for ever. */
    if (conn->session->speaks || !asker || asker->owner)
        return fail (&job->err, DFS_EPERM,
                     "logging in requires a user's own key: a program key or an "
                     "existing gateway session cannot be used");
    if (!*name)
        return fail (&job->err, DFS_ENOENT, "the cluster has no gateway");
    if (check_text (name, NAME_LEN, "the gateway name", &job->err) < 0)
        return job->err.code;
    snprintf (purpose, sizeof purpose, "login at %s", name);
    if (!ask->link) {
        token_of_user (self->config.handle_key, purpose, job->user, now + LINK_SECONDS,
                       token);
        return answer (self, job, token, node);
    }
    uint32_t user = token_user (self->config.handle_key, purpose, ask->link, now);
    const Dfs__User *who = user ? registry_user_by_id (self->roster, user) : NULL;
    if (!who || !registry_can_act_for (self->roster, asker, who))
        return fail (&job->err, DFS_EPERM,
                     "this login link is invalid or has expired: get a new one with "
                     "'dfs-client login'");
    token_of_user (self->config.handle_key, SPEAKS, user, now + TOKEN_SECONDS, token);
    return answer (self, job, token, NULL);
}
