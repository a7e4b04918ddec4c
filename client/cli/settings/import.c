/* SPDX-License-Identifier: MPL-2.0 */
/* Reads a file of settings, and runs the steps of an import in their order. Each step
 * changes only the settings that differ, so an interrupted import can be repeated. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/settings/job.h"
#include "client/tool/admin/credentials.h"
#include "common/config/text.h"
#include "msgs/auth/user_name.h"
#include "msgs/auth/user_numbers.h"
#include "msgs/features.h"
#include "msgs/reason.h"

static void report_omission (const char *what, void *arg)
{
    settings_omit (arg, NULL, what);
}

static bool has_machine (const settings_job_t *self, ProtobufCBinaryData wanted)
{
    const Dfs__User *user;

    for (size_t cursor = 0; (user = map_next (self->principals, &cursor));)
        for (size_t i = 0; i < user->n_keys + user->has_key; i++) {
            const ProtobufCBinaryData key =
                i < user->n_keys ? user->keys[i]->key : user->key;
            if (key.len == wanted.len && memcmp (key.data, wanted.data, key.len) == 0)
                return true;
        }
    return false;
}

static bool has_password (const settings_job_t *self, const char *name)
{
    const Dfs__User *user;

    for (size_t cursor = 0; (user = map_next (self->principals, &cursor));)
        if (user->web && user->web->password && strcmp (user->name, name) == 0)
            return true;
    return false;
}

static bool has_renamed_user (const settings_job_t *self)
{
    const Dfs__User *user;

    for (size_t cursor = 0; (user = map_next (self->principals, &cursor));)
        if (user->renamed && !user->group && !user->has_origin)
            return true;
    return false;
}

/* Returns true if a prefix of TEXT, up to a space or its end, is NAME in any case. */
static bool begins_with_name (const char *text, const char *name)
{
    char start[USER_NAME_SIZE];

    snprintf (start, sizeof start, "%.*s", (int)strlen (name), text);
    return user_name_equal (start, name) && strchr (" ", text[strlen (start)]);
}

/* Only the audit log records a revocation, and it does not identify the public key. It
 * has the name as it was typed, which after a rename can stand for any user. A new key
 * from reset-admin-key revokes all credentials of its user. The brokers know the reset
 * of a password only until its invitation is revoked. */
static void drop_revoked (settings_job_t *self, const Dfs__AuditRow *row)
{
    const bool reset = row->reason == REASON_AUDIT_USER_KEY;
    const char *command = reset ? "key of user " : "admin user revoke ";
    const Dfs__Doc__Credentials *all = self->wanted->credentials;

    if ((!reset && row->reason != REASON_AUDIT_USER_FORGET &&
         row->reason != REASON_AUDIT_MACHINE_KEYS) ||
        strncmp (row->what, command, strlen (command)) != 0)
        return;
    const bool renamed = !reset && has_renamed_user (self);
    for (size_t i = 0; i < all->n_users; i++) {
        Dfs__Doc__Credential *user = all->users[i];
        size_t kept = 0;

        if (!renamed && !begins_with_name (row->what + strlen (command), user->name))
            continue;
        if (user->password && !has_password (self, user->name)) {
            user->password = NULL;
            settings_omit (
                self, NULL,
                settings_text (self, "the password of %s: it may have been reset here",
                               user->name));
        }
        for (size_t k = 0; k < user->n_machines; k++)
            if (has_machine (self, user->machines[k]->public_key))
                user->machines[kept++] = user->machines[k];
            else
                settings_omit (
                    self, NULL,
                    settings_text (self,
                                   "a machine of %s: it may have been revoked here",
                                   user->name));
        user->n_machines = kept;
    }
}

static void import_credentials (settings_job_t *self)
{
    if (!self->wanted->credentials || self->pass == PASS_CHECK)
        return;
    settings_read_audit (self, 0, drop_revoked);
    if (self->pass == PASS_SHOW)
        tool_say ("would add the passwords and keys that are missing\n");
    else {
        SETTINGS_TRY (self, credentials_import (self->dfs, self->wanted->credentials,
                                                report_omission, self, &why));
        settings_read_cluster (self);
    }
}

static bool has_roster (const Dfs__Doc__Settings *all)
{
    for (size_t i = 0; i < all->n_groups; i++)
        if (all->groups[i]->external &&
            strcmp (all->groups[i]->external, USER_ROSTER_ID) == 0)
            return true;
    return false;
}

/* The file has the users of a directory, but not the setup that would disable them. The
 * record of a failed run raises a condition until an administrator has decided. */
static void expect_synchronization (settings_job_t *self)
{
    static const char text[] =
        "no host synchronizes the imported users of the directory: run 'dfs-client "
        "admin directory setup', or 'dfs-client admin directory "
        "remove " SETTINGS_LOST_HOST "'";

    if (self->pass == PASS_CHECK || !has_roster (self->wanted) ||
        has_roster (self->now))
        return;
    tool_error (NULL, "warning: %s", text);
    if (self->pass == PASS_APPLY)
        SETTINGS_TRY (self, client_report_backup (self->dfs, SETTINGS_LOST_HOST, true,
                                                  DFS__BACKUP_EVENT__BACKUP_FAILED,
                                                  INT64_MAX, text, &why));
}

static const struct {
    settings_step_f *run;
    bool before_files;
} steps[] = {
    {settings_import_policies, true},
    {settings_import_protection, true},
    {expect_synchronization, true},
    {settings_import_accounts, true}, /* a new member of a group can gain access */
    {settings_import_buckets, false},
    {settings_import_entries, false},    /* object locks need their bucket */
    {settings_import_retention, false},  /* a history lock forbids other policies */
    {settings_import_dir_limits, false}, /* lifecycle rules must find the locks */
    {settings_import_limits, false},
    {settings_import_grants, false},
    {import_credentials, false},
    {settings_import_key_limits, false},
    {settings_import_acls, false},
    {settings_import_file_servers, false},
};

static void run_steps (settings_job_t *self, enum settings_pass pass)
{
    self->pass = pass;
    for (size_t i = 0; !self->err.code && i < sizeof steps / sizeof *steps; i++) {
        settings_enter (self, "", "");
        if (steps[i].before_files || pass == PASS_CHECK ||
            self->options->stage != SETTINGS_BEFORE)
            steps[i].run (self);
    }
}

static void load_file (settings_job_t *self)
{
    const char *path = self->options->file;
    char *text = text_load (strcmp (path, "-") ? path : "/dev/stdin", SETTINGS_SIZE_MAX,
                            &self->err);
    json_t *json = text ? settings_parse (self, text, 1) : NULL;
    const json_int_t format =
        json_integer_value (json_object_get (json, "dfs_settings"));

    if (format > SETTINGS_FORMAT)
        settings_fail (self, DFS_EVERSION, "the file needs a newer version of dfs");
    if (format < 1)
        settings_fail (self, DFS_EINVAL,
                       "the file is not from 'admin settings export'");
    self->wanted = codec_decode (CODEC (self), json, &dfs__doc__settings__descriptor);
    if (self->wanted->credentials)
        SETTINGS_TRY (self, credentials_check (self->wanted->credentials, &why));
    json_decref (json);
    free (text);
}

/* The running administrator stays enabled, which must not revive blocked credentials.
 */
static void spare_administrator (settings_job_t *self)
{
    Dfs__Doc__Account *own = SETTINGS_FIND (self->wanted, users, self->user);

    if (!own || !own->disabled)
        return;
    own->disabled = false;
    settings_drop_credentials (self, self->user);
    for (size_t i = 0; i < self->wanted->n_directories; i++) {
        Dfs__Doc__Directory *dir = self->wanted->directories[i];
        if (dir->public_ && strcmp (dir->public_->author, self->user) == 0)
            dir->public_ = NULL;
    }
    tool_error (self->user, "the file disables you, so your account stays enabled, but "
                            "gets no password, key or public grant from the file");
}

/* An external account is matched by its ID, so the file may have another name for it.
 */
static void list_renames (settings_job_t *self)
{
    const Dfs__Doc__Settings *all = self->wanted;
    json_t *names = json_object ();
    const Dfs__User *user;

    self->renamed = json_object ();
    for (size_t i = 0; i < all->n_users + all->n_groups; i++) {
        const Dfs__Doc__Account *account =
            i < all->n_users ? all->users[i] : all->groups[i - all->n_users];
        if (account->external)
            json_object_set_new_nocheck (names, account->external,
                                         json_string_nocheck (account->name));
    }
    for (size_t cursor = 0; (user = map_next (self->principals, &cursor));) {
        json_t *name = user->external && !user->removed
                           ? json_object_get (names, user->external)
                           : NULL;
        if (name && strcmp (json_string_value (name), user->name) != 0)
            json_object_set_nocheck (self->renamed, user->name, name);
    }
    json_decref (names);
}

int settings_import (dfs_t *dfs, const settings_options_t *options, dfs_error_t *err)
{
    settings_job_t self = {
        .dfs = dfs, .options = options, .arena = arena_new (SIZE_MAX)};

    load_file (&self);
    settings_read_cluster (&self);
    if (!client_has_level (dfs, FEATURE_PUBLIC_RECORDS))
        settings_fail (
            &self, DFS_EVERSION,
            "an import needs format level 5: run 'dfs-client admin upgrade'");
    if (!self.err.code) {
        spare_administrator (&self);
        settings_drop_removed (&self);
        list_renames (&self);
    }
    run_steps (&self, PASS_CHECK);
    run_steps (&self, options->dry_run ? PASS_SHOW : PASS_APPLY);
    if (!self.err.code)
        tool_say ("%s %" PRIu64 " setting%s\n",
                  options->dry_run ? "would change" : "changed", self.changes,
                  self.changes == 1 ? "" : "s");
    json_decref (self.dropped);
    json_decref (self.kept);
    json_decref (self.renamed);
    return settings_finish (&self, err);
}
