/* SPDX-License-Identifier: MPL-2.0 */
/* Writes the records of version trees (version.h), on the storage thread. The functions
 * check nothing, and never refuse. */
#ifndef BROKER_NAMESPACE_VERSIONS_VERSION_TREE_H
#define BROKER_NAMESPACE_VERSIONS_VERSION_TREE_H

#include "broker/namespace/versions/version.h"

/* Creates the root of the tree of BUCKET. The caller writes the bucket's row. */
int version_tree_create (op_t *op, tracked_t *bucket, dfs_error_t *err);
/* Makes *OUT the record of a new inode with the content, attributes and version of REC,
 * and with its own reference to the extent pages. */
int version_tree_copy (op_t *op, const Dfs__RecInode *rec, Dfs__RecInode *out,
                       uint64_t *id, dfs_error_t *err);
/* Stores the new inode ID as a hidden version of KEY. *DIR is the hidden directory of
 * the key, or 0 if it must be created. */
int version_tree_add (op_t *op, const version_key_t *key, uint64_t *dir, uint64_t id,
                      Dfs__RecInode *rec, dfs_error_t *err);
/* Deletes the hidden VERSION, but keeps its directory. */
int version_tree_remove (op_t *op, const version_t *version, dfs_error_t *err);
/* Deletes the hidden directory DIR and its ancestors below the root while they are
 * empty. */
int version_tree_prune (op_t *op, uint64_t dir, dfs_error_t *err);

#endif
