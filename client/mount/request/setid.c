/* SPDX-License-Identifier: MPL-2.0 */
/* The bits are cleared before the content changes, because any write may commit. */
#include "client/mount/request/setid.h"

#include <linux/capability.h>
#include <sys/stat.h>

#include "client/mount/request/caller.h"
#include "client/mount/request/invalidate.h"

uint32_t setid_strip (fuse_req_t req, const dfs_attr_t *attr)
{
    const uint32_t mode = attr->mode;

    if (S_ISDIR (mode))
        return mode;
    /* Without group execute permission, a member keeps the set-group-ID bit. */
    const bool keeps_setgid =
        (mode & (S_ISGID | S_IXGRP)) == S_ISGID &&
        (attr->gid == UINT32_MAX || caller_may_keep_setgid (req, attr->gid));
    return mode & ~(uint32_t)(S_ISUID | (keeps_setgid ? 0 : S_ISGID));
}

bool setid_may_keep (fuse_req_t req)
{
    return caller_has (req, CAP_FSETID);
}

int setid_clear (request_t *request, const open_file_t *file)
{
    dfs_attr_t attr;
    int rc = dfs_file_stat (file->file, &attr, &request->err);

    if (rc < 0)
        return rc;
    const uint32_t stripped = setid_strip (request->req, &attr);
    /* Another machine may set the bits before the commit. */
    if (stripped == attr.mode)
        return fuse_req_ctx (request->req)->uid == 0
                   ? 0
                   : dfs_file_setattr (file->file, &attr, DFS_ATTR_CLEAR_SETID,
                                       &request->err);
    if (setid_may_keep (request->req))
        return 0;
    attr.mode = stripped;
    rc = dfs_file_setattr (file->file, &attr, DFS_ATTR_MODE, &request->err);
    invalidate_attr (request->mount, file->node);
    return rc;
}
