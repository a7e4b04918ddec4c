/* SPDX-License-Identifier: MPL-2.0 */
/* Usage: sizes PATH...
 *
 * Looks up as many as 100 paths concurrently and prints the size of
 * each file in the order in which the replies arrive. */
#include <dfs.h>
#include <stdio.h>

typedef struct lookup {
    const char *path;
    dfs_stat_t st;
} lookup_t;

/* Runs in a thread of the library. */
static int look_up (dfs_t *dfs, void *arg, dfs_error_t *err)
{
    lookup_t *lookup = arg;
    return dfs_stat (dfs, lookup->path, true, &lookup->st, err);
}

/* Runs in the main thread, which calls dfs_poll. */
static void report (void *arg, int code, const dfs_error_t *err)
{
    lookup_t *lookup = arg;
    if (code < 0)
        fprintf (stderr, "%s: %s\n", lookup->path, err->text);
    else
        printf ("%12llu %s\n", (unsigned long long)lookup->st.size, lookup->path);
    dfs_stat_clear (&lookup->st);
}

int main (int argc, char **argv)
{
    static lookup_t lookups[100];
    dfs_error_t err;
    dfs_t *dfs = dfs_open (NULL, &err);

    if (!dfs) {
        fprintf (stderr, "%s\n", err.text);
        return dfs_error_status (err.code);
    }
    for (int i = 0; i < 100 && i + 1 < argc; i++) {
        lookups[i].path = argv[i + 1];
        if (!dfs_start (dfs, look_up, &lookups[i], report, &err))
            report (&lookups[i], err.code, &err);
    }

    /* dfs_poll returns the number of outstanding operations. */
    while (dfs_poll (dfs, -1) > 0)
        ;
    dfs_close (&dfs);
    return 0;
}
