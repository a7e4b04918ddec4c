/* SPDX-License-Identifier: MPL-2.0 */
/* Usage: patch PATH OFFSET TEXT
 *
 * Writes TEXT at OFFSET in the file PATH, which is created if
 * necessary. Then prints up to 80 bytes around that offset. */
#include <dfs.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

int main (int argc, char **argv)
{
    dfs_error_t err;
    char around[80];
    dfs_t *dfs = argc == 4 ? dfs_open (NULL, &err) : NULL;

    if (!dfs)
        return 1;
    dfs_at_t at = {.path = argv[1]};
    dfs_file_t *file = dfs_file_open_at (dfs, at, O_RDWR | O_CREAT, NULL, &err);
    int rc = file ? 0 : err.code;
    uint64_t offset = strtoull (argv[2], NULL, 0);
    if (rc == 0)
        rc = dfs_file_write (file, argv[3], strlen (argv[3]), offset, &err);

    /* The write is only buffered. The sync commits it, or fails. */
    if (rc == 0)
        rc = dfs_file_sync (file, NULL, &err);
    if (rc == 0) {
        uint64_t from = offset < 20 ? 0 : offset - 20;
        ssize_t n = dfs_file_read (file, around, sizeof around, from, &err);
        rc = n < 0 ? (int)n : 0;
        if (n > 0)
            fwrite (around, 1, (size_t)n, stdout);
    }
    if (rc < 0)
        fprintf (stderr, "%s: %s\n", argv[1], err.text);
    dfs_file_close (&file);
    dfs_close (&dfs);
    return dfs_error_status (rc);
}
