/* SPDX-License-Identifier: MPL-2.0 */
/* States the rules for people and numbers. It reads the cluster's records, but uses no
 * rule of the product. The external ID of a person is "id-" and the person's number,
 * which is also the first byte of that person's machine keys and password verifier. */
#include <stdlib.h>

#include "t/sim/people/people.h"

#define NONE UINT32_MAX

static unsigned suffix (const char *text, const char *prefix)
{
    return text && strncmp (text, prefix, strlen (prefix)) == 0
               ? (unsigned)atoi (text + strlen (prefix))
               : NOBODY;
}

static unsigned team_of (const Dfs__User *user)
{
    return user->group ? suffix (user->name, "team") : NOBODY;
}

static unsigned person_of (const Dfs__User *user)
{
    return user->group      ? NOBODY
           : user->external ? suffix (user->external, "id-")
                            : w.person[user->id];
}

unsigned model_person (const Dfs__User *user)
{
    return user->owner ? suffix (user->access, "KEY-") : person_of (user);
}

unsigned model_name (const Dfs__User *user)
{
    return strncmp (user->name, "name", 4) == 0 ? BIT (suffix (user->name, "name")) : 0;
}

unsigned model_serial (const Dfs__UserKey *key)
{
    unsigned serial;

    memcpy (&serial, key->key.data + 1, sizeof serial);
    return serial;
}

const Dfs__User *model_account (unsigned person)
{
    EACH_ACCOUNT (user)
        if (!user->removed && person_of (user) == person)
            return user;
    return NULL;
}

const Dfs__User *model_team (unsigned team)
{
    EACH_ACCOUNT (user)
        if (!user->removed && team_of (user) == team)
            return user;
    return NULL;
}

static unsigned members_of (const Dfs__User *group)
{
    unsigned members = 0;

    for (size_t i = 0; group && i < group->n_members; i++)
        if (!cluster_account (group->members[i])->removed)
            members |= BIT (person_of (cluster_account (group->members[i])));
    return members & ~BIT (NOBODY);
}

unsigned model_grouped (void)
{
    unsigned members = 0;

    EACH_ACCOUNT (user)
        if (!user->removed && team_of (user))
            members |= members_of (user);
    return members;
}

/* Returns the people who hold a credential of USER. */
static unsigned holders_of (const Dfs__User *user)
{
    unsigned holders = BIT (person_of (user));

    for (size_t i = 0; i < user->n_keys; i++)
        holders |= BIT (user->keys[i]->key.data[0]);
    if (user->web && user->web->password)
        holders |= BIT (user->web->password->verifier.data[0]);
    return holders & ~BIT (NOBODY);
}

sight_t model_observe (const backup_t *from)
{
    sight_t out = {.grouped = model_grouped ()};

    memset (out.number, 0xff, sizeof out.number);
    memset (out.primary, 0xff, sizeof out.primary);
    EACH_ACCOUNT (user) {
        EACH (person, from && !w.person[user->id] && !user->removed ? PEOPLE : 0)
            if (strcmp (from->local[person], user->name) == 0)
                w.person[user->id] = person;
        if (user->removed)
            continue;
        if (user->group ? user->has_gid : user->has_uid)
            out.number[user->id] = user->group ? user->gid : user->uid;
        if (!user->group && user->has_gid)
            out.primary[user->id] = user->gid;
        out.present |= BIT (person_of (user));
        if (!user->disabled)
            out.enters |= holders_of (user);
        if (user->external)
            w.memory.managed |= BIT (person_of (user));
    }
    EACH (team, TEAMS)
        out.members[team] = members_of (model_team (team));
    return out;
}

static void check_number (const Dfs__User *user, uint32_t number)
{
    const unsigned who = user->group ? team_of (user) : person_of (user);
    unsigned *holder =
        &w.memory.holder[user->group][number - (user->group ? FIRST_GID : FIRST_UID)];

    if (!*holder)
        *holder = who;
    /* An account that nobody can use may keep a number for its holder. */
    REQUIRE (who ? *holder == who : user->disabled || user->n_members == 0,
             "%s has the number %u of another", user->name, number);
}

void model_check_state (const sight_t *now)
{
    const memory_t *m = &w.memory;

    EACH (person, PEOPLE) {
        const bool enters = now->enters & BIT (person);

        REQUIRE (!enters || !(m->removed & BIT (person)),
                 "the removed person %u is back", person);
        REQUIRE (!enters || !(m->disabled & BIT (person)),
                 "the disabled person %u is back", person);
        REQUIRE (!enters || !(m->locked & BIT (person)),
                 "the locked person %u has access", person);
    }
    EACH_ACCOUNT (user) {
        REQUIRE (user->removed || !(holders_of (user) & ~BIT (person_of (user))),
                 "%s has a credential of another person", user->name);
        REQUIRE (user->removed || !user->owner ||
                     model_person (user) == person_of (cluster_account (user->owner)),
                 "the key %s acts for another person", user->name);
        for (size_t i = 0; i < user->n_keys; i++)
            for (unsigned k = 0; k < w.n_revoked; k++)
                REQUIRE (model_serial (user->keys[i]) != w.revoked[k],
                         "a revoked machine of %s is back", user->name);
        for (unsigned k = 0; user->web && user->web->password && k < w.n_revoked; k++)
            REQUIRE (model_serial (&(Dfs__UserKey){
                         .key = user->web->password->verifier}) != w.revoked[k],
                     "the old password of %s is back", user->name);
        if (now->number[user->id] != NONE)
            check_number (user, now->number[user->id]);
    }
    /* Nothing is shared with everyone. */
    for (unsigned i = 0; i < NUMBERS; i++) {
        const unsigned holder = m->holder[false][i];

        if (holder ? (m->removed | m->disabled | m->locked) & BIT (holder)
                   : m->synchronized)
            REQUIRE (!cluster_admits (FIRST_UID + i), "the mount admits the %s UID %u",
                     holder ? "blocked" : "unmapped", FIRST_UID + i);
    }
}

/* Checks the rules that runs and imports have in common. */
static void check_transition (const sight_t *before, const sight_t *after)
{
    EACH_ACCOUNT (user)
        REQUIRE (before->number[user->id] == NONE || user->removed ||
                     before->number[user->id] == after->number[user->id],
                 "%s has lost its number %u", user->name, before->number[user->id]);
    REQUIRE (!(before->grouped & after->grouped & w.ungrouped),
             "a person was in no team for a while, which revokes links");
}

/* A run without a complaint makes the cluster equal to the directory. */
static void check_complete (const sight_t *after)
{
    EACH (person, PEOPLE) {
        const entry_t *entry = &w.people[person];
        const Dfs__User *user = model_account (person);

        if (!entry->listed || entry->locked ||
            (w.memory.disabled | w.memory.removed) & BIT (person))
            continue;
        REQUIRE (after->enters & BIT (person), "person %u has no access", person);
        REQUIRE (user && user->uid == FIRST_UID + entry->number,
                 "person %u lacks the UID", person);
        EACH (team, TEAMS) {
            const Dfs__User *group = model_team (team);
            const bool member =
                w.teams[team].listed &&
                (w.teams[team].members & BIT (person) || entry->primary == team);

            if (w.teams[team].listed || (group && group->external))
                REQUIRE (member == !!(members_of (group) & BIT (person)),
                         "person %u has the wrong teams", person);
        }
    }
}

void model_check_run (const sight_t *before, bool accepted, int rc)
{
    memory_t *m = &w.memory;
    const unsigned managed = m->managed;
    const sight_t after = model_observe (NULL);

    m->synchronized |= accepted;
    EACH (person, PEOPLE) {
        const entry_t *entry = &w.people[person];
        const Dfs__User *user = model_account (person);

        /* The directory decides about its own accounts. A removed local account had no
         * connection to it, and the new one inherits nothing. */
        if (user && user->external && !(managed & BIT (person))) {
            m->names = m->removed & BIT (person) ? ++w.counter : m->names;
            m->removed &= ~BIT (person);
            m->disabled &= before->present | ~BIT (person);
        }
        if (user && user->external && (entry->listed ? entry->locked : accepted))
            m->locked |= BIT (person);
        else if (accepted && entry->listed && !entry->locked)
            m->locked &= ~BIT (person);
        /* A primary group opens the files of the team that has this GID. */
        if (!user || !user->has_gid || before->primary[user->id] == user->gid)
            continue;
        const unsigned team = m->holder[true][user->gid - FIRST_GID];
        REQUIRE (
            !team || team == entry->primary ||
                (w.teams[team].listed && w.teams[team].number == user->gid - FIRST_GID),
            "person %u has got the GID of team %u", person, team);
    }
    REQUIRE (accepted || !(after.enters & ~before->enters),
             "a refused run grants access");
    check_transition (before, &after);
    model_check_state (&after);
    if (rc == 0)
        check_complete (&after);
}

/* A local user stays in the teams of the file after a rename, unless the file has the
 * new name for another account. The brokers know of renames from level 6 on. */
static void check_teams (const sight_t *before, const sight_t *after,
                         const backup_t *from)
{
    EACH (person, w.level > 5 && from->cluster == w.cluster ? PEOPLE : 0) {
        const Dfs__User *user = model_account (person);

        if (!user || user->external || user->id != from->account[person] ||
            from->names & model_name (user))
            continue;
        EACH (team, TEAMS)
            REQUIRE (!(from->members[team] & before->members[team] &
                       ~after->members[team] & BIT (person)),
                     "the renamed person %u has lost team %u", person, team);
    }
}

void model_check_import (const sight_t *before, const backup_t *from, bool first,
                         int rc)
{
    const sight_t after = model_observe (from);

    REQUIRE (!(after.enters & before->present & ~before->enters),
             "the import has enabled a person");
    check_transition (before, &after);
    check_teams (before, &after, from);
    /* The locks of an administrator apply even from an old file, to a local user by
     * name. */
    EACH (person, PEOPLE)
        EACH (other, PEOPLE) {
            const Dfs__User *user = model_account (person);

            if (user && user->disabled && !user->expired &&
                (from->memory.disabled | from->memory.removed) & BIT (other) &&
                (user->external ? other == person
                                : strcmp (user->name, from->local[other]) == 0))
                w.memory.disabled |= BIT (person);
        }
    if (rc >= 0 && from->memory.synchronized && (first || !w.memory.synchronized))
        REQUIRE (cluster_expects_runs (),
                 "no condition says that nothing synchronizes");
    w.memory.synchronized |= cluster_expects_runs ();
    if (first) {
        REQUIRE (rc == 0, "a new cluster refuses the export");
        REQUIRE (after.enters == from->enters, "other people can use the new cluster");
    }
    model_check_state (&after);
}
