/* SPDX-License-Identifier: MPL-2.0 */
/* The bits are cleared before the content changes, because any write may commit. */
#include "client/mount/request/setid.h"

#include <linux/capability.h>
#include <sys/stat.h>

#include "client/mount/request/caller.h"
#include "client/mount/request/invalidate.h"

uint32_t setid_strip (uint32_t mode)
{
    if (S_ISDIR (mode))
        return mode;
    /* Without group execute permission, the set-group-ID bit grants no privilege. */
    return mode & ~(uint32_t)(S_ISUID | (mode & S_IXGRP ? S_ISGID : 0));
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
    /* Another machine may set the bits before the commit. */
    if (setid_strip (attr.mode) == attr.mode)
        return fuse_req_ctx (request->req)->uid == 0
                   ? 0
                   : dfs_file_setattr (file->file, &attr, DFS_ATTR_CLEAR_SETID,
                                       &request->err);
    if (setid_may_keep (request->req))
        return 0;
    attr.mode = setid_strip (attr.mode);
    rc = dfs_file_setattr (file->file, &attr, DFS_ATTR_MODE, &request->err);
    invalidate_attr (request->mount, file->node);
    return rc;
}
