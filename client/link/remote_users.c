/* SPDX-License-Identifier: MPL-2.0 */
/* Each synchronization fetches the complete user lists of both clusters and compares
 * them. It follows blocks and renames, then removes accounts, and gives keys last. */
#include "client/link/remote_users.h"

#include <stdlib.h>

#include "client/lib/dfs_people.h"
#include "client/lib/internal.h"
#include "client/link/principals.h"
#include "client/link/remote_clusters.h"
#include "common/map.h"
#include "msgs/auth/user_name.h"
#include "msgs/config/cluster.h"
#include "msgs/message.h"
#include "msgs/transport/envelope.h"

enum { KEYS_MAX = 64, KEY_LEN = 32 }; /* KEYS_MAX is for each user */

/* The users of a cluster. The member `keys` of each has exactly its machines. */
typedef struct people {
    arena_t *arena;
    map_t *by_id;
    json_t *by_name, *by_key, *by_access; /* their values are IDs of users */
} people_t;

typedef struct sync {
    dfs_t *local;
    const char *cluster;
    people_t ours, theirs;
    bool changed; /* since OURS was fetched */
} sync_t;

/* --- lists of users --- */

static void add_key (people_t *self, Dfs__User *user, ProtobufCBinaryData key)
{
    if (key.len != KEY_LEN)
        return;
    key.data = arena_dup (self->arena, key.data, key.len);
    message_add (self->arena, user, keys, message_new (self->arena, user_key))->key =
        key;
    json_object_setn_new_nocheck (self->by_key, (const char *)key.data, key.len,
                                  json_integer (user->id));
}

static int add_page (const Dfs__UsersReply *page, void *arg)
{
    people_t *self = arg;

    for (size_t i = 0; i < page->n_users; i++) {
        const Dfs__User *from = page->users[i];

        if (!from->removed && from->owner && from->access && *from->access)
            json_object_set_new_nocheck (self->by_access, from->access,
                                         json_integer (from->owner));
        if (from->removed || from->group || from->owner || from->gateway)
            continue;
        Dfs__User *user = message_copy (self->arena, &from->base);
        user->n_keys = 0;
        add_key (self, user, from->key);
        for (size_t k = 0; k < from->n_keys; k++)
            if (from->keys[k]->kind == DFS__KEY_KIND__KEY_MACHINE)
                add_key (self, user, from->keys[k]->key);
        map_put (self->by_id, user->id, user);
        json_object_set_new_nocheck (self->by_name, user->name,
                                     json_integer (user->id));
    }
    return 0;
}

static void people_clear (people_t *self)
{
    arena_destroy (&self->arena);
    map_destroy (&self->by_id, NULL);
    json_decref (self->by_name);
    json_decref (self->by_key);
    json_decref (self->by_access);
}

static int people_fetch (people_t *self, dfs_t *dfs, dfs_error_t *err)
{
    people_clear (self);
    *self = (people_t){arena_new (SIZE_MAX), map_new (0), json_object (),
                       json_object (), json_object ()};
    return users_request_pages (dfs, *MESSAGE (Users, users, WITH (keys, true)),
                                add_page, self, err);
}

static Dfs__User *find (const people_t *self, const json_t *id)
{
    return id ? map_get (self->by_id, (uint64_t)json_integer_value (id)) : NULL;
}

static Dfs__User *find_key (const people_t *self, const uint8_t *key)
{
    return find (self, json_object_getn (self->by_key, (const char *)key, KEY_LEN));
}

/* --- identity --- */

/* Returns the name that the other cluster's user NAME has here. */
static char *local_name (const sync_t *self, const char *name)
{
    char *text =
        arena_need (self->ours.arena, strlen (name) + strlen (self->cluster) + 2);

    sprintf (text, "%s@%s", name, self->cluster);
    return text;
}

static bool is_remote (const sync_t *self, const Dfs__User *account)
{
    const char *at = strrchr (account->name, '@');

    return account->origin && at && strcmp (at + 1, self->cluster) == 0;
}

/* Returns a user of the other cluster who shares a machine key with ACCOUNT, or NULL.
 * It prefers the user with the same ID. */
static const Dfs__User *find_by_machine (const sync_t *self, const Dfs__User *account)
{
    const Dfs__User *found = NULL, *user;

    for (size_t i = 0; i < account->n_keys; i++)
        if ((user = find_key (&self->theirs, account->keys[i]->key.data)) &&
            (!found || user->id == account->origin))
            found = user;
    return found;
}

/* Returns true if the user with the ID of ACCOUNT owns one of its access keys there. */
static bool shares_access_key (const sync_t *self, const Dfs__User *account)
{
    const json_t *owner;
    const char *access;

    json_object_foreach (self->ours.by_access, access, owner)
    {
        if (json_integer_value (owner) == account->id &&
            json_integer_value (json_object_get (self->theirs.by_access, access)) ==
                account->origin)
            return true;
    }
    return false;
}

/* Returns true if the other cluster has a user with the ID and the name of ACCOUNT. */
static bool is_current (const sync_t *self, const Dfs__User *account)
{
    const Dfs__User *user =
        self->theirs.by_id ? map_get (self->theirs.by_id, account->origin) : NULL;

    return user && strcmp (local_name (self, user->name), account->name) == 0;
}

/* --- changes --- */

/* A refusal is no error, because the account is then replaced like that of another
 * person. */
static int forgive (int rc)
{
    return rc == DFS_EVERSION || credentials_is_refusal (rc) ? 0 : rc;
}

static int rename_account (sync_t *self, Dfs__User *account, char *name,
                           dfs_error_t *err)
{
    const int rc = dfs_user_rename (self->local, account->name, name, err);

    if (rc == 0) {
        json_object_del (self->ours.by_name, account->name);
        json_object_set_new_nocheck (self->ours.by_name, account->name = name,
                                     json_integer (account->id));
    }
    return forgive (rc);
}

/* Repeats a rename, so that ACCOUNT keeps its permissions. That needs its ID and one of
 * its machines or access keys, because a rebuilt cluster assigns new IDs. Either of
 * them is enough to pass a block on to a new account. */
static int follow (sync_t *self, Dfs__User *account, dfs_error_t *err)
{
    const Dfs__User *original = find_by_machine (self, account);
    const bool proven =
        original ? original->id == account->origin
                 : !is_current (self, account) && shares_access_key (self, account);
    char former[USER_NAME_SIZE];
    int rc = 0;

    if (!original)
        original = map_get (self->theirs.by_id, account->origin);
    if (!original || !(proven || account->disabled) ||
        (original->id == account->origin && is_current (self, account)))
        return 0;
    char *name = local_name (self, original->name);
    Dfs__User *holder = find (&self->ours, json_object_get (self->ours.by_name, name));
    self->changed = true;
    if (holder && holder->origin &&
        (holder->origin != original->id || (proven && !holder->disabled))) {
        user_name_former (original->name, holder->id, former);
        rc = rename_account (self, holder, local_name (self, former), err);
    }
    if (rc < 0 || (proven && (rc = rename_account (self, account, name, err)) < 0))
        return rc;
    if (!account->disabled || account->name == name)
        return 0;
    rc = remote_user_set (self->local, name, original->id, NULL, 0, err);
    return forgive (rc < 0 ? rc : dfs_user_disable (self->local, name, true, err));
}

/* A different person with the same name must not inherit the access of ACCOUNT. */
static int remove_if_stale (sync_t *self, Dfs__User *account, dfs_error_t *err)
{
    if (is_current (self, account))
        return 0;
    const int rc = dfs_user_remove (self->local, account->name, err);
    self->changed = true;
    return rc == DFS_ENOENT ? 0 : rc; /* another dfs-link was faster */
}

static int each_account (sync_t *self,
                         int (*each) (sync_t *self, Dfs__User *account,
                                      dfs_error_t *err),
                         dfs_error_t *err)
{
    Dfs__User *account;
    int rc = 0;

    for (size_t cursor = 0;
         rc == 0 && (account = map_next (self->ours.by_id, &cursor));)
        rc = is_remote (self, account) ? each (self, account, err) : 0;
    return rc;
}

/* Gives the account of ORIGINAL its keys, and counts it in *N if it has any. A key that
 * belongs to another local user is skipped, so it keeps authenticating that user. */
static int set_keys (sync_t *self, const Dfs__User *original, size_t *n,
                     dfs_error_t *err)
{
    const char *name = local_name (self, original->name);
    const Dfs__User *old =
        find (&self->ours, json_object_get (self->ours.by_name, name));
    ProtobufCBinaryData keys[KEYS_MAX];
    size_t wanted = 0, kept = 0;

    /* A local user's email address can look like this name. */
    if (strlen (name) >= USER_NAME_SIZE || (old && !old->origin))
        return 0;
    for (size_t i = 0; !original->disabled && i < original->n_keys && wanted < KEYS_MAX;
         i++) {
        const Dfs__User *owner = find_key (&self->ours, original->keys[i]->key.data);

        if (!owner || owner == old)
            keys[wanted++] = original->keys[i]->key;
        kept += owner && owner == old;
    }
    *n += wanted > 0;
    if (wanted == kept && kept == (old ? old->n_keys : 0))
        return 0;
    self->changed = true;
    return remote_user_set (self->local, name, original->id, keys, wanted, err);
}

/* --- a synchronization --- */

/* Fetches the users of the other cluster, and sets *OWN to the user as whom this
 * cluster connects there, whose name may have changed. That user has a key, so a list
 * without it shows that the brokers do not report keys. */
static int fetch_theirs (sync_t *self, const char *config, const Dfs__User **own,
                         dfs_error_t *err)
{
    char *path = cluster_known (config, self->cluster);
    cluster_t *remote_config = NULL;
    dfs_t *remote =
        remote_clusters_open (config, self->cluster, &(dfs_options_t){0}, err);
    int rc = remote ? 0 : err->code;
    keypair_t pair;

    if (rc == 0 && !(remote_config = cluster_load_client (path, err)))
        rc = err->code;
    if (rc == 0 && !remote_config->secure)
        rc = fail (
            err, DFS_EINVAL,
            "cluster %s has 'security = none', so it does not authenticate its users",
            self->cluster);
    if (rc == 0)
        rc = people_fetch (&self->theirs, remote, err);
    if (rc == 0 && (keys_load_secret (remote_config->keys_dir, "user",
                                      remote_config->user, &pair, NULL) < 0 ||
                    !(*own = find_key (&self->theirs, pair.public_key))))
        rc = fail (err, DFS_EVERSION,
                   "cluster %s does not report the public keys of its users: its "
                   "brokers run an older version of dfs",
                   self->cluster);
    explicit_bzero (&pair, sizeof pair);
    cluster_destroy (&remote_config);
    dfs_close (&remote);
    free (path);
    return rc;
}

static int refresh (sync_t *self, dfs_error_t *err)
{
    const bool changed = self->changed;

    self->changed = false;
    return changed ? people_fetch (&self->ours, self->local, err) : 0;
}

int remote_users_sync (dfs_t *local, const char *config, const char *cluster, size_t *n,
                       dfs_error_t *err)
{
    sync_t self = {local, cluster, .changed = true};
    const Dfs__User *own = NULL, *user;
    int rc = fetch_theirs (&self, config, &own, err);

    *n = 0;
    const bool fetched = rc == 0 && (rc = refresh (&self, err)) == 0 &&
                         (rc = each_account (&self, follow, err)) == 0 &&
                         (rc = refresh (&self, err)) == 0;
    /* The failure for one user must not keep the revoked keys of another one valid. */
    if (fetched)
        rc = each_account (&self, remove_if_stale, err);
    /* The second pass gives the keys that the first one has taken from other users. */
    for (int pass = 0; fetched && (pass == 0 || (pass == 1 && self.changed && rc == 0));
         pass++) {
        dfs_error_t cause = {0};

        if (refresh (&self, &cause) < 0) {
            rc = fail_from (err, cause.code, &cause);
            break;
        }
        *n = 0;
        for (size_t cursor = 0; rc != DFS_EUNAVAIL && rc != DFS_ETIMEOUT &&
                                (user = map_next (self.theirs.by_id, &cursor));)
            if (!user->origin && user != own &&
                strcmp (user->name, CLUSTER_LINK_USER) != 0 &&
                set_keys (&self, user, n, &cause) < 0)
                rc = fail_from (err, cause.code, &cause);
    }
    people_clear (&self.ours);
    people_clear (&self.theirs);
    return rc;
}

int remote_users_remove_all (dfs_t *local, const char *cluster, dfs_error_t *err)
{
    sync_t self = {local, cluster, .changed = true};
    int rc = link_principals_revoke (local, cluster, "", NULL, err);

    if (rc == 0 && (rc = refresh (&self, err)) == 0)
        rc = each_account (&self, remove_if_stale, err);
    people_clear (&self.ours);
    return rc;
}
