/* SPDX-License-Identifier: MPL-2.0 */
/* Iterates over the record of settings that dfs-link keeps for each mirror. */
#include "client/cli/remote/adoption.h"
#include "client/cli/remote/clusters.h"
#include "client/cli/remote/merge_access_private.h"
#include "client/cli/remote/mirror_settings.h"
#include "client/cli/remote/clusters_users.h"
#include "client/link/revocations.h"
#include "client/tool/progress.h"
#include "client/tool/tool.h"
#include "common/memory.h"
#include "msgs/auth/keys.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* --- a takeover --- */

static const char *const right_names[] = {"", "read", "add", "write", "manage"};

static int find_share (const dfs_grant_t *grant, void *arg)
{
    const link_share_t *share = arg;

    return strcmp (grant->who, share->who) == 0 && grant->right == share->right;
}

static bool has_share (dfs_t *dfs, const char *path, const char *who,
                       enum dfs_right right)
{
    return dfs_rights (dfs, path, NULL, &(dfs_rights_t){0}, find_share,
                       &(link_share_t){who, right, 0}, NULL) == 1;
}

/* A local user or group of the same name is a different account, so only an
 * administrator can decide to share with it. */
static void adopt_share (adoption_t *self, const char *path, link_share_t share)
{
    const json_t *holder = credentials_find (self->theirs, share.id);

    if (holder) /* the record of a directory keeps the name from before a rename */
        share.who = credentials_text (holder, "name");
    char *name = adoption_name (self, share.who);
    dfs_rights_t rights;
    dfs_error_t err;

    if (adoption_provide (self, share.who, share.id)) {
        int rc = self->applies
                     ? dfs_rights (self->dfs, path, name, &rights, find_share,
                                   &(link_share_t){name, share.right, 0}, &err)
                     : 1;
        /* A key's inherited permission must not return as a separate one. */
        if (rc == 0 &&
            !(json_object_get (holder, "owns_our_key") && rights.right >= share.right))
            rc = adoption_share (self, path, name, share.right, &err);
        adoption_check (self, rc, path, "permission", &err);
    } else if (!has_share (self->dfs, path, share.who, share.right) &&
               !has_share (self->dfs, path, name, share.right))
        adoption_warn (self, path,
                       "permission not copied: %s had %s permission in cluster %s, but "
                       "%s in this cluster",
                       share.who, right_names[share.right], self->tree->cluster,
                       strcmp (share.who, KEYS_EVERYONE) ? "has no account"
                                                         : "means other users");
    free (name);
}

/* The author of the grants has no account here, so the administrator replaces them. */
static void adopt_public (adoption_t *self, const char *path,
                          const dfs_public_t *policy)
{
    dfs_error_t err = {0};
    char *shown = tool_shown (path);
    dfs_public_t now = {0};
    int rc = dfs_public_get (self->dfs, path, &now, &err);

    if (rc == 0 && (!now.document || strcmp (now.document, policy->document) != 0) &&
        (rc = dfs_public_set (self->dfs, path, policy, &err)) == 0) {
        adoption_record (self, LINK_PUBLIC, path);
        tool_say ("copied the bucket policy of %s; anonymous requests now run as %s\n",
                  shown, client_user (self->dfs));
    }
    adoption_check (self, rc, path, "bucket policy", &err);
    dfs_public_clear (&now);
    free (shown);
}

static void adopt (const link_setting_t *setting, void *arg)
{
    adoption_t *self = arg;
    char *path = tree_join (self->tree->path, setting->path);
    dfs_error_t err = {0};
    dfs_usage_t now = {0};

    if (setting->omitted && self->applies)
        tool_error (path,
                    "content is missing: the mirror had no permission to read this "
                    "directory in cluster %s",
                    self->tree->cluster);
    if (self->applies && !self->failure.code &&
        (setting->quota_bytes || setting->quota_files)) {
        int rc = dfs_usage (self->dfs, (dfs_at_t){0, path}, &now, &err);

        if (rc == 0 && !now.quota_bytes && !now.quota_files)
            adoption_record (self, LINK_QUOTA, path);
        if (rc == 0)
            rc = dfs_quota_set (self->dfs, (dfs_at_t){0, path}, setting->quota_bytes,
                                setting->quota_files, &err);
        self->quotas += adoption_check (self, rc, path, "quota", &err);
    }
    for (size_t i = 0; i < setting->n_shares && !self->failure.code; i++)
        adopt_share (self, path, setting->shares[i]);
    if (self->applies && !self->failure.code && setting->public_grants.document)
        adopt_public (self, path, &setting->public_grants);
    free (path);
}

static int drop_access (const tree_entry_t *entry, void *arg)
{
    adoption_t *self = arg;
    json_t *unnoted = json_object_get (self->adopted, LINK_UNNOTED);
    char key[KEY_SIZE];

    if (unnoted && entry->is_private)
        json_object_set_new (unnoted, KEY_OF (entry), json_true ());
    if (!entry->shares)
        return 0;
    const int rc = link_settings_limit (
        self->settings, self->dfs, self->tree, entry, NULL,
        LINK_RESET | (self->applies ? 0 : LINK_DRY_RUN), &self->failure);
    if (rc > 0)
        adoption_warn (self, self->tree->path,
                       "the permissions that this cluster gave on '%s' end",
                       *entry->path ? entry->path : ".");
    return rc < 0;
}

static int limit_rebuilt (const adoption_t *self, dfs_error_t *err)
{
    const tree_root_t tree = {self->dfs, self->tree->path};
    const int rc = link_rebuilt_limit (&tree, NULL, self->rebuilt, self->theirs, err);

    return rc < 0 ? rc
                  : link_keys_limit (&tree, NULL, self->theirs,
                                     json_object_get (self->rebuilt, LINK_KEYS), false,
                                     0, err);
}

int mirror_settings_adopt (dfs_t *dfs, const mirror_record_t *tree, bool applies,
                           dfs_error_t *err)
{
    adoption_t self = {dfs, tree, applies, .own_name = clusters_own_name (),
                       .adopted = json_object ()};
    self.settings = link_settings_load (dfs, tree->path, err);
    int rc = self.settings ? link_record_load (dfs, tree->path, LINK_PRINCIPALS,
                                               &self.theirs, err)
                           : err->code;
    /* A takeover ends by removing that record, so that a repetition undoes no
     * revocation. A demoted directory keeps its own access until its first round. */
    const bool early = tree->demoted && !tree->local_version,
               pending =
                   !early && (!tree->is_primary || json_object_size (self.theirs) > 0);
    json_t *noted = NULL;

    /* Release 5 has copied the private setting, but has not recorded it. */
    if (rc == 0 &&
        (rc = link_record_load (dfs, tree->path, LINK_PROTECTED, &noted, err)) == 0 &&
        json_object_size (noted) == 0)
        json_object_set_new (self.adopted, LINK_UNNOTED, json_object ());
    json_decref (noted);
    if (rc == 0 && pending && applies)
        rc = link_principals_withdraw (dfs, tree, err);
    if (rc == 0 && pending)
        rc = link_keys_of_primaries (dfs, &self.earlier, err);
    if (rc == 0 && pending && tree->rebuilt)
        rc = link_record_load (dfs, tree->path, LINK_REBUILT, &self.rebuilt, err);
    if (rc == 0 && self.rebuilt && applies) /* the import may have been repeated */
        rc = limit_rebuilt (&self, err);
    if (rc == 0 && (pending || early) &&
        (rc = tree_each (&(tree_root_t){dfs, tree->path}, "", drop_access, &self,
                         err)) > 0)
        rc = fail_from (err, self.failure.code, &self.failure);
    if (rc == 0 && pending &&
        !(self.administrator = clusters_users_own_name (dfs, err)))
        rc = err->code;
    if (rc == 0 && pending &&
        (rc = link_principals_list (dfs, "/", &self.ours, err)) >= 0) {
        self.imports = rc == 0;
        adoption_provide_owners (&self);
        link_settings_each (self.settings, adopt, &self);
        adoption_import_keys (&self);
        *err = self.failure;
        rc = err->code;
    }
    if (rc == 0 && pending && applies) {
        tool_say ("copied %" PRIu64 " quota%s, %" PRIu64 " permission%s and %" PRIu64
                  " access key%s from %s\n",
                  self.quotas, self.quotas == 1 ? "" : "s", self.shares,
                  self.shares == 1 ? "" : "s", self.keys, self.keys == 1 ? "" : "s",
                  tree->cluster);
        if ((rc = adoption_save (&self, err)) == 0)
            rc = link_record_save (dfs, tree->path, LINK_PRINCIPALS, NULL, err);
    }
    if (rc == 0 && pending)
        tool_say ("a takeover copies no storage policies, passwords, UIDs, rate "
                  "limits, download links or settings of directories above the tree\n");
    link_settings_destroy (&self.settings);
    json_decref (self.theirs);
    json_decref (self.adopted);
    json_decref (self.ours);
    json_decref (self.rebuilt);
    json_decref (self.earlier);
    free (self.administrator);
    free (self.own_name);
    return rc;
}

/* --- omitted directories --- */

static void print_omitted (const link_setting_t *setting, void *top)
{
    char *path = tree_join (top, setting->path), *shown = tool_shown (path);

    if (setting->omitted)
        printf ("omitted: %s\n", shown);
    free (shown);
    free (path);
}

void mirror_settings_print_omitted (dfs_t *dfs, const mirror_record_t *tree)
{
    dfs_error_t err; /* only administrators may read the names */
    link_settings_t *settings = link_settings_load (dfs, tree->path, &err);

    if (settings)
        link_settings_each (settings, print_omitted, tree->path);
    link_settings_destroy (&settings);
}

typedef struct sender {
    const tree_root_t *mine, *theirs;
    int code;
    dfs_error_t *err;
} sender_t;

static void send_omitted (const link_setting_t *setting, void *arg)
{
    sender_t *self = arg;

    if (!setting->omitted || self->code < 0)
        return;
    char *source = tree_join (self->mine->path, setting->path);
    char *dest = tree_join (self->theirs->path, setting->path);
    const tree_root_t from = {self->mine->dfs, source}, to = {self->theirs->dfs, dest};
    tree_job_t *job = tree_job_new (
        &(tree_options_t){from, to, .requested = KEEP_FOR_MIRROR, .exact = true,
                          .no_replace = true, .compare = true, .only_new = true,
                          .key_tree = self->theirs->path, .progress = progress_update});
    self->code = tree_plan (job, self->err);
    if (self->code == 0)
        self->code = tree_apply (job, 0, TREE_FINISH, self->err);
    else if (self->code == DFS_ENOENT) /* the directory was deleted here since */
        self->code = 0;
    tree_job_destroy (&job);
    free (source);
    free (dest);
}

int mirror_settings_send_omitted (const tree_root_t *mine, const tree_root_t *theirs,
                                  dfs_error_t *err)
{
    link_settings_t *settings = link_settings_load (theirs->dfs, theirs->path, err);
    sender_t self = {mine, theirs, settings ? 0 : err->code, err};

    if (settings)
        link_settings_each (settings, send_omitted, &self);
    link_settings_destroy (&settings);
    if (self.code != DFS_EPERM)
        return self.code;
    return fail (
        err, DFS_EPERM,
        "the new primary lacks private directories of this tree; sending them requires "
        "an invitation that was created there with 'remote invite --admin'");
}
