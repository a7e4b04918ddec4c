/* SPDX-License-Identifier: MPL-2.0 */
/* Imports external users and groups, which are matched by their permanent ID. Access is
 * removed before it is granted. An account that the cluster cannot hold is skipped, so
 * that it cannot delay the others. Predictable refusals are found here, because a
 * refused request would add a log entry in every run. */
#include <stdlib.h>
#include <string.h>

#include "client/cli/settings/job.h"
#include "client/tool/credentials.h"
#include "msgs/auth/user_name.h"

enum { MEMBERS_PER_REQUEST = 500 };

typedef settings_external_t external_t;

/* Finds the principals of the cluster. The JSON objects hold their IDs. */
typedef struct index {
    settings_job_t *job;
    json_t *by_external, *by_local, *by_name, *claimed;
    map_t *by_number, *listed; /* LISTED has the external_t of a principal's ID */
} index_t;

char *settings_fold (settings_job_t *self, const char *name)
{
    char *key = arena_need (self->arena, strlen (name) + 1), part[USER_NAME_SIZE];

    /* A long text, such as a DN, is split between two characters. */
    for (size_t done = 0, n; name[done]; done += n) {
        n = strnlen (name + done, USER_NAME_SIZE - 4);
        while (n < USER_NAME_SIZE - 1 && (name[done + n] & 0xc0) == 0x80)
            n++;
        user_name_fold (name + done, part);
        memcpy (key + done, part, n);
    }
    key[strlen (name)] = 0;
    return key;
}

void settings_skip (settings_job_t *self)
{
    if (!credentials_is_refusal (self->err.code))
        return;
    if (self->skipped++ == 0)
        self->first_skipped = self->err;
    tool_error (NULL, "skipped: %s", self->err.text);
    self->err = (dfs_error_t){0};
}

static uint64_t number_key (bool group, uint32_t number)
{
    return (uint64_t)group << 32 | number;
}

static Dfs__User *find (const index_t *self, const json_t *by, const char *key)
{
    const json_t *id = json_object_get (by, key);

    return id ? map_get (self->job->principals, (uint64_t)json_integer_value (id))
              : NULL;
}

static Dfs__User *find_name (const index_t *self, const char *name)
{
    return find (self, self->by_name, settings_fold (self->job, name));
}

static Dfs__User *find_account (const index_t *self, const external_t *account)
{
    const Dfs__Doc__Account *wanted = account->wanted;
    Dfs__User *user = wanted->external
                          ? find (self, self->by_external, wanted->external)
                          : find (self, self->by_local, wanted->name);

    return user && !user->group == !account->group ? user : NULL;
}

static index_t index_open (settings_job_t *job)
{
    index_t self = {.job = job,
                    .by_external = json_object (),
                    .by_local = json_object (),
                    .by_name = json_object (),
                    .claimed = json_object (),
                    .by_number = map_new (0),
                    .listed = map_new (0)};
    Dfs__User *user;

    for (size_t cursor = 0; (user = map_next (job->principals, &cursor));) {
        if (user->removed || user->owner)
            continue;
        json_object_set_new_nocheck (user->external ? self.by_external : self.by_local,
                                     user->external ? user->external : user->name,
                                     json_integer (user->id));
        json_object_set_new_nocheck (self.by_name, settings_fold (job, user->name),
                                     json_integer (user->id));
        if (user->group ? user->has_gid : user->uid != 0)
            map_put (self.by_number,
                     number_key (user->group, user->group ? user->gid : user->uid),
                     user);
    }
    for (size_t i = 0; i < job->n_externals; i++)
        if ((job->externals[i]->now = find_account (&self, job->externals[i])))
            map_put (self.listed, job->externals[i]->now->id, job->externals[i]);
    return self;
}

static void index_close (index_t *self)
{
    json_decref (self->by_external);
    json_decref (self->by_local);
    json_decref (self->by_name);
    json_decref (self->claimed);
    map_destroy (&self->by_number, NULL);
    map_destroy (&self->listed, NULL);
}

static void each_external (index_t *self,
                           void (*each) (index_t *self, external_t *account))
{
    settings_job_t *job = self->job;

    for (size_t i = 0; !job->err.code && i < job->n_externals; i++) {
        external_t *account = job->externals[i];
        settings_enter (job, account->group ? "group " : "user ",
                        account->wanted->name ? account->wanted->name
                        : account->now        ? account->now->name
                                              : account->wanted->external);
        each (self, account);
        settings_skip (job);
    }
    settings_enter (job, "", "");
}

/* --- names --- */

#define SET_EXTERNAL(account, ...)                                                     \
    MESSAGE (OpUserEdit, op_user_edit, .step = DFS__USER_STEP__USER_EXTERNAL,          \
             .external = (account)->wanted->external, WITH (group, (account)->group),  \
             __VA_ARGS__)

static void disable (index_t *self, external_t *account)
{
    if (!account->now || account->now->disabled || !account->wanted->disabled)
        return;
    settings_change (
        self->job, "disable it",
        SET_EXTERNAL (account, .name = account->now->name, WITH (disabled, true)));
    account->now->disabled = true;
}

/* If two accounts want one name, its present holder keeps it. */
static void claim_own_name (index_t *self, external_t *account)
{
    const char *name = account->wanted->name;

    if (name && account->now && find_name (self, name) == account->now)
        json_object_set_new_nocheck (self->claimed, settings_fold (self->job, name),
                                     json_true ());
}

static void check_name (index_t *self, const external_t *account,
                        const Dfs__User *holder)
{
    settings_job_t *job = self->job;
    const char *key = settings_fold (job, account->wanted->name);

    SETTINGS_TRY (job,
                  user_name_check (account->wanted->name, USER_NAME_EXTERNAL, &why));
    if (holder && holder == account->now)
        return;
    if (!account->now && find (self, self->by_external, account->wanted->external))
        settings_fail (job, DFS_EEXIST, "another account has the same external ID");
    else if (json_object_get (self->claimed, key))
        settings_fail (job, DFS_EEXIST, "two external accounts have this name");
    else if (holder && holder->external && !map_get (self->listed, holder->id))
        settings_fail (job, DFS_EEXIST,
                       "an external account of another source has this name");
    else if (holder && !holder->external) {
        const bool fits = !account->now && !holder->admin && !holder->gateway &&
                          !holder->has_key && !holder->origin &&
                          !holder->group == !account->group;
        if (!fits || !account->adopt)
            settings_fail (
                job, DFS_EEXIST, "a local %s has this name%s",
                holder->group   ? "group"
                : holder->admin ? "administrator"
                                : "user",
                fits ? ": 'dfs-client admin directory run --adopt NAME' converts it"
                     : "");
    }
    if (!job->err.code)
        json_object_set_new_nocheck (self->claimed, key, json_true ());
}

/* A dry run records the account as if it existed, to show its later changes. */
static void pretend (index_t *self, external_t *account, Dfs__User *user)
{
    if (!user) {
        user = message_new (self->job->arena, user);
        user->id = UINT32_MAX - (uint32_t)map_count (self->job->principals);
        user->name = account->wanted->name;
        user->group = account->group;
        map_put (self->job->principals, user->id, user);
    }
    user->external = account->wanted->external;
}

static void set_name (index_t *self, external_t *account)
{
    settings_job_t *job = self->job;
    const Dfs__Doc__Account *wanted = account->wanted;
    const Dfs__User *now = account->now;

    if (!wanted->name || (now && strcmp (now->name, wanted->name) == 0))
        return;
    Dfs__User *holder = find_name (self, wanted->name);
    const bool adopts = holder && !holder->external;
    check_name (self, account, holder);
    if (job->err.code)
        return;
    const bool disabled = wanted->disabled || (now && now->disabled);
    settings_change (
        job,
        now ? settings_text (job, "rename it from %s", now->name)
            : settings_text (job, "%s%s",
                             adopts ? "adopt the local account" : "create it",
                             disabled ? ", and disable it" : ""),
        SET_EXTERNAL (account, .name = wanted->name, WITH (disabled, disabled),
                      WITH (adopt, adopts)));
    if (job->pass == PASS_SHOW && !now)
        pretend (self, account, adopts ? holder : NULL);
}

/* Reads the cluster again if the job has changed it since it had made CHANGES. */
static void refresh (settings_job_t *self, uint64_t changes)
{
    if (self->pass == PASS_APPLY && self->changes > changes && !self->err.code)
        settings_read_cluster (self);
}

void settings_name_externals (settings_job_t *self)
{
    const uint64_t changes = self->changes;
    index_t index = index_open (self);

    each_external (&index, disable);
    each_external (&index, claim_own_name);
    each_external (&index, set_name);
    index_close (&index);
    refresh (self, changes);
}

/* --- members and numbers --- */

static void edit_members (index_t *self, external_t *group, bool remove)
{
    settings_job_t *job = self->job;
    const Dfs__User *now = group->now;
    Dfs__User *user;

    if (!now || !group->group)
        return;
    Dfs__OpGroupEdit *edit =
        MESSAGE (OpGroupEdit, op_group_edit, .name = now->name, WITH (remove, remove));
    map_t *wanted = map_new (0), *present = map_new (0);
    for (size_t i = 0; i < group->n_members; i++)
        if ((user = find_account (self, group->members[i])))
            map_put (wanted, user->id, user);
    for (size_t i = 0; i < now->n_members; i++)
        if ((user = map_get (job->principals, now->members[i])) && !user->removed)
            map_put (present, user->id, user);
    for (size_t cursor = 0; (user = map_next (remove ? present : wanted, &cursor));)
        if (!map_get (remove ? wanted : present, user->id))
            message_add (job->arena, edit, members, user->name);
    for (size_t left = edit->n_members; left > 0; left -= edit->n_members) {
        edit->n_members = left < MEMBERS_PER_REQUEST ? left : MEMBERS_PER_REQUEST;
        settings_change (
            job,
            settings_text (job, "%s %s%s", remove ? "remove" : "add", edit->members[0],
                           edit->n_members > 1 ? settings_text (job, " and %zu more",
                                                                edit->n_members - 1)
                                               : ""),
            edit);
        edit->members += edit->n_members;
    }
    map_destroy (&wanted, NULL);
    map_destroy (&present, NULL);
}

static void remove_members (index_t *self, external_t *group)
{
    edit_members (self, group, true);
}

static void add_members (index_t *self, external_t *group)
{
    edit_members (self, group, false);
}

/* Returns true if ACCOUNT gets another UID, or another GID if it is a group. */
static bool is_renumbered (const external_t *account)
{
    const Dfs__Doc__Account *wanted = account->wanted;
    const Dfs__User *now = account->now;

    return account->group
               ? wanted->has_gid && (!now->has_gid || now->gid != wanted->gid)
               : wanted->has_uid && (!now->has_uid || now->uid != wanted->uid);
}

/* The holder of a number gives it up only if it gets another one. Otherwise a new
 * person would own the files of a person who has left. */
static void take_number (index_t *self, external_t *account)
{
    const bool group = account->group;
    const uint32_t number = group ? account->wanted->gid : account->wanted->uid;
    Dfs__User *holder = map_get (self->by_number, number_key (group, number));
    const external_t *other = holder ? map_get (self->listed, holder->id) : NULL;

    if (holder && (group ? holder->gid : holder->uid) == number) {
        if (other && is_renumbered (other))
            settings_change (
                self->job,
                settings_text (self->job, "take the number of %s", holder->name),
                EDIT_USER (holder, MAP, .has_gid = !group && holder->has_gid,
                           .gid = holder->gid));
        else
            settings_fail (self->job, DFS_EEXIST, "its %s %u belongs to %s",
                           group ? "GID" : "UID", number, holder->name);
    }
    if (!self->job->err.code)
        map_put (self->by_number, number_key (group, number), account->now);
}

static void set_numbers (index_t *self, external_t *account)
{
    const Dfs__Doc__Account *wanted = account->wanted;
    Dfs__User *now = account->now;

    if (now && is_renumbered (account))
        take_number (self, account);
    else if (!now || !wanted->has_gid || (now->has_gid && now->gid == wanted->gid))
        return;
    if (self->job->err.code)
        return;
    if (wanted->has_uid)
        message_set (now, uid, wanted->uid);
    if (wanted->has_gid)
        message_set (now, gid, wanted->gid);
    settings_change (self->job,
                     settings_text (self->job, "map it to the %s %u",
                                    now->has_uid ? "UID" : "GID",
                                    now->has_uid ? now->uid : now->gid),
                     EDIT_USER (now, MAP, .has_uid = now->has_uid, .uid = now->uid,
                                .has_gid = now->has_gid, .gid = now->gid));
}

/* User.expired means that only the directory has disabled the user. */
static void set_state (index_t *self, external_t *account)
{
    const Dfs__User *now = account->now;

    if (now && account->wanted->blocked && (!now->disabled || now->expired))
        settings_change (self->job, "block it", EDIT_USER (now, DISABLE, ));
    else if (now && now->expired && !account->wanted->disabled)
        settings_change (self->job, "enable it",
                         SET_EXTERNAL (account, .name = now->name));
}

void settings_admit_externals (settings_job_t *self)
{
    if (self->n_externals > 0 && self->wanted) /* a file can have local members */
        refresh (self, 0);
    index_t index = index_open (self);
    each_external (&index, remove_members);
    each_external (&index, add_members);
    each_external (&index, set_numbers);
    each_external (&index, set_state);
    index_close (&index);
    if (self->skipped > 0 && !self->err.code)
        fail (&self->err, self->first_skipped.code, "skipped %zu change%s: %s",
              self->skipped, self->skipped > 1 ? "s, including" : "",
              self->first_skipped.text);
}
