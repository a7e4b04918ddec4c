/* SPDX-License-Identifier: MPL-2.0 */
/* Walks the current names of a tree depth first, on the storage thread. The position is
 * only a relative path, so a later log entry can continue the walk. */
#ifndef BROKER_NAMESPACE_OPS_TREE_WALK_H
#define BROKER_NAMESPACE_OPS_TREE_WALK_H

#include "broker/namespace/records/dentry.h"
#include "broker/namespace/records/job.h"

enum { TREE_WALK_PATH_SIZE = PATH_MAX_LEN + NAME_MAX_LEN + 1 };

typedef struct tree_walk {
    op_t *op;
    size_t depth; /* of DIRS; the innermost directory contains the last name */
    uint64_t dirs[JOB_DEPTH + 1];
    size_t len; /* of PATH, which ends in a slash before a directory's first name */
    char path[TREE_WALK_PATH_SIZE];
} tree_walk_t;

/* Continues behind the path AFTER in TOP, as far as its directories still exist. */
int tree_walk_resume (tree_walk_t *self, op_t *op, uint64_t top,
                      const ProtobufCBinaryData *after, dfs_error_t *err);
/* Finds the next name, which borrows from SELF, and reads its inode into ARENA. Names
 * beyond the longest path are skipped. Returns 1, 0 at the end, or a negative code. */
int tree_walk_next (tree_walk_t *self, arena_t *arena, place_t *at, Dfs__RecInode **rec,
                    dfs_error_t *err);
/* Returns true if the last name is a directory whose content comes next. */
bool tree_walk_enters (const tree_walk_t *self);
/* Skips the content of that directory. */
void tree_walk_skip (tree_walk_t *self);

#endif
