/* SPDX-License-Identifier: MPL-2.0 */
/* Disables the program keys that have expired and removes the download links that have
 * ended, on the reactor thread. The log entry revokes a key on every node and gateway,
 * just as an administrator's entry does. */
#include "broker/links/membership/maintenance.h"
#include "broker/links/membership/registry.h"
#include "broker/links/proposals/pending.h"

enum { KEYS_PER_TICK = 64 };

void maintenance_revoke_links (links_t *links)
{
    registry_t *self = links->registry;

    if (links->pending->internal == 0) /* a proposal may have been dropped */
        map_destroy (&self->revoking, NULL);
    if (!links_is_serving (links) || links->stopping)
        return;
    for (size_t i = 0; i < self->directory->n_users; i++) {
        const Dfs__User *key = self->directory->users[i];
        Dfs__OpKeyEdit edit = DFS__OP_KEY_EDIT__INIT;
        if (!self->directory->link_ended[i])
            continue;
        if (!self->revoking)
            self->revoking = map_new (0);
        if (map_get (self->revoking, key->id))
            continue;
        map_put (self->revoking, key->id, self);
        edit.name = key->name;
        edit.has_remove = edit.remove = true;
        pending_propose_internal (links, &edit.base, NULL, false);
    }
}

void maintenance_expire_keys (links_t *links)
{
    const mail_directory_t *directory = links->registry->directory;
    size_t n = 0;

    maintenance_revoke_links (links);
    if (!links_is_serving (links) || links->pending->internal >= KEYS_PER_TICK)
        return;
    uint64_t now = links_log_time (links);
    for (size_t i = 0; i < directory->n_users && n < KEYS_PER_TICK; i++) {
        const Dfs__User *key = directory->users[i];
        Dfs__OpKeyEdit edit = DFS__OP_KEY_EDIT__INIT;
        if (!key->expires_ns || key->expires_ns > now || key->disabled || key->removed)
            continue;
        edit.name = key->name;
        edit.has_update = edit.update = true;
        pending_propose_internal (links, &edit.base, NULL, false);
        n++;
    }
}
