/* SPDX-License-Identifier: MPL-2.0 */
/* Keeps the people who have left out of an import. A cluster knows them from the
 * records of removed users. An export carries their numbers and external IDs as
 * placeholders, which are disabled users and empty groups. */
#include <string.h>

#include "client/cli/settings/job.h"
#include "common/hash/digest.h"
#include "msgs/auth/user_name.h"
#include "msgs/auth/user_numbers.h"

#define PLACEHOLDER "removed-"

/* Adds KEY to the JSON object SET. Returns false if it was there already. */
static bool claim (json_t *set, const char *key)
{
    return !json_object_get (set, key) &&
           json_object_set_new_nocheck (set, key, json_true ()) == 0;
}

/* --- exporting --- */

static char *number_name (settings_job_t *self, bool group, uint32_t number)
{
    return settings_text (self, PLACEHOLDER "%s-%u", group ? "gid" : "uid", number);
}

/* TAKEN has the names, the external IDs and the numbers of the export. */
static bool claim_as (settings_job_t *self, json_t *taken, const char *kind,
                      const char *value)
{
    return claim (taken, settings_text (self, "%s=%s", kind, value));
}

/* Returns the name of the new account, or NULL if none is needed. */
static char *add_placeholder (settings_job_t *self, json_t *taken, bool group,
                              const uint32_t *number, char *external)
{
    char *name = number ? number_name (self, group, *number) : NULL;

    if (name && !claim_as (self, taken, "number", name))
        name = NULL;
    if (!name && !external)
        return NULL;
    Dfs__Doc__Account *account = message_new (self->arena, doc__account);
    if (group) { /* only an external group can be empty */
        message_set (account, gid, *number);
        external = name;
    } else if (name)
        message_set (account, uid, *number);
    else {
        uint8_t digest[DIGEST_LEN];
        char text[17];
        digest_sha256 (external, strlen (external), digest);
        digest_hex (digest, 8, text);
        name = settings_text (self, PLACEHOLDER "id-%s", text);
    }
    account->name = name;
    for (int n = 2; !claim_as (self, taken, "name", account->name); n++)
        account->name = settings_text (self, "%s-%d", name, n);
    account->external = group ? account->name : external;
    message_tell (account, disabled, !group);
    message_tell (account, blocked, !group && external);
    if (group)
        message_add (self->arena, self->now, groups, account);
    else
        message_add (self->arena, self->now, users, account);
    return account->name;
}

/* Lets the directory manage NAME in place of the removed user with the ID EXTERNAL. */
static void keep_in_roster (settings_job_t *self, const Dfs__User *roster,
                            const char *external, char *name)
{
    bool listed = false;

    for (size_t i = 0; roster && i < roster->n_members; i++) {
        const Dfs__User *user = map_get (self->principals, roster->members[i]);
        listed |= user && user->external && strcmp (user->external, external) == 0;
    }
    for (size_t i = 0; listed && i < self->now->n_groups; i++)
        if (self->now->groups[i]->name == roster->name)
            message_add (self->arena, self->now->groups[i], members, name);
}

void settings_export_reserved (settings_job_t *self)
{
    json_t *taken = json_object ();
    const Dfs__User *user, *roster = NULL;

    for (size_t cursor = 0; (user = map_next (self->principals, &cursor));) {
        if (user->removed || user->owner)
            continue;
        if (user->external && strcmp (user->external, USER_ROSTER_ID) == 0)
            roster = user;
        claim_as (self, taken, "name", user->name);
        if (user->external)
            claim_as (self, taken, "id", user->external);
        /* A local group whose members were all removed is not exported. */
        if (user_has_number (user) &&
            (!user->group || SETTINGS_FIND (self->now, groups, user->name)))
            claim_as (self, taken, "number",
                      number_name (self, user->group, user_number (user)));
    }
    for (size_t cursor = 0; (user = map_next (self->principals, &cursor));) {
        const bool blocks = user->removed && !user->group && user->external &&
                            claim_as (self, taken, "id", user->external);

        char *name = add_placeholder (
            self, taken, user->group,
            user_has_number (user) ? &(uint32_t){user_number (user)} : NULL,
            blocks ? user->external : NULL);
        if (blocks)
            keep_in_roster (self, roster, user->external, name);
        for (size_t i = 0; i < user->n_former_numbers; i++)
            add_placeholder (self, taken, user->group, &user->former_numbers[i], NULL);
    }
    for (size_t i = 0; i < self->now->n_groups; i++)
        codec_sort (CODEC (self), self->now->groups[i]);
    json_decref (taken);
}

/* --- importing --- */

/* Returns true if an element of NAME in LIST had a credential. */
static bool drop_from (Dfs__Doc__Credential **list, size_t *n, const char *name)
{
    size_t kept = 0;
    bool had = false;

    for (size_t i = 0; i < *n; i++)
        if (strcmp (list[i]->owner ? list[i]->owner : list[i]->name, name) != 0)
            list[kept++] = list[i];
        else
            had |= list[i]->owner || list[i]->password || list[i]->n_machines > 0;
    *n = kept;
    return had;
}

bool settings_drop_credentials (settings_job_t *self, const char *name)
{
    Dfs__Doc__Credentials *all = self->wanted->credentials;
    const bool had = all && drop_from (all->users, &all->n_users, name);

    return (all && drop_from (all->keys, &all->n_keys, name)) || had;
}

/* Sets the keys of LEFT to the external IDs and local names that a user has lost, and
 * those of PRESENT to the current ones. */
static void list_people (settings_job_t *self, json_t *left, json_t *present)
{
    const Dfs__User *user;

    for (size_t cursor = 0; (user = map_next (self->principals, &cursor));) {
        if (user->owner || user->gateway)
            continue;
        if (!user->removed)
            claim_as (self, present, "name", user->name);
        if (!user->removed || !user->group)
            claim_as (self, user->removed ? left : present,
                      user->external ? "id" : "name",
                      user->external ? user->external : user->name);
        for (size_t i = 0; i < user->n_former_names; i++)
            if (user->removed || strcmp (user->former_names[i], user->name) != 0)
                claim_as (self, left, "name", user->former_names[i]);
    }
}

/* Returns true if the import must not create ACCOUNT. */
static bool has_left (settings_job_t *self, const json_t *left, const json_t *present,
                      Dfs__Doc__Account *account, bool group)
{
    const char *key = account->external
                          ? settings_text (self, "id=%s", account->external)
                          : settings_text (self, "name=%s", account->name);
    const bool lost = !group && json_object_get (left, key);

    if (json_object_get (present, key)) {
        /* The name now stands for another person, who must not get these credentials.
         */
        if (lost && !account->external &&
            settings_drop_credentials (self, account->name))
            settings_omit (
                self, account->name,
                "the password and the keys, because another user has had this name");
        return false;
    }
    if (lost && !account->disabled)
        settings_omit (
            self, account->name,
            "this user was removed or renamed here: 'dfs-client admin user add' "
            "creates the user again");
    if (lost || strncmp (account->name, PLACEHOLDER, strlen (PLACEHOLDER)) != 0 ||
        !(group ? account->has_gid : account->disabled && account->has_uid) ||
        !settings_number_holder (
            self, MESSAGE (User, user, .name = account->name, .group = group),
            group ? account->gid : account->uid))
        return lost;
    account->has_uid = false; /* the number of this placeholder is already taken */
    return group || !account->external;
}

/* No name has a colon. */
static char *kept_key (settings_job_t *self, const char *path, const char *name)
{
    return settings_text (self, "%s:%s", name, path);
}

Dfs__Right settings_kept_right (settings_job_t *self, const char *path,
                                const char *name)
{
    return (Dfs__Right)json_integer_value (
        json_object_get (self->kept, kept_key (self, path, name)));
}

static bool has_member (const Dfs__Doc__Account *group, const char *name)
{
    for (size_t i = 0; group && i < group->n_members; i++)
        if (strcmp (group->members[i], name) == 0)
            return true;
    return false;
}

/* Lets the user NAME keep the access that the file lists for the earlier name FORMER.
 * The user gains none, because the file may mean another holder of that name. */
static void keep_access (settings_job_t *self, char *name, const char *former)
{
    const Dfs__Doc__Settings *all = self->wanted;
    const Dfs__Doc__Account *listed = SETTINGS_FIND (all, users, former);

    if (!listed || listed->external)
        return;
    for (size_t i = 0; i < all->n_groups; i++) {
        Dfs__Doc__Account *group = all->groups[i];

        if (has_member (group, former) && !has_member (group, name) &&
            has_member (SETTINGS_FIND (self->now, groups, group->name), name)) {
            /* A decoded list lacks the capacity that message_add expects. */
            char **members =
                arena_need (self->arena, (group->n_members + 1) * sizeof *members);
            memcpy (members, group->members, group->n_members * sizeof *members);
            members[group->n_members++] = name;
            group->members = members;
            codec_sort (CODEC (self), group);
        }
    }
    for (size_t i = 0; i < all->n_directories; i++) {
        const Dfs__Doc__Directory *dir = all->directories[i];
        const Dfs__Doc__Permission *share = SETTINGS_FIND (dir, permissions, former);

        if (share && share->permission > settings_kept_right (self, dir->path, name))
            json_object_set_new_nocheck (self->kept, kept_key (self, dir->path, name),
                                         json_integer (share->permission));
    }
}

/* Returns true if the file describes USER, or gives its name to another account. */
static bool is_listed (const Dfs__Doc__Settings *all, const Dfs__User *user)
{
    for (size_t i = 0; user->external && i < all->n_users; i++)
        if (all->users[i]->external &&
            (strcmp (all->users[i]->external, user->external) == 0 ||
             user_name_equal (all->users[i]->name, user->name)))
            return true;
    for (size_t i = 0; user->external && i < all->n_groups; i++)
        if (all->groups[i]->external &&
            user_name_equal (all->groups[i]->name, user->name))
            return true;
    return SETTINGS_FIND (all, users, user->name) != NULL;
}

static void keep_renamed_users (settings_job_t *self)
{
    const Dfs__User *user;

    self->kept = json_object ();
    for (size_t cursor = 0; (user = map_next (self->principals, &cursor));)
        if (!user->removed && user->n_former_names && !is_listed (self->wanted, user))
            for (size_t i = 0; i < user->n_former_names; i++)
                keep_access (self, user->name, user->former_names[i]);
}

/* Removes the elements from LIST of MESSAGE for which the expression NAME, of ITEM, is
 * a dropped account. */
#define DROP(message, list, item, name)                                                \
    do {                                                                               \
        size_t kept = 0;                                                               \
        for (size_t k = 0; k < (message)->n_##list; k++) {                             \
            item = (message)->list[k];                                                 \
            if (!json_object_get (self->dropped, name))                                \
                (message)->list[kept++] = (message)->list[k];                          \
        }                                                                              \
        (message)->n_##list = kept;                                                    \
    } while (0)

void settings_drop_removed (settings_job_t *self)
{
    Dfs__Doc__Settings *all = self->wanted;
    json_t *left = json_object (), *present = json_object ();

    self->dropped = json_object ();
    keep_renamed_users (self);
    list_people (self, left, present);
    for (size_t i = 0; i < all->n_users; i++)
        if (has_left (self, left, present, all->users[i], false)) {
            claim (self->dropped, all->users[i]->name);
            settings_drop_credentials (self, all->users[i]->name);
        }
    for (size_t i = 0; i < all->n_groups; i++) {
        Dfs__Doc__Account *group = all->groups[i];
        const size_t before = group->n_members;

        DROP (group, members, const char *name, name);
        if (has_left (self, left, present, group, true) ||
            (before > 0 && group->n_members == 0 && !group->external))
            claim (self->dropped, group->name);
    }
    DROP (all, users, const Dfs__Doc__Account *user, user->name);
    DROP (all, groups, const Dfs__Doc__Account *group, group->name);
    for (size_t i = 0; i < all->n_directories; i++) {
        Dfs__Doc__Directory *dir = all->directories[i];

        DROP (dir, permissions, const Dfs__Doc__Permission *share, share->name);
        if (dir->public_ && json_object_get (self->dropped, dir->public_->author))
            dir->public_ = NULL;
    }
    if (all->links && all->links->who &&
        json_object_get (self->dropped, all->links->who))
        all->links = NULL;
    json_decref (left);
    json_decref (present);
}
