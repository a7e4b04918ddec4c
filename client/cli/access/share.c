/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "share", which shows and grants permissions on a directory tree. The
 * command runs on the main thread. The broker evaluates the permissions, and the client
 * only displays them. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/access/key_owners.h"
#include "client/cli/access/share_deleted.h"
#include "client/cli/access/share_modes.h"
#include "client/cli/access/share_public.h"
#include "client/cli/util/settings_scan.h"
#include "client/cli/verbs.h"
#include "client/lib/dfs_people.h"
#include "client/lib/internal.h"
#include "client/tool/output.h"
#include "client/tool/paths.h"
#include "client/tool/table.h"
#include "client/tool/admin/who.h"
#include "common/memory.h"

/* --- listing permissions --- */

typedef struct listing {
    const char *path;
    const char *why; /* the user or group of --why, or NULL to show all */
    table_t *table;
    json_t *rows;
    json_t *public_grants; /* NULL until one is found */
    json_t *anonymous;     /* likewise, for ACLs and links */
} listing_t;

static void begin_table (listing_t *listing)
{
    if (listing->table || listing->rows)
        return;
    listing->table = table_new ("lllll", stdout);
    table_row (listing->table, "USER/GROUP", "PERMISSION", "SET ON", "GRANTED BY",
               "SINCE", NULL);
}

static int show (const dfs_grant_t *grant, void *arg)
{
    listing_t *listing = arg;
    char when[64];

    if (listing->why && !grant->counts)
        return 0;
    out_time (grant->time_ns, when, sizeof when);
    begin_table (listing);
    if (listing->rows)
        json_array_append_new (
            listing->rows,
            json_pack ("{s:o, s:o, s:s, s:o, s:s}", "path", out_text (listing->path),
                       "who", out_text (grant->who), "right",
                       permission_names[grant->right], "by", out_text (grant->by),
                       "time", out_time_json (grant->time_ns, when, sizeof when)));
    else {
        char *path = tool_shown (listing->path);
        table_row (listing->table, grant->who, permission_names[grant->right], path,
                   *grant->by ? grant->by : "-", when, NULL);
        free (path);
    }
    return 0;
}

static void show_public_grant (listing_t *listing, const dfs_public_grant_t *grant,
                               const char *by)
{
    static const char *const names[] = {"get",   "put",          "delete",
                                        "list",  "list-uploads", "list-parts",
                                        "abort", "locate"};
    json_t *actions = json_array ();
    char text[80] = "", *end = text;

    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (grant->actions & 1U << i) {
            json_array_append_new (actions, json_string (names[i]));
            end = stpcpy (stpcpy (end, *text ? "," : ""), names[i]);
        }
    begin_table (listing);
    if (listing->rows)
        json_array_append_new (
            listing->public_grants,
            json_pack ("{s:o, s:o, s:b, s:O, s:o}", "path", out_text (listing->path),
                       "key", out_text (grant->key), "prefix", grant->prefix, "actions",
                       actions, "by", out_text (by)));
    else {
        char *pattern = memory_printf ("%s/%s%s", listing->path, grant->key,
                                       grant->prefix ? "*" : ""),
             *shown = tool_shown (pattern);
        table_row (listing->table, "(anonymous)", text, shown, by, "-", NULL);
        free (shown);
        free (pattern);
    }
    json_decref (actions);
}

/* Shows the permissions and the public grants that are set on listing->path. */
static int show_grants (dfs_t *dfs, listing_t *listing, dfs_rights_t *rights,
                        dfs_error_t *err)
{
    dfs_public_t policy;
    int rc = dfs_rights (dfs, listing->path, listing->why, rights, show, listing, err);

    if (rc < 0 || !rights->is_public)
        return rc;
    if (!listing->public_grants)
        listing->public_grants = json_array ();
    rc = dfs_public_get (dfs, listing->path, &policy, err);
    for (size_t i = 0; i < policy.n_grants; i++)
        show_public_grant (listing, &policy.grants[i], policy.by);
    dfs_public_clear (&policy);
    return rc;
}

/* Truncates PATH to its parent directory. Returns false if PATH is the root. */
static bool ascend (char *path)
{
    char *slash = strrchr (path, '/');

    if (!slash || !path[1])
        return false;
    slash[slash == path] = 0;
    return true;
}

/* With --why, the brokers' reasons are added if the caller can get them. */
static int print_json (dfs_t *dfs, const char *path, const listing_t *listing,
                       const dfs_rights_t *rights, dfs_error_t *err)
{
    json_t *out = json_pack (
        "{s:O, s:s, s:b, s:b, s:b, s:O*, s:O*}", "shares", listing->rows, "right",
        permission_names[rights->right], "admin", rights->admin, "private",
        rights->is_private, "modes_enforced", rights->modes_apply != 0, "public",
        listing->public_grants, "public_grants", listing->anonymous);
    const int rc = listing->why ? who_to_json (dfs, path, listing->why, out, err) : 0;

    if (rc < 0 && rc != DFS_EVERSION && rc != DFS_EPERM) {
        json_decref (out);
        return rc;
    }
    out_json (out);
    return 0;
}

/* Lists the permissions that apply at PATH, from PATH up to the root or to the nearest
 * private directory. */
static int explain (dfs_t *dfs, char *path, const char *why, dfs_error_t *err)
{
    listing_t listing = {.path = path, .why = why};
    dfs_rights_t first = {0}, here = {0};
    bool up = false;
    char *asked = memory_strdup (path);
    int rc = 0;

    if (tool_common.json)
        listing.rows = json_array ();
    do {
        rc = show_grants (dfs, &listing, &here, err);
        if (rc == 0 && !why) {
            begin_table (&listing);
            rc = share_public_show (dfs, path, up ? DFS_SCOPE_PATH : DFS_SCOPE_ENTRIES,
                                    listing.table, &listing.anonymous, err);
        }
        if (rc == DFS_EPERM && up) { /* the user may not see this ancestor */
            rc = 0;
            break;
        }
        if (!up)
            first = here;
        up = true;
    } while (rc == 0 && !here.is_private && ascend (path));
    if (rc == 0)
        begin_table (&listing);
    table_destroy (&listing.table);
    if (rc == 0 && tool_common.json)
        rc = print_json (dfs, asked, &listing, &first, err);
    free (asked);
    json_decref (listing.rows);
    json_decref (listing.public_grants);
    json_decref (listing.anonymous);
    if (rc == 0 && here.is_private && !tool_common.json) {
        char *shown = tool_shown (path);
        printf (
            "%s is private: permissions from the directories above it do not apply\n",
            shown);
        free (shown);
    }
    if (rc == 0 && first.modes_apply && !tool_common.json)
        printf (
            "modes and ACLs are enforced here, and can restrict these permissions\n");
    if (rc == 0 && why && !tool_common.json) /* older brokers give no reasons */
        tool_say ("%s has %s permission here\n", why,
                  first.right ? permission_names[first.right] : "no");
    return rc;
}

/* --- overviews of a tree --- */

typedef struct overview {
    listing_t listing;
    json_t *private_dirs, *enforcing_dirs;
} overview_t;

static int show_directory (dfs_t *dfs, const char *path, void *arg, dfs_error_t *err)
{
    overview_t *self = arg;
    dfs_rights_t rights = {0};

    self->listing.path = path;
    int rc = show_grants (dfs, &self->listing, &rights, err);
    if (rights.enforces_modes)
        json_array_append_new (self->enforcing_dirs, out_text (path));
    if (rights.is_private)
        json_array_append_new (self->private_dirs, out_text (path));
    return rc;
}

static int show_deleted (const deleted_share_t *share, void *arg)
{
    listing_t *listing = arg;
    char *path = memory_printf ("%s%s", share->path, listing->rows ? "" : " (deleted)");

    listing->path = path;
    show (&share->grant, listing);
    listing->path = NULL;
    free (path);
    return 0;
}

static void print_paths (const json_t *paths, const char *property)
{
    for (size_t i = 0; !tool_common.json && i < json_array_size (paths); i++)
        printf ("%s %s\n", json_string_value (json_array_get (paths, i)), property);
}

static int show_all (dfs_t *dfs, const char *top, dfs_error_t *err)
{
    overview_t self = {.listing.rows = tool_common.json ? json_array () : NULL,
                       .private_dirs = json_array (),
                       .enforcing_dirs = json_array ()};
    int rc = settings_scan (dfs, top, SETTING_SHARES, show_directory, &self, err);

    if (rc == 0)
        begin_table (&self.listing);
    listing_t deleted = {.table = self.listing.table,
                         .rows = tool_common.json ? json_array () : NULL};
    if (rc == 0)
        rc = share_deleted_list (dfs, top, NULL, show_deleted, &deleted, err);
    if (rc == 0)
        rc = share_public_show (dfs, top, DFS_SCOPE_TREE, self.listing.table,
                                &self.listing.anonymous, err);
    table_destroy (&self.listing.table);
    if (rc == 0 && tool_common.json)
        out_json (json_pack ("{s:O, s:O, s:O, s:O, s:O*, s:O*}", "shares",
                             self.listing.rows, "deleted_shares", deleted.rows,
                             "private_directories", self.private_dirs, "modes_enforced",
                             self.enforcing_dirs, "public", self.listing.public_grants,
                             "public_grants", self.listing.anonymous));
    print_paths (self.private_dirs, "is private");
    print_paths (self.enforcing_dirs, "enforces modes and ACLs");
    json_decref (deleted.rows);
    json_decref (self.enforcing_dirs);
    json_decref (self.listing.rows);
    json_decref (self.listing.public_grants);
    json_decref (self.listing.anonymous);
    json_decref (self.private_dirs);
    return rc;
}

typedef struct reach {
    const char *who, *top;
    table_t *table;
    out_array_t json;
} reach_t;

/* Shows PATH if the effective permission differs from that in its parent. */
static int show_if_changed (dfs_t *dfs, const char *path, void *arg, dfs_error_t *err)
{
    reach_t *self = arg;
    dfs_rights_t here = {0}, above = {0};
    char *parent = path_above (path), *shown = tool_shown (path);
    int rc = dfs_rights (dfs, path, self->who, &here, NULL, NULL, err);

    if (strcmp (path, self->top) != 0)
        dfs_rights (dfs, parent, self->who, &above, NULL, NULL, NULL);
    if (rc == 0 && here.right != above.right && self->table)
        table_row (self->table, permission_names[here.right], shown, NULL);
    else if (rc == 0 && here.right != above.right)
        out_array_add (&self->json, json_pack ("{s:s, s:s}", "path", shown, "right",
                                               permission_names[here.right]));
    free (parent);
    free (shown);
    return rc;
}

static int show_deleted_tree (const deleted_share_t *share, void *arg)
{
    reach_t *self = arg;
    const char *right = permission_names[share->grant.right];
    char *shown = tool_shown (share->path),
         *tree = memory_printf ("%s (deleted)", shown);

    if (self->table)
        table_row (self->table, right, tree, NULL);
    else
        out_array_add (&self->json, json_pack ("{s:s, s:s, s:b}", "path", shown,
                                               "right", right, "deleted", true));
    free (tree);
    free (shown);
    return 0;
}

static int show_reach (dfs_t *dfs, const char *top, const char *who, dfs_error_t *err)
{
    reach_t self = {.who = who, .top = top};
    int rc = dfs_rights (dfs, top, who, &(dfs_rights_t){0}, NULL, NULL, err);

    if (rc < 0 && rc != DFS_EPERM) /* such as a mistyped name */
        return rc;
    const int disabled = key_owners_is_disabled (dfs, who, err);
    if (disabled < 0)
        return disabled;
    if (disabled)
        tool_error (who, "warning: this account is disabled, so it has no access");
    if (!tool_common.json) {
        self.table = table_new ("ll", stdout);
        table_row (self.table, "PERMISSION", "TREE", NULL);
    }
    rc = disabled
             ? 0
             : settings_scan (dfs, top, SETTING_SHARES, show_if_changed, &self, err);
    if (rc == 0 && !disabled)
        rc = share_deleted_list (dfs, top, who, show_deleted_tree, &self, err);
    table_destroy (&self.table);
    if (tool_common.json)
        out_array_end (&self.json);
    return rc;
}

static int run_overview (const char *operand, const char *who)
{
    char *top = path_remote (operand ? operand : "/");
    dfs_error_t err = {0};
    dfs_t *dfs = tool_open ();
    int rc = who ? show_reach (dfs, top, who, &err) : show_all (dfs, top, &err);
    int status = rc < 0 ? tool_fail (top, &err) : 0;

    dfs_close (&dfs);
    free (top);
    return status;
}

/* --- the command --- */

typedef struct grantee {
    const char *name;
    bool listed; /* has a permission on the directory itself */
} grantee_t;

static int mark_listed (const dfs_grant_t *grant, void *arg)
{
    for (grantee_t *who = arg; who->name; who++)
        who->listed |= strcmp (who->name, grant->who) == 0;
    return 0;
}

/* New permissions come first, because even a short loss of access ends download links.
 * Existing ones change last, because the caller may be giving up the manage permission.
 * A mistyped name does not leave the directory open. */
static int share_privately (dfs_t *dfs, const char *path, char **names, int n,
                            enum dfs_right right, dfs_error_t *err)
{
    grantee_t *all = memory_zalloc (((size_t)n + 1) * sizeof *all);
    dfs_error_t why = {0};

    for (int i = 0; i < n; i++) { /* the spelling affects only the order */
        user_names_respell (dfs, names[i], MATCH_EXTERNAL, &why);
        all[i].name = names[i];
    }
    int rc =
        n ? dfs_rights (dfs, path, NULL, &(dfs_rights_t){0}, mark_listed, all, err) : 0;
    for (int i = 0; rc == 0 && i < n; i++) /* the last loop reports a failure */
        if (!all[i].listed && strcmp (path, "/") != 0 &&
            dfs_share (dfs, path, names[i], right, &why) == 0)
            all[i].name = NULL;
    if (rc == 0)
        rc = dfs_share_private (dfs, path, true, err);
    for (int i = 0; rc == 0 && i < n; i++)
        if (all[i].name)
            rc = dfs_share (dfs, path, names[i], right, err);
    free (all);
    return rc;
}

typedef struct share_args {
    const char *why, *reach;
    bool add, write, manage, make_private, modes, overview, who;
} share_args_t;

const tool_option_t share_options[] = {
    {0, "add", NULL,
     "also allow creating files, and changing or deleting one's own files for one day",
     TOOL_FLAG (share_args_t, add)},
    {0, "write", NULL, "also allow creating, changing and deleting any file",
     TOOL_FLAG (share_args_t, write)},
    {0, "manage", NULL, "allow writing, and also sharing with other users",
     TOOL_FLAG (share_args_t, manage)},
    {0, "private", NULL,
     "make PATH private, so that it inherits no permissions from its parent "
     "directories",
     TOOL_FLAG (share_args_t, make_private)},
    {0, "enforce-modes", NULL,
     "make modes and ACLs below PATH restrict users in every interface",
     TOOL_FLAG (share_args_t, modes)},
    {0, "who", NULL, "list everyone who can read or change PATH, and why",
     TOOL_FLAG (share_args_t, who)},
    {0, "why", "WHO", "explain what WHO can and cannot do with PATH",
     TOOL_TEXT (share_args_t, why)},
    {0, "all", NULL, "list all permissions that are set at or below PATH (default: /)",
     TOOL_FLAG (share_args_t, overview)},
    {0, "reach", "WHO",
     "list the trees at or below PATH (default: /) that WHO can access",
     TOOL_TEXT (share_args_t, reach), TOOL_ALSO (share_args_t, overview)},
    {0},
};

int verb_share (tool_call_t *call)
{
    const share_args_t *args = TOOL_ARGS (call, share_args_t);
    /* Each permission includes the lower ones. */
    const enum dfs_right right = args->manage  ? DFS_RIGHT_MANAGE
                                 : args->write ? DFS_RIGHT_WRITE
                                 : args->add   ? DFS_RIGHT_ADD
                                               : DFS_RIGHT_READ;
    const bool right_given = right != DFS_RIGHT_READ;
    dfs_error_t err = {0};
    int rc = 0;

    const int queries = args->overview + args->who + (args->why != NULL);
    if (queries + (args->make_private || args->modes || right_given || call->n > 1) > 1)
        tool_usage ("--who, --why, --all and --reach accept only a PATH");
    if (args->overview)
        return run_overview (call->operands[0], args->reach);
    tool_operands (call, 1, INT32_MAX);
    int n = call->n - 1;
    if (right_given && n == 0)
        tool_usage ("missing operand WHO: name a user, a group or 'everyone'");
    char *path = path_remote (call->operands[0]);
    dfs_t *dfs = tool_open ();
    if (args->modes)
        rc = dfs_enforce_modes (dfs, path, true, &err);
    if (rc == 0 && args->make_private)
        rc = share_privately (dfs, path, call->operands + 1, n, right, &err);
    else if (args->who || (args->why && !tool_common.json)) {
        rc = who_print (dfs, path, args->why, &err);
        if (rc == DFS_EVERSION && args->why)
            rc = explain (dfs, path, args->why, &err);
    } else if (n == 0 && !args->modes)
        rc = explain (dfs, path, args->why, &err);
    for (int i = 0; rc == 0 && !args->make_private && i < n; i++)
        rc = dfs_share (dfs, path, call->operands[1 + i], right, &err);
    if (rc == 0 && n > 0)
        share_warn_of_private_files (dfs, path);
    for (int i = 0; rc == 0 && i < n; i++)
        share_warn_of_higher (dfs, path, call->operands[1 + i], right);
    if (rc == 0 && args->make_private) {
        share_warn_of_subdirectories (dfs, path, NULL);
        share_warn_of_mounts (dfs, path);
    }
    int status = rc < 0 ? tool_fail (path, &err) : 0;
    dfs_close (&dfs);
    free (path);
    return status;
}
