/* SPDX-License-Identifier: MPL-2.0 */
/* Marks a directory as the mirror of a primary, and creates remote links. Any thread
 * may call these functions. */
#include "client/lib/internal.h"

#include <string.h>

#include "client/lib/session/at.h"

int remote_path_set_primary (dfs_t *dfs, const char *path, const char *primary,
                             dfs_error_t *err)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpShare body = DFS__OP_SHARE__INIT;
    call_t call;
    int rc = call_begin (&call, dfs, err);

    if (rc < 0)
        return rc;
    op.op_case = DFS__OP__OP_SHARE;
    op.share = &body;
    body.path.data = (uint8_t *)(uintptr_t)path;
    body.path.len = strlen (path);
    body.home = (char *)(uintptr_t)primary;
    rc = call_change (&call, &op, NULL, NULL, err);
    call_end (&call);
    return rc;
}

int remote_path_link (dfs_t *dfs, const char *path, const char *remote_path,
                      dfs_error_t *err)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpMake make = DFS__OP_MAKE__INIT;
    const dfs_at_t at = {0, path}, target = {0, remote_path};

    AT_PUT (make, path, at);
    make.type = DFS__FILE_TYPE__FILE_SYMLINK;
    make.has_exclusive = make.exclusive = true;
    make.has_target = true;
    make.target = at_path (target);
    make.has_elsewhere = make.elsewhere = true;
    op.op_case = DFS__OP__OP_MAKE;
    op.make = &make;
    return at_change (dfs, &op, at, NULL, err);
}
