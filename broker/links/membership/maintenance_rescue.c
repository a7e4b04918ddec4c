/* SPDX-License-Identifier: MPL-2.0 */
/* Installs the rescue key for the user `admin`, on the reactor thread of the leader.
 * The key file is deleted once the registry shows that the key is valid. */
#include "broker/links/membership/maintenance.h"

#include <stdio.h>

#include "broker/links/membership/keyring.h"
#include "broker/links/membership/registry.h"
#include "broker/links/proposals/pending.h"
#include "msgs/auth/keys.h"
#include "msgs/features.h"

#define ROLE "rescue"
#define NAME "admin"

static uint32_t next_id (const links_t *links)
{
    const mail_directory_t *directory = links->registry->directory;

    return directory->n_users ? directory->users[directory->n_users - 1]->id + 1 : 1;
}

/* Renames OLD, a group, program key or gateway that has the name `admin`. OLD keeps its
 * permissions, because they refer to its ID. */
static void rename_conflicting (links_t *links, const Dfs__User *old)
{
    Dfs__OpUserSet set = DFS__OP_USER_SET__INIT;
    Dfs__User user = *old;
    char name[KEY_USER];
    uint32_t n = old->id;

    do
        snprintf (name, sizeof name, NAME "-%u", n++);
    while (registry_user (links->registry, name));
    user.name = name;
    if (old->external) /* its machines keep the earlier name */
        user.has_renamed = user.renamed = true;
    set.user = &user;
    log_warn ("renamed", "id=%u from=%s to=%s", user.id, old->name, name);
    pending_propose_internal (links, &set.base, NULL, false);
}

void maintenance_rescue_admin (links_t *links)
{
    const char *keys_dir = links->config.cluster->keys_dir;
    const Dfs__User *old = registry_user (links->registry, NAME);
    Dfs__User user = DFS__USER__INIT;
    Dfs__OpUserSet set = DFS__OP_USER_SET__INIT;
    char name[] = NAME;
    keypair_t pair;

    if (!links->config.cluster->secure || links->level < FEATURE_USERS_IN_LOG ||
        keys_load_public (keys_dir, ROLE, NAME, &pair, NULL) < 0)
        return;
    if (old && registry_is_admin (links->registry, old->id) &&
        keyring_status (links, old, pair.public_key) == KEYRING_VALID) {
        keys_forget (keys_dir, ROLE, NAME);
        return;
    }
    if (old && (old->group || old->owner || old->gateway || old->external)) {
        /* the rescue continues with the next directory */
        rename_conflicting (links, old);
        return;
    }
    user.id = old ? old->id : next_id (links);
    user.name = name;
    user.has_admin = user.admin = true;
    user.has_key = true;
    user.key.data = pair.public_key;
    user.key.len = sizeof pair.public_key;
    set.user = &user;
    log_warn ("rescued", "user=%s id=%u", user.name, user.id);
    pending_propose_internal (links, &set.base, NULL, false);
}
