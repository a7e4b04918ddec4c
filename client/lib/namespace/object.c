/* SPDX-License-Identifier: MPL-2.0 */
/* Clones and removes S3-style objects, and creates their folders. The brokers map an
 * object's key to a path, and create the directories that it needs (see msgs/path.h).
 * Any thread may call these functions. */
#include "client/lib/session/at.h"

int dfs_object_clone (dfs_t *dfs, dfs_at_t from, uint64_t if_version, const char *path,
                      dfs_attr_t *after, dfs_error_t *err)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpClone body = DFS__OP_CLONE__INIT;
    dfs_at_t to = {0, path};

    AT_PUT (body, from, from);
    AT_PUT (body, to, to);
    body.has_expected_version = if_version != 0;
    body.expected_version = if_version;
    body.has_object = body.object = true;
    op.op_case = DFS__OP__OP_CLONE;
    op.clone = &body;
    return at_change (dfs, &op, to, after, err);
}

int dfs_object_remove (dfs_t *dfs, const char *path, dfs_error_t *err)
{
    dfs_change_t change = {.kind = DFS_CHANGE_REMOVE_OBJECT, .path = path};
    return dfs_change_many (dfs, &change, 1, err);
}

int dfs_object_folder (dfs_t *dfs, const char *path, dfs_error_t *err)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpMkdir body = DFS__OP_MKDIR__INIT;
    dfs_at_t at = {0, path};

    AT_PUT (body, path, at);
    body.has_object = body.object = true;
    op.op_case = DFS__OP__OP_MKDIR;
    op.mkdir = &body;
    return at_change (dfs, &op, at, NULL, err);
}
