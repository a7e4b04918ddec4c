/* SPDX-License-Identifier: MPL-2.0 */
#include "client/cli/access/users.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/dfs_people.h"
#include "common/clock.h"
#include "common/units.h"
#include "client/tool/output.h"
#include "client/tool/table.h"
#include "client/tool/tool.h"

void users_parse_option (users_options_t *wish, int key, const char *value)
{
    dfs_error_t err;

    switch (key) {
    case USERS_WRITE:
        wish->write = value;
        break;
    case USERS_READ:
        wish->read = value;
        break;
    case USERS_ADMIN:
        wish->admin = true;
        break;
    case USERS_GATEWAY:
        wish->gateway = true;
        break;
    case USERS_KEY:
        wish->key = value;
        break;
    case USERS_SINCE:
        wish->since = value;
        break;
    case USERS_HERE:
        wish->here = true;
        break;
    case USERS_REMOTE:
        wish->users = true;
        break;
    default:
        if (units_parse_duration (value, &wish->for_ns, &err) < 0)
            tool_usage ("--for: %s", err.text);
        if (wish->for_ns == 0)
            tool_usage (
                "--for: the lifetime of an invitation must be greater than zero");
    }
}

/* --- who there is --- */

static const char *state_of (const dfs_user_t *user)
{
    return user->removed ? "removed" : user->disabled ? "disabled" : "active";
}

/* "laptop-7, nas; invited until 2026-12-26 14:00:00" */
static char *ways_in (const dfs_user_t *user)
{
    char *text = NULL, when[64];
    size_t len, n = 0;
    FILE *file = open_memstream (&text, &len);

    for (size_t i = 0; file && i < user->n_keys; i++) {
        const dfs_key_t *key = &user->keys[i];
        bool waits = key->invitation && !key->used_ns && key->ends_ns > clock_wall ();
        if (key->invitation && !waits)
            continue;
        fprintf (file, "%s%s%s", n++ ? ", " : "",
                 waits         ? "invited until "
                 : *key->label ? key->label
                               : "a key file",
                 waits ? out_time (key->ends_ns, when, sizeof when) : "");
    }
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

    if (user->owner) /* 'key list' has those */
        return 0;

    if (tool_common.json) {
        json_t *keys = json_array ();
        for (size_t i = 0; i < user->n_keys; i++)
            json_array_append_new (keys, key_json (&user->keys[i]));
        out_array_add (&lister->json,
                       json_pack ("{s:o, s:b, s:b, s:s, s:o}", "name",
                                  out_text (user->name), "admin", user->admin,
                                  "gateway", user->gateway, "state", state_of (user),
                                  "keys", keys));
    } else if (!user->removed && !user->group) {
        char *ways = ways_in (user), *shown = tool_shown (ways && *ways ? ways : "-");
        table_row (lister->table, user->name,
                   user->admin     ? "administrator"
                   : user->gateway ? "gateway"
                                   : "user",
                   state_of (user), shown, NULL);
        free (ways);
        free (shown);
    }
    return 0;
}

static int list (dfs_t *dfs, dfs_error_t *err)
{
    lister_t lister = {0};

    if (!tool_common.json) {
        lister.table = table_new ("llll", stdout);
        table_row (lister.table, "USER", "ROLE", "STATE", "MACHINES", NULL);
    }
    int rc = dfs_users (dfs, show, &lister, err);
    table_destroy (&lister.table);
    if (tool_common.json)
        out_array_end (&lister.json);
    return rc;
}

/* --- changing them --- */

/* The line is all that goes to standard output: it can be piped into a letter. */
static void show_invitation (const char *name, const char *line, uint64_t for_ns)
{
    char life[32];

    if (!line)
        return;
    if (tool_common.json) {
        out_json (
            json_pack ("{s:o, s:s}", "name", out_text (name), "invitation", line));
        return;
    }
    printf ("dfs-client join %s\n", line);
    fflush (stdout);
    if (!tool_common.quiet)
        fprintf (stderr,
                 "Send this command to %s, to run on their machine. The invitation "
                 "token works once and expires in %s. Keep it secret: anyone who has "
                 "it can join as this user.\n",
                 name,
                 units_format_duration (life, sizeof life,
                                        for_ns ? for_ns : 3ULL * 24 * 3600 * SEC));
}

static int add (dfs_t *dfs, const users_options_t *wish, bool invite, const char *name,
                dfs_error_t *err)
{
    const dfs_user_options_t options = {.admin = wish->admin,
                                        .gateway = wish->gateway,
                                        .here = wish->here,
                                        .key = wish->key,
                                        .for_ns = wish->for_ns};
    char *line = NULL;
    int rc = invite ? dfs_user_invite (dfs, name, &options, &line, err)
                    : dfs_user_add (dfs, name, &options, &line, err);

    if (rc == 0 && wish->read)
        rc = dfs_share (dfs, wish->read, name, DFS_RIGHT_READ, err);
    if (rc == 0 && wish->write)
        rc = dfs_share (dfs, wish->write, name, DFS_RIGHT_WRITE, err);
    if (line)
        show_invitation (name, line, wish->for_ns);
    if (rc == 0 && !invite && !wish->admin && !wish->gateway && !wish->read &&
        !wish->write)
        tool_say ("no directory is shared with %s yet; to grant access, run: "
                  "dfs-client share PATH %s\n",
                  name, name);
    if (rc == 0 && wish->here)
        tool_say ("created a key on this machine; to use it, pass --user %s\n", name);
    free (line);
    return rc;
}

/* A slip in the path of --write or --read makes no user. */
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

/* Shuts out the MACHINES that USER has lost. */
static int forget (dfs_t *dfs, const char *user, char **machines, int n)
{
    dfs_error_t err = {0};
    int status = 0;

    for (int i = 0; i < n; i++)
        if (dfs_user_forget (dfs, user, machines[i], &err) < 0)
            tool_worst (&status, tool_fail (machines[i], &err));
    return status;
}

static int run (dfs_t *dfs, const users_options_t *wish, const char *what,
                const char *name, dfs_error_t *err)
{
    if (strchr (name, '@') && strcmp (what, "enable") != 0 &&
        strcmp (what, "disable") != 0)
        return fail (err, DFS_EINVAL,
                     "another cluster manages this user and its keys; to block the "
                     "user here, use 'admin user disable'");
    if (strcmp (what, "add") == 0 || strcmp (what, "invite") == 0)
        return add (dfs, wish, *what == 'i', name, err);
    if (strcmp (what, "remove") == 0)
        return dfs_user_remove (dfs, name, err);
    return dfs_user_disable (dfs, name, *what == 'd', err);
}

int users_run (const users_options_t *wish, char **operands, int n)
{
    const char *what = n ? operands[0] : "list";
    dfs_error_t err = {0};
    int status = 0;
    bool lists = strcmp (what, "list") == 0, forgets = strcmp (what, "forget") == 0;

    if (wish->gateway && (wish->admin || wish->write || wish->read))
        tool_usage ("--gateway cannot be used with --admin, --read or --write: a "
                    "gateway has only the permissions of the users that it acts for");
    if (wish->for_ns && (wish->key || wish->here))
        tool_usage (
            "--for cannot be used with --key or --here, which create no invitation");
    if ((wish->key || wish->here) && n != 2)
        tool_usage ("--key and --here accept only one NAME");
    dfs_t *dfs = tool_open ();
    if (lists && list (dfs, &err) < 0)
        status = tool_fail (NULL, &err);
    if (!status)
        status = check_directory (dfs, wish->write);
    if (!status)
        status = check_directory (dfs, wish->read);
    if (forgets)
        status = forget (dfs, operands[1], operands + 2, n - 2);
    for (int k = status || forgets ? n : 1; k < n; k++)
        if (run (dfs, wish, what, operands[k], &err) < 0)
            tool_worst (&status, tool_fail (operands[k], &err));
    dfs_close (&dfs);
    return status;
}

/* --- groups --- */

/* Users and groups, as copies. */
typedef struct person {
    uint32_t id;
    char name[64];
    uint32_t *members;
    size_t n_members;
    bool group;
} person_t;

typedef struct people {
    person_t *all;
    size_t n;
} people_t;

static int keep (const dfs_user_t *user, void *arg)
{
    people_t *people = arg;

    if (user->removed)
        return 0;
    people->all = realloc (people->all, (people->n + 1) * sizeof *people->all);
    if (!people->all)
        abort ();
    person_t *to = &people->all[people->n++];
    *to =
        (person_t){.id = user->id, .group = user->group, .n_members = user->n_members};
    snprintf (to->name, sizeof to->name, "%s", user->name);
    to->members = calloc (user->n_members + 1, sizeof *to->members);
    if (!to->members)
        abort ();
    for (size_t i = 0; i < user->n_members; i++)
        to->members[i] = user->members[i];
    return 0;
}

static const char *name_of (const people_t *people, uint32_t id)
{
    for (size_t i = 0; i < people->n; i++)
        if (people->all[i].id == id)
            return people->all[i].name;
    return NULL;
}

static int list_groups (dfs_t *dfs, dfs_error_t *err)
{
    people_t people = {0};
    json_t *array = json_array ();
    int rc = dfs_users (dfs, keep, &people, err);

    for (size_t i = 0; i < people.n; i++) {
        const person_t *group = &people.all[i];
        json_t *members = json_array ();
        for (size_t k = 0; k < group->n_members; k++) {
            const char *name = name_of (&people, group->members[k]);
            if (name)
                json_array_append_new (members, out_text (name));
        }
        if (group->group && !tool_common.json) {
            printf ("%s:", group->name);
            for (size_t k = 0; k < json_array_size (members); k++)
                printf (" %s", json_string_value (json_array_get (members, k)));
            printf ("\n");
        } else if (group->group)
            json_array_append_new (array, json_pack ("{s:o, s:O}", "name",
                                                     out_text (group->name), "members",
                                                     members));
        json_decref (members);
    }
    if (rc == 0 && tool_common.json)
        out_json (array);
    else
        json_decref (array);
    for (size_t i = 0; i < people.n; i++)
        free (people.all[i].members);
    free (people.all);
    return rc;
}

int users_run_group (char **operands, int n)
{
    const char *what = n ? operands[0] : "list";
    bool adds = strcmp (what, "add") == 0, lists = strcmp (what, "list") == 0;
    dfs_error_t err = {0};

    dfs_t *dfs = tool_open ();
    int rc =
        lists ? list_groups (dfs, &err)
              : dfs_group_edit (dfs, operands[1], (const char *const *)(operands + 2),
                                (size_t)(n - 2), !adds, &err);
    int status = rc < 0 ? tool_fail (lists ? NULL : operands[1], &err) : 0;
    dfs_close (&dfs);
    return status;
}
