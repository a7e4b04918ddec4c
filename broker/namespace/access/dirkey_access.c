/* SPDX-License-Identifier: MPL-2.0 */
/* Decides whether a user may obtain the directory key of a path. */
#include "broker/namespace/access/dirkey_access.h"

#include "broker/namespace/access/permissions.h"
#include "broker/namespace/access/walk.h"
#include "broker/namespace/records/inode.h"

int dirkey_access (view_t *view, arena_t *arena, uint32_t user, const where_t *where,
                   unsigned flags, Dfs__RecInode **out, dfs_error_t *err)
{
    place_t at;
    int right = DFS__RIGHT__RIGHT_READ;
    int rc = permissions_check (view, arena, user, where, flags, USE_KEY, err);

    if (rc == 0)
        rc = walk (view, arena, where, flags | WALK_PARENTS, &at, err);
    if (rc < 0)
        return rc;
    const uint64_t inode = at.inode ? at.inode : at.parent;
    rc = inode_must (view, arena, inode, out, err);
    if (rc == 0 && user && (*out)->type == DFS__FILE_TYPE__FILE_DIRECTORY)
        rc = permissions_shared_at (view, arena, user, inode, &right, err);
    return rc == 0 && right < DFS__RIGHT__RIGHT_READ ? refuse (err, DFS_EPERM) : rc;
}
