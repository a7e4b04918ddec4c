/* SPDX-License-Identifier: MPL-2.0 */
#include "broker/links/membership/maintenance.h"

#include <stdio.h>

#include "broker/links/membership/keyring.h"
#include "broker/links/membership/registry.h"
#include "broker/links/proposals/pending.h"
#include "msgs/auth/keys.h"

#define ROLE "rescue"
#define NAME "admin"

static uint32_t next_id (const links_t *links)
{
    const mail_directory_t *log = links->roster->directory;

    return log->n_users ? log->users[log->n_users - 1]->id + 1 : 1;
}

/* OLD, a group or a program, is called like the user that comes now. What is shared
 * with it stays so: that goes by its number. */
static void make_way (links_t *links, const Dfs__User *old)
{
    Dfs__OpUserSet set = DFS__OP_USER_SET__INIT;
    Dfs__User user = *old;
    char name[KEY_USER];
    uint32_t n = old->id;

    do
        snprintf (name, sizeof name, NAME "-%u", n++);
    while (registry_user (links->roster, name));
    user.name = name;
    set.user = &user;
    log_warn ("renamed", "id=%u from=%s to=%s", user.id, old->name, name);
    pending_propose_internal (links, &set.base, NULL, false);
}

void maintenance_rescue_admin (links_t *links)
{
    const char *keys_dir = links->config.cluster->keys_dir;
    const Dfs__User *old = registry_user (links->roster, NAME);
    Dfs__User user = DFS__USER__INIT;
    Dfs__OpUserSet set = DFS__OP_USER_SET__INIT;
    char name[] = NAME;
    keypair_t pair;

    if (!links->config.cluster->secure || links->level < 2 ||
        keys_load_public (keys_dir, ROLE, NAME, &pair, NULL) < 0)
        return;
    if (old && registry_is_admin (links->roster, old->id) &&
        keyring_status (links, old, pair.public_key) == KEYRING_VALID) {
        keys_forget (keys_dir, ROLE, NAME);
        return;
    }
    if (old && (old->group || old->owner || old->gateway)) {
        make_way (links, old); /* and then looks again */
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
