/* SPDX-License-Identifier: MPL-2.0 */
/* Implements login links and session tokens. Both are signed with the handle key and
 * expire, so the broker does not store them. The signature also covers the public key
 * of the machine that requested the link, so they are valid only while the user has
 * that key.
 *
 * From format level 4 on, gateways record each session with OpAccount instead, and its
 * token is valid while that record exists. */
#include "broker/links/clients/login.h"

#include <stdio.h>
#include <string.h>

#include "broker/links/conditions/node_services.h"
#include "broker/links/membership/registry.h"
#include "broker/links/transport/reply.h"
#include "common/hash/digest.h"
#include "common/units.h"
#include "msgs/auth/account.h"
#include "msgs/auth/keys.h"
#include "msgs/auth/session_token.h"
#include "msgs/auth/token.h"
#include "msgs/check.h"
#include "msgs/config/public_url.h"
#include "msgs/features.h"
#include "msgs/reason.h"

#define LINK_SECONDS    (5 * 60)
#define TOKEN_SECONDS   (12 * 3600)
#define NAME_LEN        63
#define SESSION_PURPOSE "speaks"
#define PURPOSE_LEN     (NAME_LEN + 16)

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

bool login_is_recorded (links_t *self, const Dfs__User *user, const char *token)
{
    uint64_t id, expires;
    uint8_t digest[DIGEST_LEN];
    const Dfs__WebSession *session =
        token_parse (token, &id, &expires)
            ? account_session (user, id, links_log_time (self))
            : NULL;

    digest_sha256 (token, strlen (token), digest);
    return session &&
           account_digests_match (&session->digest,
                                  &(ProtobufCBinaryData){sizeof digest, digest});
}

int login_check_token (links_t *self, job_t *job, const char *text)
{
    if (!job->token && !(job->token = session_token_decode (text)))
        return DFS_OK;
    if (self->level < FEATURE_SESSION_TOKENS)
        return fail_reason (&job->err, DFS_EVERSION, REASON_LEVEL_TOO_LOW);
    const Dfs__User *key = registry_user_by_id (self->registry, job->token->key);
    if (key && key->access && !key->anonymous &&
        strcmp (key->access, job->token->access) == 0 &&
        links_log_time (self) / SEC < job->token->expires)
        return DFS_OK;
    return fail (&job->err,
                 job->env->body_case == DFS__ENVELOPE__BODY_HELLO ? DFS_EAUTH
                                                                  : DFS_EPERM,
                 "the temporary credential has expired, or its access key was revoked");
}

const Dfs__User *login_resolve_user (links_t *self, const Dfs__User *gateway,
                                     const char *as, uint8_t machine[32],
                                     dfs_error_t *err)
{
    const Dfs__User *user = check_token (self, SESSION_PURPOSE, as, machine);
    const Dfs__User *named = registry_user_by_id (self->registry, token_user (as));
    const Dfs__User *target = user ? user
                              : login_is_recorded (self, named, as)
                                  ? named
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

/* Behind `web-url`, a link may arrive at any gateway. */
static void link_purpose (const links_t *self, const char *gateway,
                          char out[PURPOSE_LEN])
{
    snprintf (out, PURPOSE_LEN, "login at %s",
              self->config.cluster->web_url ? "" : gateway);
}

static Dfs__GatewayAt *describe_gateway (links_t *self, const cluster_node_t *node)
{
    Dfs__GatewayAt *at = links_new_message (self, gateway_at);

    at->name = node->name;
    at->host = node->host;
    message_set (at, port, node->port);
    message_set (at, tls, node->gateway.certificate != NULL);
    message_set (at, plain, node->gateway.plain);
    message_set (at, down, node_services_is_silent (self, node));
    return at;
}

int login_list_gateways (links_t *self, conn_t *, job_t *job)
{
    const cluster_t *cluster = self->config.cluster;
    Dfs__UsersReply *reply = links_new_message (self, users_reply);

    reply->gateways =
        links_alloc (self, (cluster->n_gateways + 1) * sizeof *reply->gateways);
    for (size_t i = 0; i < cluster->n_gateways; i++)
        reply->gateways[reply->n_gateways++] =
            describe_gateway (self, &cluster->gateways[i]);
    reply->web_url = cluster->web_url;
    reply->s3_url = cluster->s3_url;
    return reply_with (self, job, &reply->base);
}

static int send_token (links_t *self, job_t *job, const char *token,
                       const cluster_node_t *node)
{
    Dfs__UsersReply *reply = links_new_message (self, users_reply);
    const char *url = self->config.cluster->web_url;
    url_parts_t parts;

    reply->secret = links_strdup (self, token);
    reply->gateway = node ? describe_gateway (self, node) : NULL;
    /* From these fields, clients of earlier releases build the public URL too. */
    if (node && !*job->env->users->login && url && public_url_parse (url, &parts)) {
        reply->gateway->host = links_strdup (self, parts.host);
        reply->gateway->port = parts.port - 1U;
        reply->gateway->tls = parts.tls;
        reply->gateway->plain = !parts.tls;
    }
    return reply_with (self, job, &reply->base);
}

/* Returns the gateway NAME from this broker's configuration, or NULL. An empty NAME
 * selects the first gateway that reports, or else the first one. */
static const cluster_node_t *find_gateway (const links_t *self, const char *name)
{
    const cluster_t *cluster = self->config.cluster;

    for (size_t i = 0; !*name && i < cluster->n_gateways; i++)
        if (!node_services_is_silent (self, &cluster->gateways[i]))
            return &cluster->gateways[i];
    return *name                 ? cluster_gateway (cluster, name)
           : cluster->n_gateways ? &cluster->gateways[0]
                                 : NULL;
}

int login_request (links_t *self, conn_t *conn, job_t *job)
{
    const Dfs__Users *request = job->env->users;
    const cluster_node_t *node = find_gateway (self, request->login);
    const char *name = node ? node->name : request->login;
    const Dfs__User *requester = registry_user_by_id (self->registry, job->user);
    uint8_t machine[32] = {0};
    char purpose[PURPOSE_LEN], token[TOKEN_USER];

    if (!requester || requester->owner)
        return fail (&job->err, DFS_EPERM,
                     "logging in requires a user's own key: a program key cannot be "
                     "used");
    if (!*name)
        return fail (&job->err, DFS_ENOENT, "the cluster has no gateway");
    if (check_text (name, NAME_LEN, "the gateway name", &job->err) < 0)
        return job->err.code;
    link_purpose (self, name, purpose);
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

/* --- OpAccount --- */

/* Checks the texts of a new session, and limits its lifetime. */
static int admit_session (links_t *self, Dfs__OpAccount *request, dfs_error_t *err)
{
    Dfs__WebSession *session = request->session;
    const char *texts[] = {request->gateway, session->address, session->browser};
    const uint64_t latest =
        links_log_time (self) / SEC +
        (request->step == DFS__ACCOUNT_STEP__ACCOUNT_LINK_LOGIN ||
                 request->step == DFS__ACCOUNT_STEP__ACCOUNT_SSO_LOGIN
             ? TOKEN_SECONDS
             : ACCOUNT_SESSION_DAYS * 24 * 3600);

    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        if (texts[i] && *texts[i] &&
            check_text (texts[i], ACCOUNT_TEXT_MAX, "a text of the session", err) < 0)
            return err->code;
    session->has_machine = false;
    if (session->expires > latest)
        session->expires = latest;
    return DFS_OK;
}

/* Binds the new session to the machine that has requested the login link. */
static int admit_link (links_t *self, job_t *job, Dfs__OpAccount *request,
                       dfs_error_t *err)
{
    char purpose[PURPOSE_LEN], link[TOKEN_USER] = "";
    uint8_t *machine = arena_need (job->out, 32);

    if (!request->session || !request->gateway || request->secret.len == 0 ||
        request->secret.len >= sizeof link)
        return fail_reason (err, DFS_EINVAL, REASON_ACCOUNT_MALFORMED);
    memcpy (link, request->secret.data, request->secret.len);
    link_purpose (self, request->gateway, purpose);
    const Dfs__User *user = check_token (self, purpose, link, machine);
    if (!user || user->id != request->user || user->disabled)
        return fail (err, DFS_EPERM, "this login link is invalid or has expired");
    request->session->has_machine = self->config.cluster->secure;
    request->session->machine = (ProtobufCBinaryData){32, machine};
    /* A gateway knows only the links that it has accepted itself. */
    uint64_t expires = 0;
    request->has_for_ns = self->config.cluster->web_url &&
                          token_parse (link, &request->session_id, &expires);
    request->for_ns = expires * SEC;
    return DFS_OK;
}

/* The brokers cannot check the credential of an external user. They trust the gateway
 * only if their own configuration gives it this way of logging in. */
static int admit_external (const links_t *self, const Dfs__User *sender,
                           const Dfs__OpAccount *request, dfs_error_t *err)
{
    const bool sso = request->step == DFS__ACCOUNT_STEP__ACCOUNT_SSO_LOGIN;

    if (!sso && request->step != DFS__ACCOUNT_STEP__ACCOUNT_PAM_LOGIN)
        return DFS_OK;
    if (!request->session || !request->gateway)
        return fail_reason (err, DFS_EINVAL, REASON_ACCOUNT_MALFORMED);
    const cluster_node_t *node =
        cluster_gateway (self->config.cluster, request->gateway);
    if (node && (sso ? node->gateway.sso_secret_sha256 : node->gateway.pam_service) &&
        strcmp (node->gateway.user, sender->name) == 0)
        return DFS_OK;
    return fail (err, DFS_ECONFIG,
                 "the brokers' cluster.cfg has no '%s' for gateway %s: run "
                 "'dfs-cluster apply'",
                 sso ? "sso-secret-sha256" : "pam-service", request->gateway);
}

int login_admit (links_t *self, const session_t *session, job_t *job,
                 Dfs__OpAccount *request, dfs_error_t *err)
{
    const Dfs__User *sender = registry_user_by_id (self->registry, job->user);

    /* Other users must not be able to test passwords, or to prolong their session. */
    if ((request->session || request->step == DFS__ACCOUNT_STEP__ACCOUNT_LOGIN) &&
        (session->acts_for || !sender || !(sender->gateway || sender->admin)))
        return fail (err, DFS_EPERM, "only a gateway may start a web session");
    if (request->session && admit_session (self, request, err) < 0)
        return err->code;
    if (admit_external (self, sender, request, err) < 0)
        return err->code;
    if (request->step != DFS__ACCOUNT_STEP__ACCOUNT_END_SESSION)
        message_set (request, session_id, session->login_id);
    if (request->step == DFS__ACCOUNT_STEP__ACCOUNT_LINK_LOGIN &&
        admit_link (self, job, request, err) < 0)
        return err->code;
    if (request->secret.len > 0) {
        uint8_t *digest = arena_need (job->out, DIGEST_LEN);

        digest_sha256 (request->secret.data, request->secret.len, digest);
        request->secret = (ProtobufCBinaryData){DIGEST_LEN, digest};
    }
    if (request->step == DFS__ACCOUNT_STEP__ACCOUNT_LOGIN &&
        !account_password_matches (registry_user_by_id (self->registry, request->user),
                                   &request->secret))
        return fail_reason (err, DFS_EPERM, REASON_PASSWORD_WRONG);
    return DFS_OK;
}
