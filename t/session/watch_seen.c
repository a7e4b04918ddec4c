/* SPDX-License-Identifier: MPL-2.0 */
/* Prints the change feed of a handle that has seen many inodes.
 *
 *   watch_seen CONFIG DIRECTORY FILE
 *
 * Lists DIRECTORY once, and looks up FILE whenever anything may have changed. It then
 * prints "all". Otherwise it prints each changed inode. It runs until it is killed. */
#include <stdio.h>

#include "client/lib/dfs.h"

static dfs_t *dfs;
static const char *directory, *file;

static int ignore_entry (const char *path, const dfs_stat_t *st, void *arg)
{
    (void)path;
    (void)st;
    (void)arg;
    return 0;
}

static int on_changes (const uint64_t *inodes, size_t n, bool live, void *err)
{
    dfs_stat_t st = {0};

    for (size_t i = 0; i < n; i++)
        printf ("%llu\n", (unsigned long long)inodes[i]);
    if (n > 0 || !live)
        return 0;
    if (directory && dfs_list (dfs, directory, NULL, ignore_entry, NULL, err) < 0)
        return -1;
    directory = NULL;
    if (dfs_stat (dfs, file, false, &st, err) < 0)
        return -1;
    dfs_stat_clear (&st);
    puts ("all");
    return 0;
}

int main (int argc, char **argv)
{
    dfs_error_t err = {0};

    if (argc != 4) {
        fprintf (stderr, "usage: watch_seen CONFIG DIRECTORY FILE\n");
        return 2;
    }
    directory = argv[2];
    file = argv[3];
    setvbuf (stdout, NULL, _IOLBF, 0);
    dfs = dfs_open (&(dfs_options_t){.config = argv[1]}, &err);
    if (dfs)
        dfs_watch_seen (dfs, on_changes, &err, &err);
    fprintf (stderr, "watch_seen: %s\n", err.text);
    dfs_close (&dfs);
    return 1;
}
