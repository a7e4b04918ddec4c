/* SPDX-License-Identifier: MPL-2.0 */
/* The new mode of an open file is committed together with its content. */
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

void setid_clear (fuse_req_t req, const open_file_t *file)
{
    dfs_attr_t attr;

    if (dfs_file_stat (file->file, &attr, NULL) < 0 ||
        setid_strip (attr.mode) == attr.mode || setid_may_keep (req))
        return;
    attr.mode = setid_strip (attr.mode);
    dfs_file_setattr (file->file, &attr, DFS_ATTR_MODE, NULL);
    invalidate_attr (fuse_req_userdata (req), file->node);
}
