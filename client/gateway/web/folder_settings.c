/* SPDX-License-Identifier: MPL-2.0 */
/* Shows and changes the permissions and the quota of a directory. */
#include <stdlib.h>
#include <string.h>

#include "client/gateway/web/files.h"
#include "client/gateway/web/manage.h"
#include "client/lib/dfs_people.h"
#include "client/tool/admin/anonymous.h"
#include "client/tool/output.h"
#include "client/tool/paths.h"
#include "client/tool/admin/who.h"
#include "common/units.h"

typedef struct grants {
    json_t *list;
    const char *ancestor; /* NULL: the directory itself */
} grants_t;

static int add_grant (const dfs_grant_t *grant, void *arg)
{
    const grants_t *self = arg;

    json_array_append_new (
        self->list,
        json_pack ("{s:o, s:s, s:o}", "who", out_text (grant->who), "right",
                   permission_names[grant->right], "inherited_from",
                   self->ancestor ? out_text (self->ancestor) : json_null ()));
    return 0;
}

static int add_anonymous (const dfs_anonymous_t *grant, void *list, dfs_error_t *err)
{
    anonymous_to_json (grant, list, err);
    return json_object_set_new (json_array_get (list, json_array_size (list) - 1),
                                "ref", api_ref (grant->path));
}

static int add_public (api_call_t *call, const char *path, enum dfs_scope scope)
{
    const int rc =
        dfs_anonymous_list (call->dfs, path, scope, add_anonymous,
                            json_object_get (call->reply, "public_grants"), &call->err);

    if (rc > 0 || rc == DFS_EVERSION)
        json_object_set_new (call->reply, "public_grants_partial", json_true ());
    return rc > 0 || rc == DFS_EVERSION ? 0 : rc;
}

/* Adds the permissions of the ancestors that the user may see. Overwrites PATH. */
static int add_inherited (api_call_t *call, char *path, json_t *list)
{
    dfs_rights_t rights = {0};
    int rc = 0;

    while (rc == 0 && !rights.is_private && path[1]) {
        char *slash = strrchr (path, '/');
        slash[slash == path] = 0;
        rc = dfs_rights (call->dfs, path, NULL, &rights, add_grant,
                         &(grants_t){list, path}, &call->err);
        if (rc == 0)
            rc = add_public (call, path, DFS_SCOPE_PATH);
    }
    return rc == DFS_EPERM ? 0 : rc;
}

int folder_settings_get (api_call_t *call)
{
    const char *given = api_param (call, "path");
    char path[PATH_MAX_LEN + 1];
    grants_t grants = {.list = json_array ()};
    dfs_rights_t rights;
    dfs_usage_t usage = {0}; /* a file has none */

    json_object_set_new (call->reply, "shares", grants.list);
    if (path_normalise (given, strlen (given), path, &call->err) < 0 ||
        dfs_rights (call->dfs, path, NULL, &rights, add_grant, &grants, &call->err) <
            0 ||
        (dfs_usage (call->dfs, (dfs_at_t){0, path}, &usage, &call->err) < 0 &&
         call->err.code != DFS_ENOTDIR))
        return call->err.code;
    json_object_update_new (call->reply,
                            json_pack ("{s:b, s:b, s:o, s:o, s:o}", "private",
                                       rights.is_private, "may_manage",
                                       rights.right == DFS_RIGHT_MANAGE, "bytes",
                                       out_number (usage.bytes), "quota_bytes",
                                       out_number (usage.quota_bytes), "quota_files",
                                       out_number (usage.quota_files)));
    json_object_set_new (call->reply, "public", json_boolean (rights.is_public));
    json_object_set_new (call->reply, "quotas", files_quotas_json (call->dfs, path));
    json_object_set_new (call->reply, "public_grants", json_array ());
    if (add_public (call, path, DFS_SCOPE_ENTRIES) < 0)
        return call->err.code;
    return rights.is_private ? 0 : add_inherited (call, path, grants.list);
}

int folder_settings_links (api_call_t *call)
{
    json_object_set_new (call->reply, "public_grants", json_array ());
    return add_public (call, api_param (call, "path"), DFS_SCOPE_LINKS);
}

int folder_settings_who (api_call_t *call)
{
    return who_to_json (call->dfs, api_param (call, "path"), NULL, call->reply,
                        &call->err);
}

int folder_settings_share (api_call_t *call)
{
    const char *path = api_param (call, "path"),
               *is_private = api_param (call, "private");

    if (strcmp (is_private, "true") == 0 || strcmp (is_private, "false") == 0)
        return dfs_share_private (call->dfs, path, *is_private == 't', &call->err);
    for (enum dfs_right right = DFS_RIGHT_NONE; right <= DFS_RIGHT_MANAGE; right++)
        if (strcmp (api_param (call, "right"), permission_names[right]) == 0)
            return dfs_share (call->dfs, path, api_param (call, "who"), right,
                              &call->err);
    return fail (&call->err, DFS_EINVAL,
                 "'right' must be nothing, read, add, write or manage");
}

int folder_settings_unpublish (api_call_t *call)
{
    const char *path = api_param (call, "path"), *link = api_param (call, "link");
    anonymous_removal_t removal = {.dfs = call->dfs, .link = *link ? link : NULL};
    const int rc =
        *link ? 0 : anonymous_remove_policy (call->dfs, path, &removal, &call->err);

    return rc < 0 ? rc : anonymous_remove (&removal, path, DFS_SCOPE_PATH, &call->err);
}

int folder_settings_quota (api_call_t *call)
{
    const char *size = api_param (call, "size");
    uint64_t bytes = 0;

    if (strcmp (size, "none") != 0) {
        if (units_parse_size (size, &bytes, &call->err) < 0)
            return call->err.code;
        if (bytes == 0)
            return fail (&call->err, DFS_EINVAL, "a quota must be greater than 0");
    }
    return dfs_quota_set (call->dfs, (dfs_at_t){0, api_param (call, "path")}, bytes,
                          UINT64_MAX, &call->err);
}
