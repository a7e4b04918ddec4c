/* SPDX-License-Identifier: MPL-2.0 */
/* Lists and changes users and groups, and reads the audit log. */
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

#include "client/gateway/web/files.h"
#include "client/gateway/web/manage.h"
#include "client/lib/dfs_account.h"
#include "client/lib/internal.h"
#include "client/tool/output.h"
#include "msgs/config/cluster.h"

enum { AUDIT_PAGE = 100, FILTER_MAX = 255 };

static bool is_person (const dfs_user_t *user)
{
    return !user->removed && !user->group && !user->owner && !user->gateway &&
           strcmp (user->name, CLUSTER_LINK_USER) != 0;
}

static int add_user (const dfs_user_t *user, void *arg)
{
    size_t machines = 0, invitations = 0;

    if (!is_person (user))
        return 0;
    for (size_t i = 0; i < user->n_keys; i++) {
        const dfs_key_t *key = &user->keys[i];
        machines += !key->invitation;
        invitations +=
            key->invitation && !key->used_ns && key->ends_ns > status_cache_now ();
    }
    json_array_append_new (
        arg,
        json_pack ("{s:o, s:b, s:b, s:o, s:o, s:o, s:b, s:b, s:b}", "name",
                   out_text (user->name), "admin", user->admin, "disabled",
                   user->disabled, "machines", out_number (machines), "invitations",
                   out_number (invitations), "bytes", out_number (user->usage.bytes),
                   "password", user->password, "invited", user->invited, "external",
                   !!dfs_user_external (user)));
    return 0;
}

int users_list (api_call_t *call)
{
    json_t *list = json_array ();
    dfs_rights_t own = {0};
    int rc = dfs_rights (call->dfs, "/", NULL, &own, NULL, NULL, &call->err);

    json_object_set_new (call->reply, "users", list);
    json_object_set_new (call->reply, "admin", json_boolean (own.admin));
    if (!own.admin)
        return rc == DFS_EPERM ? 0 : rc;
    return dfs_users (call->dfs, add_user, list, &call->err);
}

/* Adds the secret of a new invitation link to the reply. */
static int invite_to_web (api_call_t *call, const char *name)
{
    char secret[DFS_ACCOUNT_TEXT];
    const int rc = dfs_account_invite (call->dfs, name, 0, secret, &call->err);

    json_object_set_new (call->reply, "secret", json_string (secret));
    return rc;
}

int users_change (api_call_t *call)
{
    const char *name = api_param (call, "name"), *action = api_param (call, "action");
    const dfs_user_options_t options = {
        .admin = strcmp (api_param (call, "admin"), "yes") == 0};
    dfs_error_t *err = &call->err;
    char *token = NULL;
    int rc;

    if (strcmp (action, "disable") == 0 || strcmp (action, "enable") == 0)
        rc = dfs_user_disable (call->dfs, name, *action == 'd', err);
    else if (user_names_check_local (call->dfs, name, err) < 0 ||
             (strncmp (action, "add", 3) == 0 &&
              user_names_check_new (call->dfs, name, err) < 0))
        rc = err->code;
    else if (strcmp (action, "add") == 0)
        rc = dfs_user_add (call->dfs, name, &options, &token, err);
    else if (strcmp (action, "invite") == 0)
        rc = dfs_user_invite (call->dfs, name, NULL, &token, err);
    else if (strcmp (action, "add-web") == 0)
        rc = dfs_account_add (call->dfs, name, options.admin, err) < 0
                 ? err->code
                 : invite_to_web (call, name);
    else if (strcmp (action, "invite-web") == 0)
        rc = invite_to_web (call, name);
    else if (strcmp (action, "remove") == 0)
        rc = dfs_user_remove (call->dfs, name, err);
    else
        rc = fail (err, DFS_EINVAL,
                   "'action' must be add, add-web, invite, invite-web, disable, enable "
                   "or remove");
    if (token)
        json_object_set_new (call->reply, "invitation", json_string (token));
    free (token);
    return rc;
}

static int add_name (const dfs_user_t *user, void *names)
{
    if (user->group ? !user->removed : is_person (user) && !user->disabled)
        json_array_append_new (names, out_text (user->name));
    return 0;
}

/* Lists the users and groups for a user who may share the folder "path". */
int users_names (api_call_t *call)
{
    json_t *names = json_array ();
    dfs_rights_t own = {0};

    json_object_set_new (call->reply, "names", names);
    if (dfs_rights (call->dfs, api_param (call, "path"), NULL, &own, NULL, NULL,
                    &call->err) < 0)
        return call->err.code;
    if (own.right != DFS_RIGHT_MANAGE)
        return fail (&call->err, DFS_EPERM,
                     "you do not have permission to share this folder");
    return dfs_users (call->dfs, add_name, names, &call->err);
}

/* --- groups --- */

typedef struct groups {
    const char *chosen; /* the group whose members are listed */
    json_t *people;     /* maps an ID in decimal to a name */
    json_t *reply;
} groups_t;

static int add_person (const dfs_user_t *user, void *arg)
{
    const groups_t *self = arg;
    char key[16];

    if (!is_person (user))
        return 0;
    json_t *name = out_text (user->name);
    snprintf (key, sizeof key, "%u", user->id);
    json_object_set (self->people, key, name);
    json_array_append_new (json_object_get (self->reply, "users"), name);
    return 0;
}

static int add_group (const dfs_user_t *group, void *arg)
{
    const groups_t *self = arg;
    char key[16];

    if (!group->group || group->removed)
        return 0;
    json_t *members = json_array ();
    for (const uint32_t *id = group->members; id < group->members + group->n_members;
         id++) {
        snprintf (key, sizeof key, "%u", *id);
        json_t *name = json_object_get (self->people, key);
        if (name) /* a group can still have the ID of a removed user */
            json_array_append (members, name);
    }
    json_array_append_new (json_object_get (self->reply, "groups"),
                           json_pack ("{s:o, s:b, s:o}", "name", out_text (group->name),
                                      "external", !!dfs_user_external (group), "size",
                                      out_number (json_array_size (members))));
    if (strcmp (group->name, self->chosen) == 0)
        json_object_set (self->reply, "members", members);
    json_decref (members);
    return 0;
}

/* Lists the groups, the possible members, and the members of the group "name". */
int users_groups (api_call_t *call)
{
    groups_t self = {api_param (call, "name"), json_object (), call->reply};
    dfs_rights_t own = {0};
    int rc = dfs_rights (call->dfs, "/", NULL, &own, NULL, NULL, &call->err);

    json_object_update_new (call->reply, json_pack ("{s:[], s:[]}", "users", "groups"));
    if (rc == DFS_EPERM || (rc == 0 && !own.admin))
        rc = fail (&call->err, DFS_EPERM, "only administrators can list the groups");
    if (rc == 0)
        rc = dfs_users (call->dfs, add_person, &self, &call->err);
    if (rc == 0)
        rc = dfs_users (call->dfs, add_group, &self, &call->err);
    json_decref (self.people);
    return rc;
}

int users_change_group (api_call_t *call)
{
    const char *action = api_param (call, "action"),
               *member = api_param (call, "member");
    const bool add = strcmp (action, "add") == 0, all = strcmp (action, "delete") == 0;

    if (!add && !all && strcmp (action, "remove") != 0)
        return fail (&call->err, DFS_EINVAL, "'action' must be add, remove or delete");
    if (add &&
        user_names_check_new (call->dfs, api_param (call, "name"), &call->err) < 0)
        return call->err.code;
    return dfs_group_edit (call->dfs, api_param (call, "name"), &member, all ? 0 : 1,
                           !add, &call->err);
}

/* --- the audit log --- */

typedef struct audit {
    uint64_t before, until_ns, matches;
    char pattern[2 * FILTER_MAX + 3];
    json_t *records; /* the newest matches so far, newest first */
} audit_t;

static int add_record (const dfs_audited_t *record, void *arg)
{
    audit_t *self = arg;

    if (record->version >= self->before)
        return 1;
    if ((int64_t)record->time_ns >= (int64_t)self->until_ns ||
        (fnmatch (self->pattern, record->what, FNM_CASEFOLD) != 0 &&
         fnmatch (self->pattern, record->user, FNM_CASEFOLD) != 0))
        return 0;
    if (++self->matches > AUDIT_PAGE)
        json_array_remove (self->records, AUDIT_PAGE - 1);
    json_array_insert_new (
        self->records, 0,
        json_pack ("{s:o, s:o, s:o, s:o}", "version", out_number (record->version),
                   "time", out_optional_time (record->time_ns), "user",
                   out_text (record->user), "what", out_text (record->what)));
    return 0;
}

/* Lists the newest records that precede the version "before", lie between "since" and
 * "until", and contain "text". The brokers send the oldest record first, so each page
 * reads the range from its start. */
int users_audit (api_call_t *call)
{
    const char *text = api_param (call, "text"), *before = api_param (call, "before");
    audit_t self = {.before = UINT64_MAX,
                    .until_ns = INT64_MAX,
                    .pattern = "*",
                    .records = json_array ()};
    char *end = self.pattern + 1;
    uint64_t since_ns = 0;

    json_object_set_new (call->reply, "records", self.records);
    if (strlen (text) > FILTER_MAX)
        return fail (&call->err, DFS_EINVAL, "the filter must have at most %d bytes",
                     FILTER_MAX);
    if ((*before && api_number (before, "before", &self.before, &call->err) < 0) ||
        api_time (call->request, "since", &since_ns, &call->err) < 0 ||
        api_time (call->request, "until", &self.until_ns, &call->err) < 0)
        return call->err.code;
    for (; *text; *end++ = *text++)
        if (strchr ("*?[\\", *text))
            *end++ = '\\';
    *end = '*';
    const locale_t previous = files_use_utf8 ();
    const int rc = dfs_audit (call->dfs, (int64_t)since_ns < 0 ? 0 : since_ns,
                              add_record, &self, &call->err);
    uselocale (previous);
    json_object_set_new (call->reply, "older",
                         out_number (self.matches - json_array_size (self.records)));
    return rc < 0 ? rc : 0;
}
