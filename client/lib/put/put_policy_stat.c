/* SPDX-License-Identifier: MPL-2.0 */
/* Finds the policy of destinations for a broker whose KeyLookup does not report it, in
 * the calling thread. Each round examines one level of all paths, from the destination
 * up to the nearest directory that exists. The attributes of a file name its policy,
 * but only those of a directory are certain to have that policy's chunk size. */
#include <stdlib.h>
#include <string.h>

#include "client/lib/namespace/stat.h"
#include "client/lib/put/put.h"
#include "common/memory.h"

typedef struct search {
    put_policy_t *policy;
    char *path; /* owned; the destination, and later its ancestors */
} search_t;

/* Applies the attributes ST to POLICY. Returns true if the search ends with them. */
static bool apply (put_policy_t *policy, const dfs_stat_t *st, bool is_dest,
                   const dfs_put_options_t *options)
{
    const bool directory = st->type == DFS_DIRECTORY;
    const bool file = is_dest && st->type == DFS_FILE;

    if (((file || directory) && !policy->id) ||
        (file && options->flags & DFS_PUT_APPEND)) {
        policy->id = st->policy;
        policy->replicas = st->replicas;
    }
    if (directory && policy->id == st->policy && st->chunk_size)
        policy->chunk_size = put_valid_chunk_size (st->chunk_size);
    return directory;
}

/* Examines the *N paths of SEARCHES, and keeps the searches that continue one level up.
 */
static int search_level (dfs_t *dfs, search_t *searches, size_t *n, bool is_dest,
                         const dfs_put_options_t *options, dfs_error_t *err)
{
    const char **paths = memory_zalloc (*n * sizeof *paths);
    size_t *slots = memory_zalloc (*n * sizeof *slots);
    dfs_stat_t *st = memory_zalloc (*n * sizeof *st);
    int *codes = memory_zalloc (*n * sizeof *codes);
    size_t left = 0, asked = 0;
    dfs_error_t why = {0};
    int rc = 0;

    for (size_t i = 0; i < *n;
         i++) { /* the files of a directory usually come together */
        if (i == 0 || strcmp (searches[i].path, paths[asked - 1]) != 0)
            paths[asked++] = searches[i].path;
        slots[i] = asked - 1;
    }
    stat_many_local (dfs, paths, asked, !is_dest, st, codes, &why);
    for (size_t i = 0; i < *n; i++) {
        const int code = codes[slots[i]];
        const bool goes_up =
            code == 0 ? !apply (searches[i].policy, &st[slots[i]], is_dest, options)
                      : code == DFS_ENOENT || code == DFS_ENOTDIR;
        /* The commit reports any other error. */
        if (code < 0 && dfs_error_status (code) == dfs_error_status (DFS_EUNAVAIL))
            rc = fail_from (err, code, &why);
        if (rc == 0 && goes_up && put_cut_to_parent (searches[i].path))
            searches[left++] = searches[i];
        else
            free (searches[i].path);
    }
    for (size_t i = 0; i < asked; i++)
        dfs_stat_clear (&st[i]);
    free (codes);
    free (st);
    free (slots);
    free (paths);
    *n = left;
    return rc;
}

int put_policies_by_stat (dfs_t *dfs, put_task_t *const *tasks, size_t n,
                          const dfs_put_options_t *options, dfs_error_t *err)
{
    search_t *searches = memory_zalloc (n * sizeof *searches);
    int rc = 0;

    for (size_t i = 0; i < n; i++)
        searches[i] =
            (search_t){&tasks[i]->placement.policy, memory_strdup (tasks[i]->dest)};
    for (bool is_dest = true; rc == 0 && n > 0; is_dest = false)
        rc = search_level (dfs, searches, &n, is_dest, options, err);
    while (n > 0)
        free (searches[--n].path);
    free (searches);
    return rc;
}
