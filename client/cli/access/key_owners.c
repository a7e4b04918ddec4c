/* SPDX-License-Identifier: MPL-2.0 */
/* The brokers decide whether a key keeps its secret. A key that has lost it has a new
 * ID, which is higher than all earlier ones. */
#include "client/cli/access/key_owners.h"

#include <stdlib.h>
#include <string.h>

#include "client/lib/dfs_people.h"
#include "client/tool/output.h"
#include "client/tool/tool.h"
#include "msgs/auth/names.h"
#include "msgs/auth/user_name.h"

typedef struct search {
    const char *name; /* or NULL, to search for ID */
    uint32_t id, owner;
    bool disabled, admin;
    dfs_t *dfs; /* only for warn_of_machines */
} search_t;

static int find (const dfs_user_t *user, void *arg)
{
    search_t *self = arg;

    if (user->removed ||
        !(!self->name                ? user->id == self->id
          : dfs_user_external (user) ? user_name_equal (user->name, self->name)
                                     : strcmp (user->name, self->name) == 0))
        return 0;
    *self = (search_t){self->name,     user->id,    user->owner,
                       user->disabled, user->admin, self->dfs};
    return 1;
}

int key_owners_is_disabled (dfs_t *dfs, const char *name, dfs_error_t *err)
{
    search_t self = {.name = name};
    int rc = dfs_users (dfs, find, &self, err);

    if (rc > 0 && self.owner && !self.disabled) {
        self = (search_t){.id = self.owner};
        rc = dfs_users (dfs, find, &self, err);
    }
    return rc < 0 ? rc : self.disabled;
}

static int warn_of_mount (const dfs_user_t *key, void *arg)
{
    const search_t *owner = arg;

    if (key->mount && key->owner == owner->id && !key->removed && !key->disabled)
        tool_error (owner->name,
                    "warning: mount key %s has stopped too, and so have its mounts; to "
                    "keep them, %srun 'dfs-client key set --owner USER %s', and %s",
                    key->name, owner->admin ? "enable the user, " : "", key->name,
                    owner->admin ? "disable the user again"
                                 : "join its machines again");
    return 0;
}

void key_owners_warn_of_mounts (dfs_t *dfs, const char *name)
{
    search_t owner = {.name = name};
    dfs_error_t err = {0};
    int rc = dfs_users (dfs, find, &owner, &err);

    if (rc < 0 || (rc > 0 && dfs_users (dfs, warn_of_mount, &owner, &err) < 0))
        tool_error (name, "warning: cannot check for mount keys: %s", err.text);
}

/* Machine names are not unique, so the keys of others are named but never revoked. */
static int warn_of_other_key (const dfs_user_t *holder, void *arg)
{
    const search_t *machine = arg;
    bool joined = false;

    for (size_t i = 0; i < holder->n_keys; i++)
        joined |= !holder->keys[i].invitation &&
                  strcmp (holder->keys[i].label, machine->name) == 0;
    if (!joined || holder->removed ||
        (holder->owner ? holder->owner : holder->id) == machine->id)
        return 0;
    tool_error (machine->name,
                "warning: %s %s has also joined from a machine with this name, and "
                "keeps its access; to revoke that, run 'dfs-client %s %s%s'",
                holder->owner ? "key" : "user", holder->name,
                holder->owner ? "key remove" : "admin user revoke", holder->name,
                holder->owner ? "" : " MACHINE");
    return 0;
}

void key_owners_warn_of_machine (dfs_t *dfs, const char *machine, uint32_t except)
{
    search_t self = {.name = machine, .id = except};
    dfs_error_t err = {0};

    if (dfs_users (dfs, warn_of_other_key, &self, &err) < 0)
        tool_error (machine, "warning: cannot check for other keys: %s", err.text);
}

static int warn_of_machines (const dfs_user_t *user, void *arg)
{
    const search_t *admin = arg;

    for (size_t i = 0; user->id == admin->id && i < user->n_keys; i++)
        if (!user->keys[i].invitation && *user->keys[i].label)
            key_owners_warn_of_machine (admin->dfs, user->keys[i].label, user->id);
    return 0;
}

/* A server may need such a key, so it is not revoked either. */
static int warn_of_created (const dfs_program_key_t *key, void *arg)
{
    const search_t *admin = arg;

    if (key->created_by == admin->id && key->owner != admin->id)
        tool_error (admin->name,
                    "warning: key %s of another user stays valid, and this "
                    "administrator has created it and may have its secret; to revoke "
                    "it, run 'dfs-client key remove %s'",
                    key->name, key->name);
    return 0;
}

void key_owners_warn_of_admin (dfs_t *dfs, const char *name)
{
    search_t self = {.name = name, .dfs = dfs};
    dfs_error_t err = {0};
    int rc = dfs_users (dfs, find, &self, &err);

    if (self.admin && (rc = dfs_users (dfs, warn_of_machines, &self, &err)) == 0)
        rc = dfs_program_keys (dfs, warn_of_created, &self, &err);
    if (rc < 0)
        tool_error (name, "warning: cannot check for other keys: %s", err.text);
}

static int note_highest (const dfs_user_t *user, void *arg)
{
    ((search_t *)arg)->id = user->id;
    return 0;
}

static int warn_of_secret (const dfs_user_t *key, void *arg)
{
    const search_t *before = arg;

    if (key->id > before->id && key->owner && !key->removed &&
        strcmp (names_short (key->name), names_short (before->name)) == 0)
        tool_error (before->name,
                    "warning: the old secret of this key is revoked; to get a new one, "
                    "run 'dfs-client %s %s'",
                    key->access ? "key renew" : "admin user invite", key->name);
    return 0;
}

int key_owners_set (dfs_t *dfs, const char *name, const char *owner,
                    uint64_t expires_ns, dfs_error_t *err)
{
    search_t before = {.name = name};
    int rc = owner ? dfs_users (dfs, note_highest, &before, err) : 0;

    if (rc == 0)
        rc = dfs_program_set (dfs, name, owner, expires_ns, err);
    if (rc == 0 && owner && dfs_users (dfs, warn_of_secret, &before, err) < 0)
        tool_error (name, "warning: the key may need a new secret: %s", err->text);
    return rc;
}
