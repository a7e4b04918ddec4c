/* SPDX-License-Identifier: MPL-2.0 */
/* Maintains remote users, on the storage thread. A remote user belongs to another
 * cluster and has a name such as "anna@b". That cluster determines which of its users
 * exist and which keys they have. This cluster determines their permissions here. */
#include <string.h>

#include "broker/namespace/users/users.h"
#include "broker/namespace/db/catalog.h"
#include "broker/namespace/users/key_records.h"
#include "msgs/auth/keys.h"
#include "msgs/auth/user_name.h"
#include "msgs/features.h"

static bool is_key (const Dfs__UserKey *key, const ProtobufCBinaryData *bytes)
{
    return key->key.len == bytes->len &&
           memcmp (key->key.data, bytes->data, bytes->len) == 0;
}

static Dfs__UserKey *find_key (Dfs__UserKey *const *keys, size_t n,
                               const ProtobufCBinaryData *bytes)
{
    for (size_t i = 0; i < n; i++)
        if (is_key (keys[i], bytes))
            return keys[i];
    return NULL;
}

/* Builds the record of a new key of the remote user NAME. Its label is the name of the
 * user's cluster. */
static int make_key (op_t *op, const char *name, const ProtobufCBinaryData *bytes,
                     Dfs__UserKey **out, dfs_error_t *err)
{
    Dfs__UserKey *key = arena_alloc (op->scratch, sizeof *key);
    int rc = key ? users_check_key (&op->ns->catalog, bytes, err)
                 : fail_reason (err, DFS_ENOMEM, REASON_NO_MEMORY_FOR_KEY);

    if (rc < 0)
        return rc;
    dfs__user_key__init (key);
    key->key = *bytes;
    key->kind = DFS__KEY_KIND__KEY_MACHINE;
    key->label = strrchr (name, '@') + 1;
    set_field (key, made_ns, op->time);
    *out = key;
    return 0;
}

/* Gives USER exactly the keys in REQUEST. A key that OLD already has keeps its
 * record. */
static int set_keys (op_t *op, const Dfs__OpUserEdit *request, const Dfs__User *old,
                     Dfs__User *user, dfs_error_t *err)
{
    int rc = 0;

    user->keys = arena_alloc (op->scratch, (request->n_keys + 1) * sizeof *user->keys);
    user->n_keys = 0;
    if (!user->keys)
        return fail_reason (err, DFS_ENOMEM, REASON_NO_MEMORY_FOR_KEYS);
    for (size_t i = 0; rc == 0 && i < request->n_keys; i++) {
        Dfs__UserKey *key =
            old ? find_key (old->keys, old->n_keys, &request->keys[i]) : NULL;
        if (find_key (user->keys, user->n_keys, &request->keys[i]))
            continue;
        if (!key)
            rc = make_key (op, user->name, &request->keys[i], &key, err);
        if (rc == 0)
            user->keys[user->n_keys++] = key;
    }
    return rc;
}

int users_set_remote (op_t *op, const Dfs__OpUserEdit *request, dfs_error_t *err)
{
    const catalog_t *catalog = &op->ns->catalog;
    const Dfs__User *old = key_names_holder (op, request->name);
    Dfs__User user = DFS__USER__INIT;
    int rc = namespace_level (op->ns) >= FEATURE_REAL_NAMES
                 ? user_name_check (request->name, USER_NAME_REMOTE, err)
                 : keys_check_guest (request->name, err);

    if (rc == 0 && old &&
        (old->group || !old->has_origin || old->origin != request->origin))
        rc = fail_reason (err, DFS_EEXIST, REASON_REMOTE_NAME_TAKEN);
    if (rc == 0 && !old && catalog->n_users >= USERS_MAX)
        rc = fail_reason (err, DFS_ETOOBIG, REASON_USER_LIMIT);
    if (rc == 0 && request->n_keys > USER_KEYS_MAX)
        rc = fail_reason (err, DFS_ETOOBIG, REASON_REMOTE_KEY_LIMIT, request->n_keys,
                          USER_KEYS_MAX);
    if (rc < 0)
        return rc;
    if (old)
        user = *old;
    else {
        user.id = catalog->n_users ? catalog->users[catalog->n_users - 1]->id + 1 : 1;
        user.name = request->name;
        set_field (&user, origin, request->origin);
    }
    rc = set_keys (op, request, old, &user, err);
    return rc < 0 ? rc : users_write (op, &user, err);
}
