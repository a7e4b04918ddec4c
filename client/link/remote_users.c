/* SPDX-License-Identifier: MPL-2.0 */
/* Each synchronization fetches the complete user lists of both clusters and compares
 * them. */
#include "client/link/remote_users.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/dfs_people.h"
#include "client/lib/internal.h"
#include "client/link/principals.h"
#include "client/link/remote_clusters.h"
#include "common/error.h"
#include "common/memory.h"
#include "msgs/auth/user_name.h"
#include "msgs/config/cluster.h"

#define KEYS_MAX 64 /* for each user */

/* --- the index of keys --- */

/* Returns an object that maps each public key of USERS to the name of its user. */
static json_t *index_keys (const user_list_t *users)
{
    json_t *out = json_object ();

    for (size_t i = 0; i < users->n; i++)
        for (size_t k = 0; k < users->all[i].n_keys; k++)
            json_object_setn_new_nocheck (out, (const char *)users->all[i].keys[k], 32,
                                          json_string_nocheck (users->all[i].name));
    return out;
}

/* Returns the name of the user who has KEY, or NULL. */
static const char *owner_of (const json_t *key_index, const uint8_t key[32])
{
    return json_string_value (json_object_getn (key_index, (const char *)key, 32));
}

/* --- one user --- */

/* Gives USER the keys of ORIGINAL. A key that already belongs to another local user is
 * skipped, so it keeps authenticating that user. */
static void copy_keys (const json_t *key_index, const user_keys_t *original,
                       user_keys_t *user)
{
    for (size_t i = 0; i < original->n_keys && user->n_keys < KEYS_MAX; i++) {
        const char *owner = owner_of (key_index, original->keys[i]);
        if (!owner || strcmp (owner, user->name) == 0)
            memcpy (user->keys[user->n_keys++], original->keys[i], 32);
    }
}

/* Returns true if OLD has exactly the keys of USER, none of which has another owner. */
static bool has_same_keys (const json_t *key_index, const user_keys_t *old,
                           const user_keys_t *user)
{
    for (size_t i = 0; i < user->n_keys; i++)
        if (!owner_of (key_index, user->keys[i]))
            return false;
    return old->n_keys == user->n_keys;
}

static int sync_user (dfs_t *local, const user_list_t *local_users,
                      const json_t *key_index, const user_keys_t *original,
                      const char *cluster, size_t *n, dfs_error_t *err)
{
    uint8_t keys[KEYS_MAX][32];
    user_keys_t user = {.origin = original->id, .keys = keys};
    int len = snprintf (user.name, sizeof user.name, "%s@%s", original->name, cluster);
    int rc = 0;

    if (len >= (int)sizeof user.name) /* the name is too long */
        return 0;
    const user_keys_t *old = user_list_find (local_users, user.name);
    copy_keys (key_index, original, &user);
    *n += user.n_keys > 0;
    if (old && !old->origin) /* a local user's email address looks like this name */
        return 0;
    /* The name now belongs to another person, who must not inherit the permissions. */
    if (old && old->origin != user.origin) {
        rc = dfs_user_remove (local, user.name, err);
        old = NULL;
    }
    if (rc < 0 || (old ? has_same_keys (key_index, old, &user) : user.n_keys == 0))
        return rc;
    return remote_user_set (local, &user, err);
}

/* --- all users --- */

/* Returns true if NAME belongs to a remote user of CLUSTER, as "anna@b" does for
 * "b". */
static bool is_from (const char *name, const char *cluster)
{
    const char *at = strrchr (name, '@');

    return at && strcmp (at + 1, cluster) == 0;
}

/* Returns the user of REMOTE_USERS who has the ID of the remote user ACCOUNT, but
 * another name, or NULL. */
static const user_keys_t *find_renamed (const user_list_t *remote_users,
                                        const user_keys_t *account)
{
    char name[sizeof account->name];

    snprintf (name, sizeof name, "%s", account->name);
    *strrchr (name, '@') = 0;
    const user_keys_t *same = user_list_find (remote_users, name);
    if (same && same->id == account->origin)
        return NULL;
    for (size_t i = 0; i < remote_users->n; i++)
        if (remote_users->all[i].id == account->origin)
            return &remote_users->all[i];
    return NULL;
}

static int is_blocked (const dfs_user_t *user, void *id)
{
    return user->id == *(uint32_t *)id && user->disabled;
}

/* Returns 1 if ACCOUNT may pass to ORIGINAL. The ID alone is no proof, because a
 * restored cluster assigns new ones. A blocked account lists no keys, but also gives no
 * access. */
static int may_follow (dfs_t *local, user_keys_t *account, const user_keys_t *original,
                       dfs_error_t *err)
{
    for (size_t i = 0; i < account->n_keys; i++)
        for (size_t k = 0; k < original->n_keys; k++)
            if (memcmp (account->keys[i], original->keys[k], sizeof *account->keys) ==
                0)
                return 1;
    return account->n_keys ? 0 : dfs_users (local, is_blocked, &account->id, err);
}

/* Renames USER to NAME@CLUSTER. A refusal is no error, because the account is then
 * replaced like that of another person. */
static int rename_account (dfs_t *local, user_keys_t *user, const char *name,
                           const char *cluster, dfs_error_t *err)
{
    char *wanted = memory_printf ("%s@%s", name, cluster);
    dfs_error_t cause = {0};
    const int rc = dfs_user_rename (local, user->name, wanted, &cause);

    if (rc == 0)
        snprintf (user->name, sizeof user->name, "%s", wanted);
    free (wanted);
    return rc == 0 || rc == DFS_EVERSION || rc == DFS_EINVAL || rc == DFS_EEXIST ||
                   rc == DFS_ENOENT
               ? 0
               : fail_from (err, rc, &cause);
}

/* Returns true if USER is the remote user NAME@CLUSTER. */
static bool is_called (const user_keys_t *user, const char *name, const char *cluster)
{
    const size_t len = strlen (name);

    return user->origin && strncmp (user->name, name, len) == 0 &&
           user->name[len] == '@' && strcmp (user->name + len + 1, cluster) == 0;
}

/* Repeats the renames of CLUSTER, so that its users keep their permissions and a block
 * stays in force. An account that still has the new name makes way. */
static int follow_renames (dfs_t *local, user_list_t *local_users,
                           const user_list_t *remote_users, const char *cluster,
                           dfs_error_t *err)
{
    bool changed = false;
    int rc = 0;

    for (size_t i = 0; rc == 0 && i < local_users->n; i++) {
        user_keys_t *account = &local_users->all[i];
        const user_keys_t *original =
            account->origin && is_from (account->name, cluster)
                ? find_renamed (remote_users, account)
                : NULL;

        if (!original || (rc = may_follow (local, account, original, err)) <= 0)
            continue;
        const char *name = original->name;
        rc = 0;
        changed = true;
        for (size_t k = 0; rc == 0 && k < local_users->n; k++) {
            char former[USER_NAME_SIZE];

            if (!is_called (&local_users->all[k], name, cluster))
                continue;
            user_name_former (name, local_users->all[k].id, former);
            rc = rename_account (local, &local_users->all[k], former, cluster, err);
        }
        if (rc == 0)
            rc = rename_account (local, account, name, cluster, err);
    }
    if (rc < 0 || !changed)
        return rc;
    user_list_clear (local_users);
    return user_list_fetch (local, local_users, err);
}

/* Removes the remote users of CLUSTER that are not in REMOTE_USERS, or all of them if
 * REMOTE_USERS is NULL. */
static int remove_stale (dfs_t *local, const user_list_t *local_users,
                         const user_list_t *remote_users, const char *cluster,
                         dfs_error_t *err)
{
    int rc = 0;

    for (size_t i = 0; rc == 0 && i < local_users->n; i++) {
        char name[sizeof local_users->all[i].name];
        snprintf (name, sizeof name, "%s", local_users->all[i].name);
        if (!local_users->all[i].origin || !is_from (name, cluster))
            continue;
        *strrchr (name, '@') = 0;
        if (!remote_users || !user_list_find (remote_users, name))
            rc = dfs_user_remove (local, local_users->all[i].name, err);
        if (rc == DFS_ENOENT) /* another dfs-link was faster */
            rc = 0;
    }
    return rc;
}

/* Returns the owned name of the user of USERS whose key CONFIG has, or NULL. The name
 * in CONFIG may be from before a rename. */
static char *find_own (const user_list_t *users, const cluster_t *config)
{
    json_t *key_index = index_keys (users);
    keypair_t pair;
    const char *name =
        keys_load_secret (config->keys_dir, "user", config->user, &pair, NULL) == 0
            ? owner_of (key_index, pair.public_key)
            : NULL;
    char *own = name ? memory_strdup (name) : NULL;

    explicit_bzero (&pair, sizeof pair);
    json_decref (key_index);
    return own;
}

/* Fetches the users of CLUSTER, and sets *OWN_NAME to the user as whom this cluster
 * connects there. That user has a key, so a list without it shows that the brokers do
 * not report keys. */
static int fetch_users (const char *config, const char *cluster, char **own_name,
                        user_list_t *remote_users, dfs_error_t *err)
{
    const dfs_options_t options = {0};
    char *path = cluster_known (config, cluster);
    cluster_t *remote_config = NULL;
    dfs_t *remote = remote_clusters_open (config, cluster, &options, err);
    int rc = remote ? 0 : err->code;

    if (rc == 0 && !(remote_config = cluster_load_client (path, err)))
        rc = err->code;
    if (rc == 0 && !remote_config->secure)
        rc = fail (
            err, DFS_EINVAL,
            "cluster %s has 'security = none', so it does not authenticate its users",
            cluster);
    if (rc == 0)
        rc = user_list_fetch (remote, remote_users, err);
    if (rc == 0 && !(*own_name = find_own (remote_users, remote_config)))
        rc = fail (err, DFS_EVERSION,
                   "cluster %s does not report the public keys of its users: its "
                   "brokers run an older version of dfs",
                   cluster);
    cluster_destroy (&remote_config);
    dfs_close (&remote);
    free (path);
    return rc;
}

/* Returns false for the other cluster's own remote users, for its dfs-link user, and
 * for the user as whom this cluster connects there. */
static bool is_importable (const user_keys_t *user, const char *own_name)
{
    return !user->origin && strcmp (user->name, own_name) != 0 &&
           strcmp (user->name, CLUSTER_LINK_USER) != 0;
}

int remote_users_sync (dfs_t *local, const char *config, const char *cluster, size_t *n,
                       dfs_error_t *err)
{
    user_list_t local_users = {0}, remote_users = {0};
    char *own_name = NULL;
    int rc = fetch_users (config, cluster, &own_name, &remote_users, err);

    *n = 0;
    if (rc == 0)
        rc = user_list_fetch (local, &local_users, err);
    if (rc == 0)
        rc = follow_renames (local, &local_users, &remote_users, cluster, err);
    json_t *key_index = index_keys (&local_users);
    /* The failure for one user must not keep the revoked keys of another one valid. */
    const bool fetched = rc == 0;
    if (fetched)
        rc = remove_stale (local, &local_users, &remote_users, cluster, err);
    for (size_t i = 0;
         fetched && i < remote_users.n && rc != DFS_EUNAVAIL && rc != DFS_ETIMEOUT;
         i++) {
        dfs_error_t cause = {0};
        if (is_importable (&remote_users.all[i], own_name) &&
            sync_user (local, &local_users, key_index, &remote_users.all[i], cluster, n,
                       &cause) < 0)
            rc = fail (err, cause.code, "%s", cause.text);
    }
    json_decref (key_index);
    free (own_name);
    user_list_clear (&local_users);
    user_list_clear (&remote_users);
    return rc;
}

int remote_users_remove_all (dfs_t *local, const char *cluster, dfs_error_t *err)
{
    user_list_t local_users = {0};
    int rc = link_principals_revoke (local, cluster, "", NULL, err);

    if (rc == 0 && (rc = user_list_fetch (local, &local_users, err)) == 0)
        rc = remove_stale (local, &local_users, NULL, cluster, err);
    user_list_clear (&local_users);
    return rc;
}
