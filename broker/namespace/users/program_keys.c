/* SPDX-License-Identifier: MPL-2.0 */
/* Creates and removes program keys, which are rows of the table `user`, and serves the
 * gateways' requests for access keys and settings. */
#include "broker/namespace/users/program_keys.h"

#include <stdio.h>
#include <string.h>

#include "broker/namespace/access/access.h"
#include "broker/namespace/access/walk.h"
#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/records/acl.h"
#include "broker/namespace/records/dentry.h"
#include "broker/namespace/records/dir_path.h"
#include "broker/namespace/records/dir_settings.h"
#include "broker/namespace/records/file_link.h"
#include "broker/namespace/records/inode.h"
#include "broker/namespace/records/xattrs.h"
#include "broker/namespace/users/download_links.h"
#include "broker/namespace/users/key_records.h"
#include "broker/namespace/users/users.h"
#include "msgs/auth/access_secret.h"
#include "msgs/auth/key_grant.h"
#include "msgs/auth/keys.h"
#include "msgs/auth/names.h"
#include "msgs/auth/token.h"
#include "msgs/features.h"
#include "msgs/path.h"
#include "msgs/public_grant.h"
#include "msgs/transport/envelope.h"
#include "msgs/xattr_set.h"

enum {
    KEYS_PER_OWNER = 1024,
    ACCESS_LEN = 20,
    /* Removed keys are purged when the catalog has more rows than this. */
    PURGE_THRESHOLD = USERS_MAX / 2,
    PURGE_BATCH = 2, /* keys purged for each key that is removed */
};

int program_keys_remove (op_t *op, const Dfs__User *program, dfs_error_t *err)
{
    Dfs__User user = *program;

    set_field (&user, removed, true);
    user.n_keys = user.n_grants = 0;
    user.access = NULL;
    user.has_secret = false;
    const int rc = file_link_remove (op, user.id, err);
    return rc < 0 ? rc : catalog_write (op, T_USER, user.id, &user.base, err);
}

/* Deletes a few rows of removed keys if the catalog is large. Such a row still names
 * the author of earlier changes, but counts toward USERS_MAX. The row with the highest
 * ID is never deleted, so that no ID is reused. */
static int purge_removed (op_t *op, dfs_error_t *err)
{
    const catalog_t *catalog = &op->ns->catalog;
    int rc = 0, n = 0;
    uint8_t key[4];

    for (size_t i = 0; rc == 0 && catalog->n_users > PURGE_THRESHOLD &&
                       n < PURGE_BATCH && i + 1 < catalog->n_users;
         i++)
        if (catalog->users[i]->owner && catalog->users[i]->removed) {
            put32 (key, catalog->users[i]->id);
            rc = table_del (op, T_USER, key, sizeof key, err);
            n++;
        }
    return rc;
}

int program_keys_remove_all (op_t *op, uint32_t owner, dfs_error_t *err)
{
    const catalog_t *catalog = &op->ns->catalog;
    int rc = 0;

    for (size_t i = 0; rc == 0 && i < catalog->n_users; i++)
        if (catalog->users[i]->owner == owner && !catalog->users[i]->removed)
            rc = program_keys_remove (op, catalog->users[i], err);
    return rc;
}

/* --- creating and removing keys --- */

static int check_owner (const op_t *op, const Dfs__OpKeyEdit *request,
                        const Dfs__User **owner, dfs_error_t *err)
{
    const catalog_t *catalog = &op->ns->catalog;
    const char *name = request->owner;

    *owner = name ? principal_find (catalog, name) : catalog_user (catalog, op->user);
    if (principal_program_key (catalog, op->user))
        return fail_reason (err, DFS_EPERM, REASON_KEY_BY_KEY);
    if (name && !principal_is_admin (catalog, op->user) &&
        (!*owner || (*owner)->id != op->user))
        return fail_reason (err, DFS_EPERM, REASON_KEY_FOR_OTHER);
    if (request->mount && !principal_is_admin (catalog, op->user))
        return fail_reason (err, DFS_EPERM, REASON_MOUNT_KEY_ADMIN_ONLY);
    if (!*owner || (*owner)->group || (*owner)->owner || (*owner)->gateway)
        return fail_reason (err, DFS_ENOENT, REASON_NO_USER_NAMED, name ? name : "");
    return 0;
}

static int check_limits (const catalog_t *catalog, uint32_t owner, dfs_error_t *err)
{
    size_t n = 0;

    for (size_t i = 0; i < catalog->n_users; i++)
        n += catalog->users[i]->owner == owner && !catalog->users[i]->removed;
    if (n >= KEYS_PER_OWNER)
        return fail_reason (err, DFS_ETOOBIG, REASON_PROGRAM_KEY_LIMIT, KEYS_PER_OWNER);
    return catalog->n_users < USERS_MAX
               ? 0
               : fail_reason (err, DFS_ETOOBIG, REASON_USER_LIMIT);
}

/* Checks that REQUEST has exactly one valid and unused credential: a public key, or an
 * access key ID. */
static int check_credential (const catalog_t *catalog, const Dfs__OpKeyEdit *request,
                             dfs_error_t *err)
{
    if (request->has_key == (request->access != NULL))
        return fail_reason (err, DFS_EINVAL, REASON_KEY_KIND);
    if (request->has_key)
        return users_check_key (catalog, &request->key, err);
    if (!request->has_secret && /* the leader has checked a chosen ID */
        (strspn (request->access, "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789") !=
             ACCESS_LEN ||
         strlen (request->access) != ACCESS_LEN))
        return fail_reason (err, DFS_EINVAL, REASON_ACCESS_ID_INVALID, ACCESS_LEN);
    for (size_t i = 0; i < catalog->n_users; i++)
        if (catalog->users[i]->access &&
            strcmp (catalog->users[i]->access, request->access) == 0)
            return fail_reason (err, DFS_EEXIST, REASON_ACCESS_ID_TAKEN);
    return 0;
}

/* Resolves the directory to which the key is restricted, and checks that OWNER has at
 * least the key's permission there. */
static int find_dir (op_t *op, const Dfs__OpKeyEdit *request, uint32_t owner,
                     uint64_t *dir, dfs_error_t *err)
{
    const Dfs__Right highest = namespace_level (op->ns) >= FEATURE_MANAGE_KEYS
                                   ? DFS__RIGHT__RIGHT_MANAGE
                                   : DFS__RIGHT__RIGHT_WRITE;
    access_verdict_t verdict;
    place_t at;

    if (!request->has_path || !request->has_most || request->most > highest)
        return fail_reason (err, DFS_EINVAL, REASON_KEY_SCOPE_INVALID);
    *dir = ROOT_INODE;
    if (namespace_level (op->ns) >= FEATURE_KEY_GRANTS && !request->path_base &&
        request->path.len == 1 && *request->path.data == '/' &&
        !names_is_download_link (request->name))
        return 0; /* the key follows its owner */
    int rc = access_check (op->view, op->scratch, SUBJECT (owner), WHERE (request),
                           WALK_FOLLOW, ACCESS_READ, &at, err);
    if (rc == DFS_ENOENT)
        return fail_reason (err, rc, REASON_KEY_DIRECTORY_MISSING);
    if (rc == 0 && at.type != DFS__FILE_TYPE__FILE_DIRECTORY)
        rc = fail_reason (err, DFS_ENOTDIR, REASON_KEY_NOT_DIRECTORY);
    if (rc < 0 ||
        (rc = access_decide (op->view, op->scratch, SUBJECT (owner), INSIDE (at.inode),
                             ACCESS_READ_IN, &verdict, err)) < 0)
        return rc;
    const int right = verdict.right;
    *dir = at.inode;
    if (right == DFS__RIGHT__RIGHT_WRITE && (int)request->most > right)
        return fail_reason (err, DFS_EPERM, REASON_KEY_OWNER_NO_MANAGER);
    return right >= (int)request->most
               ? 0
               : fail_reason (err, DFS_EPERM, REASON_KEY_EXCEEDS_OWNER, right);
}

static int add_key (op_t *op, const Dfs__OpKeyEdit *request, dfs_error_t *err)
{
    const catalog_t *catalog = &op->ns->catalog;
    Dfs__User user = DFS__USER__INIT;
    Dfs__UserKey key = DFS__USER_KEY__INIT, *keys = &key;
    const Dfs__User *owner = NULL;
    uint64_t dir = 0;
    int rc = keys_check_user (request->name, err);

    if (rc == 0)
        rc = check_owner (op, request, &owner, err);
    if (rc == 0)
        rc = key_names_check (op, request->name, owner, err);
    if (rc == 0)
        rc = key_origin_record (op, request->created_on, &user, err);
    if (rc == 0)
        rc = check_limits (catalog, owner->id, err);
    if (rc == 0)
        rc = check_credential (catalog, request, err);
    if (rc == 0 && !request->n_grants)
        rc = find_dir (op, request, owner->id, &dir, err);
    if (rc < 0)
        return rc;
    user.id = catalog->users[catalog->n_users - 1]->id + 1;
    user.name = request->name;
    set_field (&user, owner, owner->id);
    set_field (&user, dir, dir);
    set_field (&user, most, request->most);
    user.access = request->access;
    user.has_secret = request->has_secret;
    user.secret = request->secret;
    user.has_mount = user.mount = request->mount;
    key.key = request->key;
    key.kind = DFS__KEY_KIND__KEY_MACHINE;
    set_field (&key, made_ns, op->time);
    if (request->invite_ns) {
        key.kind = DFS__KEY_KIND__KEY_INVITATION;
        set_field (&key, ends_ns, op->time + request->invite_ns);
    }
    user.has_expires_ns = request->expires_ns != 0;
    user.expires_ns = request->expires_ns;
    user.keys = &keys;
    user.n_keys = request->has_key;
    if (request->n_grants && (rc = key_grants_record (op, request, &user, err)) < 0)
        return rc;
    if (namespace_level (op->ns) >= FEATURE_KEY_GRANTS)
        return users_write (op, &user, err);
    rc = catalog_write (op, T_USER, user.id, &user.base, err);
    return rc < 0 ? rc : catalog_reload_user (op, user.id, err);
}

static int update_key (op_t *op, const Dfs__User *old, const Dfs__OpKeyEdit *request,
                       dfs_error_t *err)
{
    const catalog_t *catalog = &op->ns->catalog;
    Dfs__User user = *old;

    if (request->owner) {
        const Dfs__User *owner = NULL;
        int rc = check_owner (op, request, &owner, err);
        if (rc == 0 && owner->id != old->owner && strchr (old->name, '/'))
            rc = key_names_check (op, old->name, owner, err);
        if (rc == 0)
            rc = check_limits (catalog, owner->id, err);
        if (rc == 0)
            rc = acl_note_revoked (op, err);
        if (rc < 0)
            return rc;
        user.owner = owner->id;
    }
    if (request->has_expires_ns) {
        if (old->expired || (old->expires_ns && old->expires_ns <= op->time))
            user.has_disabled = user.disabled = user.has_expired = false;
        user.has_expires_ns = request->expires_ns != 0;
        user.expires_ns = request->expires_ns;
    }
    /* The leader sends an empty update. The key may have been extended in the meantime.
     */
    if (user.expires_ns && user.expires_ns <= op->time && !user.disabled) {
        set_field (&user, disabled, true);
        set_field (&user, expired, true);
    }
    return users_write (op, &user, err);
}

static int renew_key (op_t *op, const Dfs__User *old, const Dfs__OpKeyEdit *request,
                      dfs_error_t *err)
{
    Dfs__User user = *old;

    if (!old->access || !request->access || names_is_download_link (old->name))
        return fail_reason (err, DFS_EINVAL, REASON_RENEW_NOT_ACCESS_KEY);
    /* A generated secret follows from the ID, so only a chosen one can keep it. */
    const bool same = request->has_secret && strcmp (old->access, request->access) == 0;
    const int rc = same ? 0 : check_credential (&op->ns->catalog, request, err);
    user.access = request->access;
    user.has_secret = request->has_secret;
    user.secret = request->secret;
    return rc < 0 ? rc : users_write (op, &user, err);
}

int program_keys_edit (op_t *op, const Dfs__OpKeyEdit *request, dfs_error_t *err)
{
    const Dfs__User *old = NULL;

    if (request->expires_ns && request->expires_ns <= op->time)
        return fail_reason (err, DFS_EINVAL, REASON_EXPIRY_PASSED);
    if (!request->remove && !request->update)
        return add_key (op, request, err);
    int rc = key_names_find (op, request->name, &old, err);
    if (rc < 0)
        return rc;
    if (request->update)
        return (request->renew ? renew_key : update_key) (op, old, request, err);
    if (request->has_key && namespace_level (op->ns) >= FEATURE_KEY_NAMES)
        set_field (op->result, other_key, !key_machine_label (old, &request->key));
    rc = program_keys_remove (op, old, err);
    if (rc == 0)
        rc = purge_removed (op, err);
    return rc < 0 ? rc : catalog_reload (op, err);
}

/* --- requests of gateways --- */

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
                     "cluster-hmac key: create the access key again");
    if (!(out->acl_secret = arena_alloc (arena, TOKEN_SECRET)))
        return refuse (err, DFS_ENOMEM);
    snprintf (name, sizeof name, "acl:%u", program->id);
    token_secret (key, name, out->acl_secret);
    return 0;
}

static int describe_link (namespace_t *self, const Dfs__User *link,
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
    if (!may_read_secret (catalog, program, asker) || program->anonymous)
        return fail (err, DFS_ENOENT, "no such access key");
    if (download_link_is_key (program) ? !download_links_allowed (self, program->owner)
                                       : as_link)
        return fail (err, DFS_ENOENT, "no such download link");
    if (program->has_linked_ns)
        return describe_link (self, program, key, arena, out, err);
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
    out->paths = arena_dup (arena, &path, sizeof path);
    out->n_paths = out->paths != NULL;
    out->has_right = tree.right > 0;
    out->right = (Dfs__Right)tree.right;
    return out->paths ? describe_secret (program, key, arena, out, err)
                      : refuse (err, DFS_ENOMEM);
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
