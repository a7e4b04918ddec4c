/* SPDX-License-Identifier: MPL-2.0 */
/* Clones and removes S3-style objects, and creates their folders. The brokers map an
 * object's key to a path, and create the directories that it needs (see msgs/path.h).
 * Any thread may call these functions. */
#include "client/lib/session/at.h"

int dfs_object_clone (dfs_t *dfs, dfs_at_t from, uint64_t if_version, const char *path,
                      dfs_attr_t *after, dfs_error_t *err)
{
    const dfs_at_t to = {0, path};
    const Dfs__Op *op =
        OP (clone, AT (from, from), AT (to, to), NONZERO (expected_version, if_version),
            WITH (object, true));

    return at_change_version (dfs, op, to, after, NULL, err);
}

int dfs_object_remove (dfs_t *dfs, const char *path, dfs_error_t *err)
{
    dfs_change_t change = {.kind = DFS_CHANGE_REMOVE_OBJECT, .path = path};
    return dfs_change_many (dfs, &change, 1, err);
}

int dfs_object_folder (dfs_t *dfs, const char *path, dfs_error_t *err)
{
    return at_change (dfs, OP (mkdir, .path = BYTES (path), WITH (object, true)), err);
}
