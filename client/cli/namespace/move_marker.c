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

uint64_t move_marker_find (dfs_t *dfs, const char *from, const char *copy)
{
    char marker[48] = "", *end;
    dfs_attr_t attr;

    if (dfs_xattr_get (dfs, (dfs_at_t){0, copy}, MOVE_MARKER, marker, sizeof marker - 1,
                       NULL) <= 0 ||
        dfs_at_stat (dfs, (dfs_at_t){0, from}, false, &attr, NULL) < 0)
        return 0;
    return strtoull (marker, &end, 10) == attr.inode ? strtoull (end, NULL, 10) : 0;
}
