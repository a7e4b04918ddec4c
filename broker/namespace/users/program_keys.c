/* SPDX-License-Identifier: MPL-2.0 */
/* Creates and removes program keys, which are rows of the table `user`. */
#include "broker/namespace/users/program_keys.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "broker/namespace/access/access.h"
#include "broker/namespace/access/walk.h"
#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/history/planted.h"
#include "broker/namespace/records/acl.h"
#include "broker/namespace/records/dentry.h"
#include "broker/namespace/records/file_link.h"
#include "broker/namespace/records/inode.h"
#include "broker/namespace/users/download_links.h"
#include "broker/namespace/users/key_records.h"
#include "broker/namespace/users/users.h"
#include "msgs/auth/key_grant.h"
#include "msgs/auth/keys.h"
#include "msgs/auth/names.h"
#include "msgs/features.h"
#include "msgs/path.h"
#include "msgs/transport/envelope.h"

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
    user.link = NULL;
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

int program_keys_check_new (const op_t *op, const Dfs__User *key, dfs_error_t *err)
{
    const Dfs__OpKeyEdit like = {.access = key->access, .has_secret = true};
    const int rc = check_limits (&op->ns->catalog, key->owner, err);

    return rc < 0 || !key->access ? rc
                                  : check_credential (&op->ns->catalog, &like, err);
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

/* Revokes OLD, and stores its copy KEY as a new key whose secret nobody has. Whatever
 * depends on OLD ends with it: sessions, tokens, presigned URLs and public ACLs. */
static int reissue_key (op_t *op, const Dfs__User *old, Dfs__User *key,
                        dfs_error_t *err)
{
    const catalog_t *catalog = &op->ns->catalog;
    char access[32];

    /* The secret follows from this ID, which no user can get for a generated secret. */
    snprintf (access, sizeof access, "moved-%" PRIu64, op->index);
    key->id = catalog->users[catalog->n_users - 1]->id + 1;
    key->access = old->access ? access : NULL;
    key->n_keys = 0;
    key->has_secret = key->has_origin = false;
    key->created_on = NULL;
    int rc = program_keys_check_new (op, key, err);
    if (rc < 0 || (rc = catalog_check_room (catalog, key, err)) < 0 ||
        (rc = program_keys_remove (op, old, err)) < 0 ||
        (rc = catalog_write (op, T_USER, key->id, &key->base, err)) < 0 ||
        (rc = catalog_reload (op, err)) < 0)
        return rc;
    return key_names_separate (op, key->id, err);
}

static int update_key (op_t *op, const Dfs__User *old, const Dfs__OpKeyEdit *request,
                       dfs_error_t *err)
{
    const catalog_t *catalog = &op->ns->catalog;
    const bool guards = op->view->level >= FEATURE_REISSUED_KEYS &&
                        !PLANTED_HISTORY (ACCESS_BUG_KEY_KEEPS_SECRET);
    Dfs__User user = *old;

    if (request->n_grants) {
        /* Gateways cache whether a key has a policy, so that must never change. */
        int rc = key_grant_has_policy (old) && request->grants[0]->s3
                     ? key_grants_record (op, request, &user, err)
                     : fail_reason (err, DFS_EINVAL, REASON_KEY_WITHOUT_POLICY);
        if (rc < 0 || (rc = acl_note_revoked (op, err)) < 0)
            return rc;
    }
    if (request->owner) {
        const Dfs__User *owner = NULL;
        int rc = check_owner (op, request, &owner, err);
        if (rc == 0 && owner->id != old->owner && guards &&
            names_is_download_link (old->name))
            rc = fail_reason (err, DFS_EPERM, REASON_LINK_OWNER_FIXED);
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
        if (old->expired || (op->view->level < FEATURE_DISABLED_KEYS &&
                             old->expires_ns && old->expires_ns <= op->time))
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
    /* No owner can give a key more access than an active administrator does. */
    if (guards && user.owner != old->owner && !principal_is_admin (catalog, old->owner))
        return reissue_key (op, old, &user, err);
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
    user.has_origin = false; /* it no longer follows the key of another cluster */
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
