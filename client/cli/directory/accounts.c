/* SPDX-License-Identifier: MPL-2.0 */
/* Derives users, flat groups and numbers from the entries of a directory, and passes
 * them to the import of external accounts. Only explicit locks are applied before the
 * reply has passed all checks. The group USER_ROSTER_ID lists every user who came from
 * the directory, so that other external users are never taken for missing ones. */
#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "client/cli/directory/directory.h"
#include "client/cli/settings/job.h"
#include "msgs/auth/user_numbers.h"
#include "msgs/features.h"

#define ROSTER_NAME "directory-users"
#define DOMAIN_SID  "S-1-5-21-"
enum { FIRST_ORDINARY_RID = 1000 };

typedef struct entry {
    settings_external_t account;
    const json_t *attributes;
    const char *primary; /* the SID or the GID of a user's primary group */
    struct entry **parents;
    size_t n_parents;
    const struct entry *reached_by;
    bool built_in, listed;
} entry_t;

typedef struct sync {
    settings_job_t job;
    json_t *source;
    const directory_run_t *run;
    bool active;       /* the directory is Active Directory */
    entry_t **entries; /* the users, and then the groups */
    size_t n_entries, n_users;
    json_t *index; /* the position in ENTRIES for each key of key_of */
    json_t *known; /* the external IDs and the local names that the cluster has */
    settings_external_t *roster;
} sync_t;

static const char *key_of (sync_t *self, const char *kind, const char *value)
{
    return settings_text (&self->job, "%s=%s", kind, settings_fold (&self->job, value));
}

static entry_t *find (sync_t *self, const char *kind, const char *value)
{
    const json_t *position = json_object_get (self->index, key_of (self, kind, value));

    return position ? self->entries[json_integer_value (position)] : NULL;
}

static entry_t *find_user (sync_t *self, const char *id)
{
    entry_t *entry = find (self, "id", id);

    return entry && !entry->account.group ? entry : NULL;
}

/* Makes the newest entry known under a key. */
static void add_key (sync_t *self, const char *kind, const char *value)
{
    if (*value && !find (self, kind, value))
        json_object_set_new_nocheck (self->index, key_of (self, kind, value),
                                     json_integer ((json_int_t)self->n_entries - 1));
}

static const char *nth_value (const entry_t *entry, const char *attribute, size_t i)
{
    return json_string_value (
        json_array_get (json_object_get (entry->attributes, attribute), i));
}

/* --- entries --- */

/* A lockout after wrong passwords does not count, because anyone can cause one. */
static bool is_disabled (const json_t *user)
{
    const time_t now = time (NULL);
    const char *day = directory_value (user, "shadowexpire"),
               *end = directory_value (user, "pwdendtime");
    const long long expires =
        strtoll (directory_value (user, "accountexpires"), NULL, 10);
    const long long days = *day ? strtoll (day, NULL, 10) : -1;
    struct tm tm = {0};

    /* accountExpires counts 100 ns since 1601. */
    return strtoll (directory_value (user, "useraccountcontrol"), NULL, 10) & 2 ||
           (expires > 0 && expires / 10000000 - 11644473600 <= now) ||
           (days >= 0 && days <= now / 86400) ||
           (strptime (end, "%Y%m%d%H%M", &tm) && timegm (&tm) <= now) ||
           strncmp (directory_value (user, "pwdaccountlockedtime"), "00000101", 8) ==
               0 ||
           strcasecmp (directory_value (user, "nsaccountlock"), "true") == 0;
}

static void add_entry (sync_t *self, const json_t *attributes, bool group)
{
    settings_job_t *job = &self->job;
    const char *dn = directory_value (attributes, "dn"),
               *sid = directory_value (attributes, "objectsid");
    const char *id =
        directory_value (attributes, self->active ? "objectguid" : "entryuuid");
    const char *name = directory_value (
        attributes,
        !group ? settings_fold (job, member_text (self->source, "name_attribute"))
        : self->active ? "samaccountname"
                       : "cn");
    const char *rid = strrchr (sid, '-'), *uid;
    const char *primary =
        directory_value (attributes, self->active ? "primarygroupid" : "gidnumber");
    const bool built_in = rid && strtoul (rid + 1, NULL, 10) < FIRST_ORDINARY_RID;

    settings_enter (job, "", dn);
    if (!*id ||
        (self->active &&
         (!rid || (!group && !*directory_value (attributes, "useraccountcontrol")))))
        settings_fail (job, DFS_EPERM,
                       "the reply is partial: let the bind account read %s",
                       self->active ? "objectGUID, objectSid and userAccountControl"
                                    : "entryUUID");
    /* An entry can be both a user and a group. The user needs its ID for single
     * sign-on. */
    if (group && (find_user (self, id) ||
                  json_object_get (self->known, key_of (self, "user", id))))
        id = settings_text (job, "%s-group", id);
    if (find (self, "id", id))
        settings_fail (job, DFS_ECONFLICT, "the reply has this entry twice");
    if (job->err.code ||
        (self->active &&
         (strncmp (sid, DOMAIN_SID, strlen (DOMAIN_SID)) != 0 || (built_in && !group))))
        return;
    entry_t *entry =
        message_add (job->arena, self, entries, arena_need (job->arena, sizeof *entry));
    Dfs__Doc__Account *wanted = message_new (job->arena, doc__account);
    *entry = (entry_t){
        .account = {.wanted = wanted, .group = group},
        .attributes = attributes,
        .built_in = built_in,
        .primary = self->active ? settings_text (job, "%.*s-%lu", (int)(rid - sid), sid,
                                                 strtoul (primary, NULL, 10))
                                : primary};
    wanted->external = settings_text (job, "%s", id);
    wanted->disabled = !group && is_disabled (attributes);
    /* Users and groups share their names in dfs, but not on Unix. */
    if (*name)
        wanted->name = settings_text (
            job, "%s%s", name, group && find (self, "user", name) ? "-group" : "");
    add_key (self, "id", id);
    add_key (self, "dn", dn);
    add_key (self, group ? "group" : "user", name);
    if (group)
        add_key (self, "primary", self->active ? sid : primary);
    for (size_t i = 0; (uid = nth_value (entry, "uid", i)); i++)
        add_key (self, "uid", uid);
    self->n_users += !group;
}

static void add_parent (sync_t *self, entry_t *member, entry_t *group)
{
    if (member && group && group->account.group)
        message_add (self->job.arena, member, parents, group);
}

static void link_entry (sync_t *self, entry_t *entry)
{
    const char *value;

    settings_enter (&self->job, "", directory_value (entry->attributes, "dn"));
    for (void *at = json_object_iter ((json_t *)(uintptr_t)entry->attributes); at;
         at = json_object_iter_next ((json_t *)(uintptr_t)entry->attributes, at)) {
        const char *attribute = json_object_iter_key (at);
        if (strstr (attribute, ";range="))
            settings_fail (&self->job, DFS_ETOOBIG,
                           "the reply is partial: it has only %s", attribute);
        for (size_t i = 0; (value = nth_value (entry, attribute, i)); i++)
            if (strcmp (attribute, "memberof") == 0)
                add_parent (self, entry, find (self, "dn", value));
            else if (strcmp (attribute, "memberuid") == 0)
                add_parent (self, find (self, "uid", value), entry);
            else if (strcmp (attribute, "member") == 0 ||
                     strcmp (attribute, "uniquemember") == 0)
                add_parent (self, find (self, "dn", value), entry);
    }
    if (!entry->account.group)
        add_parent (self, entry, find (self, "primary", entry->primary));
}

/* --- the accounts to import --- */

static void list_entry (sync_t *self, entry_t *entry)
{
    settings_job_t *job = &self->job;

    entry->listed = true;
    message_add (job->arena, job, externals, &entry->account);
}

/* Returns true if the cluster has the account, or if this run adopts it. */
static bool is_present (sync_t *self, entry_t *entry)
{
    const Dfs__Doc__Account *wanted = entry->account.wanted;
    const char *key = key_of (self, "local", wanted->name ? wanted->name : ""), *name;

    if (json_object_get (self->known, key)) {
        entry->account.adopt = self->run->adopt_all;
        for (size_t i = 0;
             (name = json_string_value (json_array_get (self->run->adopt, i))); i++)
            entry->account.adopt |= strcmp (key, key_of (self, "local", name)) == 0;
    }
    return entry->account.adopt || json_object_get (self->known, wanted->external);
}

/* Lists USER if it is in the group SCOPE, which may be NULL, and adds it to each group
 * that it reaches. GROUPS has space for all entries. */
static void list_user (sync_t *self, entry_t *user, const entry_t *scope,
                       entry_t **groups)
{
    size_t n = 1;

    groups[0] = user;
    for (size_t i = 0; i < n; i++)
        for (size_t k = 0; k < groups[i]->n_parents; k++)
            if (groups[i]->parents[k]->reached_by != user)
                (groups[n++] = groups[i]->parents[k])->reached_by = user;
    const char *id = user->account.wanted->external;
    if ((!is_present (self, user) && user->account.wanted->disabled) ||
        (!json_object_get (self->known, id) &&
         json_object_get (self->known, key_of (self, "removed", id))) ||
        (scope && scope->reached_by != user))
        return;
    list_entry (self, user);
    message_add (self->job.arena, self->roster, members, &user->account);
    for (size_t i = 1; i < n; i++)
        message_add (self->job.arena, &groups[i]->account, members, &user->account);
}

static settings_external_t *list_account (sync_t *self, const char *id, bool group)
{
    settings_job_t *job = &self->job;
    const settings_external_t account = {
        .wanted = message_new (job->arena, doc__account), .group = group};

    account.wanted->external = settings_text (job, "%s", id);
    account.wanted->disabled = !group;
    return message_add (job->arena, job, externals,
                        arena_dup (job->arena, &account, sizeof account));
}

static void list_entries (sync_t *self)
{
    settings_job_t *job = &self->job;
    const char *limit = member_text (self->source, "group"), *name;
    entry_t *scope = find (self, "id", limit),
            **groups = arena_need (job->arena, (self->n_entries + 1) * sizeof *groups);

    settings_enter (job, "", "");
    if (*limit && !scope && !(scope = find (self, "group", limit)))
        settings_fail (job, DFS_ENOENT, "the directory has no group '%s'", limit);
    if (scope)
        json_object_set_new (self->source, "group",
                             json_string (scope->account.wanted->external));
    self->roster = list_account (self, USER_ROSTER_ID, true);
    char **own = &self->roster->wanted->name;
    *own = settings_text (job, ROSTER_NAME);
    for (int n = 2; json_object_get (self->known, key_of (self, "local", *own)); n++)
        *own = settings_text (job, ROSTER_NAME "-%d", n);
    for (size_t i = 0; i < self->n_entries; i++) {
        entry_t *entry = self->entries[i];
        if (i < self->n_users)
            list_user (self, entry, scope, groups);
        else if (is_present (self, entry) || entry->account.n_members > 0 ||
                 !(scope || entry->built_in))
            list_entry (self, entry);
    }
    for (size_t i = 0;
         (name = json_string_value (json_array_get (self->run->adopt, i))); i++)
        if (!find (self, "user", name) && !find (self, "group", name))
            settings_fail (job, DFS_ENOENT,
                           "--adopt: the directory has no account '%s'", name);
}

/* A server can hide entries without an error, for example after a change of its ACLs.
 */
static void check_loss (sync_t *self, size_t lost, size_t all, const char *what)
{
    if (!self->run->force &&
        ((lost > 3 && 2 * lost > all) || (lost > 1 && lost == all)))
        settings_fail (&self->job, DFS_ECONFLICT,
                       "the reply may be partial, because it lacks %zu of %zu %s: if "
                       "that is intended, "
                       "run 'dfs-client admin directory run --force'",
                       lost, all, what);
}

static bool has_enabled_member (const settings_job_t *job, const Dfs__User *group)
{
    for (size_t i = 0; i < group->n_members; i++) {
        const Dfs__User *user = map_get (job->principals, group->members[i]);
        if (user && !user->disabled && !user->removed)
            return true;
    }
    return false;
}

/* Lists the users and groups that came from the directory, and are missing now. */
static void list_missing (sync_t *self)
{
    settings_job_t *job = &self->job;
    const Dfs__User *roster =
                        map_get (job->principals,
                                 (uint64_t)member_number (self->known, USER_ROSTER_ID)),
                    *now;
    size_t users = 0, lost_users = 0, groups = 0, lost_groups = 0;

    if (self->n_users == 0 && !self->run->force)
        settings_fail (job, DFS_ENOENT,
                       "the reply has no users: check the base, the filter and the "
                       "permissions of the bind account");
    for (size_t i = 0; roster && i < roster->n_members; i++) {
        if (!(now = map_get (job->principals, roster->members[i])) || now->removed ||
            !now->external)
            continue;
        const entry_t *entry = find (self, "id", now->external);
        users += !now->disabled;
        if (entry && entry->listed)
            continue;
        lost_users += !now->disabled;
        settings_external_t *missing = list_account (self, now->external, false);
        message_add (job->arena, self->roster, members, missing);
    }
    for (size_t cursor = 0; (now = map_next (job->principals, &cursor));) {
        if (!now->group || !now->external || now->removed || now == roster)
            continue;
        const entry_t *entry = find (self, "id", now->external);
        const bool used = has_enabled_member (job, now);
        groups += used;
        lost_groups += used && (!entry || entry->account.n_members == 0);
        if (!entry || !entry->account.group)
            list_account (self, now->external, true);
    }
    check_loss (self, lost_users, users, "users");
    check_loss (self, lost_groups, groups, "groups or all their members");
}

/* --- numbers --- */

/* A directory cannot hand out the numbers of root. */
static bool parse_number (const char *text, uint32_t *number)
{
    char *end;
    const unsigned long long value = strtoull (text, &end, 10);

    *number = (uint32_t)value;
    return isdigit ((unsigned char)*text) && !*end && value > 0 && value < UINT32_MAX;
}

/* An account keeps a number or a name that the directory does not supply. */
static void complete_entries (sync_t *self)
{
    settings_job_t *job = &self->job;
    bool numbered = !member_flag (self->source, "no_numbers");
    json_t *numbers = json_object ();

    for (size_t i = 0; self->active && numbered && i < self->n_entries; i++)
        if (self->entries[i]->listed) {
            json_object_set_new (
                numbers, directory_value (self->entries[i]->attributes, "objectsid"),
                json_null ());
            if (i < self->n_users)
                json_object_set_new (numbers, self->entries[i]->primary, json_null ());
        }
    dfs_error_t err = {0};
    if (!job->err.code && directory_map_sids (numbers, &err) < 0) {
        settings_fail (job, DFS_ENOENT, "the UIDs and GIDs: %s", err.text);
        settings_skip (job);
        numbered = false;
    }
    for (size_t i = 0; !job->err.code && i < self->n_entries; i++) {
        const entry_t *entry = self->entries[i];
        Dfs__Doc__Account *wanted = entry->account.wanted;
        const bool user = i < self->n_users;
        const char *own =
            self->active
                ? member_text (numbers,
                               directory_value (entry->attributes, "objectsid"))
                : directory_value (entry->attributes, user ? "uidnumber" : "gidnumber");
        const char *primary =
            self->active ? member_text (numbers, entry->primary) : entry->primary;

        wanted->has_uid = numbered && user && parse_number (own, &wanted->uid);
        wanted->has_gid = numbered && parse_number (user ? primary : own, &wanted->gid);
        settings_enter (job, "", directory_value (entry->attributes, "dn"));
        if (entry->listed && !wanted->disabled &&
            (!wanted->name || (numbered && user && !wanted->has_uid)))
            settings_fail (job, DFS_EINVAL, "it has no %s",
                           wanted->name ? "valid UID" : "name");
        settings_skip (job);
    }
    json_decref (numbers);
}

static void add_known (sync_t *self, const Dfs__User *now)
{
    if (now->removed && now->external && !now->group)
        json_object_set_new_nocheck (
            self->known, key_of (self, "removed", now->external), json_true ());
    if (now->removed || now->owner)
        return;
    json_object_set_new_nocheck (
        self->known, now->external ? now->external : key_of (self, "local", now->name),
        json_integer (now->id));
    if (now->external && !now->group)
        json_object_set_new_nocheck (self->known, key_of (self, "user", now->external),
                                     json_true ());
}

/* A lock is a fact even in a reply that is refused, because it grants nothing. */
static void apply_locks (sync_t *self, const json_t *users)
{
    for (size_t i = 0; i < json_array_size (users); i++) {
        const json_t *user = json_array_get (users, i);
        const char *id =
            directory_value (user, self->active ? "objectguid" : "entryuuid");

        if (is_disabled (user) && json_object_get (self->known, id))
            list_account (self, id, false);
    }
    settings_name_externals (&self->job);
    self->job.n_externals = 0;
}

int directory_sync (dfs_t *dfs, json_t *source, directory_run_t *run, dfs_error_t *err)
{
    json_t *users = directory_search (source, false, err);
    dfs_error_t why = {0};
    const Dfs__User *now;

    if (!users)
        return err->code;
    json_t *groups = directory_search (source, true, &why);
    sync_t self = {.job = {.dfs = dfs,
                           .arena = arena_new (SIZE_MAX),
                           .pass = run->dry_run ? PASS_SHOW : PASS_APPLY},
                   .source = source,
                   .run = run,
                   .active = member_flag (source, "active_directory"),
                   .index = json_object (),
                   .known = json_object ()};
    settings_job_t *job = &self.job;
    settings_read_cluster (job);
    if (!client_has_level (dfs, FEATURE_REAL_NAMES))
        settings_fail (
            job, DFS_EVERSION,
            "external users need format level 5: run 'dfs-client admin upgrade'");
    for (size_t cursor = 0; (now = map_next (job->principals, &cursor));)
        add_known (&self, now);
    apply_locks (&self, users);
    if (!groups)
        settings_fail (job, why.code, "%s", why.text);
    for (size_t i = 0; i < json_array_size (users); i++)
        add_entry (&self, json_array_get (users, i), false);
    for (size_t i = 0; i < json_array_size (groups); i++)
        add_entry (&self, json_array_get (groups, i), true);
    for (size_t i = 0; i < self.n_entries; i++)
        link_entry (&self, self.entries[i]);
    list_entries (&self);
    list_missing (&self);
    complete_entries (&self);
    run->applied = !job->err.code;
    settings_name_externals (job);
    settings_admit_externals (job);
    settings_report_skipped (job);
    if (run->applied)
        tool_say ("read %zu users and %zu groups; %s %" PRIu64 " setting%s\n",
                  self.n_users, self.n_entries - self.n_users,
                  run->dry_run ? "would change" : "changed", job->changes,
                  job->changes == 1 ? "" : "s");
    json_decref (self.index);
    json_decref (self.known);
    json_decref (users);
    json_decref (groups);
    return settings_finish (job, err);
}
