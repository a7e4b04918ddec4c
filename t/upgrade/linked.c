/* SPDX-License-Identifier: MPL-2.0 */
/* linked FILE PATH: stores FILE at PATH, lists the cluster and prints its health. The
 * upgrade tests build this single-threaded program with the header and the libdfs of an
 * earlier release, so it may use only the functions of release 1. */
#include <dfs.h>
#include <fcntl.h>
#include <stdio.h>

static int entry (const char *path, const dfs_stat_t *st, void *arg)
{
    (void)arg;
    printf ("%s %llu\n", path, (unsigned long long)st->size);
    return 0;
}

int main (int argc, char **argv)
{
    dfs_error_t err = {0};
    dfs_put_options_t options = {.flags = DFS_PUT_CREATE | DFS_PUT_REPLACE};
    dfs_put_item_t item = {.dest = argv[2], .mode = 0644, .mtime_ns = 0};
    dfs_list_options_t list = {.recursive = true};
    dfs_status_t status;
    if (argc != 3)
        return 2;
    item.fd = open (argv[1], O_RDONLY);
    dfs_t *dfs = dfs_open (NULL, &err);
    if (!dfs || dfs_put (dfs, &item, 1, &options, &err) < 0 ||
        dfs_list (dfs, "/", &list, entry, NULL, &err) < 0 ||
        dfs_status (dfs, &status, &err) < 0) {
        fprintf (stderr, "%s %s\n", err.text, item.error.text);
        return 1;
    }
    printf ("%s %zu workers\n", status.health, status.n_workers);
    dfs_status_clear (&status);
    dfs_close (&dfs);
    return 0;
}
