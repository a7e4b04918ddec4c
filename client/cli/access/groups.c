/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "admin group", on the main thread. */
#include <stdio.h>
#include <stdlib.h>

#include "client/cli/access/losses.h"
#include "client/cli/access/users.h"
#include "client/cli/verbs.h"
#include "client/lib/dfs_people.h"
#include "client/lib/internal.h"
#include "client/tool/output.h"
#include "client/tool/tool.h"
#include "common/memory.h"

/* A copy of a user or group record. */
typedef struct account {
    uint32_t id;
    char name[64];
    uint32_t *members;
    size_t n_members;
    bool group;
    char *external;
} account_t;

typedef struct accounts {
    account_t *all;
    size_t n;
} accounts_t;

static int add_account (const dfs_user_t *user, void *arg)
{
    accounts_t *accounts = arg;

    if (user->removed)
        return 0;
    accounts->all =
        memory_realloc (accounts->all, (accounts->n + 1) * sizeof *accounts->all);
    account_t *to = &accounts->all[accounts->n++];
    *to =
        (account_t){.id = user->id, .group = user->group, .n_members = user->n_members};
    snprintf (to->name, sizeof to->name, "%s", user->name);
    to->external =
        dfs_user_external (user) ? memory_strdup (dfs_user_external (user)) : NULL;
    to->members = memory_calloc (user->n_members + 1, sizeof *to->members);
    for (size_t i = 0; i < user->n_members; i++)
        to->members[i] = user->members[i];
    return 0;
}

static const char *name_of (const accounts_t *accounts, uint32_t id)
{
    for (size_t i = 0; i < accounts->n; i++)
        if (accounts->all[i].id == id)
            return accounts->all[i].name;
    return NULL;
}

int admin_group_list (tool_call_t *call)
{
    dfs_t *dfs = tool_cluster (call);
    dfs_error_t err = {0};
    accounts_t accounts = {0};
    json_t *array = json_array ();
    int rc = dfs_users (dfs, add_account, &accounts, &err);

    for (size_t i = 0; i < accounts.n; i++) {
        const account_t *group = &accounts.all[i];
        json_t *members = json_array ();
        for (size_t k = 0; k < group->n_members; k++) {
            const char *name = name_of (&accounts, group->members[k]);
            if (name)
                json_array_append_new (members, out_text (name));
        }
        if (group->group && !tool_common.json) {
            printf ("%s:", group->name);
            for (size_t k = 0; k < json_array_size (members); k++) {
                char *quoted =
                    tool_quoted (json_string_value (json_array_get (members, k)));
                printf (" %s", quoted);
                free (quoted);
            }
            printf ("\n");
        } else if (group->group)
            json_array_append_new (
                array, json_pack ("{s:o, s:O, s:s*}", "name", out_text (group->name),
                                  "members", members, "external", group->external));
        json_decref (members);
    }
    if (rc == 0 && tool_common.json)
        out_json (array);
    else
        json_decref (array);
    for (size_t i = 0; i < accounts.n; i++) {
        free (accounts.all[i].members);
        free (accounts.all[i].external);
    }
    free (accounts.all);
    return rc < 0 ? tool_fail (NULL, &err) : 0;
}

static int edit_group (tool_call_t *call, bool removes)
{
    const users_options_t *args = TOOL_ARGS (call, users_options_t);
    char *group = call->operands[0], **users = call->operands + 1;
    const size_t n = (size_t)call->n - 1;
    dfs_t *dfs = tool_cluster (call);
    dfs_error_t err = {0};
    int rc = removes ? 0 : user_names_check_new (dfs, group, &err);

    for (int i = 0; rc == 0 && args->dry_run && i < call->n; i++)
        rc = user_names_respell (dfs, call->operands[i], MATCH_EXTERNAL, &err);
    if (rc == 0)
        rc = args->dry_run ? losses_of_group (dfs, group, users, n, &err)
                           : dfs_group_edit (dfs, group, (const char *const *)users, n,
                                             removes, &err);
    int status = rc < 0 ? tool_fail (group, &err) : 0;

    if (rc == 0 && removes && n > 0 && !args->dry_run &&
        dfs_rights (dfs, "/", group, &(dfs_rights_t){0}, NULL, NULL, &err) ==
            DFS_ENOENT)
        tool_error (group, "warning: the group was deleted with its last member, and "
                           "so were its permissions");
    if (args->dry_run)
        losses_end ();
    return status;
}

int admin_group_add (tool_call_t *call)
{
    return edit_group (call, false);
}

int admin_group_remove (tool_call_t *call)
{
    return edit_group (call, true);
}
