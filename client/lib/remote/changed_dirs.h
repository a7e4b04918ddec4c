/* SPDX-License-Identifier: MPL-2.0 */
/* In which directories files are that are known by their inodes, and which names in a
 * directory have changed. Any thread. */
#ifndef CLIENT_LIB_REMOTE_CHANGED_DIRS_H
#define CLIENT_LIB_REMOTE_CHANGED_DIRS_H

#include "client/lib/dfs.h"

/* PARENTS[i] becomes the directory of the file INODES[i], of one with several names that in
 * which it counts; 0: it is gone, or is a directory. Both may be the same list. */
int parents_ask (dfs_t *dfs, const uint64_t *inodes, size_t n, uint64_t *parents,
                 dfs_error_t *err);

typedef struct parents_changed {
    uint64_t inode; /* of the directory */
    bool all;       /* nothing else has changed there but its own attributes */
    char **names;   /* in the order of listings, each once */
    size_t n;
    uint64_t *inodes; /* that these lead to, or led to meanwhile */
    size_t n_inodes;
} parents_changed_t;

/* Fills DIRS, which say only of whom, with what has changed after VERSION, as far as the
 * brokers remember. */
int parents_changed (dfs_t *dfs, parents_changed_t *dirs, size_t n, uint64_t version,
                     dfs_error_t *err);
void parents_changed_clear (parents_changed_t *dir);

#endif
