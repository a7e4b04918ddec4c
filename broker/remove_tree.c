/* SPDX-License-Identifier: MPL-2.0 */
/* Walks the tree depth first, and stops at the first error. */
#include "broker/remove_tree.h"

#include <errno.h>
#include <ftw.h>
#include <stdio.h>

static int remove_one (const char *path, const struct stat *st, int type,
                       struct FTW *ftw)
{
    (void)st;
    (void)type;
    (void)ftw;
    return remove (path);
}

int remove_tree (const char *path, dfs_error_t *err)
{
    if (nftw (path, remove_one, 16, FTW_DEPTH | FTW_PHYS) == 0 || errno == ENOENT)
        return DFS_OK;
    return fail_errno (err, "cannot remove %s", path);
}
