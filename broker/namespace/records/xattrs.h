/* SPDX-License-Identifier: MPL-2.0 */
/* Named values of an inode, sorted by name in its record. One whose name begins with
 * "content." tells of the bytes and goes with them. */
#ifndef BROKER_NAMESPACE_RECORDS_XATTRS_H
#define BROKER_NAMESPACE_RECORDS_XATTRS_H

#include "broker/namespace/db/state.h"

/* Makes N changes in REC, in memory alone: a refusal changes nothing that counts. */
int xattrs_change (op_t *op, Dfs__Xattr *const *changes, size_t n, Dfs__RecInode *rec,
                   dfs_error_t *err);
/* The content of REC becomes another one. */
int xattrs_drop_content (op_t *op, Dfs__RecInode *rec, dfs_error_t *err);
/* Replaces the settings (path_xattr_is_setting) of the old record THEN, in memory, by
 * those of CURRENT. */
int xattrs_keep_settings (arena_t *arena, const Dfs__RecInode *current,
                          Dfs__RecInode *then, dfs_error_t *err);
/* Those of REC for an answer, from ARENA; only the one called ONLY unless that is NULL.
 */
int xattrs_describe (arena_t *arena, const Dfs__RecInode *rec,
                     const ProtobufCBinaryData *only, Dfs__Attr *out, dfs_error_t *err);

/* Of all names and values of REC, which has some: the same in every cluster. */
uint64_t xattrs_hash (const Dfs__RecInode *rec);

#endif
