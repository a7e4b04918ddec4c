/* SPDX-License-Identifier: MPL-2.0 */
/* The table `dirkey`, and the rules that keep each file under one directory key. The
 * functions run on the storage thread.
 *
 * Every inode has the key of its directory, except for a key root: a directory whose
 * key differs from that of its parent. The key of a file never changes, and all its
 * extents are encrypted with that key. An end-to-end directory contains no key root. A
 * record outlives its directories, because the history may need it. */
#ifndef BROKER_NAMESPACE_RECORDS_DIRKEY_H
#define BROKER_NAMESPACE_RECORDS_DIRKEY_H

#include "broker/namespace/records/dentry.h"

/* Reads the record of key ID. Returns 1, 0 or a negative code. */
int dirkey_read (view_t *view, arena_t *arena, uint64_t id, Dfs__DirKey **out,
                 dfs_error_t *err);
/* Works like dirkey_read for a key that an inode has, and returns 0 or a negative code.
 * Returns DFS_ENOKEY if the key was shredded. */
int dirkey_read_usable (view_t *view, arena_t *arena, uint64_t id, Dfs__DirKey **out,
                        dfs_error_t *err);
int dirkey_write (op_t *op, const Dfs__DirKey *key, dfs_error_t *err);
/* Stores the new KEY, which was created for the directory DIR. */
int dirkey_add (op_t *op, const Dfs__DirKey *key, uint64_t dir, dfs_error_t *err);

/* Sets *ID to the key of INODE, or to 0. */
int dirkey_of_inode (view_t *view, arena_t *arena, uint64_t inode, uint64_t *id,
                     dfs_error_t *err);
/* Returns 1 if the extents of REC stem from a merge that may have changed their key
 * generation, else 0 or a negative code. */
int dirkey_is_reencrypted (view_t *view, arena_t *arena, const Dfs__RecInode *rec,
                           dfs_error_t *err);
/* Sets *ID to the key of the inode at AT, or to the key that a new inode would get. */
int dirkey_of_place (view_t *view, arena_t *arena, const place_t *at, uint64_t *id,
                     dfs_error_t *err);

/* Checks that an inode with the key ID may get a name in a directory with the key
 * PARENT. IS_ROOT says that the inode is a key root, which keeps its key. Returns
 * DFS_EXDEV otherwise. */
int dirkey_check_entry (view_t *view, arena_t *arena, uint64_t id, bool is_root,
                        uint64_t parent, dfs_error_t *err);
/* Applies dirkey_check_entry to REC, which is to get the name TO. FROM is the directory
 * out of which REC moves, or 0. */
int dirkey_check_name (op_t *op, const Dfs__RecInode *rec, uint64_t from,
                       const place_t *to, dfs_error_t *err);

/* Checks that extents which a client has prepared for USED (may be NULL) belong in a
 * file with the key ID. Sets op->generations for extents_check. */
int dirkey_check_use (op_t *op, uint64_t id, const Dfs__KeyUse *used, dfs_error_t *err);
/* Records that an inode with the key ID (may be 0) has POLICY. Shredding checks the
 * history locks of these policies, because it cannot scan a whole tree. */
int dirkey_add_policy (op_t *op, uint64_t id, uint32_t policy, dfs_error_t *err);

#endif
