/* SPDX-License-Identifier: MPL-2.0 */
/* Finds the inode whose directory key a user obtains for a path. */
#include "broker/namespace/ops/dirkey_access.h"

#include "broker/namespace/access/access.h"
#include "broker/namespace/access/walk.h"
#include "broker/namespace/records/inode.h"

int dirkey_access (view_t *view, arena_t *arena, uint32_t user, const where_t *where,
                   unsigned flags, Dfs__RecInode **out, dfs_error_t *err)
{
    /* An upload link gets another name if WHERE is taken, so only its folder counts. */
    const Dfs__User *link = access_link_of_kind (view->catalog, user, LINK_UPLOAD);
    const where_t folder = {link ? link->dir : 0, "", 0};
    place_t at;

    where = link ? &folder : where;
    int rc =
        access_check (view, arena, SUBJECT (user), where, flags, ACCESS_KEY, NULL, err);

    if (rc == 0)
        rc = walk (view, arena, where, flags | WALK_PARENTS, &at, err);
    if (rc < 0)
        return rc;
    const uint64_t inode = at.inode ? at.inode : at.parent;
    if (!inode) /* the base of an object's path is a file */
        return refuse (err, DFS_ENOTDIR);
    rc = inode_must (view, arena, inode, out, err);
    if (rc == 0 && (*out)->type == DFS__FILE_TYPE__FILE_DIRECTORY)
        rc = access_require (view, arena, SUBJECT (user),
                             at.inode ? INSIDE (inode) : &at,
                             ACCESS_KEY | ACCESS_NO_MODES, err);
    return rc;
}
