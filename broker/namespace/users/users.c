/* SPDX-License-Identifier: MPL-2.0 */
/* Applies the operations on users and invitations, and lists the users. Each
 * operation writes a modified copy of a catalog entry and then reloads that entry. */
#include "broker/namespace/users/users.h"

#include <stdio.h>
#include <string.h>

#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/records/dir_path.h"
#include "broker/namespace/records/usage.h"
#include "broker/namespace/users/download_links.h"
#include "broker/namespace/users/key_records.h"
#include "broker/namespace/users/program_keys.h"
#include "common/units.h"
#include "msgs/auth/credentials.h"
#include "msgs/auth/names.h"
#include "msgs/config/cluster.h"
#include "msgs/features.h"

enum {
    PAGE_BYTES = 900 * 1024, /* the size limit of one reply */
    USAGE_BYTES = 80,        /* a bound for a packed usage row and a user's framing */
};
/* A used or expired invitation is retained this long, so that an error can say when it
 * expired or which machine used it. */
#define INVITATION_RETENTION_NS (30ULL * 24 * 3600 * SEC)

static bool same_key (const ProtobufCBinaryData *a, const ProtobufCBinaryData *b)
{
    return a->len == b->len && memcmp (a->data, b->data, a->len) == 0;
}

static Dfs__UserKey *key_of (const Dfs__User *user, const ProtobufCBinaryData *key)
{
    for (size_t i = 0; i < user->n_keys; i++)
        if (same_key (&user->keys[i]->key, key))
            return user->keys[i];
    return NULL;
}

/* Each public key must identify only one user. */
int users_check_key (const catalog_t *catalog, const ProtobufCBinaryData *key,
                     dfs_error_t *err)
{
    if (key->len != 32)
        return fail_reason (err, DFS_EINVAL, REASON_PUBLIC_KEY_LENGTH, key->len);
    for (size_t i = 0; i < catalog->n_users; i++) {
        const Dfs__User *user = catalog->users[i];
        if (key_of (user, key) || (user->has_key && same_key (&user->key, key)))
            return fail_reason (err, DFS_EEXIST, REASON_PUBLIC_KEY_TAKEN, user->name);
    }
    return 0;
}

static int check_label (const char *label, dfs_error_t *err)
{
    return !label || strlen (label) <= MACHINE_LABEL_MAX
               ? 0
               : fail_reason (err, DFS_EINVAL, REASON_LABEL_TOO_LONG,
                              MACHINE_LABEL_MAX);
}

static bool is_obsolete (const Dfs__UserKey *key, uint64_t now)
{
    uint64_t end = key->used_ns ? key->used_ns : key->ends_ns;

    return key->kind == DFS__KEY_KIND__KEY_INVITATION &&
           end + INVITATION_RETENTION_NS < now;
}

int users_add_key (op_t *op, Dfs__User *user, Dfs__UserKey *key, dfs_error_t *err)
{
    Dfs__UserKey **keys = arena_alloc (op->scratch, (user->n_keys + 1) * sizeof *keys);
    size_t n = 0;

    if (!keys)
        return fail_reason (err, DFS_ENOMEM, REASON_NO_MEMORY_FOR_KEYS);
    for (size_t i = 0; i < user->n_keys; i++)
        if (!is_obsolete (user->keys[i], op_confirmed (op)))
            keys[n++] = user->keys[i];
    if (key && n >= USER_KEYS_MAX)
        return fail_reason (err, DFS_ETOOBIG, REASON_USER_KEY_LIMIT, user->name,
                            USER_KEYS_MAX);
    keys[n] = key;
    user->keys = keys;
    user->n_keys = n + (key != NULL);
    return 0;
}

int users_write (op_t *op, const Dfs__User *user, dfs_error_t *err)
{
    const bool named = user->owner || !catalog_user (&op->ns->catalog, user->id);
    int rc = catalog_check_room (&op->ns->catalog, user, err);

    if (rc == 0)
        rc = catalog_write (op, T_USER, user->id, &user->base, err);
    if (rc == 0)
        rc = catalog_reload_user (op, user->id, err);
    return rc < 0 || !named ? rc : key_names_separate (op, user->id, err);
}

/* --- administration of users --- */

static bool can_authenticate (const Dfs__User *user)
{
    for (size_t i = 0; i < user->n_keys; i++)
        if (user->keys[i]->kind == DFS__KEY_KIND__KEY_MACHINE)
            return true;
    return user->has_key;
}

/* Returns DFS_EINUSE if USER is an administrator, and no other active administrator has
 * a key with which to authenticate. The mirroring daemon does not count. */
static int check_last_admin (const op_t *op, const Dfs__User *user, dfs_error_t *err)
{
    const catalog_t *catalog = &op->ns->catalog;

    for (size_t i = 0; i < catalog->n_users; i++) {
        const Dfs__User *other = catalog->users[i];
        if (other != user && can_authenticate (other) &&
            principal_is_admin (catalog, other->id) &&
            (op->view->level < FEATURE_HUMAN_ADMIN ||
             strcmp (other->name, CLUSTER_LINK_USER) != 0))
            return 0;
    }
    return !user->admin ? 0
                        : fail_reason (err, DFS_EINUSE, REASON_LAST_ADMIN, user->name);
}

/* Builds the key or invitation that REQUEST contains. Leaves *KEY unchanged if the
 * request has no key. */
static int key_from_request (op_t *op, const Dfs__OpUserEdit *request,
                             Dfs__UserKey **key, dfs_error_t *err)
{
    int rc = check_label (request->label, err);

    if (rc < 0 || !request->has_key)
        return rc;
    rc = users_check_key (&op->ns->catalog, &request->key, err);
    if (rc < 0)
        return rc;
    Dfs__UserKey *new_key = arena_alloc (op->scratch, sizeof *new_key);
    if (!new_key)
        return fail_reason (err, DFS_ENOMEM, REASON_NO_MEMORY_FOR_KEY);
    dfs__user_key__init (new_key);
    new_key->key = request->key;
    new_key->kind =
        request->for_ns ? DFS__KEY_KIND__KEY_INVITATION : DFS__KEY_KIND__KEY_MACHINE;
    new_key->label = request->label;
    set_field (new_key, made_ns, op->time);
    if (request->for_ns)
        set_field (new_key, ends_ns, op->time + request->for_ns);
    *key = new_key;
    return 0;
}

static int add_user (op_t *op, const Dfs__OpUserEdit *request, dfs_error_t *err)
{
    const catalog_t *catalog = &op->ns->catalog;
    Dfs__User user = DFS__USER__INIT;
    Dfs__UserKey *key = NULL;
    int rc = users_check_name (op, request->name, err);

    if (rc == 0 && key_names_holder (op, request->name))
        rc = fail_reason (err, DFS_EEXIST, REASON_USER_NAME_TAKEN);
    if (rc == 0 && catalog->n_users >= USERS_MAX)
        rc = fail_reason (err, DFS_ETOOBIG, REASON_USER_LIMIT);
    if (rc == 0 && request->admin && request->gateway)
        rc = fail_reason (err, DFS_EINVAL, REASON_GATEWAY_AS_ADMIN);
    if (rc == 0)
        rc = key_from_request (op, request, &key, err);
    if (rc < 0)
        return rc;
    user.id = catalog->n_users ? catalog->users[catalog->n_users - 1]->id + 1 : 1;
    user.name = request->name;
    if (request->admin)
        set_field (&user, admin, true);
    if (request->gateway)
        set_field (&user, gateway, true);
    user.keys = &key;
    user.n_keys = key != NULL;
    return users_write (op, &user, err);
}

static bool label_selects (const op_t *op, const char *label, const Dfs__UserKey *key)
{
    if (key->kind == DFS__KEY_KIND__KEY_MACHINE)
        return strcmp (key->label ? key->label : "", label) == 0;
    return namespace_level (op->ns) >= FEATURE_UNINVITE && !key->used_ns &&
           strcmp (label, NAMES_INVITATIONS) == 0;
}

/* Removes the keys of the machine LABEL from USER, which is a copy of OLD. */
static int forget_machine (op_t *op, const Dfs__User *old, Dfs__User *user,
                           const char *label, dfs_error_t *err)
{
    Dfs__UserKey **keys = arena_alloc (op->scratch, (old->n_keys + 1) * sizeof *keys);
    size_t n = 0;

    if (!keys)
        return fail_reason (err, DFS_ENOMEM, REASON_NO_MEMORY_FOR_KEYS);
    for (size_t i = 0; i < old->n_keys; i++)
        if (!label_selects (op, label, old->keys[i]))
            keys[n++] = old->keys[i];
    user->keys = keys;
    user->n_keys = n;
    if (!*label)
        user->has_key = 0;
    if (accounts_revoke (op, user, label) && n == old->n_keys)
        return 0;
    if (n == old->n_keys && user->has_key == old->has_key)
        return fail_reason (err, DFS_ENOENT, REASON_NO_MACHINE_KEY, old->name, label);
    return can_authenticate (user) ? 0 : check_last_admin (op, old, err);
}

int op_user_edit (op_t *op, const Dfs__OpUserEdit *request, dfs_error_t *err)
{
    const catalog_t *catalog = &op->ns->catalog;
    Dfs__UserKey *key = NULL;
    int rc = 0;

    if (request->has_hmac_id)
        return users_set_hmac (op, request->hmac_id, err);
    if (request->step == DFS__USER_STEP__USER_ADD)
        return add_user (op, request, err);
    if (request->step == DFS__USER_STEP__USER_GUEST)
        return users_set_remote (op, request, err);
    if (request->step == DFS__USER_STEP__USER_MAP)
        return users_map (op, request, err);
    if (request->step == DFS__USER_STEP__USER_RENAME)
        return users_rename (op, request, err);
    if (request->step == DFS__USER_STEP__USER_EXTERNAL)
        return users_set_external (op, request, err);
    const Dfs__User *old = principal_find (catalog, request->name);
    if (!old || old->group)
        return fail_reason (err, DFS_ENOENT, REASON_NO_USER);
    Dfs__User user = *old;
    switch (request->step) {
    case DFS__USER_STEP__USER_INVITE:
        rc = request->has_key
                 ? key_from_request (op, request, &key, err)
                 : fail_reason (err, DFS_EINVAL, REASON_INVITATION_WITHOUT_KEY);
        if (rc == 0)
            rc = users_add_key (op, &user, key, err);
        break;
    case DFS__USER_STEP__USER_DISABLE:
        rc = check_last_admin (op, old, err);
        set_field (&user, disabled, true);
        user.has_expired = false;
        break;
    case DFS__USER_STEP__USER_ENABLE:
        if (old->disabled && op->ns->view.level >= FEATURE_ENABLE_LOGOUT)
            accounts_end_sessions (op, &user);
        user.has_disabled = user.disabled = user.has_expired = 0;
        break;
    case DFS__USER_STEP__USER_REMOVE:
        rc = check_last_admin (op, old, err);
        principal_keep_gid (&user);
        set_field (&user, removed, true);
        user.has_key = user.has_secret = 0;
        user.web = NULL;
        user.n_keys = user.n_grants = 0;
        user.access = NULL;
        if (rc == 0)
            rc = program_keys_remove_all (op, user.id, err);
        break;
    case DFS__USER_STEP__USER_FORGET:
        rc = forget_machine (op, old, &user, request->label ? request->label : "", err);
        if (rc == 0 && !request->keep_keys)
            rc = key_origins_revoke (op, old, &user, err);
        break;
    default:
        rc = fail_reason (err, DFS_EINVAL, REASON_USER_STEP_INVALID);
    }
    if (rc == 0)
        rc = users_write (op, &user, err);
    /* These two steps also change program keys, so reload the entire catalog. */
    return rc < 0 || (request->step != DFS__USER_STEP__USER_REMOVE &&
                      request->step != DFS__USER_STEP__USER_FORGET)
               ? rc
               : catalog_reload (op, err);
}

/* --- joining with an invitation --- */

int op_join (op_t *op, const Dfs__OpJoin *request, dfs_error_t *err)
{
    const catalog_t *catalog = &op->ns->catalog;
    const Dfs__User *old = catalog_user (catalog, op->user);
    const Dfs__UserKey *invitation = old ? key_of (old, &request->invitation) : NULL;

    if (!invitation || invitation->kind != DFS__KEY_KIND__KEY_INVITATION ||
        old->disabled)
        return fail_reason (err, DFS_EPERM, REASON_INVITATION_REVOKED);
    /* The request is repeated, or comes from a machine that has joined before. */
    const bool known = key_of (old, &request->key) != NULL;
    if (known && (invitation->used_ns || namespace_level (op->ns) < FEATURE_UNINVITE))
        return 0;
    if (invitation->used_ns)
        return fail_reason (err, DFS_EEXIST, REASON_INVITATION_USED,
                            invitation->used_ns, invitation->label);
    if (invitation->ends_ns < op->time)
        return fail_reason (err, DFS_EPERM, REASON_INVITATION_EXPIRED,
                            invitation->ends_ns, old->name);
    int rc = check_label (request->label, err);
    if (rc == 0 && !known)
        rc = users_check_key (catalog, &request->key, err);
    if (rc < 0)
        return rc;
    Dfs__User user = *old;
    Dfs__UserKey key = DFS__USER_KEY__INIT, used = *invitation;
    key.key = request->key;
    key.kind = DFS__KEY_KIND__KEY_MACHINE;
    key.label = used.label = request->label;
    set_field (&key, made_ns, op->time);
    set_field (&used, used_ns, op->time);
    rc = users_add_key (op, &user, known ? NULL : &key, err);
    for (size_t i = 0; rc == 0 && i < user.n_keys; i++)
        if (user.keys[i] == invitation)
            user.keys[i] = &used;
    return rc < 0 ? rc : users_write (op, &user, err);
}

/* --- listing users --- */

/* Adds the usage of USER to OUT, if the user has any files or a quota. */
static int add_usage (namespace_t *self, uint32_t user, arena_t *arena,
                      Dfs__UsersReply *out, dfs_error_t *err)
{
    usage_t usage;
    int rc = usage_read (&self->view, user, &usage, err);

    if (rc < 0 || (!usage.files && !usage.quota_bytes && !usage.quota_files))
        return rc;
    Dfs__UserUsage *row = arena_alloc (arena, sizeof *row);
    if (!row)
        return fail (err, DFS_ENOMEM, "out of memory for the reply");
    dfs__user_usage__init (row);
    row->user = user;
    out->usages[out->n_usages++] = row;
    return usage_describe (&usage, arena, &row->below, err);
}

/* Reduces the keys of USER, which is a copy, to the public keys that another cluster
 * needs to authenticate the user. Invitations, machine names and times are omitted. */
static int strip_keys (Dfs__User *user, arena_t *arena, dfs_error_t *err)
{
    Dfs__UserKey **keys = arena_alloc (arena, (user->n_keys + 1) * sizeof *keys);
    Dfs__UserKey *stripped = arena_alloc (arena, (user->n_keys + 1) * sizeof *stripped);
    size_t n = 0;

    if (!keys || !stripped)
        return fail (err, DFS_ENOMEM, "out of memory for the reply");
    for (size_t i = 0; i < user->n_keys; i++) {
        if (user->keys[i]->kind != DFS__KEY_KIND__KEY_MACHINE)
            continue;
        dfs__user_key__init (&stripped[n]);
        stripped[n].key = user->keys[i]->key;
        stripped[n].kind = user->keys[i]->kind;
        keys[n] = &stripped[n];
        n++;
    }
    user->keys = keys;
    user->n_keys = n;
    return 0;
}

/* Returns true if the rate limit of USER applies to ASKER or to one of its keys. */
static bool limit_concerns (const catalog_t *catalog, const Dfs__User *user,
                            uint32_t asker)
{
    return user->id == asker || user->owner == asker ||
           principal_includes (catalog, user->id, principal_owner (catalog, asker));
}

int namespace_people (namespace_t *self, const Dfs__Users *request, uint32_t asker,
                      arena_t *arena, Dfs__UsersReply *out, dfs_error_t *err)
{
    const catalog_t *catalog = &self->catalog;
    bool admin = principal_is_admin (catalog, asker);
    size_t space = PAGE_BYTES;
    int rc = state_begin (self, err);

    dfs__users_reply__init (out);
    set_field (out, asker, asker);
    out->users = arena_alloc (arena, (catalog->n_users + 1) * sizeof *out->users);
    out->paths = arena_alloc (arena, (catalog->n_users + 1) * sizeof *out->paths);
    out->usages = arena_alloc (arena, (catalog->n_users + 1) * sizeof *out->usages);
    if (rc < 0 || !out->users || !out->paths || !out->usages)
        return rc < 0 ? rc : fail (err, DFS_ENOMEM, "out of memory for the reply");
    for (size_t i = 0; i < catalog->n_users; i++) {
        Dfs__User user = *catalog->users[i];
        if (user.id <= request->from || (!admin && user.removed))
            continue;
        user.n_logouts = 0;
        user.link = NULL;
        user.web = admin || user.id == asker ? accounts_summary (&user, arena) : NULL;
        user.has_secret = false;
        if (!admin && user.id != asker)
            user.external = NULL;
        if (!admin)
            user.n_former_names = user.n_former_numbers = 0;
        if (!admin && user.limit && !limit_concerns (catalog, &user, asker))
            user.limit = NULL;
        if (!admin && request->keys && !user.owner && !user.gateway)
            rc = strip_keys (&user, arena, err);
        else if (!admin) {
            user.has_key = 0;
            user.n_keys = 0;
        }
        const bool own = user.owner == asker || user.id == asker;
        if (rc == 0)
            rc = key_describe (self, &user, asker, admin || own, arena, err);
        ProtobufCBinaryData path = {0};
        if (rc == 0 && user.has_dir && !user.removed)
            rc = download_link_path (self, arena, &user, &path, err);
        if (rc < 0)
            return rc;
        key_redact_path (self, &user, asker, &path);
        /* Copy the record, because the catalog may change before the reply is sent. */
        size_t len = dfs__user__get_packed_size (&user);
        uint8_t *packed = arena_alloc (arena, len + 1);
        if (!packed)
            return fail (err, DFS_ENOMEM, "out of memory for the reply");
        dfs__user__pack (&user, packed);
        if (len + path.len + USAGE_BYTES > space) {
            set_field (out, more, true);
            return 0;
        }
        space -= len + path.len + USAGE_BYTES;
        if ((admin || user.id == asker) &&
            (rc = add_usage (self, user.id, arena, out, err)) < 0)
            return rc;
        if (user.has_dir)
            out->paths[out->n_paths++] = path;
        out->users[out->n_users] =
            dfs__user__unpack (arena_allocator (arena), len, packed);
        if (!out->users[out->n_users++])
            return fail (err, DFS_ENOMEM, "out of memory for the reply");
    }
    return 0;
}

void namespace_people_for_old_client (Dfs__UsersReply *reply)
{
    for (size_t i = 0; i < reply->n_users; i++)
        if (reply->users[i]->owner > reply->users[i]->id)
            reply->users[i]->owner = reply->users[i]->id;
}
