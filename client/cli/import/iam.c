/* SPDX-License-Identifier: MPL-2.0 */
/* Gives each MinIO user a user without a login, who owns the access keys. That name,
 * also as a former one, and the lack of a login identify the users of an earlier
 * import. */
#include "client/cli/import/iam.h"

#include <ctype.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "client/cli/import/import.h"
#include "client/gateway/s3/protocol/bucket_name.h"
#include "client/lib/dfs_account.h"
#include "client/lib/internal.h"
#include "client/tool/admin/access_keys.h"
#include "client/tool/admin/credentials.h"
#include "client/tool/output.h"
#include "client/tool/paths.h"
#include "client/tool/tool.h"
#include "common/clock.h"
#include "common/memory.h"
#include "msgs/auth/keys.h"
#include "msgs/auth/names.h"
#include "msgs/features.h"

#define USER_PREFIX "minio."

typedef struct importer {
    const import_args_t *args;
    dfs_t *dfs;
    json_t *buckets; /* the names of those that keys may reach */
    json_t *foreign; /* the names of those that came from another server */
    json_t *users; /* for each name that a user has or had: the present one, or false */
    json_t *owners;  /* the present names of the users that an import may use */
    json_t *rows;    /* for --json */
    uint64_t server; /* the FIELD_SERVER of those buckets */
    access_keys_t keys;
    bool admin, incomplete, rules;
} importer_t;

/* REASON may be NULL. */
static void report (importer_t *self, const char *action, const char *id,
                    const char *reason)
{
    const bool failed = strcmp (action, "failed") == 0;
    char *name = tool_shown (id), *why = tool_shown (reason ? reason : "");

    self->incomplete |= failed;
    json_array_append_new (self->rows, json_pack ("{s:s, s:o, s:o*}", "action", action,
                                                  "id", out_text (id), "reason",
                                                  reason ? out_text (reason) : NULL));
    if (failed)
        tool_error (id, "%s", why);
    else if (!tool_common.json)
        tool_say ("%s %s%s%s\n", action, name, reason ? ": " : "", why);
    free (name);
    free (why);
}

/* --- the state of the cluster --- */

/* A present holder of NAME wins over an earlier one. */
static void note_name (importer_t *self, const char *name, const Dfs__User *user)
{
    const bool usable =
        !(user->admin || user->group || user->gateway || user->removed ||
          user->disabled || user->external || user->has_key || user->n_keys ||
          (user->web &&
           (user->web->password || user->web->invited_until_ns > clock_wall ())));

    if (strncmp (name, USER_PREFIX, strlen (USER_PREFIX)) != 0)
        return;
    if ((name == user->name && !user->removed) || !json_object_get (self->users, name))
        json_object_set_new (self->users, name,
                             usable ? json_string (user->name) : json_false ());
    if (usable)
        json_object_set_new (self->owners, user->name, json_true ());
}

static int note_users (const Dfs__UsersReply *page, void *arg)
{
    importer_t *self = arg;

    for (size_t i = 0; i < page->n_users; i++) {
        const Dfs__User *user = page->users[i];

        /* Brokers that do not name the asker are too old for the import. */
        self->admin |= !page->has_asker || (user->admin && user->id == page->asker);
        if (!user->owner)
            note_name (self, user->name, user);
        for (size_t k = 0; !user->owner && k < user->n_former_names; k++)
            note_name (self, user->former_names[k], user);
    }
    return 0;
}

/* Returns 1 if the export's policies may apply to the directory ENTRY, else 0 or an
 * error. A policy for all buckets means only those of its own server. */
static int is_source_bucket (importer_t *self, const dfs_entry_t *entry,
                             dfs_error_t *err)
{
    dfs_xattr_t record = {.name = IMPORT_XATTR};

    if (self->args->adopt)
        return 1;
    const int rc = dfs_xattr_many (self->dfs, (dfs_at_t){entry->attr.inode, ""},
                                   &record, 1, NULL, err);
    const uint64_t server = import_record_parse (record.value).of[FIELD_SERVER];

    free (record.value);
    if (rc < 0 || !server)
        return rc < 0 ? rc : 0;
    if (self->args->from && server == import_fingerprint ("%s", self->args->server.url))
        return 1;
    if (self->args->from)
        return json_object_set_new (self->foreign, entry->path, json_true ());
    if (self->server && self->server != server)
        return fail (err, DFS_ECONFLICT,
                     "%s has buckets that were imported from several URLs: name the "
                     "server of the export with --from URL",
                     self->args->root);
    self->server = server;
    return 1;
}

static int find_buckets (importer_t *self, dfs_error_t *err)
{
    dfs_dir_t *dir =
        dfs_dir_open (self->dfs, (dfs_at_t){0, self->args->root}, NULL, err);
    const dfs_entry_t *entry;
    int rc = dir ? 0 : err->code;

    while (rc >= 0 && (rc = dfs_dir_read (dir, &entry, err)) > 0)
        if (S_ISDIR (entry->attr.mode) && s3_is_bucket_name (entry->path) &&
            (rc = is_source_bucket (self, entry, err)) > 0)
            json_object_set_new (self->buckets, entry->path, json_true ());
    dfs_dir_close (&dir);
    return rc < 0 || json_object_size (self->buckets) > 0
               ? rc
               : fail (err, DFS_ENOENT,
                       "%s has no imported bucket%s: import the buckets first, or use "
                       "--adopt",
                       self->args->root, self->args->from ? " from this URL" : "");
}

static bool is_imported (const importer_t *self, const access_key_t *key)
{
    return json_object_get (self->owners, key->owner) &&
           json_object_get (json_array_get (key->grants, 0), "s3");
}

/* Two servers can have the same ID, and neither export has the other one's keys. */
static bool is_foreign (const importer_t *self, const access_key_t *key)
{
    const char *root = self->args->root;

    return !iam_key_reaches (key->grants, root, NULL) ||
           (iam_key_reaches (key->grants, root, self->foreign) &&
            !iam_key_reaches (key->grants, root, self->buckets));
}

/* --- changes --- */

/* An ID such as an e-mail address is no valid name, so a hash replaces its end. */
static void make_name (const char *prefix, const char *id, char name[KEY_USER])
{
    if (snprintf (name, KEY_USER, "%s%s", prefix, id) >= KEY_USER ||
        keys_check_user (name, NULL) < 0) {
        size_t len = 0;

        while (len < 40 && name[len] &&
               (isalnum ((unsigned char)name[len]) || strchr ("._-", name[len])))
            len++;
        sprintf (name + len, "-%016" PRIx64, import_fingerprint ("%s", id));
    }
}

static int remove_key (importer_t *self, const access_key_t *key, dfs_error_t *err)
{
    char *name = path_join (key->owner, names_short (key->name));
    const int rc = self->args->dry_run ? 0 : dfs_program_remove (self->dfs, name, err);

    if (rc == 0)
        report (self, "removed", key->id, NULL);
    free (name);
    return rc;
}

/* Returns 1 if OWNER has lacked a permission for the ACTIONS, else 0 or an error. */
static int share (importer_t *self, const char *owner, const char *bucket,
                  uint32_t actions, dfs_error_t *err)
{
    const enum dfs_right needed = key_actions_bound (actions);
    char *path = bucket ? path_join (self->args->root, bucket)
                        : memory_strdup (self->args->root);
    dfs_rights_t has;
    int rc = dfs_rights (self->dfs, path, owner, &has, NULL, NULL, err);

    if (rc == 0 && has.right < needed)
        rc = self->args->dry_run || dfs_share (self->dfs, path, owner, needed, err) == 0
                 ? 1
                 : err->code;
    free (path);
    return rc;
}

/* Works likewise for POLICY. With --adopt, the root stands for the later buckets. */
static int share_buckets (importer_t *self, const char *owner,
                          const iam_policy_t *policy, dfs_error_t *err)
{
    const char *name;
    json_t *value;
    int rc = 0, changed = 0;

    for (size_t i = !policy->rules; rc >= 0 && i < policy->n_grants; i++) {
        const uint32_t actions = policy->grants[i].actions;
        const char *pattern = policy->buckets[i - !policy->rules];

        if (self->args->adopt && !json_object_get (self->buckets, pattern))
            changed |= rc = share (self, owner, NULL, actions, err);
        json_object_foreach (self->buckets, name, value)
        {
            if (rc >= 0 && fnmatch (pattern, name, 0) == 0)
                changed |= rc = share (self, owner, name, actions, err);
        }
    }
    return rc < 0 ? rc : changed;
}

static int create_key (importer_t *self, const iam_account_t *account,
                       const char *owner, dfs_error_t *err)
{
    const dfs_program_options_t options = {.owner = owner,
                                           .expires_ns = account->expires_ns,
                                           .grants = account->policy.grants,
                                           .n_grants = account->policy.n_grants};
    char name[KEY_USER];

    make_name ("s3.", account->id, name);
    for (const access_key_t *key = self->keys.all; key < self->keys.all + self->keys.n;
         key++)
        if (strcmp (key->owner, owner) == 0 &&
            strcmp (names_short (key->name), name) == 0)
            return fail (err, DFS_EEXIST, "the key %s now has another ID", name);
    if (self->args->dry_run)
        return 0;
    if (!json_object_get (self->owners, owner) &&
        dfs_account_add (self->dfs, owner, false, err) < 0)
        return err->code;
    json_object_set_new (self->owners, owner, json_true ());
    const int rc = share_buckets (self, owner, &account->policy, err);
    return rc < 0 ? rc
                  : dfs_access_import (self->dfs, name, &options, account->id,
                                       account->secret, err);
}

/* Returns 1 if OLD has differed from ACCOUNT, else 0 or an error. A replaced secret
 * must not get the new grants, and an expired key must not revive with its old ones. */
static int update_key (importer_t *self, const iam_account_t *account,
                       const access_key_t *old, dfs_error_t *err)
{
    const iam_policy_t *policy = &account->policy;
    dfs_credential_t found = {0};
    dfs_access_t access;
    int rc = dfs_access_lookup (self->dfs, old->id, &access, &found, err);

    if (rc < 0 && rc != DFS_ENOENT) /* an expired key has no secret */
        return rc;
    json_t *grants = access_keys_grants_json (policy->grants, policy->n_grants);
    char *name = path_join (old->owner, names_short (old->name));
    const bool applies = !self->args->dry_run,
               new_secret = strcmp (found.secret, account->secret) != 0,
               new_grants = !json_equal (grants, old->grants),
               new_expiry = old->expires_ns != account->expires_ns;

    rc = applies && new_secret
             ? dfs_access_renew (self->dfs, name, old->id, account->secret, NULL, err)
             : 0;
    if (rc == 0 && applies && new_grants)
        rc = dfs_program_set_grants (self->dfs, name, policy->grants, policy->n_grants,
                                     err);
    if (rc == 0 && applies && new_expiry)
        rc = dfs_program_set (self->dfs, name, NULL, account->expires_ns, err);
    if (rc == 0)
        rc = share_buckets (self, old->owner, policy, err);
    json_decref (grants);
    free (access.dir);
    free (name);
    return rc ? rc : new_secret || new_grants || new_expiry;
}

/* --- accounts --- */

/* Other directories may have the name of a bucket, but the policy never meant them.
 * Returns false if the key would reach no bucket. */
static bool limit_to_buckets (importer_t *self, iam_account_t *account)
{
    iam_policy_t *policy = &account->policy;
    json_t *others = json_object (), *value;
    const char *name;
    bool reaches = false;

    for (size_t i = 0; i < policy->n_grants; i++) {
        if (!json_object_get (self->buckets, policy->buckets[i]))
            json_object_set_new_nocheck (others, policy->buckets[i], json_true ());
        json_object_foreach (self->buckets, name, value) reaches |=
            fnmatch (policy->buckets[i], name, 0) == 0;
    }
    json_object_foreach (others, name, value)
    {
        char *why = memory_printf (
            strchr (name, '*')
                ? "'%s' covers only the imported buckets, and the key cannot create "
                  "others (see --adopt, from format level 6)"
                : "the key gets no access to '%s', which is not an imported bucket",
            name);
        report (self, strchr (name, '*') ? "limited" : "failed", account->id, why);
        free (why);
    }
    if (policy->rules && !policy->inexact &&
        !iam_policy_confine (policy, self->buckets))
        report (self, "failed", account->id,
                "the key gets no access to the last buckets: " KEY_POLICY_LEVEL);
    if (!policy->rules && json_object_size (others) > 0) {
        policy->inexact = true;
        fputs (IAM_LIMIT, policy->out);
        json_object_foreach (self->buckets, name, value)
            fprintf (policy->out, ",%s/*", name);
    }
    json_decref (others);
    return reaches && policy->n_grants > 0;
}

static int store_account (importer_t *self, const iam_account_t *account,
                          const access_key_t *old, dfs_error_t *err)
{
    char name[KEY_USER];

    make_name (USER_PREFIX, account->user, name);
    const json_t *known = json_object_get (self->users, name);
    const char *owner = json_is_string (known) ? json_string_value (known) : name;
    if (json_is_false (known))
        return fail (err, DFS_EEXIST,
                     "the user %s is disabled or removed, or has its own login or role",
                     owner);
    if (old && (!is_imported (self, old) || strcmp (old->owner, owner) != 0))
        return fail (err, DFS_EEXIST, "the key %s already has this ID", old->name);
    if (old && is_foreign (self, old))
        return fail (
            err, DFS_EEXIST,
            "the key %s has this ID, and belongs to other imported buckets; to "
            "replace it, remove it first",
            old->name);
    const int rc = old ? update_key (self, account, old, err)
                       : create_key (self, account, owner, err);
    if (rc >= 0)
        report (self,
                !old ? "created"
                : rc ? "updated"
                     : "unchanged",
                account->id, NULL);
    return rc < 0 ? rc : 0;
}

/* Returns an error only if the next account would fail too. */
static int import_account (importer_t *self, json_t *export, const char *id,
                           dfs_error_t *err)
{
    const access_key_t *old = NULL;
    iam_account_t account;
    int rc = iam_export_account (export, self->args, id, self->rules, &account, err);

    for (size_t i = 0; i < self->keys.n; i++)
        old = strcmp (self->keys.all[i].id, id) == 0 ? &self->keys.all[i] : old;
    if (rc == 0 && *account.unsupported) {
        fail (err, DFS_EINVAL, "dfs omits these actions:%s", account.unsupported);
        report (self, "failed", id, err->text);
    }
    if (rc == 0 && !account.inactive &&
        ((self->args->adopt && !self->rules) || limit_to_buckets (self, &account)) &&
        (rc = iam_policy_finish (&account.policy, err)) == 0)
        rc = store_account (self, &account, old, err);
    else { /* the key of an earlier import may now allow more than MinIO does */
        report (self, rc < 0 ? "failed" : "skipped", id,
                rc < 0             ? err->text
                : account.inactive ? account.inactive
                                   : "it reaches no imported bucket");
        rc = !old ? 0
             : is_imported (self, old) && !is_foreign (self, old)
                 ? remove_key (self, old, err)
                 : fail (err, DFS_EEXIST, "the key %s has this ID, and remains",
                         old->name);
    }
    if (credentials_is_refusal (rc)) {
        report (self, "failed", id, err->text);
        rc = 0;
    }
    iam_policy_clear (&account.policy);
    return rc;
}

static int import_all (importer_t *self, json_t *export, dfs_error_t *err)
{
    int rc = users_request_pages (self->dfs, (Dfs__Users)DFS__USERS__INIT, note_users,
                                  self, err);

    if (rc == 0 && !self->admin)
        rc = fail (err, DFS_EPERM, "only an administrator can import users");
    if (rc == 0 && !client_has_level (self->dfs, FEATURE_KEY_GRANTS))
        rc = fail (err, DFS_EVERSION,
                   "policies need format level %d: run 'dfs-client admin upgrade'",
                   FEATURE_KEY_GRANTS);
    if (rc < 0 || (rc = find_buckets (self, err)) < 0 ||
        (rc = access_keys_list (self->dfs, &self->keys, err)) < 0)
        return rc;
    json_t *ids = json_copy (json_object_get (export, "users")), *value;
    const char *id;

    self->rules = !client_has_level (self->dfs, FEATURE_STATEMENTS);
    json_object_update (ids, json_object_get (export, "svcaccts"));
    json_object_foreach (ids, id, value) if (rc == 0) rc =
        import_account (self, export, id, err);
    json_object_foreach (json_object_get (export, "stsuser_mappings"), id, value)
        report (self, "failed", id, "dfs has no users from an identity provider");
    for (size_t i = 0; rc == 0 && i < self->keys.n; i++) {
        const access_key_t *key = &self->keys.all[i];

        if (!is_imported (self, key) || json_object_get (ids, key->id))
            continue;
        if (is_foreign (self, key))
            report (self, "kept", key->id, "it belongs to other imported buckets");
        else if (self->args->delete_extra)
            rc = remove_key (self, key, err);
        else
            report (self, "kept", key->id, "it is not in the export (see --delete)");
    }
    json_decref (ids);
    return rc;
}

int iam_import (const import_args_t *args, const char *dir)
{
    importer_t self = {.args = args,
                       .buckets = json_object (),
                       .foreign = json_object (),
                       .users = json_object (),
                       .owners = json_object (),
                       .rows = json_array ()};
    json_t *export = json_object ();
    dfs_error_t err = {0};
    int rc = iam_export_load (dir, export, &err);

    if (rc == 0) {
        self.dfs = tool_open ();
        rc = import_all (&self, export, &err);
    }
    if (tool_common.json)
        out_json (json_pack ("{s:O, s:b, s:b}", "keys", self.rows, "dry_run",
                             args->dry_run, "complete", rc == 0 && !self.incomplete));
    else if (args->dry_run)
        tool_say ("dry run: nothing was changed\n");
    dfs_close (&self.dfs);
    access_keys_clear (&self.keys);
    json_decref (self.buckets);
    json_decref (self.foreign);
    json_decref (self.users);
    json_decref (self.owners);
    json_decref (self.rows);
    json_decref (export);
    return rc < 0 ? tool_fail (NULL, &err) : self.incomplete;
}
