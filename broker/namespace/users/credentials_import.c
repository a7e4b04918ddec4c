/* SPDX-License-Identifier: MPL-2.0 */
/* Applies OpCredentials, on the storage thread. An import can be repeated. It replaces
 * only remote groups and remote keys, because their own cluster defines them. */
#include <string.h>

#include "broker/namespace/access/walk.h"
#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/records/acl.h"
#include "broker/namespace/users/key_records.h"
#include "broker/namespace/users/program_keys.h"
#include "broker/namespace/users/users.h"
#include "msgs/auth/account.h"
#include "msgs/auth/credentials.h"
#include "msgs/auth/key_grant.h"
#include "msgs/auth/names.h"
#include "msgs/features.h"
#include "msgs/transport/envelope.h"

/* Adds the machines of GIVEN that USER lacks. The key from a new keys directory is the
 * successor of the unlabeled key from the lost one. */
static int add_machines (op_t *op, const Dfs__User *given, Dfs__User *user,
                         dfs_error_t *err)
{
    int rc = 0;

    for (size_t i = 0; rc == 0 && i < given->n_keys; i++) {
        Dfs__UserKey *key = message_new (op->scratch, user_key);

        key->key = given->keys[i]->key;
        key->label = given->keys[i]->label;
        set_field (key, made_ns, op->time);
        if (key_machine_label (user, &key->key) || (!key->label && user->has_key))
            continue;
        if ((rc = users_check_key (&op->ns->catalog, &key->key, err)) == 0)
            rc = users_add_key (op, user, key, err);
    }
    return rc;
}

static int import_user (op_t *op, const Dfs__User *given, dfs_error_t *err)
{
    const Dfs__User *old = principal_find_user (&op->ns->catalog, given->name);

    if (!old)
        return fail_reason (err, DFS_ENOENT, REASON_NO_USER);
    Dfs__User user = *old;
    Dfs__WebAccount web =
        old->web ? *old->web : (Dfs__WebAccount)DFS__WEB_ACCOUNT__INIT;
    if (given->web && old->external)
        return fail_reason (err, DFS_EINVAL, REASON_EXTERNAL_PASSWORD);
    if (given->web && old->has_origin)
        return fail_reason (err, DFS_EINVAL, REASON_ACCOUNT_NOT_PERSON);
    if (given->web) {
        if (web.has_invitation ||
            (web.password && !account_digests_match (&web.password->verifier,
                                                     &given->web->password->verifier)))
            return fail_reason (err, DFS_EEXIST, REASON_IMPORT_SUPERSEDED);
        web.password = given->web->password;
        web.password->base.n_unknown_fields = 0;
        user.web = &web;
    }
    const int rc = add_machines (op, given, &user, err);
    return rc < 0 ? rc : users_write (op, &user, err);
}

static int import_group (op_t *op, const Dfs__OpCredentials *request, Dfs__User *group,
                         dfs_error_t *err)
{
    const catalog_t *catalog = &op->ns->catalog;
    const Dfs__User *old = key_names_holder (op, group->name);

    if (old && (!old->group || !old->has_origin || old->origin != group->origin))
        return fail_reason (err, DFS_EEXIST, REASON_REMOTE_NAME_TAKEN);
    if (!old && catalog->n_users >= USERS_MAX)
        return fail_reason (err, DFS_ETOOBIG, REASON_USER_LIMIT);
    if (old)
        *group = *old;
    set_field (group, group, true);
    group->n_members = request->n_members;
    group->members =
        arena_need (op->scratch, (group->n_members + 1) * sizeof (uint32_t));
    for (size_t i = 0; i < request->n_members; i++) {
        const Dfs__User *user = principal_find_user (catalog, request->members[i]);

        if (!user)
            return fail_reason (err, DFS_ENOENT, REASON_NO_USER_NAMED,
                                request->members[i]);
        group->members[i] = user->id;
    }
    const int rc = acl_note_revoked (op, err);
    return rc < 0 ? rc : users_write (op, group, err);
}

/* The owner needs no permission now, because each request of the key checks it. A
 * symbolic link is refused, since it could lead the key to another tree. */
static int add_grants (op_t *op, const Dfs__User *given, Dfs__User *key,
                       dfs_error_t *err)
{
    for (size_t i = 0; i < given->n_grants; i++) {
        const Dfs__KeyGrant *from = given->grants[i];
        Dfs__KeyGrant *grant = message_add (op->scratch, key, grants,
                                            message_new (op->scratch, key_grant));
        const where_t where = {0, from->path, strlen (from->path)};
        const size_t mark = arena_mark (op->scratch);
        place_t at;
        const int rc =
            walk_existing (op->view, op->scratch, &where, WALK_PUBLIC, &at, err);

        if (rc < 0 && rc != DFS_ENOENT && rc != DFS_ENOTDIR && rc != DFS_ELOOP)
            return rc;
        if (rc < 0 || at.type != DFS__FILE_TYPE__FILE_DIRECTORY)
            return fail_reason (err, DFS_ENOENT, REASON_KEY_GRANT_REFUSED, from->path,
                                (uint32_t)(rc != DFS_ENOENT));
        arena_rewind (op->scratch, mark);
        set_field (grant, dir, at.inode);
        grant->actions = from->actions;
        grant->prefix = from->prefix;
        grant->s3 = from->s3;
        const int most = key_actions_bound (grant->actions);
        if (given->n_grants == 1 && !grant->prefix && !grant->s3 &&
            key_actions_of (most) == grant->actions) { /* as `key add` stores it */
            set_field (key, dir, at.inode);
            set_field (key, most, (Dfs__Right)most);
            key->n_grants = 0;
        }
    }
    return 0;
}

/* Keeps the rule that a key is revoked with the machine that has created it. */
static void add_creator (op_t *op, const ProtobufCBinaryData *machine, Dfs__User *key)
{
    for (size_t i = 0; !key->created_on && i < op->ns->catalog.n_users; i++) {
        const char *label = key_machine_label (op->ns->catalog.users[i], machine);

        if (!label)
            continue;
        key->created_on = message_new (op->scratch, key_origin);
        key->created_on->label = (char *)(uintptr_t)label;
        set_field (key->created_on, machine, *machine);
        set_field (key->created_on, user, op->ns->catalog.users[i]->id);
    }
}

/* Returns the latest record that stands for KEY, or NULL. A key may have got another
 * owner before its removal. */
static const Dfs__User *find_earlier (const op_t *op, const Dfs__User *key)
{
    const catalog_t *catalog = &op->ns->catalog;
    const Dfs__User *removed = NULL;

    for (size_t i = catalog->n_users; i-- > 0;) {
        const Dfs__User *old = catalog->users[i];

        if (!old->owner || strcmp (names_short (old->name), key->name) != 0)
            continue;
        if (key->origin ? old->origin == key->origin && !old->removed
                        : old->owner == key->owner)
            return old;
        if (old->removed && !key->origin && op->view->level >= FEATURE_REISSUED_KEYS)
            removed = old;
    }
    return removed;
}

static int import_key (op_t *op, const Dfs__OpCredentials *request, Dfs__User *key,
                       dfs_error_t *err)
{
    const catalog_t *catalog = &op->ns->catalog;
    const Dfs__User *given = request->principal,
                    *owner = principal_find_user (catalog, request->owner);

    if (!owner)
        return fail_reason (err, DFS_ENOENT, REASON_NO_USER_NAMED, request->owner);
    set_field (key, owner, owner->id);
    const Dfs__User *old = find_earlier (op, key);
    if (old && !(given->access ? old->access && strcmp (old->access, given->access) == 0
                               : key_machine_label (old, &given->keys[0]->key) != NULL))
        return fail_reason (err, DFS_EEXIST, REASON_IMPORT_SUPERSEDED);
    /* The key would keep its secret, and get the access of another person. */
    if (old && old->owner != owner->id && !principal_is_admin (catalog, old->owner) &&
        op->view->level >= FEATURE_REISSUED_KEYS)
        return fail_reason (err, DFS_EEXIST, REASON_IMPORT_SUPERSEDED);
    if (old && !key->origin)
        return 0;
    const bool expired = given->expires_ns && given->expires_ns <= op->time;
    message_tell (key, expires_ns, given->expires_ns);
    message_tell (key, disabled, given->disabled || expired);
    message_tell (key, expired, !given->disabled && expired);
    message_tell (key, mount, given->mount);
    key->access = given->access;
    key->has_secret = given->has_secret;
    key->secret = given->secret;
    key->id = old ? old->id : key->id;
    key->limit = old ? old->limit : NULL;
    if (given->created_on)
        add_creator (op, &given->created_on->machine, key);
    int rc = old ? acl_note_revoked (op, err) : program_keys_check_new (op, key, err);
    if (rc == 0 && (!old || old->owner != owner->id))
        rc = key_names_check (op, key->name, owner, err);
    if (rc == 0)
        rc = add_machines (op, given, key, err);
    if (rc == 0)
        rc = add_grants (op, given, key, err);
    return rc < 0 ? rc : users_write (op, key, err);
}

int op_credentials (op_t *op, const Dfs__OpCredentials *request, dfs_error_t *err)
{
    const catalog_t *catalog = &op->ns->catalog;
    const Dfs__User *given = request->principal;
    Dfs__User next = DFS__USER__INIT;

    set_field (op->result, version, op->index);
    if (!given) /* an export has only its audit record */
        return 0;
    if (credentials_check_import (request, err) < 0)
        return refuse (err, DFS_EINVAL);
    next.id = catalog->n_users ? catalog->users[catalog->n_users - 1]->id + 1 : 1;
    next.name = given->name;
    message_tell (&next, origin, given->origin);
    return request->owner ? import_key (op, request, &next, err)
           : given->group ? import_group (op, request, &next, err)
                          : import_user (op, given, err);
}
