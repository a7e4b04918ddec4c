/* SPDX-License-Identifier: MPL-2.0 */
/* Usage: then WHEN PATH
 *
 * Writes an earlier version of the file PATH to standard output. WHEN
 * is a point in time, such as "10m", "yesterday" or a snapshot name. */
#include <dfs.h>
#include <stdio.h>

int main (int argc, char **argv)
{
    dfs_error_t err;
    dfs_moment_t moment = {0};
    dfs_get_item_t item = {.fd = 1, .length = UINT64_MAX};
    dfs_t *dfs = argc == 3 ? dfs_open (NULL, &err) : NULL;

    if (!dfs)
        return 1;
    int rc = dfs_moment (dfs, argv[1], &moment, &err);
    if (rc == 0) {
        /* All later reads through this handle see that version. */
        dfs_read_at (dfs, moment.version);
        item.source = argv[2];
        rc = dfs_get (dfs, &item, 1, NULL, &err);
    }
    if (rc < 0)
        fprintf (stderr, "%s: %s\n", argv[2], err.text);
    dfs_close (&dfs);
    return dfs_error_status (rc);
}
