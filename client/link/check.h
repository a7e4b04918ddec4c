/* SPDX-License-Identifier: MPL-2.0 */
/* Whether a copy is as its home: both are only read. One thread. */
#ifndef CLIENT_LINK_CHECK_H
#define CLIENT_LINK_CHECK_H

#include "client/link/compare.h"

typedef struct link_checked {
    uint64_t names;   /* that the copy has */
    uint64_t differs; /* that are not as at home, or only at one of them */
    link_paths_t
        omitted; /* directories that cannot be read at home; the caller clears it */
} link_check_result_t;

/* Compares names, attributes and the digests of contents of TO with FROM. DIFFERS is told the
 * path of each that is not the same, below the tops. Times and modes of directories do not
 * count: what is read in the past does not have them. */
int link_check (const link_tree_t *from, const link_tree_t *to,
                void (*differs) (const char *path, void *arg), void *arg,
                link_check_result_t *checked, dfs_error_t *err);

#endif
