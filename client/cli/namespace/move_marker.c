/* SPDX-License-Identifier: MPL-2.0 */
/* The value of the attribute is the inode and the version, as decimal numbers. */
#include "client/cli/namespace/move_marker.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

int move_marker_set (dfs_t *dfs, const char *copy, uint64_t inode, uint64_t version,
                     dfs_error_t *err)
{
    char marker[48];

    snprintf (marker, sizeof marker, "%" PRIu64 " %" PRIu64, inode, version);
    return dfs_xattr_set (dfs, (dfs_at_t){0, copy}, MOVE_MARKER, marker,
                          strlen (marker), 0, err);
}

/* Returns true if CODE shows that no move of this user can have left a marker. */
static bool rules_out_marker (ssize_t code)
{
    return code == DFS_ENOATTR || code == DFS_ENOENT || code == DFS_ENOTDIR ||
           code == DFS_ETOOBIG || code == DFS_EVERSION || code == DFS_EELSEWHERE;
}

int move_marker_find (dfs_t *dfs, const char *from, const char *copy, uint64_t *version,
                      dfs_error_t *err)
{
    char marker[48] = "", *end;
    dfs_attr_t attr;
    ssize_t rc = dfs_xattr_get (dfs, (dfs_at_t){0, copy}, MOVE_MARKER, marker,
                                sizeof marker - 1, err);

    *version = 0;
    if (rc < 0 || (rc = dfs_at_stat (dfs, (dfs_at_t){0, from}, false, &attr, err)) < 0)
        return rules_out_marker (rc) ? 0 : (int)rc;
    if (strtoull (marker, &end, 10) == attr.inode)
        *version = strtoull (end, NULL, 10);
    return 0;
}
