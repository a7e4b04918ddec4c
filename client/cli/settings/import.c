/* SPDX-License-Identifier: MPL-2.0 */
/* Reads a file of settings, and runs the steps of an import in their order. Each step
 * changes only the settings that differ, so an interrupted import can be repeated. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/settings/job.h"
#include "client/tool/credentials.h"
#include "common/config/text.h"
#include "msgs/features.h"

static void report_omission (const char *what, void *arg)
{
    (void)arg;
    tool_error (NULL, "not imported: %s", what);
}

static void import_credentials (settings_job_t *self)
{
    if (!self->credentials || self->pass == PASS_CHECK)
        return;
    if (self->pass == PASS_SHOW)
        tool_say ("would add the passwords and keys that are missing\n");
    else {
        SETTINGS_TRY (self, credentials_import (self->dfs, self->credentials,
                                                report_omission, NULL, &why));
        settings_read_cluster (self);
    }
}

static const struct {
    settings_step_f *run;
    bool before_files;
} steps[] = {
    {settings_import_policies, true},
    {settings_import_protection, true},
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
    self->credentials = json_incref (json_object_get (json, "credentials"));
    json_object_del (json, "credentials");
    self->wanted = settings_decode (self, json, &dfs__doc__settings__descriptor);
    if (self->credentials)
        SETTINGS_TRY (self, credentials_check (self->credentials, &why));
    json_decref (json);
    free (text);
}

static void drop_credentials (settings_job_t *self, const char *list, const char *key)
{
    json_t *rows = json_object_get (self->credentials, list);

    for (size_t i = json_array_size (rows); i-- > 0;) {
        const char *name =
            json_string_value (json_object_get (json_array_get (rows, i), key));
        if (name && strcmp (name, self->user) == 0)
            json_array_remove (rows, i);
    }
}

/* The running administrator stays enabled, which must not revive blocked credentials.
 */
static void spare_administrator (settings_job_t *self)
{
    Dfs__Doc__Account *own = SETTINGS_FIND (self->wanted, users, self->user);

    if (!own || !own->disabled)
        return;
    own->disabled = false;
    drop_credentials (self, "users", "name");
    drop_credentials (self, "keys", "owner");
    for (size_t i = 0; i < self->wanted->n_directories; i++) {
        Dfs__Doc__Directory *dir = self->wanted->directories[i];
        if (dir->public_ && strcmp (dir->public_->author, self->user) == 0)
            dir->public_ = NULL;
    }
    tool_error (self->user, "the file disables you, so your account stays enabled, but "
                            "gets no password, key or public grant from the file");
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
    if (!self.err.code)
        spare_administrator (&self);
    run_steps (&self, PASS_CHECK);
    run_steps (&self, options->dry_run ? PASS_SHOW : PASS_APPLY);
    if (!self.err.code)
        tool_say ("%s %" PRIu64 " setting%s\n",
                  options->dry_run ? "would change" : "changed", self.changes,
                  self.changes == 1 ? "" : "s");
    json_decref (self.credentials);
    return settings_finish (&self, err);
}
