/* SPDX-License-Identifier: MPL-2.0 */
/* Renames users and groups, and maintains the external ones. Any thread may call these
 * functions. */
#include "client/lib/access/users.h"
#include "client/lib/dfs_people.h"

#define TEXT(text) ((char *)(uintptr_t)(text))

int dfs_user_rename (dfs_t *dfs, const char *name, const char *new_name,
                     dfs_error_t *err)
{
    Dfs__OpUserEdit body = DFS__OP_USER_EDIT__INIT;

    body.step = DFS__USER_STEP__USER_RENAME;
    body.name = TEXT (name);
    body.new_name = TEXT (new_name);
    return users_edit (dfs, &body, NULL, err);
}

int dfs_external_set (dfs_t *dfs, const dfs_external_t *external, dfs_error_t *err)
{
    Dfs__OpUserEdit body = DFS__OP_USER_EDIT__INIT;

    body.step = DFS__USER_STEP__USER_EXTERNAL;
    body.name = TEXT (external->name);
    body.external = TEXT (external->id);
    body.has_group = body.group = external->group;
    body.has_disabled = body.disabled = external->disabled;
    body.has_adopt = body.adopt = external->adopt;
    return users_edit (dfs, &body, NULL, err);
}
