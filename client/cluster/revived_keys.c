/* SPDX-License-Identifier: MPL-2.0 */
/* A key was replaced if the keys directory has one that the metadata lacks. That key is
 * not registered here, because the directory may stem from an outdated archive. */
#include "client/cluster/revived_keys.h"

#include <stdlib.h>
#include <string.h>

#include "client/lib/dfs_people.h"
#include "client/lib/internal.h"
#include "client/tool/tool.h"
#include "msgs/auth/keys.h"
#include "msgs/features.h"

typedef struct search {
    dfs_t *dfs;
    const char *keys_dir;
    int status;
} search_t;

static bool is_key (ProtobufCBinaryData key, const keypair_t *pair)
{
    return key.len == sizeof pair->public_key &&
           memcmp (key.data, pair->public_key, key.len) == 0;
}

static bool was_replaced (const Dfs__User *user, const char *keys_dir)
{
    keypair_t local = {0};

    if (user->removed || (!user->has_key && user->n_keys == 0) ||
        (!user->gateway && strcmp (user->name, CLUSTER_LINK_USER) != 0) ||
        keys_load_secret (keys_dir, "user", user->name, &local, NULL) < 0)
        return false;
    bool known = user->has_key && is_key (user->key, &local);
    for (size_t i = 0; i < user->n_keys; i++)
        known |= is_key (user->keys[i]->key, &local);
    explicit_bzero (&local, sizeof local);
    return !known;
}

static void revoke_key (search_t *self, const Dfs__User *user)
{
    dfs_error_t err = {0};
    /* Keys from the keys directory have no machine label. */
    const int rc = dfs_user_forget (self->dfs, user->name, "", &err);

    if (rc == 0)
        tool_error (user->name,
                    "warning: revoked the key that the recovery has brought back, "
                    "because the keys directory has another one; %s",
                    user->gateway
                        ? "for any gateway, run 'dfs-cluster gateway add', "
                          "and then 'dfs-cluster apply'"
                        : "for any mirroring daemon, run 'dfs-cluster replace "
                          "--apply --host HOST' with its current host");
    else if (rc != DFS_ENOENT) {
        wrap (&err, "cannot revoke the key that the recovery has brought back");
        tool_worst (&self->status, tool_fail (user->name, &err));
    }
}

static int check_page (const Dfs__UsersReply *page, void *arg)
{
    search_t *self = arg;

    for (size_t i = 0; i < page->n_users; i++)
        if (was_replaced (page->users[i], self->keys_dir))
            revoke_key (self, page->users[i]);
    return 0;
}

bool revived_keys_possible (const dfs_status_t *status)
{
    /* The epoch begins with the incarnation, which each recovery raises. */
    return status->reclaim_held && strtoul (status->epoch, NULL, 10) > 1;
}

int revived_keys_revoke (dfs_t *dfs, const cluster_t *cluster)
{
    search_t self = {dfs, cluster->keys_dir, 0};
    dfs_error_t err = {0};

    if (!cluster->secure || !client_has_level (dfs, FEATURE_USERS_IN_LOG))
        return 0;
    if (users_request_pages (dfs, *MESSAGE (Users, users, WITH (keys, true)),
                             check_page, &self, &err) == 0)
        return self.status;
    wrap (&err, "cannot check for keys that the recovery has brought back");
    return tool_fail (NULL, &err);
}
