/* SPDX-License-Identifier: MPL-2.0 */
/* Imports external users and groups, which are matched by their permanent ID. Users are
 * disabled first, and enabled last. An account that the cluster cannot hold is skipped,
 * so that it cannot delay the others. Predictable refusals are found here, because a
 * refused request would add a log entry in every run. */
#include <stdlib.h>
#include <string.h>

#include "client/cli/settings/job.h"
#include "client/tool/admin/credentials.h"
#include "msgs/auth/user_name.h"
#include "msgs/auth/user_numbers.h"

enum { MEMBERS_PER_REQUEST = 500 };

typedef settings_external_t external_t;

/* Finds the principals of the cluster. The JSON objects hold their IDs. */
typedef struct index {
    settings_job_t *job;
    json_t *by_external, *by_local, *by_name, *claimed;
    map_t *listed;   /* the external_t of a principal's ID */
    map_t *disputed; /* the GIDs that stand for another group in the cluster */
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
                    .disputed = map_new (0),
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
    map_destroy (&self->disputed, NULL);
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

    /* A user who is missing from the roster would never be disabled. */
    if (!now || !group->group ||
        (remove && job->wanted && strcmp (now->external, USER_ROSTER_ID) == 0))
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

const Dfs__User *settings_number_holder (const settings_job_t *self,
                                         const Dfs__User *account, uint32_t number)
{
    const Dfs__User *user;

    for (size_t cursor = 0; (user = map_next (self->principals, &cursor));)
        if (user_holds_number (user, account->group, number) &&
            !user_succeeds (account, user))
            return user;
    return NULL;
}

/* Files and ACLs store numbers. A changed number would take them from their owner, and
 * a reused one would give them to another person. */
static void check_number (settings_job_t *job, const Dfs__User *now, uint32_t number)
{
    const char *kind = now->group ? "GID" : "UID";
    const Dfs__User *holder = settings_number_holder (job, now, number);

    if (now->group ? now->has_gid : now->has_uid)
        settings_fail (
            job, DFS_EEXIST,
            "it keeps its %s %u instead of %u, because files store that number: to "
            "change it, run 'dfs-client admin id set', and %s",
            kind, user_number (now), number,
            now->group ? "chgrp on its files"
                       : settings_text (job, "'dfs-client chown -R --from %s %u: /'",
                                        now->name, number));
    else if (holder)
        settings_fail (job, DFS_EEXIST, "its %s %u belongs to %s%s", kind, number,
                       holder->name,
                       holder->removed || user_number (holder) != number
                           ? ", who had it before: see 'dfs-client admin id set --help'"
                           : "");
}

static void set_gid (index_t *self, external_t *group)
{
    const Dfs__Doc__Account *wanted = group->wanted;
    Dfs__User *now = group->now;

    if (!group->group || !wanted->has_gid || !wanted->name ||
        (now && now->has_gid && now->gid == wanted->gid))
        return;
    const Dfs__User *holder = settings_number_holder (
        self->job,
        now ? now : MESSAGE (User, user, .name = wanted->name, .group = true),
        wanted->gid);
    if (holder && !user_name_equal (holder->name, wanted->name))
        map_put (self->disputed, wanted->gid, group);
    if (now)
        check_number (self->job, now, wanted->gid);
    if (!now || self->job->err.code)
        return;
    message_set (now, gid, wanted->gid);
    settings_change (self->job,
                     settings_text (self->job, "map it to the GID %u", now->gid),
                     EDIT_USER (now, MAP, WITH (gid, now->gid)));
}

/* The GID of a user is a membership, which follows the directory, but not a file. */
static void set_uid (index_t *self, external_t *user)
{
    settings_job_t *job = self->job;
    const Dfs__Doc__Account *wanted = user->wanted;
    Dfs__User *now = user->now;

    if (user->group || !now)
        return;
    Dfs__OpUserEdit *edit =
        EDIT_USER (now, MAP, .has_uid = now->has_uid, .uid = now->uid,
                   .has_gid = now->has_gid, .gid = now->gid);
    if (wanted->has_uid && (!now->has_uid || now->uid != wanted->uid)) {
        check_number (job, now, wanted->uid);
        if (!job->err.code)
            message_set (edit, uid, wanted->uid);
        settings_skip (job);
    }
    if (wanted->has_gid &&
        !(now->has_gid && (job->wanted || now->gid == wanted->gid))) {
        edit->has_gid = !map_get (self->disputed, wanted->gid);
        edit->gid = edit->has_gid ? wanted->gid : 0;
    }
    if (edit->has_uid == now->has_uid && edit->has_gid == now->has_gid &&
        edit->gid == now->gid)
        return;
    settings_change (job,
                     edit->has_uid != now->has_uid
                         ? settings_text (job, "map it to the UID %u", edit->uid)
                         : "set its primary group",
                     edit);
    now->has_uid = edit->has_uid;
    now->uid = edit->uid;
}

/* User.expired means that only the directory has disabled the user. A file can be old,
 * so it enables nobody. */
static void set_state (index_t *self, external_t *account)
{
    const Dfs__User *now = account->now;

    if (now && account->wanted->blocked && (!now->disabled || now->expired))
        settings_change (self->job, "block it", EDIT_USER (now, DISABLE, ));
    else if (now && now->expired && !account->wanted->disabled && !self->job->wanted)
        settings_change (self->job, "enable it",
                         SET_EXTERNAL (account, .name = now->name));
}

/* Members are added first, because a short loss of access would revoke their links. */
void settings_admit_externals (settings_job_t *self)
{
    if (self->n_externals > 0 && self->wanted) /* a file can have local members */
        refresh (self, 0);
    index_t index = index_open (self);
    each_external (&index, add_members);
    each_external (&index, remove_members);
    each_external (&index, set_gid);
    each_external (&index, set_uid);
    each_external (&index, set_state);
    index_close (&index);
}

void settings_report_skipped (settings_job_t *self)
{
    if (self->skipped > 0 && !self->err.code)
        fail (&self->err, self->first_skipped.code, "skipped %zu change%s: %s",
              self->skipped, self->skipped > 1 ? "s, including" : "",
              self->first_skipped.text);
}
