/* SPDX-License-Identifier: MPL-2.0 */
/* The stored names of all principals stay unique, so that no lookup, listing or audit
 * record is ambiguous. */
#include "broker/namespace/users/key_records.h"

#include <string.h>

#include "broker/namespace/access/access.h"
#include "broker/namespace/access/walk.h"
#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/records/dir_path.h"
#include "broker/namespace/users/program_keys.h"
#include "msgs/auth/key_grant.h"
#include "msgs/auth/names.h"
#include "msgs/auth/user_name.h"
#include "msgs/transport/envelope.h"

enum { GRANTS_PER_OWNER = 4096 }; /* one user must not fill the catalog */

/* --- grants --- */

/* A grant on the root needs no permission, because it only follows the owner. */
static int resolve_grant (op_t *op, uint32_t owner, const Dfs__KeyGrant *grant,
                          uint64_t *dir, dfs_error_t *err)
{
    const where_t where = {0, grant->path, strlen (grant->path)};
    access_verdict_t verdict = {0};
    place_t at;

    *dir = ROOT_INODE;
    if (strcmp (grant->path, "/") == 0)
        return 0;
    int rc = access_check (op->view, op->scratch, SUBJECT (owner), &where, WALK_FOLLOW,
                           ACCESS_READ, &at, err);
    if (rc == 0 && at.type != DFS__FILE_TYPE__FILE_DIRECTORY)
        rc = DFS_ENOTDIR;
    if (rc == 0) {
        *dir = at.inode;
        rc = access_decide (op->view, op->scratch, SUBJECT (owner), INSIDE (*dir),
                            ACCESS_READ_IN, &verdict, err);
    }
    if (rc >= 0)
        rc = verdict.right < key_actions_bound (grant->actions) ? DFS_EPERM : 0;
    const uint32_t cause = rc == DFS_ENOTDIR ? 1 : rc == DFS_EPERM ? 2 : 0;
    return cause || rc == DFS_ENOENT
               ? fail_reason (err, rc, REASON_KEY_GRANT_REFUSED, grant->path, cause)
               : rc;
}

int key_grants_record (op_t *op, const Dfs__OpKeyEdit *request, Dfs__User *key,
                       dfs_error_t *err)
{
    const catalog_t *catalog = &op->ns->catalog;
    size_t total = request->n_grants;

    if (key_grant_check (request, err) < 0 || names_is_download_link (key->name))
        return refuse (err, DFS_EINVAL);
    for (size_t i = 0; i < catalog->n_users; i++)
        total +=
            catalog->users[i]->owner == key->owner && catalog->users[i]->id != key->id
                ? catalog->users[i]->n_grants
                : 0;
    if (total > GRANTS_PER_OWNER)
        return fail_reason (err, DFS_ETOOBIG, REASON_KEY_GRANT_LIMIT, GRANTS_PER_OWNER);
    key->has_dir = key->has_most = false;
    key->n_grants = 0;
    key->grants = NULL;
    for (size_t i = 0; i < request->n_grants; i++) {
        Dfs__KeyGrant *grant = message_add (op->scratch, key, grants,
                                            message_new (op->scratch, key_grant));
        const size_t mark = arena_mark (op->scratch);
        const int rc =
            resolve_grant (op, key->owner, request->grants[i], &grant->dir, err);

        if (rc < 0)
            return rc;
        arena_rewind (op->scratch, mark);
        grant->has_dir = true;
        grant->actions = request->grants[i]->actions;
        grant->prefix = request->grants[i]->prefix;
        grant->s3 = request->grants[i]->s3;
    }
    return 0;
}

void key_redact_path (namespace_t *self, const Dfs__User *key, uint32_t asker,
                      ProtobufCBinaryData *path)
{
    static uint8_t hidden[] = "/(hidden)";

    if (!path->len || key->owner != principal_owner (&self->catalog, asker))
        return;
    const int rc = access_check (&self->view, self->scratch, SUBJECT (key->owner),
                                 &(where_t){0, path->data, path->len}, 0, ACCESS_STAT,
                                 &(place_t){0}, &(dfs_error_t){0});
    if (rc < 0 && rc != DFS_ENOENT && rc != DFS_ENOTDIR) /* it may be deleted */
        *path = (ProtobufCBinaryData){sizeof hidden - 1, hidden};
}

int key_describe (namespace_t *self, Dfs__User *key, uint32_t asker, bool shown,
                  arena_t *arena, dfs_error_t *err)
{
    const Dfs__User stored = *key;

    key->n_grants = 0;
    if (!shown) {
        key->has_dir = key->has_most = false;
        key->access = NULL;
        key->created_on = NULL;
    }
    if (!shown || stored.n_grants == 0)
        return 0;
    /* Older clients must list the key too, so they get an upper bound. */
    set_field (key, dir, stored.n_grants == 1 ? stored.grants[0]->dir : ROOT_INODE);
    set_field (key, most, (Dfs__Right)key_actions_bound (key_grant_actions (&stored)));
    key->grants = NULL;
    for (size_t i = 0; i < stored.n_grants; i++) {
        Dfs__KeyGrant *grant =
            message_add (arena, key, grants, message_new (arena, key_grant));
        ProtobufCBinaryData path;
        const int rc = dir_path_get (self, arena, stored.grants[i]->dir, &path, err);

        if (rc < 0)
            return rc;
        path.data[path.len] = 0;
        key_redact_path (self, key, asker, &path);
        *grant = *stored.grants[i];
        grant->path = (char *)path.data;
    }
    return 0;
}

int namespace_may (namespace_t *self, const Dfs__Users *request, uint32_t asker,
                   dfs_error_t *err)
{
    static const enum access_action writes[] = {ACCESS_ADD, ACCESS_PUT, ACCESS_REMOVE};
    const char *path = request->may_s3     ? request->may_s3
                       : request->may_list ? request->may_list
                                           : request->may_write;
    const where_t where = {0, path, strlen (path)};
    int rc = state_begin (self, err);

    if (rc < 0)
        return rc;
    arena_reset (self->scratch);
    if (request->may_s3)
        return access_require (&self->view, self->scratch, SUBJECT (asker),
                               &(place_t){.name = path}, ACCESS_S3, err);
    if (request->may_list)
        return access_check (&self->view, self->scratch, SUBJECT (asker), &where, 0,
                             ACCESS_READ_IN, NULL, err);
    rc = DFS_EPERM;
    for (size_t i = 0; rc == DFS_EPERM && i < sizeof writes / sizeof *writes; i++)
        rc = access_check (&self->view, self->scratch, SUBJECT (asker), &where,
                           WALK_LIFT, writes[i], NULL, err);
    return rc;
}

/* --- names --- */

static bool is_shareable (const op_t *op, const char *name)
{
    return namespace_level (op->ns) >= FEATURE_KEY_NAMES &&
           !names_is_download_link (name);
}

static bool is_named (const Dfs__User *user, const char *name)
{
    return !user->removed && strcmp (names_short (user->name), names_short (name)) == 0;
}

/* Returns true if a lookup of the name of A or B could also mean the other. */
static bool shares_name (const Dfs__User *a, const Dfs__User *b)
{
    if (a->external || b->external)
        return !a->removed &&
               user_name_equal (names_short (a->name), names_short (b->name));
    return is_named (a, b->name);
}

static char *full_name (const op_t *op, const Dfs__User *key)
{
    const char *owner = principal_name (&op->ns->catalog, key->owner);
    char *name = arena_need (op->scratch, strlen (owner) + strlen (key->name) + 2);

    strcpy (stpcpy (stpcpy (name, owner), "/"), names_short (key->name));
    return name;
}

const Dfs__User *key_names_holder (const op_t *op, const char *name)
{
    const Dfs__User *found = principal_find (&op->ns->catalog, name);

    return found && found->owner && is_shareable (op, name) ? NULL : found;
}

int key_names_check (const op_t *op, const char *name, const Dfs__User *owner,
                     dfs_error_t *err)
{
    const catalog_t *catalog = &op->ns->catalog;

    /* The file of the owner's own key has the owner's name. */
    if (is_shareable (op, name) ? is_named (owner, name)
                                : principal_find (catalog, name) != NULL)
        return fail_reason (err, DFS_EEXIST, REASON_KEY_NAME_TAKEN);
    for (size_t i = 0; i < catalog->n_users; i++)
        if (catalog->users[i]->owner == owner->id && is_named (catalog->users[i], name))
            return fail_reason (err, DFS_EEXIST, REASON_KEY_NAME_OF_OWNER, owner->name);
    return 0;
}

int key_names_separate (op_t *op, uint32_t id, dfs_error_t *err)
{
    const catalog_t *catalog = &op->ns->catalog;
    const Dfs__User *stored = catalog_user (catalog, id);
    size_t holders = stored->name != names_short (stored->name), renamed = 0;
    int rc = 0;

    for (size_t i = 0; i < catalog->n_users; i++)
        holders += shares_name (catalog->users[i], stored);
    for (size_t i = 0; rc == 0 && holders > 1 && i < catalog->n_users; i++) {
        Dfs__User key = *catalog->users[i];

        if (!key.owner || !shares_name (&key, stored) ||
            (key.id != id && strchr (key.name, '/')))
            continue;
        key.name = full_name (op, &key);
        rc = catalog_write (op, T_USER, key.id, &key.base, err);
        renamed++;
    }
    return rc < 0 || !renamed ? rc : catalog_reload (op, err);
}

int key_names_follow_owner (op_t *op, uint32_t owner, dfs_error_t *err)
{
    const catalog_t *catalog = &op->ns->catalog;
    size_t renamed = 0;
    int rc = 0;

    for (size_t i = 0; rc == 0 && i < catalog->n_users; i++) {
        Dfs__User key = *catalog->users[i];

        if (key.owner != owner || key.removed || !strchr (key.name, '/'))
            continue;
        key.name = full_name (op, &key);
        rc = catalog_write (op, T_USER, key.id, &key.base, err);
        renamed++;
    }
    if (rc == 0 && renamed)
        rc = catalog_reload (op, err);
    return rc < 0 ? rc : key_names_separate (op, owner, err);
}

int key_names_find (const op_t *op, const char *name, const Dfs__User **out,
                    dfs_error_t *err)
{
    const catalog_t *catalog = &op->ns->catalog;
    const bool bare = name == names_short (name);
    const char *other = NULL;

    for (size_t i = 0; i < catalog->n_users; i++) {
        const Dfs__User *key = *out = catalog->users[i];

        if (!key->owner || key->anonymous || !is_named (key, name) ||
            (key->owner != op->user && !principal_is_admin (catalog, op->user)))
            continue;
        if (strcmp (key->name, name) == 0 || (bare && key->owner == op->user) ||
            (is_shareable (op, key->name) && strcmp (full_name (op, key), name) == 0))
            return 0;
        other = key->name;
    }
    return other && bare ? fail_reason (err, DFS_ENOENT, REASON_KEY_AMBIGUOUS, other)
                         : fail_reason (err, DFS_ENOENT, REASON_NO_KEY);
}

/* --- origins --- */

const char *key_machine_label (const Dfs__User *user, const ProtobufCBinaryData *key)
{
    for (size_t i = 0; user && key->len && i < user->n_keys + user->has_key; i++) {
        const Dfs__UserKey *own =
            i < user->n_keys ? user->keys[i] : &(Dfs__UserKey){.key = user->key};

        if (own->key.len == key->len &&
            memcmp (own->key.data, key->data, key->len) == 0)
            return own->label ? own->label : "";
    }
    return NULL;
}

int key_origin_record (op_t *op, const Dfs__KeyOrigin *origin, Dfs__User *key,
                       dfs_error_t *err)
{
    if (!origin)
        return 0;
    const char *label =
        key_machine_label (catalog_user (&op->ns->catalog, op->user), &origin->machine);
    if (origin->has_machine && !label) /* it was revoked while the request waited */
        return fail_reason (err, DFS_EPERM, REASON_ACCESS_REVOKED);
    key->created_on = message_new (op->scratch, key_origin);
    *key->created_on = *origin;
    key->created_on->label = (char *)(uintptr_t)label;
    set_field (key->created_on, user, op->user);
    return 0;
}

/* A file server must survive the loss of the machine that has invited it. Only an
 * administrator creates mount keys, and could just as well invite a user. */
static bool is_mounted_elsewhere (const Dfs__User *key)
{
    for (size_t i = 0; key->mount && i < key->n_keys; i++)
        if (key->keys[i]->kind == DFS__KEY_KIND__KEY_MACHINE && key->keys[i]->label &&
            strcmp (key->keys[i]->label, key->created_on->label) != 0)
            return true;
    return false;
}

int key_origins_revoke (op_t *op, const Dfs__User *old, const Dfs__User *user,
                        dfs_error_t *err)
{
    const catalog_t *catalog = &op->ns->catalog;
    int rc = 0;

    for (size_t i = 0; rc == 0 && i < catalog->n_users; i++) {
        Dfs__User key = *catalog->users[i];

        if (key.removed || !key.created_on ||
            !key_machine_label (old, &key.created_on->machine) ||
            key_machine_label (user, &key.created_on->machine) ||
            is_mounted_elsewhere (&key))
            continue;
        Dfs__KeyOrigin origin = *key.created_on;
        set_field (&origin, revoked, op->index);
        key.created_on = &origin;
        rc = program_keys_remove (op, &key, err);
    }
    return rc;
}
