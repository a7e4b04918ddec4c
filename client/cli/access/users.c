/* SPDX-License-Identifier: MPL-2.0 */
/* Each subcommand calls libdfs once for each operand, and formats the result. */
#include "client/cli/access/users.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/access/key_owners.h"
#include "client/cli/access/losses.h"
#include "client/cli/access/share_modes.h"
#include "client/cli/verbs.h"
#include "client/lib/dfs_people.h"
#include "client/lib/internal.h"
#include "common/clock.h"
#include "common/memory.h"
#include "common/units.h"
#include "client/tool/output.h"
#include "client/tool/paths.h"
#include "client/tool/table.h"
#include "client/tool/tool.h"
#include "msgs/auth/names.h"

void users_resolve_paths (users_options_t *args)
{
    args->read = args->read ? path_without_colon (args->read) : NULL;
    args->write = args->write ? path_without_colon (args->write) : NULL;
}

/* --- listing users --- */

static const char *state_of (const dfs_user_t *user)
{
    return user->removed ? "removed" : user->disabled ? "disabled" : "active";
}

/* Returns the machines and open invitations of USER, such as "laptop-7, invited until
 * 2026-12-26 14:00:00". The caller frees the text. */
static char *format_machines (const dfs_user_t *user)
{
    char *text = NULL, when[64];
    size_t len, n = 0;
    FILE *file = open_memstream (&text, &len);

    for (size_t i = 0; file && i < user->n_keys; i++) {
        const dfs_key_t *key = &user->keys[i];
        bool pending = key->invitation && !key->used_ns && key->ends_ns > clock_wall ();
        if (key->invitation && !pending)
            continue;
        fprintf (file, "%s%s%s", n++ ? ", " : "",
                 pending       ? "invited until "
                 : *key->label ? key->label
                               : "a key file",
                 pending ? out_time (key->ends_ns, when, sizeof when) : "");
    }
    if (file && (user->password || user->invited))
        fprintf (file, "%s%s", n ? ", " : "",
                 user->password ? "a password" : "an invitation link");
    if (file)
        fclose (file);
    return text;
}

static json_t *key_json (const dfs_key_t *key)
{
    json_t *o = json_pack ("{s:b, s:o}", "invitation", key->invitation, "label",
                           out_text (key->label));
    const struct {
        const char *name;
        uint64_t ns;
    } times[] = {
        {"made", key->made_ns}, {"ends", key->ends_ns}, {"used", key->used_ns}};
    char text[64];

    for (size_t i = 0; i < sizeof times / sizeof times[0]; i++)
        if (times[i].ns)
            json_object_set_new (
                o, times[i].name,
                json_string (out_time_json (times[i].ns, text, sizeof text)));
    return o;
}

typedef struct lister {
    table_t *table;
    out_array_t json;
} lister_t;

static int show (const dfs_user_t *user, void *arg)
{
    lister_t *lister = arg;

    if (user->owner) /* "key list" shows program keys */
        return 0;

    if (tool_common.json) {
        json_t *keys = json_array ();
        for (size_t i = 0; i < user->n_keys; i++)
            json_array_append_new (keys, key_json (&user->keys[i]));
        out_array_add (&lister->json,
                       json_pack ("{s:o, s:b, s:b, s:s, s:o, s:s*}", "name",
                                  out_text (user->name), "admin", user->admin,
                                  "gateway", user->gateway, "state", state_of (user),
                                  "keys", keys, "external", dfs_user_external (user)));
    } else if (!user->removed && !user->group) {
        char *machines = format_machines (user),
             *shown = tool_shown (machines && *machines ? machines : "-");
        table_row (lister->table, user->name,
                   user->admin                ? "administrator"
                   : user->gateway            ? "gateway"
                   : dfs_user_external (user) ? "external"
                                              : "user",
                   state_of (user), shown, NULL);
        free (machines);
        free (shown);
    }
    return 0;
}

int admin_user_list (tool_call_t *call)
{
    dfs_t *dfs = tool_cluster (call);
    dfs_error_t err = {0};
    lister_t lister = {0};

    if (!tool_common.json) {
        lister.table = table_new ("llll", stdout);
        table_row (lister.table, "USER", "ROLE", "STATE", "MACHINES", NULL);
    }
    int rc = dfs_users (dfs, show, &lister, &err);
    table_destroy (&lister.table);
    if (tool_common.json)
        out_array_end (&lister.json);
    return rc < 0 ? tool_fail (NULL, &err) : 0;
}

/* --- changing users --- */

/* Only the join command goes to standard output, so that it can be piped into an
 * email. */
void users_show_invitation (const char *name, const char *token, uint64_t for_ns)
{
    char lifetime[32];

    if (!token)
        return;
    if (tool_common.json) {
        out_json (
            json_pack ("{s:o, s:s}", "name", out_text (name), "invitation", token));
        return;
    }
    printf ("dfs-client join %s\n", token);
    fflush (stdout);
    if (!tool_common.quiet)
        fprintf (stderr,
                 "Run this command on the machine that joins as %s. The invitation "
                 "token works once and expires in %s. Keep it secret: anyone who has "
                 "it can join as this user.\n",
                 name,
                 units_format_duration (lifetime, sizeof lifetime,
                                        for_ns ? for_ns : 3ULL * 24 * 3600 * SEC));
}

static int add (dfs_t *dfs, const users_options_t *args, bool invite, const char *name,
                dfs_error_t *err)
{
    const dfs_user_options_t options = {.admin = args->admin,
                                        .gateway = args->gateway,
                                        .here = args->here,
                                        .key = args->key,
                                        .for_ns = args->for_ns};
    char *token = NULL;
    int rc = args->external
                 ? users_make_external (dfs, name, args->external, false, err)
             : args->web ? users_invite_to_web (dfs, args, !invite, name, err)
             : invite    ? dfs_user_invite (dfs, name, &options, &token, err)
                         : dfs_user_add (dfs, name, &options, &token, err);

    if (rc == 0 && args->read)
        rc = dfs_share (dfs, args->read, name, DFS_RIGHT_READ, err);
    if (rc == 0 && args->write)
        rc = dfs_share (dfs, args->write, name, DFS_RIGHT_WRITE, err);
    if (token)
        users_show_invitation (name, token, args->for_ns);
    char *quoted = tool_quoted (names_short (name));
    /* Scripts run the join command, so it must be alone on standard output. */
    if (rc == 0 && !invite && !args->admin && !args->gateway && !args->read &&
        !args->write && !tool_common.quiet)
        fprintf (token || args->web || tool_common.json ? stderr : stdout,
                 "no directory is shared with %s yet; to grant access, run: "
                 "dfs-client share PATH %s\n",
                 name, quoted);
    if (rc == 0 && args->here)
        tool_say ("created a key on this machine; to use it, pass --user %s\n", quoted);
    free (quoted);
    free (token);
    return rc;
}

/* Validates the path of --read or --write in advance, so that a typo does not create a
 * user. */
static int check_directory (dfs_t *dfs, const char *path)
{
    dfs_error_t err = {0};
    dfs_stat_t st = {0};

    if (!path)
        return 0;
    int rc = dfs_stat (dfs, path, true, &st, &err);
    if (rc == 0 && st.type != DFS_DIRECTORY)
        rc = fail (&err, DFS_ENOTDIR, "not a directory");
    dfs_stat_clear (&st);
    return rc < 0 ? tool_fail (path, &err) : 0;
}

static int forget (dfs_t *dfs, const users_options_t *args, const char *user,
                   const char *machine, dfs_error_t *err)
{
    /* dfs-link would register the keys of a remote user again. */
    if (user_names_check_local (dfs, user, err) < 0)
        return err->code;
    return args->dry_run     ? losses_of_user (dfs, user, machine, err)
           : args->keep_keys ? dfs_user_retire (dfs, user, machine, err)
                             : dfs_user_forget (dfs, user, machine, err);
}

static int uninvite (dfs_t *dfs, const users_options_t *args, const char *user,
                     dfs_error_t *err)
{
    int rc = forget (dfs, args, user, NAMES_INVITATIONS, err);

    return rc == DFS_ENOENT
               ? fail (err, rc,
                       "there is no unused invitation token for this user name")
               : rc;
}

/* A failure to list the keys must not prevent the revocation. */
static int revoke_machine (dfs_t *dfs, const users_options_t *args, const char *user,
                           char *machine, dfs_error_t *err)
{
    access_keys_t keys = {0};
    dfs_error_t why = {0};
    const int listed = args->keep_keys ? 0 : access_keys_list (dfs, &keys, &why);
    const int rc = forget (dfs, args, user, machine, err);

    if (rc == 0 && *machine && !args->dry_run) {
        tool_say ("revoked the key of user %s on machine %s\n", user, machine);
        fflush (stdout);
        key_owners_warn_of_machine (dfs, machine, 0);
    }
    if (rc == 0 && (listed < 0 || losses_of_machine (dfs, user, machine, &keys,
                                                     args->dry_run, &why) < 0))
        tool_error (user, "warning: cannot list the keys that were created there: %s",
                    why.text);
    access_keys_clear (&keys);
    return rc;
}

int admin_user_revoke (tool_call_t *call)
{
    const users_options_t *args = TOOL_ARGS (call, users_options_t);
    const char *user = call->operands[0];
    dfs_error_t err = {0};
    int status = 0;

    if (call->n == 1 && !args->key_files)
        tool_usage ("missing operand MACHINE…");
    dfs_t *dfs = tool_cluster (call);
    /* Only the report needs the spelling, so a failure must not prevent the revocation.
     */
    user_names_respell (dfs, call->operands[0], MATCH_EXTERNAL, &(dfs_error_t){0});
    for (int i = 1; i < call->n; i++)
        if (revoke_machine (dfs, args, user, call->operands[i], &err) < 0)
            tool_worst (&status, tool_fail (call->operands[i], &err));
    if (args->key_files && revoke_machine (dfs, args, user, (char[]){""}, &err) < 0)
        tool_worst (&status, tool_fail (user, &err));
    if (args->dry_run)
        losses_end ();
    return status;
}

enum action { ADD, INVITE, UNINVITE, REMOVE, DISABLE, ENABLE };

static int change (dfs_t *dfs, const users_options_t *args, enum action action,
                   char *name, dfs_error_t *err)
{
    if (action == DISABLE || action == ENABLE) {
        const int rc = dfs_user_disable (dfs, name, action == DISABLE, err);

        if (rc == 0 && action == DISABLE) {
            key_owners_warn_of_mounts (dfs, name);
            key_owners_warn_of_admin (dfs, name);
        }
        return rc;
    }
    if (user_names_check_local (dfs, name, err) < 0 ||
        (action == ADD && user_names_check_new (dfs, name, err) < 0) ||
        (args->dry_run && user_names_respell (dfs, name, MATCH_EXTERNAL, err) < 0))
        return err->code;
    if (action == REMOVE) {
        key_owners_warn_of_admin (dfs, name); /* the removal deletes the machines */
        return args->dry_run ? losses_of_user (dfs, name, NULL, err)
                             : dfs_user_remove (dfs, name, err);
    }
    return action == UNINVITE ? uninvite (dfs, args, name, err)
                              : add (dfs, args, action == INVITE, name, err);
}

static int change_all (tool_call_t *call, enum action action)
{
    users_options_t *args = TOOL_ARGS (call, users_options_t);
    dfs_error_t err = {0};

    if (args->gateway && (args->admin || args->write || args->read))
        tool_usage ("--gateway cannot be used with --admin, --read or --write: a "
                    "gateway has only the permissions of the users that it acts for");
    if (args->for_ns && (args->key || args->here))
        tool_usage (
            "--for cannot be used with --key or --here, which create no invitation");
    if (args->web && (args->key || args->here || args->gateway))
        tool_usage ("--web cannot be used with --key, --here or --gateway");
    if (args->external && (args->admin || args->gateway || args->web || args->key ||
                           args->here || args->for_ns || call->n != 1))
        tool_usage ("--external accepts one NAME, and only --read and --write");
    if ((args->key || args->here) && call->n != 1)
        tool_usage ("--key and --here accept only one NAME");
    users_resolve_paths (args);
    dfs_t *dfs = tool_cluster (call);
    int status = check_directory (dfs, args->write);
    if (!status)
        status = check_directory (dfs, args->read);
    if (!status && args->write)
        share_warn_of_private_files (dfs, args->write);
    if (!status && args->read)
        share_warn_of_private_files (dfs, args->read);
    for (int k = status ? call->n : 0; k < call->n; k++)
        if (change (dfs, args, action, call->operands[k], &err) < 0)
            tool_worst (&status, tool_fail (call->operands[k], &err));
    if (args->dry_run)
        losses_end ();
    return status;
}

int admin_user_add (tool_call_t *call)
{
    return change_all (call, ADD);
}

int admin_user_invite (tool_call_t *call)
{
    return change_all (call, INVITE);
}

int admin_user_uninvite (tool_call_t *call)
{
    return change_all (call, UNINVITE);
}

int admin_user_remove (tool_call_t *call)
{
    return change_all (call, REMOVE);
}

int admin_user_disable (tool_call_t *call)
{
    const int status = change_all (call, DISABLE);

    if (!status)
        share_warn_of_unchecked_callers (tool_cluster (call));
    return status;
}

int admin_user_enable (tool_call_t *call)
{
    return change_all (call, ENABLE);
}
