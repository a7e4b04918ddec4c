/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "admin user transfer", which hands the permissions, keys and files of one
 * user to another, in that order. The command runs on the main thread, and can be
 * repeated after an interruption. */
#include <inttypes.h>
#include <string.h>

#include "client/cli/access/key_owners.h"
#include "client/cli/access/share_public.h"
#include "client/cli/access/users.h"
#include "client/cli/owners/attributes.h"
#include "client/cli/util/settings_scan.h"
#include "client/cli/verbs.h"
#include "client/tool/admin/access_keys.h"
#include "client/tool/output.h"
#include "msgs/auth/names.h"

typedef struct handover {
    const char *from, *to;
    enum dfs_right from_right, to_right; /* as set on the current directory */
    bool dry_run, admin;                 /* ADMIN: FROM is an active administrator */
    bool has_uids, fits; /* a user is mapped; TO can use the files of FROM */
    uint64_t shares, keys, links_left;
} handover_t;

static int note_grant (const dfs_grant_t *grant, void *arg)
{
    handover_t *self = arg;

    if (strcmp (grant->who, self->from) == 0)
        self->from_right = grant->right;
    else if (strcmp (grant->who, self->to) == 0)
        self->to_right = grant->right;
    return 0;
}

static int copy_share (dfs_t *dfs, const char *path, void *arg, dfs_error_t *err)
{
    handover_t *self = arg;
    dfs_rights_t rights = {0};

    self->from_right = self->to_right = DFS_RIGHT_NONE;
    int rc = dfs_rights (dfs, path, NULL, &rights, note_grant, self, err);
    if (rc == 0 && rights.is_public &&
        (rc = share_public_is_by (dfs, path, self->from, err)) > 0)
        tool_error (path,
                    "warning: the bucket policy stays with %s, and works only while "
                    "that user is active: to keep it, set it again as %s",
                    self->from, self->to);
    rc = rc < 0 ? rc : 0;
    if (rc == 0 && self->from_right > self->to_right &&
        (self->dry_run ||
         (rc = dfs_share (dfs, path, self->to, self->from_right, err)) == 0))
        self->shares++;
    return rc;
}

static int move_key (dfs_t *dfs, handover_t *self, const access_key_t *key,
                     dfs_error_t *err)
{
    dfs_rights_t rights = {0};

    if (names_is_download_link (key->name)) {
        self->links_left++;
        return 0;
    }
    const int rc =
        self->dry_run ? 0 : key_owners_set (dfs, key->name, self->to, UINT64_MAX, err);
    if (rc == DFS_EVERSION) {
        tool_error (key->name, "warning: this key stays with %s: %s", self->from,
                    err->text);
        return 0;
    }
    if (rc == DFS_EEXIST)
        return fail (err, rc,
                     "key %s: %s already has a key with this name: run 'dfs-client key "
                     "remove %s', and repeat this command",
                     key->name, self->to, key->name);
    if (rc < 0)
        return wrap (err, "key %s", key->name);
    self->keys++;
    /* A key for the root follows the permissions of its owner. */
    if (!self->dry_run && json_array_size (key->grants) == 1 &&
        strcmp (key->dir, "/") != 0 &&
        dfs_rights (dfs, key->dir, self->to, &rights, NULL, NULL, NULL) == 0 &&
        rights.right < key->most)
        tool_error (key->dir,
                    "warning: key %s needs %s permission here, which %s lacks",
                    key->name, permission_names[key->most], self->to);
    return 0;
}

static int note_state (const dfs_user_t *user, void *arg)
{
    handover_t *self = arg;

    if (!user->removed && strcmp (user->name, self->from) == 0)
        self->admin = user->admin && !user->disabled;
    self->fits |= !user->removed && user->admin && strcmp (user->name, self->to) == 0;
    return 0;
}

static int note_uid (const dfs_ids_t *user, void *arg)
{
    handover_t *self = arg;
    const bool mapped = user->uid != DFS_ID_NONE;

    self->has_uids |= mapped;
    self->fits |= strcmp (user->name, mapped ? self->to : self->from) == 0;
    return 0;
}

static int find_enforced (dfs_t *dfs, const char *path, void *, dfs_error_t *err)
{
    dfs_rights_t rights = {0};
    const int rc = dfs_rights (dfs, path, NULL, &rights, NULL, NULL, err);

    return rc < 0 ? rc : rights.enforces_modes != 0;
}

/* A file keeps its stored UID if its new owner has none, and enforced modes obey that
 * number. */
static int check_successor (dfs_t *dfs, handover_t *self, dfs_error_t *err)
{
    int rc = dfs_users (dfs, note_state, self, err);

    if (rc == 0)
        rc = dfs_ids (dfs, note_uid, self, err);
    if (rc < 0 || !self->has_uids || self->fits)
        return rc;
    rc = settings_scan (dfs, "/", SETTING_SHARES, find_enforced, NULL, err);
    if (rc == 0)
        tool_error (self->to,
                    "warning: this user has no UID, so the files keep that of %s",
                    self->from);
    return rc <= 0 ? rc
                   : fail (err, DFS_EINVAL,
                           "%s has no UID, so the files would keep that of %s: run "
                           "'dfs-client admin id set', and repeat this command",
                           self->to, self->from);
}

static int move_access (dfs_t *dfs, handover_t *self, dfs_error_t *err)
{
    access_keys_t keys = {0};
    dfs_rights_t own = {0};
    int rc = dfs_rights (dfs, "/", NULL, &own, NULL, NULL, err);

    if (rc == DFS_EPERM || (rc == 0 && !own.admin))
        rc = fail (err, DFS_EPERM, "only administrators can do this");
    if (rc == 0)
        rc = check_successor (dfs, self, err);
    if (rc == 0)
        rc = settings_scan (dfs, "/", SETTING_SHARES, copy_share, self, err);
    if (rc == 0)
        rc = access_keys_list (dfs, &keys, err);
    for (size_t i = 0; rc == 0 && i < keys.n; i++)
        if (strcmp (keys.all[i].owner, self->from) == 0)
            rc = move_key (dfs, self, &keys.all[i], err);
    access_keys_clear (&keys);
    return rc;
}

static void report (const handover_t *self, uint64_t entries)
{
    if (tool_common.json)
        out_json (json_pack ("{s:o, s:o, s:o}", "entries", out_number (entries), "keys",
                             out_number (self->keys), "permissions",
                             out_number (self->shares)));
    else
        tool_say ("%s to %s: files and directories %" PRIu64 ", keys %" PRIu64
                  ", permissions %" PRIu64 "\n",
                  self->dry_run ? "would transfer" : "transferred", self->to, entries,
                  self->keys, self->shares);
    if (self->links_left > 0)
        tool_say ("links that stay with %s: %" PRIu64 "\n", self->from,
                  self->links_left);
    if (self->keys > 0 && self->admin)
        tool_say ("the keys of an active administrator keep their secrets: replace "
                  "each key that %s could still use\n",
                  self->from);
    else if (self->keys > 0 && self->dry_run)
        tool_say ("the keys would lose their secrets\n");
}

static void need_two_users (const char *from, const char *to)
{
    if (strcmp (from, to) == 0)
        tool_usage ("FROM and TO must be different users");
}

int admin_user_transfer (tool_call_t *call)
{
    char *from = call->operands[0], *to = call->operands[1];
    const bool dry_run = TOOL_ARGS (call, users_options_t)->dry_run;
    attribute_change_t files = {.recursive = true,
                                .from = from,
                                .spares_uids = true,
                                .owner = to,
                                .dry_run = dry_run};
    handover_t self = {.from = from, .to = to, .dry_run = dry_run};
    dfs_error_t err = {0};

    need_two_users (from, to);
    dfs_t *dfs = tool_open ();
    attributes_need_user (dfs, from, true);
    attributes_need_user (dfs, to, false);
    need_two_users (from, to); /* the names may have differed only in case */
    if (move_access (dfs, &self, &err) < 0)
        files.status = tool_fail (NULL, &err);
    else {
        attributes_change (dfs, &files, "/");
        report (&self, files.changed);
    }
    dfs_close (&dfs);
    return files.status;
}
