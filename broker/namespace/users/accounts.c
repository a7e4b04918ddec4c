/* SPDX-License-Identifier: MPL-2.0 */
/* Applies OpAccount and serves Account, on the storage thread. A user's password,
 * invitation link and web sessions are in User.web. The leader has replaced each secret
 * of the operation by its digest (links/clients/login.c), so neither the log nor the
 * record holds anything with which a reader could log in. */
#include <string.h>

#include "broker/namespace/access/access.h"
#include "broker/namespace/access/walk.h"
#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/records/acl.h"
#include "broker/namespace/records/dir_path.h"
#include "broker/namespace/users/users.h"
#include "common/hash/digest.h"
#include "common/units.h"
#include "msgs/auth/account.h"
#include "msgs/auth/names.h"
#include "msgs/auth/user_name.h"
#include "msgs/features.h"
#include "msgs/transport/envelope.h"

enum { SHARED_MAX = 200 }; /* directories in one reply */

static bool may_log_others_in (const catalog_t *catalog, uint32_t asker)
{
    return principal_is_gateway (catalog, asker) || principal_is_admin (catalog, asker);
}

/* --- changes --- */

/* Returns true if REQUEST ends SESSION. */
static bool ends_session (const Dfs__OpAccount *request, const Dfs__WebSession *session)
{
    const bool named = session->id == request->session_id;

    switch (request->step) {
    case DFS__ACCOUNT_STEP__ACCOUNT_END_SESSION:
        return named;
    case DFS__ACCOUNT_STEP__ACCOUNT_CHANGE_PASSWORD:
        return !named;
    case DFS__ACCOUNT_STEP__ACCOUNT_INVITE:
    case DFS__ACCOUNT_STEP__ACCOUNT_ACCEPT:
        return !named && !session->has_machine;
    default:
        return false;
    }
}

/* Returns a copy of the account of USER with the sessions that outlast REQUEST, and
 * with space for one more. */
static Dfs__WebAccount *copy_account (op_t *op, const Dfs__User *user,
                                      const Dfs__OpAccount *request)
{
    Dfs__WebAccount *web = message_new (op->scratch, web_account);
    const size_t n = user->web ? user->web->n_sessions : 0;

    if (user->web)
        *web = *user->web;
    web->sessions = arena_need (op->scratch, (n + 1) * sizeof *web->sessions);
    web->n_sessions = 0;
    for (size_t i = 0; i < n; i++)
        if (account_session_is_live (user, user->web->sessions[i], op_confirmed (op)) &&
            !ends_session (request, user->web->sessions[i]))
            web->sessions[web->n_sessions++] = user->web->sessions[i];
    return web;
}

/* The oldest session makes way if the user has too many. */
static int add_session (op_t *op, Dfs__User *user, const Dfs__WebSession *given,
                        dfs_error_t *err)
{
    Dfs__WebAccount *web = user->web;

    if (!given || !given->id || given->digest.len != DIGEST_LEN ||
        account_session (user, given->id, op->time))
        return fail_reason (err, DFS_EINVAL, REASON_ACCOUNT_MALFORMED);
    Dfs__WebSession *session = message_new (op->scratch, web_session);
    *session = *given;
    session->base.n_unknown_fields = 0;
    set_field (session, made_ns, op->time);
    web->sessions[web->n_sessions++] = session;
    if (web->n_sessions > ACCOUNT_SESSIONS_MAX) {
        web->sessions++;
        web->n_sessions--;
    }
    return 0;
}

static int set_password (Dfs__WebAccount *web, Dfs__Password *password,
                         dfs_error_t *err)
{
    if (!account_cost_is_valid (password) || password->verifier.len != DIGEST_LEN)
        return fail_reason (err, DFS_EINVAL, REASON_ACCOUNT_MALFORMED);
    web->password = password;
    password->base.n_unknown_fields = 0; /* they could fill the catalog */
    web->has_invitation = web->has_invited_until_ns = false;
    return 0;
}

static int invite (const op_t *op, Dfs__WebAccount *web, const Dfs__OpAccount *request,
                   dfs_error_t *err)
{
    if (request->secret.len != DIGEST_LEN || request->for_ns > UINT64_MAX - op->time)
        return fail_reason (err, DFS_EINVAL, REASON_ACCOUNT_MALFORMED);
    web->password = NULL;
    set_field (web, invitation, request->secret);
    set_field (web, invited_until_ns, op->time + request->for_ns);
    return 0;
}

/* Finds the user whom REQUEST changes, and checks the permission or the credential. */
static int authorize (const op_t *op, const Dfs__OpAccount *request,
                      const Dfs__User **user, dfs_error_t *err)
{
    const catalog_t *catalog = &op->ns->catalog;

    *user = may_log_others_in (catalog, op->user)
                ? catalog_user (catalog, request->user)
                : NULL;
    switch (request->step) {
    case DFS__ACCOUNT_STEP__ACCOUNT_END_SESSION:
        *user = catalog_user (catalog, op->user);
        return account_session (*user, request->session_id, op->time)
                   ? 0
                   : fail_reason (err, DFS_ENOENT, REASON_NO_WEB_SESSION);
    case DFS__ACCOUNT_STEP__ACCOUNT_INVITE:
        if (!principal_is_admin (catalog, op->user))
            return refuse (err, DFS_EPERM);
        *user = principal_find (catalog, request->name ? request->name : "");
        if (*user && (*user)->external)
            return fail_reason (err, DFS_EINVAL, REASON_EXTERNAL_PASSWORD);
        return account_is_person (*user) ? 0
               : *user ? fail_reason (err, DFS_EINVAL, REASON_ACCOUNT_NOT_PERSON)
                       : fail_reason (err, DFS_ENOENT, REASON_NO_USER);
    case DFS__ACCOUNT_STEP__ACCOUNT_ACCEPT:
        return account_invitation_matches (*user, &request->secret, op->time)
                   ? 0
                   : fail_reason (err, DFS_EPERM, REASON_INVITATION_LINK_INVALID);
    case DFS__ACCOUNT_STEP__ACCOUNT_LINK_LOGIN: /* the leader has checked the link */
        return *user && !(*user)->removed ? 0 : refuse (err, DFS_EPERM);
    case DFS__ACCOUNT_STEP__ACCOUNT_PAM_LOGIN: /* the leader has checked the gateway */
    case DFS__ACCOUNT_STEP__ACCOUNT_SSO_LOGIN:
        return account_is_external (*user)
                   ? 0
                   : fail_reason (err, DFS_EPERM, REASON_NOT_EXTERNAL);
    case DFS__ACCOUNT_STEP__ACCOUNT_CHANGE_PASSWORD:
        *user = catalog_user (catalog, op->user);
        break;
    case DFS__ACCOUNT_STEP__ACCOUNT_LOGIN:
        break;
    default:
        return fail_reason (err, DFS_EINVAL, REASON_ACCOUNT_MALFORMED);
    }
    return account_password_matches (*user, &request->secret)
               ? 0
               : fail_reason (err, DFS_EPERM, REASON_PASSWORD_WRONG);
}

/* Records a login link like an ended session, so that no other gateway accepts it. */
static int spend_link (op_t *op, Dfs__User *user, const Dfs__OpAccount *request,
                       dfs_error_t *err)
{
    Dfs__OpLogout *link = message_new (op->scratch, op_logout);

    link->id = request->session_id;
    link->expires = request->for_ns / SEC;
    bool used = link->expires <= user->logged_out_until;
    for (size_t i = 0; i < user->n_logouts; i++)
        used |= user->logouts[i]->id == link->id;
    logout_record (op, user, link);
    return used ? refuse (err, DFS_EPERM) : 0;
}

int op_account (op_t *op, const Dfs__OpAccount *request, dfs_error_t *err)
{
    const Dfs__AccountStep step = request->step;
    const bool accepts = step == DFS__ACCOUNT_STEP__ACCOUNT_ACCEPT;
    const Dfs__User *old;
    int rc = authorize (op, request, &old, err);

    if (rc < 0 || !old)
        return rc;
    Dfs__User user = *old;
    user.web = copy_account (op, old, request);
    /* A reset is the remedy for a stolen browser, however that has logged in. */
    if (step == DFS__ACCOUNT_STEP__ACCOUNT_INVITE && user.id != op->user)
        user.web->n_sessions = 0;
    if (step == DFS__ACCOUNT_STEP__ACCOUNT_INVITE)
        rc = invite (op, user.web, request, err);
    if (accepts || step == DFS__ACCOUNT_STEP__ACCOUNT_CHANGE_PASSWORD)
        rc = set_password (user.web, request->password, err);
    if (step == DFS__ACCOUNT_STEP__ACCOUNT_LINK_LOGIN && request->for_ns &&
        op->ns->view.level >= FEATURE_SPENT_LOGINS)
        rc = spend_link (op, &user, request, err);
    if (rc == 0 && (accepts || step == DFS__ACCOUNT_STEP__ACCOUNT_LOGIN ||
                    step == DFS__ACCOUNT_STEP__ACCOUNT_LINK_LOGIN ||
                    step == DFS__ACCOUNT_STEP__ACCOUNT_PAM_LOGIN ||
                    step == DFS__ACCOUNT_STEP__ACCOUNT_SSO_LOGIN))
        rc = add_session (op, &user, request->session, err);
    return rc < 0 ? rc : users_write (op, &user, err);
}

bool accounts_revoke (op_t *op, Dfs__User *user, const char *label)
{
    const bool uninvites = strcmp (label, NAMES_INVITATIONS) == 0;
    Dfs__OpAccount like = DFS__OP_ACCOUNT__INIT;

    if (!user->web || (uninvites && !user->web->has_invitation))
        return false;
    if (!uninvites) /* the same sessions end as at a reset */
        like.step = DFS__ACCOUNT_STEP__ACCOUNT_INVITE;
    user->web = copy_account (op, user, &like);
    if (uninvites)
        user->web->has_invitation = user->web->has_invited_until_ns = false;
    return uninvites;
}

void accounts_end_sessions (op_t *op, Dfs__User *user)
{
    if (!user->web)
        return;
    Dfs__WebAccount *web = message_new (op->scratch, web_account);
    *web = *user->web;
    web->n_sessions = 0;
    user->web = web;
}

/* --- lookups --- */

Dfs__WebAccount *accounts_summary (const Dfs__User *user, arena_t *arena)
{
    if (!user->web)
        return NULL;
    Dfs__WebAccount *web = message_new (arena, web_account);
    web->password = user->web->password ? message_new (arena, password) : NULL;
    message_tell (web, invited_until_ns, user->web->invited_until_ns);
    return web;
}

static char *copy_text (arena_t *arena, const char *text)
{
    return text ? arena_dup (arena, text, strlen (text)) : NULL;
}

static void describe_password (const Dfs__Password *from, arena_t *arena,
                               Dfs__AccountReply *out)
{
    out->password = message_new (arena, password);
    out->password->salt.len = from->salt.len;
    out->password->salt.data =
        memcpy (arena_need (arena, from->salt.len), from->salt.data, from->salt.len);
    out->password->passes = from->passes;
    out->password->memory_kib = from->memory_kib;
}

static void describe_sessions (const Dfs__User *user, uint64_t now, arena_t *arena,
                               Dfs__AccountReply *out)
{
    out->sessions =
        arena_need (arena, (user->web->n_sessions + 1) * sizeof *out->sessions);
    for (size_t i = 0; i < user->web->n_sessions; i++) {
        const Dfs__WebSession *from = user->web->sessions[i];

        if (!account_session_is_live (user, from, now))
            continue;
        Dfs__WebSession *to = message_new (arena, web_session);
        to->id = from->id;
        to->expires = from->expires;
        set_field (to, made_ns, from->made_ns);
        to->has_machine = from->has_machine;
        to->address = copy_text (arena, from->address);
        to->browser = copy_text (arena, from->browser);
        out->sessions[out->n_sessions++] = to;
    }
}

/* Returns 1 if DIR itself grants a permission to USER, else 0 or a negative code. */
static int is_shared_with (namespace_t *self, uint64_t dir, uint32_t user,
                           dfs_error_t *err)
{
    Dfs__RecAcl *acl;
    const int rc = acl_get (&self->view, self->scratch, dir, &acl, err);

    for (size_t i = 0; rc > 0 && i < acl->n_shares; i++)
        if (principal_includes (&self->catalog, acl->shares[i]->who, user))
            return 1;
    return rc < 0 ? rc : 0;
}

/* Adds DIR to the reply, unless it was deleted or USER cannot reach it. */
static int add_shared (namespace_t *self, uint64_t dir, uint32_t user, arena_t *arena,
                       Dfs__AccountReply *out, dfs_error_t *err)
{
    ProtobufCBinaryData path;
    place_t at;
    access_verdict_t verdict = {0};
    int rc = dir_path_get (self, arena, dir, &path, err);

    if (rc < 0)
        return self->view.broken ? rc : 0;
    const where_t where = {0, (const char *)path.data, path.len};
    rc = access_check (&self->view, self->scratch, SUBJECT (user), &where, 0,
                       ACCESS_READ, &at, err);
    if (rc == 0 && at.inode == dir)
        rc = access_decide (&self->view, self->scratch, SUBJECT (user), INSIDE (dir),
                            ACCESS_READ_IN, &verdict, err);
    if (rc <= 0)
        return self->view.broken ? rc : 0;
    Dfs__SharedDir *row = message_new (arena, shared_dir);
    row->path = path;
    row->right = (Dfs__Right)verdict.right;
    out->shared[out->n_shared++] = row;
    return 0;
}

static int describe_shared (namespace_t *self, uint32_t user, arena_t *arena,
                            Dfs__AccountReply *out, dfs_error_t *err)
{
    uint64_t *dirs;
    size_t n = 0;
    int rc = access_visible_dirs (&self->view, arena, user, &dirs, &n, err);

    out->shared = arena_need (arena, SHARED_MAX * sizeof *out->shared);
    for (size_t i = 0; rc >= 0 && i < n && out->n_shared < SHARED_MAX; i++) {
        if (i > 0 && dirs[i] == dirs[i - 1])
            continue;
        arena_reset (self->scratch);
        rc = is_shared_with (self, dirs[i], user, err);
        if (rc > 0)
            rc = add_shared (self, dirs[i], user, arena, out, err);
    }
    return rc < 0 ? rc : 0;
}

static const Dfs__User *find_invited (const catalog_t *catalog,
                                      const ProtobufCBinaryData *digest, uint64_t now)
{
    for (size_t i = 0; i < catalog->n_users; i++)
        if (account_invitation_matches (catalog->users[i], digest, now))
            return catalog->users[i];
    return NULL;
}

/* People type their name in any case. Two users of an earlier release can differ only
 * in that, and must then type it exactly. */
static const Dfs__User *find_typed (const catalog_t *catalog, const char *name)
{
    const Dfs__User *found = NULL;
    size_t n = 0;

    for (size_t i = 0; i < catalog->n_users; i++) {
        const Dfs__User *user = catalog->users[i];

        if (!account_is_person (user) || !user_name_equal (user->name, name))
            continue;
        if (strcmp (user->name, name) == 0)
            return user;
        found = user;
        n++;
    }
    return n == 1 ? found : NULL;
}

int namespace_account (namespace_t *self, const Dfs__Account *request, uint32_t asker,
                       uint64_t now, arena_t *arena, Dfs__AccountReply *out,
                       dfs_error_t *err)
{
    const catalog_t *catalog = &self->catalog;
    const bool own = !request->name && !request->has_invitation && !request->external;
    const int rc = state_begin (self, err);

    dfs__account_reply__init (out);
    if (rc < 0)
        return rc;
    if (!own && !may_log_others_in (catalog, asker))
        return fail (err, DFS_EPERM,
                     "only a gateway may look up the account of a user");
    const Dfs__User *user = own             ? catalog_user (catalog, asker)
                            : request->name ? find_typed (catalog, request->name)
                            : request->external
                                ? principal_find_external (catalog, request->external)
                                : find_invited (catalog, &request->invitation, now);
    if (!user)
        return 0;
    set_field (out, user, user->id);
    out->name = copy_text (arena, user->name);
    if (user->web && user->web->password)
        describe_password (user->web->password, arena, out);
    message_tell (out, external, account_is_external (user));
    message_tell (out, uid, out->external ? user->uid : 0);
    if (own && user->web)
        describe_sessions (user, now, arena, out);
    return own && request->shared ? describe_shared (self, asker, arena, out, err) : 0;
}
