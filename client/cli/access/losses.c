/* SPDX-License-Identifier: MPL-2.0 */
/* Each item of a preview is one line, or one object in a JSON array. */
#include "client/cli/access/losses.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/access/share_public.h"
#include "client/cli/util/settings_scan.h"
#include "client/lib/internal.h"
#include "client/tool/admin/access_keys.h"
#include "client/tool/output.h"
#include "client/tool/paths.h"
#include "client/tool/tool.h"
#include "common/map.h"
#include "common/memory.h"
#include "msgs/auth/names.h"

typedef struct subject {
    const char *name;
    bool group;
    uint32_t id;
    size_t n_members;
    uint32_t *members;   /* owned */
    const char *machine; /* the only machine to show, or NULL */
    char **leavers;      /* the only members to show, if there are any */
    size_t n_leavers;
    size_t shown, remaining; /* keys that were shown; members that would stay */
    const char *path;        /* the directory whose permissions are being read */
} subject_t;

static out_array_t items;

static void show (const char *holder, const char *kind, const char *name,
                  const char *detail)
{
    if (tool_common.json) {
        out_array_add (&items,
                       json_pack ("{s:o, s:s, s:o, s:o}", "holder", out_text (holder),
                                  "kind", kind, "name", out_text (name), "detail",
                                  out_text (detail)));
        return;
    }
    char *shown_name = tool_shown (name), *shown_detail = tool_shown (detail);
    printf ("%s: would remove %s%s%s", holder, kind, *name ? " " : "", shown_name);
    if (*detail)
        printf (" (%s)", shown_detail);
    putchar ('\n');
    free (shown_name);
    free (shown_detail);
}

void losses_of_deleted (const char *holder, const char *path, const char *permission)
{
    char detail[64];

    snprintf (detail, sizeof detail, "%s, on a deleted directory", permission);
    show (holder, "permission", path, detail);
}

void losses_of_public (const char *path, const char *what)
{
    show ("anonymous", "permission", path, what);
}

void losses_of_modes (const char *path)
{
    show ("everyone", "restriction", path, "modes and ACLs");
}

void losses_end (void)
{
    if (tool_common.json)
        out_array_end (&items);
}

static void show_credential (subject_t *self, const dfs_key_t *key)
{
    const char *label = key->invitation ? NAMES_INVITATIONS : key->label;
    char time[64], detail[80] = "a key file";

    if (key->used_ns || (self->machine && strcmp (self->machine, label) != 0))
        return;
    if (key->made_ns)
        snprintf (detail, sizeof detail, "created %s",
                  out_time (key->made_ns, time, sizeof time));
    show (self->name, key->invitation ? "invitation" : "machine", key->label, detail);
    self->shown++;
}

static int visit_subject (const dfs_user_t *user, void *arg)
{
    subject_t *self = arg;

    if (user->removed || user->group != self->group ||
        strcmp (user->name, self->name) != 0)
        return 0;
    self->id = user->id;
    self->members = memory_calloc (user->n_members + 1, sizeof *self->members);
    for (size_t i = 0; i < user->n_members; i++)
        self->members[self->n_members++] = user->members[i];
    for (size_t i = 0; i < user->n_keys; i++)
        show_credential (self, &user->keys[i]);
    if (user->invited &&
        (!self->machine || strcmp (self->machine, NAMES_INVITATIONS) == 0)) {
        show (self->name, "invitation", "", "a link to the web interface");
        self->shown++;
    }
    return 1;
}

/* Finds the user or group, and shows its machines and invitations. */
static int begin (dfs_t *dfs, subject_t *self, dfs_error_t *err)
{
    dfs_rights_t own = {0};
    int rc = dfs_rights (dfs, "/", NULL, &own, NULL, NULL, err);

    if (rc == DFS_EPERM || (rc == 0 && !own.admin))
        return fail (err, DFS_EPERM, "only administrators can do this");
    if (rc == 0)
        rc = dfs_users (dfs, visit_subject, self, err);
    if (rc == 0)
        return fail (err, DFS_ENOENT, "no such %s", self->group ? "group" : "user");
    return rc < 0 ? rc : 0;
}

static bool contains (const uint32_t *ids, size_t n, uint32_t id)
{
    for (size_t i = 0; i < n; i++)
        if (ids[i] == id)
            return true;
    return false;
}

static bool leaves (const subject_t *self, const dfs_user_t *member)
{
    for (size_t i = 0; i < self->n_leavers; i++)
        if (!member->removed && strcmp (self->leavers[i], member->name) == 0)
            return true;
    return self->n_leavers == 0;
}

/* Shows OTHER if it is a key, a group or a leaving member of the subject. */
static int show_related (const dfs_user_t *other, void *arg)
{
    subject_t *self = arg;
    const bool member = contains (self->members, self->n_members, other->id);

    self->remaining += member && !leaves (self, other);
    if (other->removed)
        return 0;
    if (member && leaves (self, other))
        show (other->name, "membership", self->name, "");
    else if (contains (other->members, other->n_members, self->id))
        show (self->name, "membership", other->name, "");
    else if (other->owner == self->id)
        show (self->name, "key", other->name, other->dir ? other->dir : "");
    return 0;
}

static int show_grant (const dfs_grant_t *grant, void *arg)
{
    const subject_t *self = arg;

    if (strcmp (grant->who, self->name) == 0)
        show (self->name, "permission", self->path, permission_names[grant->right]);
    return 0;
}

static int show_grants (dfs_t *dfs, const char *path, void *arg, dfs_error_t *err)
{
    subject_t *self = arg;
    dfs_rights_t rights = {0};

    self->path = path;
    int rc = dfs_rights (dfs, path, NULL, &rights, show_grant, self, err);
    if (rc == 0 && rights.is_public &&
        (rc = share_public_is_by (dfs, path, self->name, err)) > 0)
        losses_of_public (path, "bucket policy");
    return rc < 0 ? rc : 0;
}

static int show_removal (dfs_t *dfs, subject_t *self, dfs_error_t *err)
{
    int rc = dfs_users (dfs, show_related, self, err);

    if (rc < 0 || self->remaining > 0)
        return rc;
    show (self->name, self->group ? "group" : "user", self->name, "");
    return settings_scan (dfs, "/", SETTING_SHARES, show_grants, self, err);
}

int losses_of_user (dfs_t *dfs, const char *name, const char *machine, dfs_error_t *err)
{
    subject_t self = {.name = name, .machine = machine};
    int rc = begin (dfs, &self, err);

    if (rc == 0 && !machine)
        rc = show_removal (dfs, &self, err);
    else if (rc == 0 && self.shown == 0)
        rc = fail (err, DFS_ENOENT, "user %s has no key for this machine", name);
    free (self.members);
    return rc;
}

int losses_of_group (dfs_t *dfs, const char *name, char **members, size_t n,
                     dfs_error_t *err)
{
    subject_t self = {.name = name, .group = true, .leavers = members, .n_leavers = n};
    int rc = begin (dfs, &self, err);

    if (rc == 0)
        rc = show_removal (dfs, &self, err);
    free (self.members);
    return rc;
}

typedef struct machine_keys {
    const char *user, *machine;
    bool dry_run;
    uint32_t user_id;
    map_t *kept; /* the IDs of the keys that outlive the machine */
} machine_keys_t;

static int note_kept (const dfs_user_t *user, void *arg)
{
    machine_keys_t *self = arg;
    bool kept = !self->dry_run;

    if (user->removed)
        return 0;
    if (strcmp (user->name, self->user) == 0)
        self->user_id = user->id;
    for (size_t i = 0; user->mount && i < user->n_keys; i++)
        kept |= !user->keys[i].invitation && *user->keys[i].label &&
                strcmp (user->keys[i].label, self->machine) != 0;
    if (kept)
        map_put (self->kept, user->id, self);
    return 0;
}

int losses_of_machine (dfs_t *dfs, const char *name, const char *machine,
                       const access_keys_t *before, bool dry_run, dfs_error_t *err)
{
    machine_keys_t self = {name, machine, dry_run, 0, map_new (0)};
    const int rc = dfs_users (dfs, note_kept, &self, err);

    for (size_t i = 0; rc == 0 && i < before->n; i++) {
        const access_key_t *key = &before->all[i];

        if ((key->created_by ? key->created_by : key->owner_id) != self.user_id ||
            (key->created_on && strcmp (key->created_on, machine) != 0))
            continue;
        if (!key->created_on || map_get (self.kept, key->user_id))
            tool_error (key->name,
                        "warning: this key stays valid, because %s; to revoke it, use "
                        "'dfs-client key remove'",
                        key->created_on
                            ? "another machine mounts with it, or an earlier "
                              "revocation has kept it"
                        : key->created_in_web
                            ? "a password login on an unknown machine created it"
                            : "its origin was not recorded");
        else if (dry_run)
            show (key->owner, "key", key->name, key->dir);
        else
            tool_say ("revoked key %s of %s, which was created there\n", key->name,
                      key->owner);
    }
    map_destroy (&self.kept, NULL);
    return rc;
}

int losses_of_key (dfs_t *dfs, const char *name, dfs_error_t *err)
{
    access_keys_t keys = {0};
    const access_key_t *key = NULL;
    int rc = access_keys_list (dfs, &keys, err);

    for (size_t i = 0; i < keys.n; i++) {
        char *full = memory_printf ("%s/%s", keys.all[i].owner, keys.all[i].name);
        if (strcmp (keys.all[i].name, name) == 0 || strcmp (full, name) == 0)
            key = &keys.all[i];
        free (full);
    }
    if (key)
        show (*key->owner ? key->owner : "-", "key", name, key->dir);
    else if (rc == 0)
        rc = fail (err, DFS_ENOENT, "no such key");
    access_keys_clear (&keys);
    return rc;
}

/* --- unshare --- */

typedef struct revocation {
    const char *path;
    uint64_t inode;
    char **names;
    bool inherit;
    bool at_path;          /* the permissions that are being read are those of PATH */
    enum dfs_right needed; /* by the link */
    bool loses, keeps;     /* the owner of a link loses a permission; keeps one */
} revocation_t;

static bool is_revoked (const revocation_t *self, const dfs_grant_t *grant)
{
    for (char **name = self->names; self->at_path && *name; name++)
        if (strcmp (*name, grant->who) == 0)
            return true;
    return false;
}

static int show_revoked (const dfs_grant_t *grant, void *arg)
{
    const revocation_t *self = arg;

    if (is_revoked (self, grant))
        show (grant->who, "permission", self->path, permission_names[grant->right]);
    return 0;
}

static int weigh_grant (const dfs_grant_t *grant, void *arg)
{
    revocation_t *self = arg;
    const bool counts = grant->counts && grant->right >= self->needed;

    self->loses |= counts && is_revoked (self, grant);
    self->keeps |= counts && !is_revoked (self, grant);
    return 0;
}

static int inode_of (dfs_t *dfs, const char *path, uint64_t *inode, dfs_error_t *err)
{
    dfs_stat_t st = {0};
    int rc = dfs_stat (dfs, path, true, &st, err);

    *inode = st.inode;
    dfs_stat_clear (&st);
    return rc;
}

/* Shows LINK if its owner would lose the permission that it needs. */
static int show_ending_link (dfs_t *dfs, revocation_t self, const access_key_t *link,
                             dfs_error_t *err)
{
    char *dir = memory_strdup (link->dir);
    int rc = 0;

    self.needed = link->most;
    for (bool last = false; rc == 0 && !last && !self.keeps;) {
        dfs_rights_t rights = {0};
        uint64_t inode;
        rc = inode_of (dfs, dir, &inode, err);
        self.at_path = inode == self.inode;
        if (rc == 0)
            rc = dfs_rights (dfs, dir, link->owner, &rights, weigh_grant, &self, err);
        self.keeps |= rights.admin;
        last = strcmp (dir, "/") == 0 ||
               (rights.is_private && !(self.at_path && self.inherit));
        char *parent = path_above (dir);
        free (dir);
        dir = parent;
    }
    free (dir);
    if (rc < 0 && rc != DFS_ENOENT && rc != DFS_EPERM)
        return rc;
    if (self.loses && !self.keeps)
        show (link->owner, "key", link->name, link->dir);
    return 0;
}

int losses_of_unshare (dfs_t *dfs, const char *path, char **names, bool inherit,
                       dfs_error_t *err)
{
    revocation_t self = {
        .path = path, .names = names, .inherit = inherit, .at_path = true};
    access_keys_t keys = {0};
    dfs_rights_t own = {0};
    int rc = inode_of (dfs, path, &self.inode, err);

    for (char **name = names; rc == 0 && *name; name++) /* finds a mistyped name */
        if ((rc = dfs_rights (dfs, path, *name, &(dfs_rights_t){0}, NULL, NULL, err)) ==
            0)
            rc = user_names_respell (dfs, *name, MATCH_ANY, err);
    if (rc == 0)
        rc = dfs_rights (dfs, path, NULL, &own, show_revoked, &self, err);
    if (rc == 0 && inherit && own.is_private)
        show ("-", "privacy", path, "");
    if (rc == 0)
        rc = access_keys_list (dfs, &keys, err);
    for (size_t i = 0; rc == 0 && i < keys.n; i++)
        if (names_is_download_link (keys.all[i].name) && *keys.all[i].dir == '/')
            rc = show_ending_link (dfs, self, &keys.all[i], err);
    if (rc == 0 && !own.admin && *names)
        tool_error (path,
                    "warning: users who lose access also lose their download links, "
                    "which 'dfs-client share --all' lists");
    access_keys_clear (&keys);
    return rc;
}
