/* SPDX-License-Identifier: MPL-2.0 */
/* Lists, invites, disables and removes users. */
#include <stdlib.h>
#include <string.h>

#include "client/gateway/web/manage.h"
#include "client/lib/dfs_account.h"
#include "client/lib/internal.h"
#include "client/tool/output.h"
#include "msgs/config/cluster.h"

static int add_user (const dfs_user_t *user, void *arg)
{
    size_t machines = 0, invitations = 0;

    if (user->removed || user->group || user->owner || user->gateway ||
        strcmp (user->name, CLUSTER_LINK_USER) == 0)
        return 0;
    for (size_t i = 0; i < user->n_keys; i++) {
        const dfs_key_t *key = &user->keys[i];
        machines += !key->invitation;
        invitations +=
            key->invitation && !key->used_ns && key->ends_ns > status_cache_now ();
    }
    json_array_append_new (
        arg,
        json_pack ("{s:o, s:b, s:b, s:o, s:o, s:o, s:b, s:b}", "name",
                   out_text (user->name), "admin", user->admin, "disabled",
                   user->disabled, "machines", out_number (machines), "invitations",
                   out_number (invitations), "bytes", out_number (user->usage.bytes),
                   "password", user->password, "invited", user->invited));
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
