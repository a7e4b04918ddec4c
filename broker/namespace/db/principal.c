/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the lookups of principals. A lookup by name scans all users. */
#include "broker/namespace/db/principal.h"

#include <string.h>

#include "broker/namespace/db/catalog.h"
#include "msgs/auth/keys.h"
#include "msgs/auth/user_name.h"

const Dfs__User *principal_find (const catalog_t *catalog, const char *name)
{
    for (size_t i = 0; i < catalog->n_users; i++)
        if (!catalog->users[i]->removed && strcmp (catalog->users[i]->name, name) == 0)
            return catalog->users[i];
    for (size_t i = 0; i < catalog->n_users; i++)
        if (catalog->users[i]->external && !catalog->users[i]->removed &&
            user_name_equal (catalog->users[i]->name, name))
            return catalog->users[i];
    return NULL;
}

const Dfs__User *principal_find_external (const catalog_t *catalog, const char *id)
{
    for (size_t i = 0; i < catalog->n_users; i++)
        if (catalog->users[i]->external && !catalog->users[i]->removed &&
            strcmp (catalog->users[i]->external, id) == 0)
            return catalog->users[i];
    return NULL;
}

const Dfs__User *principal_find_user (const catalog_t *catalog, const char *name)
{
    const Dfs__User *found = principal_find (catalog, name);

    return found && !found->group && !found->owner && !found->gateway ? found : NULL;
}

bool principal_is_admin (const catalog_t *catalog, uint32_t user)
{
    const Dfs__User *found = user ? catalog_user (catalog, user) : NULL;

    return !user || (found && found->admin && !found->disabled && !found->removed);
}

bool principal_is_gateway (const catalog_t *catalog, uint32_t user)
{
    const Dfs__User *found = user ? catalog_user (catalog, user) : NULL;

    return found && found->gateway;
}

bool principal_is_everyone (const char *name)
{
    return strcmp (name, KEYS_EVERYONE) == 0;
}

const char *principal_name (const catalog_t *catalog, uint32_t who)
{
    const Dfs__User *user = who ? catalog_user (catalog, who) : NULL;

    return user ? user->name : who ? "?" : KEYS_EVERYONE;
}

bool principal_includes (const catalog_t *catalog, uint32_t who, uint32_t user)
{
    const Dfs__User *group = who && who != user ? catalog_user (catalog, who) : NULL;

    if (who == 0 || who == user)
        return true;
    for (size_t i = 0; group && i < group->n_members; i++)
        if (group->members[i] == user)
            return !group->removed;
    return false;
}

uint32_t principal_gid (const Dfs__User *user)
{
    return user && !user->removed && user->uid && user->has_gid ? user->gid
                                                                : UINT32_MAX;
}

void principal_keep_gid (Dfs__User *user)
{
    if (!user->has_first_gid && principal_gid (user) != UINT32_MAX)
        set_field (user, first_gid, user->gid);
}

bool principal_has_gid (const catalog_t *catalog, const Dfs__User *person, uint32_t gid)
{
    const Dfs__User *group = catalog_by_posix_id (catalog, true, gid);

    return person && ((person->has_gid && person->gid == gid) ||
                      (group && principal_includes (catalog, group->id, person->id)));
}

const Dfs__User *principal_program_key (const catalog_t *catalog, uint32_t user)
{
    const Dfs__User *found = user ? catalog_user (catalog, user) : NULL;

    return found && found->owner ? found : NULL;
}

bool principal_is_anonymous (const catalog_t *catalog, uint32_t user)
{
    const Dfs__User *program = principal_program_key (catalog, user);

    return program && program->anonymous;
}

uint32_t principal_owner (const catalog_t *catalog, uint32_t user)
{
    const Dfs__User *program = principal_program_key (catalog, user);

    return program ? program->owner : user;
}

bool principal_may_chown (const catalog_t *catalog, uint32_t user)
{
    const Dfs__User *program = principal_program_key (catalog, user);

    return program ? program->mount : principal_is_admin (catalog, user);
}

uint32_t principal_author (const op_t *op)
{
    return op->caller ? op->caller : op->user;
}

uint32_t principal_creator (const op_t *op)
{
    return principal_owner (&op->ns->catalog, principal_author (op));
}

uint32_t principal_of_uid (const catalog_t *catalog, uint32_t user, uint32_t uid)
{
    const Dfs__User *found = catalog_by_posix_id (catalog, false, uid);

    return found && principal_may_chown (catalog, user) ? found->id : 0;
}
