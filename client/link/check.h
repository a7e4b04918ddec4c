/* SPDX-License-Identifier: MPL-2.0 */
/* Verifies that a mirror matches its primary. The check only reads both trees, and runs
 * in the calling thread. */
#ifndef CLIENT_LINK_CHECK_H
#define CLIENT_LINK_CHECK_H

#include "client/link/compare.h"

typedef struct link_check_result {
    uint64_t names;       /* names in the mirror */
    uint64_t differences; /* names that differ, or exist on only one side */
    link_paths_t
        /* Directories that cannot be read at the primary. The caller clears the
         * list. */
        omitted;
} link_check_result_t;

/* Compares the names, attributes and content digests of TO with those of FROM. Calls
 * ON_DIFFERENCE with the relative path of each difference. The times and modes of
 * directories are ignored, because a read of the history does not return them. */
int link_check (const link_tree_t *from, const link_tree_t *to,
                void (*on_difference) (const char *path, void *arg), void *arg,
                link_check_result_t *result, dfs_error_t *err);

#endif
