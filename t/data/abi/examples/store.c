/* SPDX-License-Identifier: MPL-2.0 */
/* Usage: store PATH
 *
 * Streams standard input into the file PATH. If reading the input
 * fails, the upload is discarded and PATH does not change. */
#include <dfs.h>
#include <stdio.h>

int main (int argc, char **argv)
{
    static char buf[65536];
    dfs_error_t err;
    dfs_t *dfs = argc == 2 ? dfs_open (NULL, &err) : NULL;

    if (!dfs)
        return 1;
    dfs_put_item_t item = {.dest = argv[1], .mode = 0644, .mtime_ns = UINT64_MAX};
    dfs_upload_t *upload = dfs_upload_start (dfs, &item, NULL, &err);
    int rc = upload ? 0 : err.code;
    size_t n;
    while (rc == 0 && (n = fread (buf, 1, sizeof buf, stdin)) > 0)
        rc = dfs_upload_write (upload, buf, n, &err);
    if (rc == 0 && !ferror (stdin))
        rc = dfs_upload_commit (&upload, &item, &err);

    /* A commit sets the pointer to NULL, and then this does nothing. */
    dfs_upload_discard (&upload);
    if (rc < 0)
        fprintf (stderr, "%s: %s\n", argv[1], err.text);
    dfs_close (&dfs);
    return ferror (stdin) ? 1 : dfs_error_status (rc);
}
