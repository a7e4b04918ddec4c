/* SPDX-License-Identifier: MPL-2.0 */
/* Serves Users.credentials, on the storage thread. A reply has secrets only if the
 * request names the recent audit record of its sender's export. */
#include <string.h>

#include "broker/namespace/access/access.h"
#include "broker/namespace/access/walk.h"
#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/records/dir_path.h"
#include "broker/namespace/records/dir_settings.h"
#include "common/bytes.h"
#include "common/units.h"
#include "msgs/auth/access_secret.h"
#include "msgs/auth/key_grant.h"
#include "msgs/auth/names.h"
#include "msgs/auth/token.h"
#include "msgs/transport/envelope.h"

enum { PAGE_BYTES = 64 * 1024 }; /* the record that exceeds this ends the page */
#define RECEIPT_LIFETIME (600 * SEC)

typedef struct listing {
    namespace_t *ns;
    arena_t *arena;
    dfs_error_t *err;
    uint64_t top;   /* the directory to which the grants are narrowed */
    char *top_path; /* it ends in a slash */
} listing_t;

/* Sets *ONLY to the ID of the key that the audit record RECEIPT covers, or 0 for all.
 */
static int check_receipt (const listing_t *self, uint64_t receipt, uint32_t asker,
                          uint64_t now, uint64_t *only)
{
    uint8_t key[KEY_MAX];
    Dfs__RecAudit *rec;
    const int rc =
        table_read (&self->ns->view, T_AUDIT, key, key_id (key, receipt),
                    &dfs__rec_audit__descriptor, self->arena, &rec, self->err);

    if (rc < 0)
        return rc;
    if (rc == 0 || rec->user != asker || rec->time_ns + RECEIPT_LIFETIME < now ||
        !rec->reason || rec->reason->number != REASON_AUDIT_CREDENTIALS_EXPORT)
        return fail (self->err, DFS_EPERM, "the export has no recent audit record");
    *only = rec->reason->n_arguments ? rec->reason->arguments[0]->number : 0;
    return 0;
}

static int find_inode (const listing_t *self, const char *path, uint64_t *inode)
{
    const where_t where = {0, path, strlen (path)};
    place_t at;

    arena_reset (self->ns->scratch);
    const int rc =
        walk_existing (&self->ns->view, self->ns->scratch, &where, 0, &at, self->err);
    *inode = rc == 0 ? at.inode : 0;
    return rc == DFS_ENOENT || rc == DFS_ENOTDIR || rc == DFS_ELOOP ? 0 : rc;
}

/* Sets *OUT to the path of DIR, a slash and PREFIX. A deleted directory gets NULL,
 * because its former path may now lead to another one. */
static int find_path (const listing_t *self, uint64_t dir, const char *prefix,
                      char **out)
{
    ProtobufCBinaryData path;
    uint64_t found = 0;
    int rc = dir_path_get (self->ns, self->arena, dir, &path, self->err);

    if (rc < 0)
        return rc;
    char *text = arena_need (self->arena, path.len + strlen (prefix) + 2);
    *(char *)mempcpy (text, path.data, path.len) = 0;
    rc = find_inode (self, text, &found);
    strcpy (stpcpy (text + path.len, path.len > 1 ? "/" : ""), prefix);
    *out = found == dir ? text : NULL;
    return rc;
}

/* Adds the part of STORED that lies in the top directory to KEY. */
static int add_grant (const listing_t *self, Dfs__KeyGrant stored, Dfs__User *key)
{
    const char *prefix = stored.prefix ? stored.prefix : "";
    access_verdict_t verdict = {0};
    char *path = NULL;
    int rc = dir_settings_resolve (&self->ns->view, &stored.dir, self->err);

    if (rc < 0 || (rc = find_path (self, stored.dir, prefix, &path)) < 0 || !path)
        return rc;
    const size_t len = strlen (path), top = strlen (self->top_path);
    const size_t end = len - strlen (prefix) > top ? len - strlen (prefix) : top;
    if (strncmp (path, self->top_path, len < top ? len : top) != 0)
        return 0;
    Dfs__KeyGrant *grant =
        message_add (self->arena, key, grants, message_new (self->arena, key_grant));
    grant->actions = stored.actions;
    grant->s3 = stored.s3;
    grant->prefix = len > end ? path + end : NULL;
    grant->path = end > top ? path + top - 1 : self->top_path + top - 1;
    if (end > top)
        path[end - 1] = 0;
    rc = access_decide (&self->ns->view, self->ns->scratch, SUBJECT (key->owner),
                        INSIDE (end > top ? stored.dir : self->top), ACCESS_READ_IN,
                        &verdict, self->err);
    message_tell (grant, owner_right, verdict.right > 0 ? (uint32_t)verdict.right : 0);
    return rc < 0 ? rc : 0;
}

/* The statements of a policy govern all grants, but are stored with the directory of
 * the first one. If KEY lacks them, they get the directory of its own first grant. */
static void add_statements (const listing_t *self, const Dfs__User *stored,
                            Dfs__User *key)
{
    if (!key->n_grants || !stored->n_grants ||
        key_policy_is_text (key->grants[0]->s3) ||
        !key_policy_is_text (stored->grants[0]->s3))
        return;
    Dfs__KeyGrant *grant =
        message_add (self->arena, key, grants, message_new (self->arena, key_grant));
    *grant = *key->grants[0];
    grant->actions = KEY_LIST;
    grant->s3 = stored->grants[0]->s3;
    memmove (key->grants + 1, key->grants, (key->n_grants - 1) * sizeof *key->grants);
    key->grants[0] = grant;
}

/* Adds STORED to OUT. With HMAC, the record has its secrets. */
static int add_principal (const listing_t *self, const Dfs__User *stored,
                          const uint8_t *hmac, Dfs__UsersReply *out)
{
    char secret[ACCESS_TEXT_MAX + 1] = "";
    Dfs__WebAccount web = DFS__WEB_ACCOUNT__INIT;
    Dfs__User user = *stored;
    Dfs__KeyGrant grant;

    user.n_logouts = user.n_grants = 0;
    user.grants = NULL;
    for (size_t i = 0; self->top_path && key_grant_at (stored, i, &grant); i++) {
        const int rc = add_grant (self, grant, &user);
        if (rc < 0)
            return rc;
    }
    add_statements (self, stored, &user);
    web.password = hmac && stored->web ? stored->web->password : NULL;
    user.web = web.password ? &web : NULL;
    if (user.access) /* a stored secret begins with its nonce */
        set_field (&user, secret_tag,
                   namespace_hmac_id (self->ns) ^
                       (user.secret.len >= 8 ? get_be64 (user.secret.data) : 0));
    if (hmac && user.access && !stored->has_secret)
        token_secret (hmac, user.access, secret);
    else if (hmac && user.access && !access_secret_decrypt (hmac, &user.secret, secret))
        *secret = 0; /* a rotation of cluster-hmac has revoked it */
    user.secret = (ProtobufCBinaryData){strlen (secret), (uint8_t *)secret};
    user.has_secret = user.secret.len > 0;
    /* Copy the record, because the catalog may change before the reply is sent. */
    uint8_t *packed = arena_need (self->arena, dfs__user__get_packed_size (&user));
    const size_t len = dfs__user__pack (&user, packed);
    Dfs__User *copy = dfs__user__unpack (arena_allocator (self->arena), len, packed);
    explicit_bzero (secret, sizeof secret);
    if (!copy)
        return refuse (self->err, DFS_ENOMEM);
    message_add (self->arena, out, users, copy);
    return (int)len;
}

int namespace_credentials (namespace_t *ns, const Dfs__Users *request,
                           const uint8_t key[32], uint32_t asker, uint64_t now,
                           arena_t *arena, Dfs__UsersReply *out, dfs_error_t *err)
{
    listing_t self = {ns, arena, err, 0, NULL};
    uint64_t only = 0;
    int rc = state_begin (ns, err);

    dfs__users_reply__init (out);
    if (rc == 0 && !principal_is_admin (&ns->catalog, asker))
        rc = fail (err, DFS_EPERM, "only administrators can export credentials");
    if (rc == 0 && request->receipt)
        rc = check_receipt (&self, request->receipt, asker, now, &only);
    if (rc == 0)
        rc = find_inode (&self, request->credentials, &self.top);
    if (rc == 0 && self.top)
        rc = find_path (&self, self.top, "", &self.top_path);
    for (size_t i = 0, bytes = 0; rc >= 0 && !out->more && i < ns->catalog.n_users;
         i++) {
        const Dfs__User *user = ns->catalog.users[i];

        if (user->id <= request->from || (only && user->id != only) || user->removed ||
            user->gateway || user->anonymous ||
            (user->owner && names_is_download_link (user->name)))
            continue;
        rc = add_principal (&self, user, request->receipt ? key : NULL, out);
        message_tell (
            out, more,
            rc > 0 && ((bytes += (size_t)rc) > PAGE_BYTES || arena_size (arena) > MIB));
    }
    return rc < 0 ? rc : 0;
}
