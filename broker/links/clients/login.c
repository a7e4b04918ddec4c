/* SPDX-License-Identifier: MPL-2.0 */
/* Implements login links and session tokens. Both are signed with the handle key and
 * expire, so the broker does not store them. The signature also covers the public key
 * of the machine that requested the link, so they are valid only while the user has
 * that key. */
#include "broker/links/clients/login.h"

#include <stdio.h>
#include <string.h>

#include "broker/links/membership/registry.h"
#include "broker/links/transport/reply.h"
#include "common/hash/digest.h"
#include "common/units.h"
#include "msgs/auth/keys.h"
#include "msgs/auth/token.h"
#include "msgs/check.h"

#define LINK_SECONDS    (5 * 60)
#define TOKEN_SECONDS   (12 * 3600)
#define NAME_LEN        63
#define SESSION_PURPOSE "speaks"

/* Derives the key that signs the tokens of the machine with the public key MACHINE. */
static void signing_key (const links_t *self, const uint8_t machine[32],
                         uint8_t key[DIGEST_LEN])
{
    uint8_t logins[32];

    keys_derive (self->config.handle_key, "web login", logins);
    digest_hmac (logins, sizeof logins, machine, self->config.cluster->secure ? 32 : 0,
                 key);
}

static void make_token (links_t *self, const char *purpose, uint32_t user,
                        const uint8_t machine[32], uint64_t seconds,
                        char token[TOKEN_USER])
{
    uint8_t key[DIGEST_LEN];

    signing_key (self, machine, key);
    token_make_for_user (key, purpose, user, links_log_time (self) / SEC + seconds,
                         token);
}

/* Returns the user of TOKEN and sets MACHINE, or returns NULL if TOKEN is not valid for
 * any current key of that user. */
static const Dfs__User *check_token (links_t *self, const char *purpose,
                                     const char *token, uint8_t machine[32])
{
    const Dfs__User *user = registry_user_by_id (self->registry, token_user (token));
    uint8_t key[DIGEST_LEN];

    for (size_t i = 0; user && i <= user->n_keys; i++) {
        const ProtobufCBinaryData *candidate =
            i < user->n_keys ? &user->keys[i]->key : &user->key;
        if (candidate->len == 32)
            memcpy (machine, candidate->data, 32);
        else if (self->config.cluster->secure)
            continue;
        signing_key (self, machine, key);
        if (token_check_user (key, purpose, token, links_log_time (self) / SEC) ==
            user->id)
            return user;
    }
    return NULL;
}

const Dfs__User *login_resolve_user (links_t *self, const Dfs__User *gateway,
                                     const char *as, uint8_t machine[32],
                                     dfs_error_t *err)
{
    const Dfs__User *user = check_token (self, SESSION_PURPOSE, as, machine);
    const Dfs__User *target =
        user ? user : registry_user_by_access_key (self->registry, as);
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
    uint8_t machine[32] = {0};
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
        make_token (self, purpose, job->user, conn->session->key, LINK_SECONDS, token);
        return send_token (self, job, token, node);
    }
    const Dfs__User *target = check_token (self, purpose, request->link, machine);
    if (!target || !registry_can_act_for (self->registry, requester, target))
        return fail (&job->err, DFS_EPERM,
                     "this login link is invalid or has expired: get a new one with "
                     "'dfs-client login'");
    make_token (self, SESSION_PURPOSE, target->id, machine, TOKEN_SECONDS, token);
    return send_token (self, job, token, NULL);
}
