/* SPDX-License-Identifier: MPL-2.0 */
/* Implements dfs_account.h. Any thread may call these functions. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/access/password.h"
#include "client/lib/access/users.h"
#include "client/lib/dfs_account.h"
#include "client/lib/session/client.h"
#include "common/hash/digest.h"
#include "common/memory.h"
#include "common/rng.h"
#include "msgs/auth/account.h"
#include "msgs/auth/token.h"
#include "msgs/auth/user_name.h"
#include "msgs/reason.h"
#include "msgs/transport/envelope.h"

enum { INVITATION_LEN = 24 };

/* --- passwords --- */

/* Puts the HASH of PASSWORD for the user NAME (NULL: the caller) into BODY. A name
 * without a password gets a random salt, so that the attempt takes equally long. */
static int prove (dfs_t *dfs, const char *name, const char *password,
                  uint8_t hash[DIGEST_LEN], Dfs__OpAccount *body, dfs_error_t *err)
{
    SCOPED Dfs__AccountReply *found = NULL;
    new_password_t decoy;
    const int rc = client_ask (
        dfs, MESSAGE (Account, account, .name = message_text (name)), &found, err);

    if (rc < 0)
        return rc;
    password_choose_salt (&decoy);
    message_set (body, user, found->user);
    message_set (body, secret, DATA (hash, DIGEST_LEN));
    return password_hash (password, found->password ? found->password : &decoy.record,
                          hash, err);
}

int dfs_account_change_password (dfs_t *dfs, const char *current, const char *password,
                                 dfs_error_t *err)
{
    Dfs__OpAccount body = DFS__OP_ACCOUNT__INIT;
    uint8_t hash[DIGEST_LEN];
    new_password_t next;
    int rc = password_make (&next, password, err);

    body.step = DFS__ACCOUNT_STEP__ACCOUNT_CHANGE_PASSWORD;
    body.password = &next.record;
    if (rc == 0)
        rc = prove (dfs, NULL, current, hash, &body, err);
    if (rc == 0)
        rc = client_change (dfs, OP_OF (account, &body), err);
    explicit_bzero (hash, sizeof hash);
    return rc;
}

/* --- invitations --- */

int dfs_account_add (dfs_t *dfs, const char *name, bool admin, dfs_error_t *err)
{
    int rc = user_name_check (name, USER_NAME_LOCAL, err);

    /* No session has the ID 0. The attempt shows whether the user could be invited. */
    if (rc == 0)
        rc = dfs_account_end_session (dfs, 0, err);
    if (rc != DFS_ENOENT)
        return rc;
    return client_change (dfs, USER_EDIT (name, ADD, NONZERO (admin, admin)), err);
}

int dfs_account_invite (dfs_t *dfs, const char *name, uint64_t for_ns, char *secret,
                        dfs_error_t *err)
{
    uint8_t raw[INVITATION_LEN];

    rng_secret (raw, sizeof raw);
    digest_hex (raw, sizeof raw, secret);
    explicit_bzero (raw, sizeof raw);
    return client_change (dfs,
                          OP (account, .step = DFS__ACCOUNT_STEP__ACCOUNT_INVITE,
                              .name = message_text (name),
                              WITH (secret, BYTES (secret)),
                              WITH (for_ns, for_ns ? for_ns : INVITATION_LIFETIME)),
                          err);
}

static int find_invited (dfs_t *dfs, const char *secret, uint32_t *user, char *name,
                         dfs_error_t *err)
{
    SCOPED Dfs__AccountReply *found = NULL;
    uint8_t digest[DIGEST_LEN];

    digest_sha256 (secret, strlen (secret), digest);
    const int rc = client_ask (
        dfs,
        MESSAGE (Account, account, WITH (invitation, DATA (digest, sizeof digest))),
        &found, err);
    if (rc < 0)
        return rc;
    if (!found->name)
        return fail_reason (err, DFS_EPERM, REASON_INVITATION_LINK_INVALID);
    *user = found->user;
    snprintf (name, DFS_ACCOUNT_TEXT, "%s", found->name);
    return 0;
}

int dfs_account_invited (dfs_t *dfs, const char *secret, char *name, dfs_error_t *err)
{
    return find_invited (dfs, secret, &(uint32_t){0}, name, err);
}

/* --- sessions --- */

/* The token is signed with a random key that nobody keeps. The brokers recognize it by
 * its digest. */
static int start_session (dfs_t *dfs, Dfs__AccountStep step, Dfs__OpAccount body,
                          const dfs_session_options_t *options, dfs_login_t *login,
                          dfs_error_t *err)
{
    Dfs__WebSession session = DFS__WEB_SESSION__INIT;
    uint8_t key[32], digest[DIGEST_LEN];
    dfs_login_t made = {0};
    uint64_t now;
    int rc = dfs_cluster_time (dfs, &now, err);

    if (rc < 0)
        return rc;
    rng_secret (key, sizeof key);
    token_make_for_user (key, TOKEN_SESSION, body.user, now / SEC + options->seconds,
                         made.token);
    token_parse (made.token, &session.id, &session.expires);
    digest_sha256 (made.token, strlen (made.token), digest);
    message_set (&session, digest, ((ProtobufCBinaryData){sizeof digest, digest}));
    session.address = message_text (options->address);
    session.browser = message_text (options->browser);
    body.gateway = message_text (options->gateway);
    body.session = &session;
    body.step = step;
    rc = client_change (dfs, OP_OF (account, &body), err);
    if (rc == 0)
        *login = made;
    explicit_bzero (key, sizeof key);
    explicit_bzero (&made, sizeof made);
    return rc;
}

int dfs_account_login (dfs_t *dfs, const char *name, const char *password,
                       const dfs_session_options_t *options, dfs_login_t *login,
                       dfs_error_t *err)
{
    Dfs__OpAccount body = DFS__OP_ACCOUNT__INIT;
    uint8_t hash[DIGEST_LEN];
    int rc = prove (dfs, name, password, hash, &body, err);

    if (rc == 0)
        rc = start_session (dfs, DFS__ACCOUNT_STEP__ACCOUNT_LOGIN, body, options, login,
                            err);
    explicit_bzero (hash, sizeof hash);
    return rc;
}

int dfs_account_accept (dfs_t *dfs, const char *secret, const char *password,
                        const dfs_session_options_t *options, dfs_login_t *login,
                        dfs_error_t *err)
{
    Dfs__OpAccount body = DFS__OP_ACCOUNT__INIT;
    char name[DFS_ACCOUNT_TEXT];
    new_password_t first;
    int rc = find_invited (dfs, secret, &body.user, name, err);

    if (rc == 0)
        rc = password_make (&first, password, err);
    if (rc < 0)
        return rc;
    body.has_user = true;
    body.password = &first.record;
    message_set (&body, secret, BYTES (secret));
    return start_session (dfs, DFS__ACCOUNT_STEP__ACCOUNT_ACCEPT, body, options, login,
                          err);
}

int dfs_account_login_link (dfs_t *dfs, const char *token,
                            const dfs_session_options_t *options, dfs_login_t *login,
                            dfs_error_t *err)
{
    Dfs__OpAccount body = DFS__OP_ACCOUNT__INIT;

    message_set (&body, user, token_user (token));
    message_set (&body, secret, BYTES (token));
    return start_session (dfs, DFS__ACCOUNT_STEP__ACCOUNT_LINK_LOGIN, body, options,
                          login, err);
}

int dfs_account_find_external (dfs_t *dfs, const char *name, const char *id,
                               dfs_external_account_t *account, dfs_error_t *err)
{
    SCOPED Dfs__AccountReply *found = NULL;
    const int rc = client_ask (dfs,
                               MESSAGE (Account, account, .name = message_text (name),
                                        .external = name ? NULL : message_text (id)),
                               &found, err);

    if (rc < 0)
        return rc;
    if (!found->external || !found->name)
        return fail (err, DFS_ENOENT, "no active external user has this name or ID");
    *account = (dfs_external_account_t){.user = found->user, .uid = found->uid};
    snprintf (account->name, sizeof account->name, "%s", found->name);
    return 0;
}

int dfs_account_login_external (dfs_t *dfs, const dfs_external_account_t *account,
                                bool sso, const dfs_session_options_t *options,
                                dfs_login_t *login, dfs_error_t *err)
{
    Dfs__OpAccount body = DFS__OP_ACCOUNT__INIT;

    message_set (&body, user, account->user);
    return start_session (dfs,
                          sso ? DFS__ACCOUNT_STEP__ACCOUNT_SSO_LOGIN
                              : DFS__ACCOUNT_STEP__ACCOUNT_PAM_LOGIN,
                          body, options, login, err);
}

int dfs_account_sessions (dfs_t *dfs,
                          int (*each) (const dfs_web_session_t *session, void *arg),
                          void *arg, dfs_error_t *err)
{
    SCOPED Dfs__AccountReply *reply = NULL;
    int rc = client_ask (dfs, MESSAGE (Account, account), &reply, err);

    for (size_t i = 0; rc == 0 && i < reply->n_sessions; i++) {
        const Dfs__WebSession *from = reply->sessions[i];
        const dfs_web_session_t session = {
            .id = from->id,
            .made_ns = from->made_ns,
            .expires_ns = from->expires * SEC,
            .address = from->address ? from->address : "",
            .browser = from->browser ? from->browser : "",
            .link = from->has_machine};
        rc = each (&session, arg);
    }
    return rc;
}

int dfs_account_end_session (dfs_t *dfs, uint64_t id, dfs_error_t *err)
{
    return client_change (dfs,
                          OP (account, .step = DFS__ACCOUNT_STEP__ACCOUNT_END_SESSION,
                              WITH (session_id, id)),
                          err);
}

int dfs_account_shared (dfs_t *dfs,
                        int (*each) (const char *path, enum dfs_right right, void *arg),
                        void *arg, dfs_error_t *err)
{
    SCOPED Dfs__AccountReply *reply = NULL;
    int rc =
        client_ask (dfs, MESSAGE (Account, account, WITH (shared, true)), &reply, err);

    for (size_t i = 0; rc == 0 && i < reply->n_shared; i++) {
        const Dfs__SharedDir *dir = reply->shared[i];
        char *path = memory_printf ("%.*s", (int)dir->path.len, (char *)dir->path.data);

        rc = each (path, (enum dfs_right)dir->right, arg);
        free (path);
    }
    return rc;
}
