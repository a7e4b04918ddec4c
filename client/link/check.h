/* SPDX-License-Identifier: MPL-2.0 */
/* Verifies that a mirror matches its primary. The check only reads both trees, and runs
 * in the calling thread. */
#ifndef CLIENT_LINK_CHECK_H
#define CLIENT_LINK_CHECK_H

#include "client/link/buckets/buckets.h"

/* Returns the options of a job that finds all differences of TO from FROM, apart from
 * hard links, and changes nothing. */
tree_options_t link_comparison (const tree_root_t *from, const tree_root_t *to);

typedef struct link_check_result {
    uint64_t names;       /* names in the mirror */
    uint64_t differences; /* names that differ, or exist on only one side */
    uint64_t versions;    /* in the mirror's buckets, including the current ones */
    uint64_t buckets;     /* whose versions were compared */
    /* The buckets whose versions the mirror's cluster cannot store. */
    uint64_t unsupported;
    link_paths_t
        /* Directories that cannot be read at the primary. The caller clears the
         * list. */
        omitted;
} link_check_result_t;

/* Compares the names, attributes and content digests of TO with those of FROM. Calls
 * ON_DIFFERENCE with the relative path of each difference, and with the ID if that is a
 * version in a bucket. The times and modes of
 * directories are ignored, because a read of the history does not return them. */
int link_check (const tree_root_t *from, const tree_root_t *to, unsigned top_ignored,
                link_differs_f *on_difference, void *arg, link_check_result_t *result,
                dfs_error_t *err);
/* Returns 1 if link_check finds a difference, or cannot read a directory. */
int link_differs (const tree_root_t *from, const tree_root_t *to, dfs_error_t *err);

/* Verifies the plan of JOB, and counts the entries that it deletes or overwrites. */
int link_count_losses (tree_job_t *job, uint64_t *count, dfs_error_t *err);
/* Counts the noncurrent versions that a mirror of FROM would delete in TO. */
int link_count_extra_versions (const tree_root_t *from, const tree_root_t *to,
                               uint64_t *count, dfs_error_t *err);

/* Returns 1 if a directory above TOP is private, 0 if none is, or an error. */
int link_has_private_parent (dfs_t *dfs, const char *top, dfs_error_t *err);

#endif
