/* SPDX-License-Identifier: MPL-2.0 */
/* Serves the requests of gateways for access keys and settings, and lets a gateway act
 * for a key or a user. */
#include <stdio.h>
#include <string.h>

#include "broker/namespace/access/access.h"
#include "broker/namespace/access/walk.h"
#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/records/dir_path.h"
#include "broker/namespace/records/dir_settings.h"
#include "broker/namespace/records/file_link.h"
#include "broker/namespace/records/inode.h"
#include "broker/namespace/records/xattrs.h"
#include "broker/namespace/users/download_links.h"
#include "broker/namespace/users/key_records.h"
#include "broker/namespace/users/program_keys.h"
#include "broker/namespace/users/users.h"
#include "common/hash/digest.h"
#include "msgs/auth/access_secret.h"
#include "msgs/auth/account.h"
#include "msgs/auth/key_grant.h"
#include "msgs/auth/token.h"
#include "msgs/features.h"
#include "msgs/path.h"
#include "msgs/public_grant.h"
#include "msgs/transport/envelope.h"
#include "msgs/xattr_set.h"

static const Dfs__User *find_access_key (const catalog_t *catalog, const char *id)
{
    for (size_t i = 0; i < catalog->n_users; i++)
        if (catalog->users[i]->access && strcmp (catalog->users[i]->access, id) == 0)
            return catalog->users[i];
    return NULL;
}

/* Returns true if ASKER may act on behalf of other users. Gateways may do so, and so
 * may administrators, because older clusters run their gateways as an administrator. */
static bool may_impersonate (const catalog_t *catalog, uint32_t asker)
{
    return principal_is_gateway (catalog, asker) || principal_is_admin (catalog, asker);
}

/* Returns true if PROGRAM, which may be NULL, is a valid access key whose secret ASKER
 * may read. The key's owner, gateways and administrators may read the secret. */
static bool may_read_secret (const catalog_t *catalog, const Dfs__User *program,
                             uint32_t asker)
{
    const Dfs__User *owner = program ? catalog_user (catalog, program->owner) : NULL;

    return owner && program->access && !program->disabled && !owner->disabled &&
           (owner->id == asker || may_impersonate (catalog, asker));
}

/* Returns true if WHO is a user who may authenticate, and who may therefore also use a
 * gateway. The broker that accepted the gateway's session for this user has already
 * verified the login. */
static bool is_active_user (const catalog_t *catalog, uint32_t who)
{
    const Dfs__User *user = catalog_user (catalog, who);

    return user && !user->owner && !user->group && !user->gateway && !user->removed &&
           !user->disabled;
}

int program_keys_impersonate (op_t *op, uint32_t who, dfs_error_t *err)
{
    const catalog_t *catalog = &op->ns->catalog;

    if (!who)
        return 0;
    if (!may_read_secret (catalog, principal_program_key (catalog, who), op->asker) &&
        !(may_impersonate (catalog, op->asker) && is_active_user (catalog, who)))
        return fail_reason (err, DFS_EPERM, REASON_ACCESS_REVOKED);
    op->user = who;
    return 0;
}

/* Adds the owner of PROGRAM, and its permission RIGHT on its own directory, to OUT. */
static int describe_access_key (const Dfs__User *program, int right, arena_t *arena,
                                Dfs__UsersReply *out, dfs_error_t *err)
{
    Dfs__User *user = arena_alloc (arena, sizeof *user);

    out->users = arena_alloc (arena, sizeof *out->users);
    if (!user || !out->users)
        return refuse (err, DFS_ENOMEM);
    dfs__user__init (user);
    user->id = program->id;
    set_field (user, owner, program->owner);
    Dfs__KeyGrant *all =
        message_add (arena, user, grants, message_new (arena, key_grant));
    all->actions = key_grant_actions (program);
    all->s3 = key_grant_has_policy (program) ? (char *)(uintptr_t) "" : NULL;
    user->has_most = right > 0;
    user->most = (Dfs__Right)right;
    out->users[out->n_users++] = user;
    return 0;
}

/* Any ID can return as the chosen ID of another key. An identity therefore includes the
 * key's number, so that no gateway combines the old secret with the new permissions. */
static int describe_identity (const Dfs__User *program, arena_t *arena,
                              Dfs__UsersReply *out, dfs_error_t *err)
{
    char identity[ACCESS_TEXT_MAX + 16];

    snprintf (identity, sizeof identity, "%s:%u", program->access, program->id);
    out->identity = arena_dup (arena, identity, strlen (identity));
    return out->identity ? 0 : refuse (err, DFS_ENOMEM);
}

/* A chosen secret may be weak, so it must not sign ACLs, which other users can read. */
static int describe_secret (const Dfs__User *program, const uint8_t key[32],
                            arena_t *arena, Dfs__UsersReply *out, dfs_error_t *err)
{
    char name[32];

    if (!(out->secret = arena_alloc (arena, ACCESS_TEXT_MAX + 1)))
        return refuse (err, DFS_ENOMEM);
    if (!program->has_secret) {
        token_secret (key, program->access, out->secret);
        return 0;
    }
    if (!access_secret_decrypt (key, &program->secret, out->secret))
        return fail (err, DFS_ENOENT,
                     "the secret of this access key was stored under another "
                     "cluster-hmac key: run 'dfs-client key renew'");
    if (!(out->acl_secret = arena_alloc (arena, TOKEN_SECRET)))
        return refuse (err, DFS_ENOMEM);
    snprintf (name, sizeof name, "acl:%u", program->id);
    token_secret (key, name, out->acl_secret);
    return 0;
}

static int describe_link (namespace_t *self, const Dfs__User *link, uint32_t asker,
                          const uint8_t key[32], arena_t *arena, Dfs__UsersReply *out,
                          dfs_error_t *err)
{
    int rc = state_begin (self, err);

    out->paths = arena_need (arena, sizeof *out->paths);
    out->n_paths = 1;
    set_field (out, right, link->most);
    if (rc < 0 || (rc = download_link_path (self, arena, link, out->paths, err)) < 0 ||
        (rc = describe_access_key (link, (int)link->most, arena, out, err)) < 0 ||
        (rc = describe_identity (link, arena, out, err)) < 0)
        return rc;
    key_redact_path (self, link, asker, out->paths);
    return describe_secret (link, key, arena, out, err);
}

int namespace_access (namespace_t *self, const char *id, const uint8_t key[32],
                      uint32_t asker, uint32_t level, arena_t *arena,
                      Dfs__UsersReply *out, dfs_error_t *err)
{
    const catalog_t *catalog = &self->catalog;
    const bool as_link = strncmp (id, LINK_ID_PREFIX, strlen (LINK_ID_PREFIX)) == 0;
    const Dfs__User *program =
        find_access_key (catalog, as_link ? id + strlen (LINK_ID_PREFIX) : id);
    ProtobufCBinaryData path;
    place_t at;
    access_verdict_t tree = {0}, top = {0};

    dfs__users_reply__init (out);
    /* Neither S3 nor an older gateway would ask for the password of a link. */
    if (!may_read_secret (catalog, program, asker) || program->anonymous ||
        program->link)
        return fail (err, DFS_ENOENT, "no such access key");
    if (download_link_is_key (program) ? !access_allows_links (self, program->owner)
                                       : as_link)
        return fail (err, DFS_ENOENT, "no such download link");
    if (program->has_linked_ns)
        return describe_link (self, program, asker, key, arena, out, err);
    if (program->has_secret && level < FEATURE_CHOSEN_KEYS) /* it truncates IDs */
        return fail (err, DFS_ENOENT, "this access key needs dfs 0.4.0 or later");
    if (program->n_grants && level < FEATURE_KEY_GRANTS)
        return fail (err, DFS_ENOENT, "this access key needs dfs 0.5.0 or later");
    uint64_t dir = program->n_grants ? ROOT_INODE : program->dir;
    int rc = state_begin (self, err);
    if (rc == 0)
        rc = dir_settings_resolve (&self->view, &dir, err);
    if (rc == 0)
        rc = dir_path_get (self, arena, dir, &path, err);
    arena_reset (self->scratch);
    if (rc == 0)
        rc = walk_existing (&self->view, self->scratch,
                            (&(where_t){0, (const char *)path.data, path.len}), 0, &at,
                            err);
    if (rc == 0 && at.inode != dir)
        rc = fail (err, DFS_ENOENT, "the directory of this key no longer exists");
    self->view.ways = self->ways;
    if (rc == 0) /* a download link needs no subdirectory */
        rc = access_decide (
            &self->view, self->scratch, SUBJECT (program->id), INSIDE (dir),
            download_link_is_key (program) ? ACCESS_READ_IN : ACCESS_WRITE_TREE, &tree,
            err);
    self->view.ways = NULL;
    if (rc >= 0)
        rc = access_decide (&self->view, self->scratch, SUBJECT (program->id),
                            INSIDE (dir), ACCESS_READ_IN, &top, err);
    if (rc >= 0)
        rc = describe_access_key (program, top.right, arena, out, err);
    if (rc == 0 && self->view.level >= FEATURE_CHOSEN_KEYS)
        rc = describe_identity (program, arena, out, err);
    if (rc < 0)
        return rc;
    key_redact_path (self, program, asker, &path);
    out->paths = arena_dup (arena, &path, sizeof path);
    out->n_paths = out->paths != NULL;
    out->has_right = tree.right > 0;
    out->right = (Dfs__Right)tree.right;
    return out->paths ? describe_secret (program, key, arena, out, err)
                      : refuse (err, DFS_ENOMEM);
}

int namespace_web_link (namespace_t *self, const Dfs__Users *request,
                        const uint8_t key[32], uint32_t asker, arena_t *arena,
                        Dfs__UsersReply *out, dfs_error_t *err)
{
    const Dfs__User *link = find_access_key (&self->catalog, request->web_link);
    uint8_t digest[DIGEST_LEN];

    dfs__users_reply__init (out);
    if (!may_read_secret (&self->catalog, link, asker) || !link->link ||
        !access_allows_links (self, link->owner))
        return fail (err, DFS_ENOENT, "no such link");
    if (request->has_link_password && link->link->password) {
        digest_sha256 (request->link_password.data, request->link_password.len, digest);
        if (!account_digests_match (&link->link->password->verifier,
                                    &(ProtobufCBinaryData){sizeof digest, digest}))
            return fail (err, DFS_EPERM, "the password is wrong");
    }
    out->web_link = message_new (arena, outside_grant);
    arena_reset (self->scratch);
    int rc = describe_link (self, link, asker, key, arena, out, err);
    rc = rc < 0 ? rc : download_link_describe (self, link, arena, out->web_link, err);
    key_redact_path (self, link, asker, &out->web_link->path);
    return rc;
}

int namespace_settings (namespace_t *self, const ProtobufCBinaryData *path,
                        uint32_t asker, arena_t *arena, Dfs__UsersReply *out,
                        dfs_error_t *err)
{
    const where_t where = {0, (const char *)path->data, path->len};
    Dfs__Attr attr = DFS__ATTR__INIT;
    Dfs__RecInode *rec;
    place_t at;

    dfs__users_reply__init (out);
    if (!may_impersonate (&self->catalog, asker))
        return fail (err, DFS_EPERM, "only a gateway may read these settings");
    int rc = state_begin (self, err);
    arena_reset (self->scratch);
    if (rc == 0)
        rc = walk_existing (&self->view, self->scratch, &where, WALK_FOLLOW, &at, err);
    if (rc == DFS_ENOENT || rc == DFS_ENOTDIR)
        return 0;
    if (rc == 0)
        rc = inode_must (&self->view, self->scratch, at.inode, &rec, err);
    if (rc == 0)
        rc = xattrs_describe (&self->view, arena, rec, NULL, &attr, err);
    /* An older gateway would decide alone, so it sees only an ACL that is in force. */
    Dfs__OutsideGrant acl = {.path = *path, .suspended = true};
    if (rc < 0 || (rc = access_describe_acl (self, &at, true, &acl, err)) < 0)
        return rc;
    out->settings = attr.xattrs;
    for (size_t i = 0; i < attr.n_xattrs; i++)
        if (path_xattr_is_setting (attr.xattrs[i]->name.data,
                                   attr.xattrs[i]->name.len) &&
            !(acl.suspended && xattr_has_name (attr.xattrs[i], PUBLIC_ACL_XATTR)))
            out->settings[out->n_settings++] = attr.xattrs[i];
    return 0;
}
