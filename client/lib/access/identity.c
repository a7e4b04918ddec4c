/* SPDX-License-Identifier: MPL-2.0 */
/* Renames users and groups, and maintains the external ones. Any thread may call these
 * functions. */
#include "client/lib/access/users.h"
#include "client/lib/dfs_people.h"

int dfs_user_rename (dfs_t *dfs, const char *name, const char *new_name,
                     dfs_error_t *err)
{
    return client_change (
        dfs, USER_EDIT (name, RENAME, .new_name = message_text (new_name)), err);
}

int dfs_external_set (dfs_t *dfs, const dfs_external_t *external, dfs_error_t *err)
{
    return client_change (dfs,
                          USER_EDIT (external->name, EXTERNAL,
                                     .external = message_text (external->id),
                                     NONZERO (group, external->group),
                                     NONZERO (disabled, external->disabled),
                                     NONZERO (adopt, external->adopt)),
                          err);
}
