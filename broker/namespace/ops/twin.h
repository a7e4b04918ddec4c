/* SPDX-License-Identifier: MPL-2.0 */
/* The steps of OpRename with which a client moves a tree name by name. The twin of a
 * directory is its replacement at the destination, and has the same owner, attributes
 * and settings. The functions run on the storage thread, and return like those of
 * ops.h. */
#ifndef BROKER_NAMESPACE_OPS_TWIN_H
#define BROKER_NAMESPACE_OPS_TWIN_H

#include "broker/namespace/ops/tree_walk.h"
#include "broker/namespace/records/dentry.h"

/* Checks that RENAME fits the twins at and above TO. Returns 1 if TO is the twin of
 * FROM, else 0 or a negative code. */
int twin_check (op_t *op, const Dfs__OpRename *rename, const place_t *from,
                const place_t *to, dfs_error_t *err);
/* Creates TO as the twin of FROM, whose record is REC. */
int twin_begin (op_t *op, const place_t *from, const Dfs__RecInode *rec,
                const place_t *to, dfs_error_t *err);
/* Removes FROM, unless it has names or protects old versions. */
int twin_end (op_t *op, const place_t *from, const place_t *to, dfs_error_t *err);
/* Makes the next entries with the name TO heirs of FROM, which a client will copy there
 * and then delete. */
int twin_expect_copy (op_t *op, const place_t *from, const place_t *to,
                      dfs_error_t *err);
/* Refuses the current name of WALK if it would have no object key below TO. */
int twin_check_key (op_t *op, const Dfs__OpRename *rename, place_t to,
                    const tree_walk_t *walk, Dfs__FileType type, dfs_error_t *err);

#endif
